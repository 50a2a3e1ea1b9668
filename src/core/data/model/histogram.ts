// Durations, counted in buckets as Prometheus expects them.
import { histogramQuantile } from '../promql/histogram.ts';

/** Upper bounds of the buckets, in seconds. There is one more bucket for longer durations. */
export const BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const;

export interface Histogram {
  /** The number of durations in each bucket. Unlike Prometheus's counts, these are not cumulative. */
  readonly counts: readonly number[];
  readonly count: number;
  /** In seconds. */
  readonly sum: number;
  observe(seconds: number): void;
}

export function createHistogram(): Histogram {
  const counts = Array.from({ length: BOUNDS.length + 1 }, () => 0);
  let [count, sum] = [0, 0];
  return {
    counts,
    get count() {
      return count;
    },
    get sum() {
      return sum;
    },
    observe(seconds) {
      const at = BOUNDS.findIndex((bound) => seconds <= bound);
      const bucket = at < 0 ? BOUNDS.length : at;
      counts[bucket] = (counts[bucket] ?? 0) + 1;
      count++;
      sum += seconds;
    },
  };
}

/** A quantile of the durations in seconds, interpolated within its bucket; NaN if there are none. @param quantile from 0 to 1. */
export function quantileOf(counts: readonly number[], quantile: number): number {
  let count = 0;
  const buckets = counts.map((each, at) => ({ bound: BOUNDS[at] ?? Number.POSITIVE_INFINITY, count: (count += each) }));
  return histogramQuantile(quantile, buckets);
}
