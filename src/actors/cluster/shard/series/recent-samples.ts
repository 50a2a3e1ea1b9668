// The samples of one series from some time on. It reads them from the store only as far as they are asked for.
import type { Millis } from '../../../../core/base/ids.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import type { SeriesStore, StoredSeries } from './series-store.ts';

export type ReadSamples = SeriesStore['samples'];

/** The time of the last sample before this time; the time itself if memory has none. */
export function timeBefore(read: ReadSamples, series: StoredSeries | undefined, timeMs: Millis): Millis {
  for (let spanMs = 1, toMs = timeMs - 1; series !== undefined && toMs >= series.oldest; spanMs *= 16) {
    const fromMs = Math.min(toMs - spanMs, series.newest);
    const { times, values } = read(series, fromMs, toMs);
    const found = times[values.findLastIndex(isMeasured)];
    if (found !== undefined) return found;
    toMs = fromMs - 1;
  }
  return timeMs;
}

/** It leaves out NaN and stale markers. */
export class RecentSamples {
  /** Missing if the series is new. */
  readonly stored: StoredSeries | undefined;
  readonly #read: ReadSamples;
  readonly #times: Millis[] = [];
  readonly #values: number[] = [];
  /** It has read up to this time, and reads at least `#spanMs` more at once. */
  #toMs: Millis;
  #spanMs = 1_000;

  constructor(read: ReadSamples, stored: StoredSeries | undefined, fromMs: Millis) {
    this.stored = stored;
    this.#read = read;
    this.#toMs = fromMs - 1;
  }

  /** Infinite after the last sample, and negative before the first one. */
  timeOf(position: number): Millis {
    while (position >= this.#times.length && this.#reach(this.#toMs + 1));
    return this.#times[position] ?? (position < 0 ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY);
  }

  /** 0 if there is no such sample. */
  valueIn(position: number): number {
    return Number.isFinite(this.timeOf(position)) ? (this.#values[position] as number) : 0;
  }

  /** The position of the first sample at or after this time. */
  positionOf(timeMs: Millis): number {
    this.#reach(timeMs);
    let low = 0;
    for (let high = this.#times.length; low < high; ) {
      const middle = (low + high) >>> 1;
      if ((this.#times[middle] ?? 0) < timeMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  valueAt(timeMs: Millis): number | undefined {
    const at = this.positionOf(timeMs);
    return this.#times[at] === timeMs ? this.#values[at] : undefined;
  }

  /** The value of the last sample before this time; 0 if there is none. */
  valueBefore(timeMs: Millis): number {
    return this.#values[this.positionOf(timeMs) - 1] ?? 0;
  }

  /** @returns false if there was nothing to read. */
  #reach(timeMs: Millis): boolean {
    if (this.stored === undefined || this.#toMs >= Math.min(timeMs, this.stored.newest)) return false;
    const toMs = Math.max(timeMs, this.#toMs + this.#spanMs);
    const { times, values } = this.#read(this.stored, this.#toMs + 1, toMs);
    for (let at = 0; at < times.length; at++) {
      if (!isMeasured(values[at] as number)) continue;
      this.#times.push(times[at] as number);
      this.#values.push(values[at] as number);
    }
    this.#toMs = toMs;
    this.#spanMs *= 2;
    return true;
  }
}
