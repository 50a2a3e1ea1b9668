// The buckets of a native histogram with their bounds.
import { endOfBucket, isCustom } from './layout.ts';
import type { NativeHistogram } from './native-histogram.ts';

export interface UsedBucket {
  readonly lower: number;
  readonly upper: number;
  readonly includesLower: boolean;
  readonly includesUpper: boolean;
  readonly count: number;
}

/** The buckets that are not empty, from the lowest to the highest, as Prometheus's HTTP API gives them. */
export function usedBuckets(histogram: NativeHistogram): UsedBucket[] {
  const { zeroThreshold, zeroCount } = histogram;
  const around = { lower: -zeroThreshold, upper: zeroThreshold, includesLower: true, includesUpper: true };
  return [
    ...bucketsOfSide(histogram, 'negative').reverse(),
    ...(zeroCount > 0 ? [{ count: zeroCount, ...around }] : []),
    ...bucketsOfSide(histogram, 'positive'),
  ].filter(({ count }) => count !== 0);
}

/** One for each index of a side. A bucket that the zero bucket reaches into begins where that one ends. */
export function bucketsOfSide(histogram: NativeHistogram, side: 'positive' | 'negative'): UsedBucket[] {
  const { indexes, counts } = histogram[side];
  const least = isCustom(histogram) ? Number.NEGATIVE_INFINITY : histogram.zeroThreshold;
  return indexes.map((index, at) => {
    const inner = Math.max(least, endOfBucket(histogram, index - 1));
    const outer = endOfBucket(histogram, index);
    const count = counts[at] ?? 0;
    return side === 'negative'
      ? { lower: -outer, upper: -inner, includesLower: true, includesUpper: false, count }
      : { lower: inner, upper: outer, includesLower: inner === Number.NEGATIVE_INFINITY, includesUpper: true, count };
  });
}
