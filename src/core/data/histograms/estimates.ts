// Estimates from the buckets of a native histogram: quantiles, shares, the variance, and the part on one side of a threshold.
//
// They assume what Prometheus assumes. Observations are spread evenly within a custom bucket and within the zero bucket, and evenly on a
// logarithmic scale within the others. They do not reach across zero unless a bucket says so.
import { withoutEmptyBuckets } from './arithmetic.ts';
import { isCustom } from './layout.ts';
import type { NativeHistogram } from './native-histogram.ts';
import { bucketsOfSide, usedBuckets } from './used-buckets.ts';

const INFINITY = Number.POSITIVE_INFINITY;

/** The values among which the observations of a bucket are taken to be. */
interface Spread {
  readonly lower: number;
  readonly upper: number;
  readonly count: number;
  readonly isLinear: boolean;
}

function spreadOf(histogram: NativeHistogram, { lower, upper, count }: Omit<Spread, 'isLinear'>): Spread {
  if (isCustom(histogram)) return { lower: lower === -INFINITY && upper > 0 ? 0 : lower, upper, count, isLinear: true };
  if (lower > 0 || upper < 0) return { lower, upper, count, isLinear: false };
  const side = Math.sign(histogram.positive.counts.length) - Math.sign(histogram.negative.counts.length);
  return { lower: side > 0 ? 0 : lower, upper: side < 0 ? 0 : upper, count, isLinear: true };
}

const spreadsOf = (histogram: NativeHistogram): Spread[] =>
  usedBuckets(histogram).map((bucket) => spreadOf(histogram, bucket));

/** The share of a bucket's observations that are below a value within it. Without a bound, they are all taken to be far out. */
function shareBelow({ lower, upper, isLinear }: Spread, value: number): number {
  if (lower === -INFINITY) return 1;
  return isLinear ? (value - lower) / (upper - lower) : Math.log2(value / lower) / Math.log2(upper / lower);
}

/** The inverse of `shareBelow`. */
function valueAt({ lower, upper, isLinear }: Spread, share: number): number {
  if (lower === -INFINITY) return upper;
  if (!isLinear) return lower * (upper / lower) ** share;
  return upper === INFINITY ? lower : lower + (upper - lower) * share;
}

const countOf = (buckets: readonly { readonly count: number }[]): number =>
  buckets.reduce((sum, { count }) => sum + count, 0);

/** True if NaN was observed. Such observations are in the count, but in no bucket. */
export const hasObservedNaN = (histogram: NativeHistogram): boolean =>
  Number.isNaN(histogram.sum) && countOf(usedBuckets(histogram)) < histogram.count;

/** Observations of NaN count as the highest. */
export function quantileOfHistogram(histogram: NativeHistogram, quantile: number): number {
  const { count, sum } = histogram;
  if (quantile < 0 || quantile > 1) return Math.sign(quantile) * INFINITY;
  if (count === 0 || Number.isNaN(quantile)) return Number.NaN;
  // Counting from the nearer end keeps rounding errors from moving the result into another bucket.
  const isFromTop = quantile >= 0.5 && !Number.isNaN(sum);
  const rank = (isFromTop ? 1 - quantile : quantile) * count;
  const spreads = spreadsOf(histogram);
  if (isFromTop) spreads.reverse();
  let passed = 0;
  for (const spread of spreads) {
    passed += spread.count;
    if (passed < rank) continue;
    const beyond = (Math.min(passed, count) - rank) / spread.count;
    return valueAt(spread, isFromTop ? beyond : 1 - beyond);
  }
  return Number.isNaN(sum) ? Number.NaN : (spreads.at(-1)?.upper ?? 0);
}

/** The share of all observations that are between two values. */
export function fractionOfHistogram(histogram: NativeHistogram, lower: number, upper: number): number {
  if (histogram.count === 0 || Number.isNaN(lower) || Number.isNaN(upper)) return Number.NaN;
  if (lower >= upper) return 0;
  const spreads = spreadsOf(histogram);
  const all = Number.isNaN(histogram.sum) ? countOf(spreads) : histogram.count;
  function countBelow(value: number): number {
    let passed = 0;
    for (const spread of spreads) {
      if (value <= spread.lower) return Math.min(all, passed);
      if (value < spread.upper) return Math.min(all, passed + spread.count * shareBelow(spread, value));
      passed += spread.count;
    }
    return all;
  }
  return (countBelow(upper) - countBelow(lower)) / histogram.count;
}

/** Takes all observations of a bucket to be at its middle. */
export function varianceOfHistogram(histogram: NativeHistogram): number {
  const mean = histogram.sum / histogram.count;
  let squares = 0;
  for (const { lower, upper, count } of usedBuckets(histogram)) {
    const isLinear = isCustom(histogram) || (lower <= 0 && upper >= 0);
    squares += count * (middleOf(lower, upper, isLinear) - mean) ** 2;
  }
  return squares / histogram.count;
}

const middleOf = (lower: number, upper: number, isLinear: boolean): number =>
  isLinear ? (lower + upper) / 2 : Math.sign(lower) * Math.sqrt(lower * upper);

/** The histogram of the observations on one side of a threshold. If it loses any, its sum is estimated from the buckets. */
export function trimHistogram(
  histogram: NativeHistogram,
  threshold: number,
  keeps: 'below' | 'above',
): NativeHistogram {
  let count = 0;
  let sum = 0;
  let hasLost = false;
  function keptOf(bucket: Omit<Spread, 'isLinear'>): number {
    // Prometheus takes the first custom bucket to begin at 0, except for a threshold below that.
    const isOpen = bucket.lower === -INFINITY && (threshold < 0 || bucket.upper === INFINITY);
    const spread = isOpen ? { ...bucket, isLinear: true } : spreadOf(histogram, bucket);
    const kept = partOf(spread, threshold, keeps);
    hasLost ||= kept.count !== bucket.count;
    count += kept.count;
    if (kept.count !== 0) sum += kept.count * typicalValueOf(kept);
    return kept.count;
  }
  const trimmed = (side: 'positive' | 'negative') =>
    withoutEmptyBuckets({ indexes: histogram[side].indexes, counts: bucketsOfSide(histogram, side).map(keptOf) });
  const positive = trimmed('positive');
  const negative = trimmed('negative');
  const { zeroThreshold, zeroCount: before } = histogram;
  const zeroCount = before > 0 ? keptOf({ lower: -zeroThreshold, upper: zeroThreshold, count: before }) : before;
  return hasLost ? { ...histogram, count, sum, zeroCount, positive, negative } : histogram;
}

function partOf(spread: Spread, threshold: number, keeps: 'below' | 'above'): Spread {
  const { lower, upper, count } = spread;
  const isEndless = upper === INFINITY || (lower === -INFINITY && upper > 0);
  if (threshold > lower && threshold < upper) {
    if (keeps === 'below')
      return { ...spread, upper: threshold, count: isEndless ? 0 : count * shareBelow(spread, threshold) };
    return { ...spread, lower: threshold, count: count * (1 - shareBelow(spread, threshold)) };
  }
  const isKept = keeps === 'below' ? threshold > lower : threshold <= lower;
  return isKept ? spread : { ...spread, count: 0 };
}

/** For a bucket with only one bound, that bound. */
function typicalValueOf({ lower, upper, isLinear }: Spread): number {
  if (lower === -INFINITY) return upper === INFINITY ? 0 : upper > 0 ? upper / 2 : upper;
  return upper === INFINITY ? lower : middleOf(lower, upper, isLinear);
}
