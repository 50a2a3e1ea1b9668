// Turns the buckets of an exponential histogram into classic ones. OTLP and Prometheus's native histograms both have such buckets.
//
// Invariant: the classic bounds depend only on the name of the metric, and every sample has all of them. Classic counts are cumulative, so
// `sum by (le)` is wrong if one histogram lacks a bound of another, and `rate` is wrong for a bound that appears later. Only the negative
// bounds are left out while nothing is negative: their counts are zero.
import type { SeriesDefinition } from '../model/frame.ts';
import { sortedLabels } from '../model/names.ts';
import { STALE } from '../series/sample-record.ts';

/** Bucket `index` has the values whose magnitude is above base^(index - 1), up to base^index. */
export type ExponentialBucket = readonly [index: number, count: number];

export interface ExponentialBuckets {
  /** The base is 2^(2^-scale). */
  readonly scale: number;
  /** Both ascend by index. */
  readonly positive: readonly ExponentialBucket[];
  readonly negative: readonly ExponentialBucket[];
  /** The number of values at or near zero. */
  readonly zero: number;
  readonly count: number;
}

/** The label `le`, and the number of values up to it. */
export type ClassicBucket = readonly [le: string, count: number];

export interface ClassicHistogram {
  readonly count: number;
  /** Null if the sender has none. */
  readonly sum: number | null;
  readonly buckets: readonly ClassicBucket[];
  readonly isStale: boolean;
  readonly isGauge: boolean;
}

/**
 * The values of a histogram's series. A part is the suffix `_count` or `_sum`, or the `le` of a bucket.
 * @param earlier the parts that are known from earlier samples. A stale marker ends these, because it has no bounds of its own.
 */
export function partsOf(
  { count, sum, buckets, isStale }: ClassicHistogram,
  earlier?: Iterable<string>,
): (readonly [part: string, value: number])[] {
  const parts: ClassicBucket[] = [['_count', count], ...(sum === null ? [] : [['_sum', sum] as const]), ...buckets];
  return isStale ? Array.from(earlier ?? parts.map(([part]) => part), (part) => [part, STALE]) : parts;
}

export function definitionOfPart(
  { metric, labels, unit }: SeriesDefinition,
  part: string,
  isGauge: boolean,
): SeriesDefinition {
  const kind = isGauge ? 'gauge' : 'counter';
  if (part.startsWith('_')) return { metric: metric + part, labels, unit: part === '_sum' ? unit : '', kind };
  return { metric: `${metric}_bucket`, labels: sortedLabels({ ...labels, le: part }), unit: '', kind };
}

interface Bound {
  readonly log2: number;
  readonly le: string;
}

/** Writes a bound as Prometheus does. If it also sends the classic form of a histogram, equal bounds must be one series, or they would add up. */
export function boundText(bound: number): string {
  if (!Number.isFinite(bound)) return bound > 0 ? '+Inf' : '-Inf';
  const size = Math.abs(bound);
  if (size >= 1e6 || (size > 0 && size < 1e-4)) return bound.toExponential().replace(/([+-])(\d)$/, '$10$2');
  return Number.isInteger(bound) ? `${bound}.0` : String(bound);
}

/** Each bound costs a series. Four for each doubling keep a quantile within 19 %, and are spent only where most values are. */
const FINE_STEP = 1 / 4;

/** The arguments are exponents of 2. */
function boundsBetween(lowest: number, fineFrom: number, fineTo: number, highest: number): Bound[] {
  const bounds: Bound[] = [];
  for (let log2 = lowest; log2 <= highest; log2 += log2 >= fineFrom && log2 < fineTo ? FINE_STEP : 1)
    bounds.push({ log2, le: boundText(Number.isInteger(log2) ? 2 ** log2 : Number((2 ** log2).toPrecision(4))) });
  return bounds;
}

/** From 1 µs to 4.5 hours, and fine from 1 ms to a minute. */
const SECONDS = boundsBetween(-20, -10, 6, 14);
/** Up to a tebibyte, and fine for the same times in milliseconds. */
const OTHERS = boundsBetween(-14, -4, 16, 40);

/** @param metric the name in PromQL, without `_bucket`. */
export function classicBuckets(
  metric: string,
  { scale, positive, negative, zero, count }: ExponentialBuckets,
): ClassicBucket[] {
  const bounds = /[._]seconds$/.test(metric) ? SECONDS : OTHERS;
  const negatives = negative.reduce((sum, [, inBucket]) => sum + inBucket, 0);
  const below = negatives === 0 ? [] : countsUpTo(bounds, negative, scale);
  return [
    ...below.map(([le, nearer]): ClassicBucket => [`-${le}`, negatives - nearer]).reverse(),
    [boundText(0), negatives + zero],
    ...countsUpTo(bounds, positive, scale).map(([le, upTo]): ClassicBucket => [le, negatives + zero + upTo]),
    ['+Inf', count],
  ];
}

/** A bound inside a bucket gets a share of it by the logarithm, as in the quantiles of Prometheus 3. */
function countsUpTo(bounds: readonly Bound[], buckets: readonly ExponentialBucket[], scale: number): ClassicBucket[] {
  let [next, whole] = [0, 0];
  return bounds.map(({ log2, le }) => {
    const position = log2 * 2 ** scale;
    for (let bucket = buckets[next]; bucket !== undefined; bucket = buckets[++next]) {
      const [index, count] = bucket;
      if (index > position) return [le, whole + count * Math.max(0, position - (index - 1))];
      whole += count;
    }
    return [le, whole];
  });
}
