// Compares two native histograms of a series.
import { areEqualLists, commonLayout, haveSameLayout, inLayout } from './layout.ts';
import type { Buckets, NativeHistogram } from './native-histogram.ts';

/** NaN equals NaN, and the reset hints do not count. Neither histogram may list an empty bucket. */
export const areEqualHistograms = (a: NativeHistogram, b: NativeHistogram): boolean =>
  haveSameLayout(a, b) &&
  isSame(a.count, b.count) &&
  isSame(a.sum, b.sum) &&
  isSame(a.zeroCount, b.zeroCount) &&
  areEqualBuckets(a.positive, b.positive) &&
  areEqualBuckets(a.negative, b.negative);

const isSame = (a: number, b: number | undefined): boolean => a === b || Object.is(a, b);

const areEqualBuckets = (a: Buckets, b: Buckets): boolean =>
  areEqualLists(a.indexes, b.indexes) && a.counts.every((count, at) => isSame(count, b.counts[at]));

/**
 * True if the counts have begun anew between two samples: one has fallen, or the buckets have become finer. The sum may fall, because
 * observations may be negative. As in Prometheus, a sender's hint is not trusted, because the sample that it compared with may be missing.
 */
export function isReset(before: NativeHistogram, after: NativeHistogram): boolean {
  if (after.count < before.count) return true;
  const layout = commonLayout(before, after);
  if (layout === null || layout.schema !== after.schema || layout.zeroThreshold !== after.zeroThreshold) return true;
  const older = inLayout(before, layout);
  const newer = inLayout(after, layout);
  return (
    newer.zeroCount < older.zeroCount ||
    hasFallen(older.positive, newer.positive) ||
    hasFallen(older.negative, newer.negative)
  );
}

function hasFallen(before: Buckets, { indexes, counts }: Buckets): boolean {
  for (let at = 0, next = 0; at < before.indexes.length; at++) {
    const index = before.indexes[at] as number;
    while (next < indexes.length && (indexes[next] as number) < index) next++;
    const count = next < indexes.length && indexes[next] === index ? (counts[next] as number) : 0;
    if (count < (before.counts[at] as number)) return true;
  }
  return false;
}
