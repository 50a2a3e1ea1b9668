// Adds, subtracts and scales native histograms. Sums and differences list no empty buckets.
import { commonLayout, inLayout, isCustom, type Layout } from './layout.ts';
import { type Buckets, type NativeHistogram, NO_BUCKETS, type ResetHint } from './native-histogram.ts';

/**
 * The result has the coarser schema and the wider zero bucket of the two, or the custom bounds that both have.
 * @param sign -1 subtracts `b`.
 * @returns null if only one of them has custom buckets.
 */
export function addHistograms(a: NativeHistogram, b: NativeHistogram, sign: 1 | -1 = 1): NativeHistogram | null {
  const layout = commonLayout(a, b);
  if (layout === null) return null;
  const left = inLayout(a, layout);
  const right = inLayout(b, layout);
  return {
    schema: layout.schema,
    count: a.count + sign * b.count,
    sum: a.sum + sign * b.sum,
    zeroThreshold: layout.zeroThreshold,
    zeroCount: left.zeroCount + sign * right.zeroCount,
    positive: addBuckets(left.positive, right.positive, sign),
    negative: addBuckets(left.negative, right.negative, sign),
    bounds: layout.bounds,
    resetHint: hintOfSum(a.resetHint, b.resetHint),
  };
}

export const hintOfSum = (a: ResetHint, b: ResetHint): ResetHint =>
  a === b ? a : a === 'gauge' || b === 'gauge' ? 'gauge' : 'unknown';

function addBuckets(a: Buckets, b: Buckets, sign: number): Buckets {
  const lengthA = a.indexes.length;
  const lengthB = b.indexes.length;
  if (lengthA + lengthB === 0) return NO_BUCKETS;
  // The samples of a series usually share their indexes.
  if (a.indexes === b.indexes) {
    const sums = new Array<number>(lengthA);
    for (let at = 0; at < lengthA; at++) sums[at] = (a.counts[at] as number) + sign * (b.counts[at] as number);
    return withoutEmptyBuckets({ indexes: a.indexes, counts: sums });
  }
  const indexes: number[] = [];
  const counts: number[] = [];
  for (let atA = 0, atB = 0; atA < lengthA || atB < lengthB; ) {
    const isInA = atB === lengthB || (atA < lengthA && (a.indexes[atA] as number) <= (b.indexes[atB] as number));
    const index = (isInA ? a.indexes[atA] : b.indexes[atB]) as number;
    let count = isInA ? (a.counts[atA++] as number) : 0;
    if (atB < lengthB && b.indexes[atB] === index) count += sign * (b.counts[atB++] as number);
    if (count === 0) continue;
    indexes.push(index);
    counts.push(count);
  }
  return { indexes, counts };
}

/** Multiplies the counts and the sum. After a negative factor they may fall, so the result is a gauge. As in Prometheus, 0 as a divisor leaves no buckets. */
export function scaleHistogram(histogram: NativeHistogram, factor: number, divisor = 1): NativeHistogram {
  const keepsBuckets = factor !== 0 && divisor !== 0;
  return {
    schema: histogram.schema,
    count: (histogram.count * factor) / divisor,
    sum: (histogram.sum * factor) / divisor,
    zeroThreshold: histogram.zeroThreshold,
    zeroCount: isCustom(histogram) ? 0 : (histogram.zeroCount * factor) / divisor,
    positive: keepsBuckets ? scaleBuckets(histogram.positive, factor, divisor) : NO_BUCKETS,
    negative: keepsBuckets ? scaleBuckets(histogram.negative, factor, divisor) : NO_BUCKETS,
    bounds: histogram.bounds,
    resetHint: factor < 0 || divisor < 0 ? 'gauge' : histogram.resetHint,
  };
}

function scaleBuckets({ indexes, counts }: Buckets, factor: number, divisor: number): Buckets {
  if (counts.length === 0) return NO_BUCKETS;
  const scaled = new Array<number>(counts.length);
  for (let at = 0; at < counts.length; at++) scaled[at] = ((counts[at] as number) * factor) / divisor;
  return { indexes, counts: scaled };
}

export const asGauge = (histogram: NativeHistogram): NativeHistogram => ({ ...histogram, resetHint: 'gauge' });

/** A histogram without observations. */
export const emptyHistogram = ({ schema, zeroThreshold, bounds }: Layout): NativeHistogram => ({
  schema,
  count: 0,
  sum: 0,
  zeroThreshold,
  zeroCount: 0,
  positive: NO_BUCKETS,
  negative: NO_BUCKETS,
  bounds,
  resetHint: 'unknown',
});

export function withoutEmptyBuckets(buckets: Buckets): Buckets {
  const { indexes, counts } = buckets;
  if (!counts.includes(0)) return buckets;
  return { indexes: indexes.filter((_, at) => counts[at] !== 0), counts: counts.filter((count) => count !== 0) };
}
