// Where the buckets of a native histogram begin and end, and how two histograms get the same buckets.
import { type Buckets, CUSTOM_SCHEMA, type NativeHistogram, withSchemaAtMost } from './native-histogram.ts';

export type Layout = Pick<NativeHistogram, 'schema' | 'zeroThreshold' | 'bounds'>;

export const isCustom = ({ schema }: Layout): boolean => schema === CUSTOM_SCHEMA;

/** The greatest magnitude in a bucket. It begins where the bucket with the index before ends. */
export function endOfBucket({ schema, bounds }: Layout, index: number): number {
  if (schema === CUSTOM_SCHEMA) return bounds[index] ?? Math.sign(index + 0.5) * Number.POSITIVE_INFINITY;
  const exponent = index * 2 ** -schema;
  // Only the bucket after this one counts infinite values.
  return exponent === 1024 ? Number.MAX_VALUE : 2 ** exponent;
}

export function areEqualLists(a: readonly number[], b: readonly number[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}

export const haveSameLayout = (a: Layout, b: Layout): boolean =>
  a.schema === b.schema && a.zeroThreshold === b.zeroThreshold && areEqualLists(a.bounds, b.bounds);

/** The finest layout that both histograms can take without a guess. Null if only one has custom buckets. */
export function commonLayout(a: NativeHistogram, b: NativeHistogram): Layout | null {
  if (haveSameLayout(a, b)) return a;
  if (isCustom(a) !== isCustom(b)) return null;
  let zeroThreshold = Math.max(a.zeroThreshold, b.zeroThreshold);
  for (let before = -1; before < zeroThreshold; ) {
    before = zeroThreshold;
    zeroThreshold = Math.max(thresholdFrom(a, before), thresholdFrom(b, before));
  }
  const others = new Set(b.bounds);
  return { schema: Math.min(a.schema, b.schema), zeroThreshold, bounds: a.bounds.filter((bound) => others.has(bound)) };
}

/** The lowest zero threshold from `least` on that divides none of the histogram's used buckets. */
function thresholdFrom(histogram: NativeHistogram, least: number): number {
  if (least === histogram.zeroThreshold) return least;
  for (const { indexes, counts } of [histogram.positive, histogram.negative]) {
    const at = indexes.findIndex((index) => endOfBucket(histogram, index) > least);
    const index = indexes[at];
    if (index !== undefined && counts[at] !== 0 && endOfBucket(histogram, index - 1) < least)
      return endOfBucket(histogram, index);
  }
  return least;
}

/** @param layout from `commonLayout`, or another one that divides no used bucket. */
export function inLayout(histogram: NativeHistogram, layout: Layout): NativeHistogram {
  if (haveSameLayout(histogram, layout)) return histogram;
  if (isCustom(layout)) return withBounds(histogram, layout.bounds);
  return withSchemaAtMost(withZeroThreshold(histogram, layout.zeroThreshold), layout.schema);
}

function withZeroThreshold(histogram: NativeHistogram, zeroThreshold: number): NativeHistogram {
  if (zeroThreshold === histogram.zeroThreshold) return histogram;
  let { zeroCount } = histogram;
  function outside({ indexes, counts }: Buckets): Buckets {
    let at = 0;
    for (; at < indexes.length && endOfBucket(histogram, (indexes[at] ?? 0) - 1) < zeroThreshold; at++)
      zeroCount += counts[at] ?? 0;
    return { indexes: indexes.slice(at), counts: counts.slice(at) };
  }
  const positive = outside(histogram.positive);
  const negative = outside(histogram.negative);
  return { ...histogram, zeroThreshold, zeroCount, positive, negative };
}

/** @param bounds some of the histogram's own. */
function withBounds(histogram: NativeHistogram, bounds: readonly number[]): NativeHistogram {
  const indexes: number[] = [];
  const counts: number[] = [];
  let joined = 0;
  histogram.positive.indexes.forEach((index, at) => {
    const end = endOfBucket(histogram, index);
    while ((bounds[joined] ?? end) < end) joined++;
    const before = indexes.at(-1) === joined ? counts.pop() : undefined;
    if (before === undefined) indexes.push(joined);
    counts.push((before ?? 0) + (histogram.positive.counts[at] ?? 0));
  });
  return { ...histogram, bounds, positive: { indexes, counts } };
}
