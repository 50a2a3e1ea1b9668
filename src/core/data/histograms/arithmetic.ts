// Adds, subtracts and scales native histograms. Sums and differences list no empty buckets.
import { commonLayout, inLayout } from './layout.ts';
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
