// Knows which run writes a series of OTLP. A run is a process with one start time, and it holds a series until another run takes it over.
//
//   a series:   COUNT_START · · · ·   COUNT_START ·   COUNT_START · · ·
//               └─ first run ─────┘   └─ second ──┘   └─ its holder ──┘
//
// Nothing here is replicated. A new leader finds the runs of a counter by these zeros. Without a zero, it gives the series to the first run
// whose value continues it.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { firstAtLeast } from '../../../../core/data/history/series-runs.ts';
import { isCountStart } from '../../../../core/data/series/sample-record.ts';
import { between, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import type { StoredSeries } from '../series/series-store.ts';

export interface Run {
  /** The hash in `Sender.process`. */
  readonly process: number;
  /** In milliseconds, with their fraction; 0 if it has none. */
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
}

/** As `SampleFilter.historyOf`. A new leader calls it for every counter, so it must not make an object for each sample. */
export type ReadHistory = (series: StoredSeries) => TimesAndValues;

export const runKey = ({ process, start }: Run): string => `${process} ${start}`;

export const isSameRun = (a: Run, b: Run): boolean => a.start === b.start && a.process === b.process;

export class SeriesHolders {
  readonly #holders = new WeakMap<StoredSeries, Holder>();
  /** For each series, the time of the last sample of each run that another has displaced, by `runKey`. */
  readonly #former = new BoundedMap<StoredSeries, Map<string, Millis>>(limits.senders.allFormerMax, ({ size }) => size);
  readonly #historyOf: ReadHistory;

  constructor(historyOf: ReadHistory) {
    this.#historyOf = historyOf;
  }

  get(series: StoredSeries | undefined): Holder | undefined {
    return series && this.#holders.get(series);
  }

  /** Makes the run of this point the holder. */
  note(series: StoredSeries, point: Point): void {
    const { process, start, timeMs, value } = point;
    const before = this.#holders.get(series);
    this.#holders.set(series, { process, start, timeMs, value });
    if (before === undefined || isSameRun(before, point)) return;
    const former = this.#former.get(series) ?? new BoundedMap<string, Millis>(limits.senders.formerMax);
    // Its size must not change while it counts toward the limit.
    this.#former.delete(series);
    // Runs that follow each other have most likely ended, and there may be one for each sample.
    if (start >= before.timeMs) former.clear();
    this.#former.set(series, former.set(runKey(before), before.timeMs));
  }

  /** True if a displaced run has had its last sample at this time. */
  hasFormerEnd(series: StoredSeries, timeMs: Millis, slackMs = 0): boolean {
    return [...(this.#former.get(series)?.values() ?? [])].some((lastMs) => Math.abs(lastMs - timeMs) <= slackMs);
  }

  /** The time of the last sample that this point's run has in the series; null if it has none, as far as anybody can tell. */
  lastOf(series: StoredSeries, point: Point, isCounter: boolean): Millis | null {
    const holder = this.#holders.get(series);
    if (holder !== undefined && isSameRun(holder, point)) return holder.timeMs;
    const known = this.#former.get(series)?.get(runKey(point));
    if (known !== undefined || !isCounter) return known ?? null;
    const { times, values } = this.#historyOf(series);
    const startMs = Math.round(point.start);
    let first = firstAtLeast(times, startMs - 1);
    if (times[first] === startMs - 1 && !isCountStart(values[first])) first++;
    if (first === times.length) return null;
    // A run without a zero has begun before the samples in memory, or before the upgrade from 0.7.0.
    const hasZeroBefore = values.subarray(0, first + 1).some(isCountStart);
    if (hasZeroBefore && (times[first] ?? 0) > startMs) return null;
    let end = first + 1;
    while (end < values.length && !isCountStart(values[end])) end++;
    const lastMs = times[end - 1] ?? 0;
    const isLastRun = end === values.length;
    if (holder !== undefined && (isLastRun || this.hasFormerEnd(series, lastMs))) return null;
    if (isCountStart(values[first])) return lastMs;
    // Without a zero of its own, only its value can show that these are the samples of another run.
    const run = { times: times.subarray(first, end), values: values.subarray(first, end) };
    const before = between(run, 0, point.timeMs).values.at(-1) ?? Number.NEGATIVE_INFINITY;
    const after = between(run, point.timeMs, lastMs).values[0] ?? Number.POSITIVE_INFINITY;
    return before <= point.value && point.value <= after ? lastMs : null;
  }
}
