// Checks the histograms of OTLP, and turns the exponential ones into native histograms.
import { withoutEmptyBuckets } from '../histograms/arithmetic.ts';
import { type Buckets, type NativeHistogram, SCHEMA_MAX } from '../histograms/native-histogram.ts';
import type { opentelemetry } from '../proto/proto.ts';
import { checkedHistogram } from './histogram-message.ts';

type ExponentialPoint = opentelemetry.proto.collector.metrics.v1.IIgnoredDataPoint;

/** Prometheus gives this threshold to a histogram that names none. */
const ZERO_THRESHOLD = 1e-128;

/** Says what is wrong with an explicit histogram, or returns ''. @param count null for a stale marker, whose counts mean nothing. */
export function problemWithBuckets(bounds: readonly number[], counts: readonly number[], count: number | null): string {
  if (counts.length !== bounds.length + 1 && counts.length > 0)
    return `has ${counts.length} bucketCounts and ${bounds.length} explicitBounds; it needs one count more than bounds`;
  const wrong = bounds.find((bound, at) => Number.isNaN(bound) || (at > 0 && bound <= (bounds[at - 1] ?? 0)));
  if (wrong !== undefined) return `has ${wrong} in its explicitBounds; each bound must be above the one before it`;
  if (count === null) return '';
  if (count < 0 || counts.some((one) => one < 0)) return 'has a count below 0';
  const inBuckets = counts.reduce((sum, one) => sum + one, 0);
  const agrees = counts.length === 0 || inBuckets === count || Math.min(inBuckets, count) > Number.MAX_SAFE_INTEGER;
  return agrees ? '' : `has ${inBuckets} values in its buckets, but the count ${count}`;
}

/** OTLP numbers a bucket by its lower bound, and Prometheus by its upper one. OTLP also lists empty buckets, which must not count toward limits. */
function indexed(buckets: ExponentialPoint['positive']): Buckets {
  const counts = buckets?.bucketCounts ?? [];
  return withoutEmptyBuckets({ indexes: counts.map((_, at) => (buckets?.offset ?? 0) + at + 1), counts });
}

/**
 * Returns the histogram as it is stored, or else what is wrong with it.
 *
 * A sum of histograms has their lowest scale and their widest zero bucket. SDKs report the scale 0 while they have no used bucket, so such
 * a histogram gets the finest layout, which changes no sum.
 */
export function nativeOf(point: ExponentialPoint): NativeHistogram | string {
  const positive = indexed(point.positive);
  const negative = indexed(point.negative);
  const hasBuckets = positive.counts.length + negative.counts.length > 0;
  return checkedHistogram({
    schema: hasBuckets ? (point.scale ?? 0) : SCHEMA_MAX,
    count: point.count ?? 0,
    sum: point.sum ?? 0,
    zeroThreshold: (point.count && point.zeroThreshold) || ZERO_THRESHOLD,
    zeroCount: point.zeroCount ?? 0,
    positive,
    negative,
    bounds: [],
    resetHint: 'unknown',
  });
}
