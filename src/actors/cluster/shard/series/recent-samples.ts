// The samples of one series from some time on, as they will be once the entry that the leader is building is applied.
import type { Millis } from '../../../../core/base/ids.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import type { SeriesStore, StoredSeries } from './series-store.ts';

/** It leaves out NaN and stale markers. */
export class RecentSamples {
  times: Millis[] = [];
  values: number[] = [];
  /** It has what the store has from this time on. */
  #fromMs = Number.POSITIVE_INFINITY;

  /** Reads back until it has a sample before this time, or all that is in memory. @returns the number of samples that it has read. */
  reach(store: SeriesStore, series: StoredSeries, timeMs: Millis): number {
    const { length } = this.times;
    for (let spanMs = 1; (this.times[0] ?? timeMs) >= timeMs && this.#fromMs > series.oldest; spanMs *= 16) {
      const fromMs = Math.min(Math.min(timeMs, this.#fromMs) - spanMs, series.newest);
      const { times, values } = store.samples(series, fromMs, this.#fromMs - 1);
      this.times = [...times].filter((_, at) => isMeasured(values[at] ?? 0)).concat(this.times);
      this.values = [...values].filter(isMeasured).concat(this.values);
      this.#fromMs = fromMs;
    }
    return this.times.length - length;
  }

  /** The position of the first sample at or after this time. */
  positionOf(timeMs: Millis): number {
    let low = 0;
    for (let high = this.times.length; low < high; ) {
      const middle = (low + high) >>> 1;
      if ((this.times[middle] ?? 0) < timeMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  valueAt(timeMs: Millis): number | undefined {
    const at = this.positionOf(timeMs);
    return this.times[at] === timeMs ? this.values[at] : undefined;
  }

  /** The value of the last sample before this time; 0 if there is none. */
  valueBefore(timeMs: Millis): number {
    return this.values[this.positionOf(timeMs) - 1] ?? 0;
  }

  /** Only for a time that it has reached. */
  set(timeMs: Millis, value: number): void {
    const at = this.positionOf(timeMs);
    const replaced = Number(this.times[at] === timeMs);
    this.times.splice(at, replaced, ...(isMeasured(value) ? [timeMs] : []));
    this.values.splice(at, replaced, ...(isMeasured(value) ? [value] : []));
  }
}
