// Knows which run writes a series of OTLP. A run is a process with one start time, and it holds a series until another run takes it over.
//
//   a series:   COUNT_START · · · ·   COUNT_START ·   COUNT_START · · ·
//               └─ first run ─────┘   └─ second ──┘   └─ its holder ──┘
//
// Nothing here is replicated. A new leader finds the runs of a counter by these zeros, and otherwise believes the first one that fits.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isCountStart, isMeasured } from '../../../../core/data/series/sample-record.ts';
import type { StoredSeries } from '../series/series-store.ts';

export interface Run {
  /** As in `Sender`. */
  readonly process: number;
  /** As in `Sent`. */
  readonly start: number;
}

/** A run's sample. */
export interface Point extends Run {
  readonly timeMs: Millis;
  readonly value: number;
}

export interface Holder extends Run {
  timeMs: Millis;
  value: number;
  /** The time of the last sample of each run that it has displaced, by `runKey`. */
  readonly former: Map<string, Millis> | null;
}

/** The stored and the proposed samples of a series, in order of time. */
export type History = readonly (readonly [timeMs: Millis, value: number])[];

export const runKey = ({ process, start }: Run): string => `${process} ${start}`;

export const isSameRun = (a: Run, b: Run): boolean => a.start === b.start && a.process === b.process;

export class SeriesHolders {
  readonly #holders = new WeakMap<StoredSeries, Holder>();
  readonly #read: (series: StoredSeries) => History;

  constructor(read: (series: StoredSeries) => History) {
    this.#read = read;
  }

  get(series: StoredSeries | undefined): Holder | undefined {
    return series && this.#holders.get(series);
  }

  historyOf(series: StoredSeries): History {
    return this.#read(series).filter(([, value]) => isMeasured(value));
  }

  /** Makes the run of this point the holder. */
  note(series: StoredSeries, point: Point): void {
    const { process, start, timeMs, value } = point;
    const before = this.#holders.get(series);
    let former = before?.former ?? null;
    if (before !== undefined && !isSameRun(before, point)) {
      // Runs that follow each other have most likely ended, and there may be one for each sample.
      if (former === null || start >= before.timeMs || former.size >= limits.senders.formerMax) former = new Map();
      former.set(runKey(before), before.timeMs);
    }
    this.#holders.set(series, { process, start, timeMs, value, former });
  }

  /** The time of the last sample that this point's run has in the series; null if it has none, as far as anybody can tell. */
  lastOf(series: StoredSeries, point: Point, isCounter: boolean): Millis | null {
    const holder = this.#holders.get(series);
    if (holder !== undefined && isSameRun(holder, point)) return holder.timeMs;
    const known = holder?.former?.get(runKey(point));
    if (known !== undefined || !isCounter) return known ?? null;
    const history = this.historyOf(series);
    const startMs = Math.round(point.start);
    const first = history.findIndex(
      ([time, value]) => time >= startMs || (time === startMs - 1 && isCountStart(value)),
    );
    if (first < 0) return null;
    // A run without a zero has begun before the samples in memory, or before the upgrade from 0.7.0.
    const hasZeroBefore = history.some(([, value], at) => at <= first && isCountStart(value));
    if (hasZeroBefore && (history[first]?.[0] ?? 0) > startMs) return null;
    const next = history.findIndex(([, value], at) => at > first && isCountStart(value));
    const span = history.slice(first, next < 0 ? undefined : next);
    const lastMs = span.at(-1)?.[0] ?? 0;
    if (holder !== undefined && (next < 0 || [...(holder.former?.values() ?? [])].includes(lastMs))) return null;
    // Without a zero of its own, only its value can show that these are the samples of another run.
    const before = span.findLast(([time]) => time <= point.timeMs)?.[1] ?? Number.NEGATIVE_INFINITY;
    const after = span.find(([time]) => time >= point.timeMs)?.[1] ?? Number.POSITIVE_INFINITY;
    return isCountStart(span[0]?.[1]) || (before <= point.value && point.value <= after) ? lastMs : null;
  }
}
