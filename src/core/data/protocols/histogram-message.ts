// Native histograms as remote write has them (proto/prometheus/remote.proto).
import {
  type Buckets,
  CUSTOM_SCHEMA,
  type NativeHistogram,
  NO_BUCKETS,
  RESET_HINTS,
  SCHEMA_MAX,
  SCHEMA_MIN,
  withSchemaAtMost,
} from '../histograms/native-histogram.ts';
import type { prometheus } from '../proto/proto.ts';
import { isStale } from './stale-marker.ts';
import { FIXED64, tagOf, WireReader } from './wire-reader.ts';

type Message = prometheus.INativeHistogram;

/** Prometheus reserves finer schemas up to this one, and reduces them to `SCHEMA_MAX`. */
const RESERVED_SCHEMA_MAX = 52;

export const SUM_TAG = tagOf(3, FIXED64);

/**
 * The bits of the sum show a stale marker. Its count need not be 0: the OpenTelemetry Collector writes the same bits there. Any other NaN
 * is a marker only if nothing was observed.
 * @param bytes the encoded message.
 */
export function isStaleMessage({ sum, countInt, countFloat }: Message, bytes: Uint8Array): boolean {
  if (!Number.isNaN(sum)) return false;
  if (!countInt && !countFloat) return true;
  const reader = new WireReader(bytes);
  while (reader.at < bytes.length) {
    const tag = reader.varint(bytes.length);
    if (tag === SUM_TAG) return isStale(reader.view, reader.take(8, bytes.length));
    reader.skip(tag, bytes.length);
  }
  return false;
}

/** A text says what is wrong with the message, such as `has the schema 99`. */
export function histogramFromMessage(message: Message): NativeHistogram | string {
  const positive = bucketsOf(message.positiveSpans, message.positiveDeltas, message.positiveCounts);
  const negative = bucketsOf(message.negativeSpans, message.negativeDeltas, message.negativeCounts);
  if (positive === null || negative === null)
    return 'has spans that do not fit its counts; each bucket needs one count';
  return checkedHistogram({
    schema: message.schema ?? 0,
    count: message.countInt || message.countFloat || 0,
    sum: message.sum ?? 0,
    zeroThreshold: message.zeroThreshold ?? 0,
    zeroCount: message.zeroCountInt || message.zeroCountFloat || 0,
    positive,
    negative,
    bounds: message.customValues ?? [],
    resetHint: RESET_HINTS[message.resetHint ?? 0] ?? 'unknown',
  });
}

/** Returns a histogram from outside as it is stored, or else what is wrong with it. */
export function checkedHistogram(histogram: NativeHistogram): NativeHistogram | string {
  return problemWithLayout(histogram) || problemWithCounts(histogram) || withSchemaAtMost(histogram, SCHEMA_MAX);
}

function problemWithLayout({ schema, zeroThreshold, zeroCount, positive, negative, bounds }: NativeHistogram): string {
  if (schema !== CUSTOM_SCHEMA) {
    if (schema < SCHEMA_MIN || schema > RESERVED_SCHEMA_MAX)
      return `has the schema or scale ${schema}; use ${SCHEMA_MIN} to ${SCHEMA_MAX}`;
    if (Number.isNaN(zeroThreshold) || bounds.length > 0)
      return `has custom_values, or NaN as its zero threshold; the schema ${schema} allows neither`;
    if (!isInRange(positive, schema) || !isInRange(negative, schema))
      return `has a bucket that no number can be in; its index or offset does not fit the schema or scale ${schema}`;
    return '';
  }
  if (!bounds.every((bound, at) => (at === 0 || bound > (bounds[at - 1] ?? 0)) && bound < Number.POSITIVE_INFINITY))
    return 'has custom_values that do not ascend, or that include +Inf';
  if (zeroCount !== 0 || zeroThreshold !== 0 || negative.counts.length > 0)
    return 'has custom buckets, so it cannot have a zero bucket or negative buckets';
  if ((positive.indexes[0] ?? 0) < 0 || (positive.indexes.at(-1) ?? 0) > bounds.length)
    return `has more custom buckets than its ${bounds.length} custom_values allow. Some versions of Prometheus leave these out of remote write 1.0: set protobuf_message: io.prometheus.write.v2.Request`;
  return '';
}

function problemWithCounts({ count, sum, zeroThreshold, zeroCount, positive, negative }: NativeHistogram): string {
  if ([count, zeroCount, zeroThreshold].concat(positive.counts, negative.counts).some((number) => number < 0))
    return 'has a count or a zero threshold below 0';
  // Observations of NaN are in no bucket, and make the sum NaN. Counts that are no integers have rounding errors.
  const inBuckets = positive.counts.concat(negative.counts).reduce((all, one) => all + one, zeroCount);
  const agrees = inBuckets === count || (inBuckets < count && Number.isNaN(sum));
  if (agrees || !Number.isSafeInteger(count) || !Number.isSafeInteger(inBuckets)) return '';
  return `has ${inBuckets} values in its buckets, but the count ${count}`;
}

/** Numbers reach from 2^-1074 to 2^1024, and one further bucket counts infinite values. Senders round differently at these ends. */
const isInRange = ({ indexes }: Buckets, schema: number): boolean =>
  (indexes[0] ?? 0) >= -1075 * 2 ** schema - 1 && (indexes.at(-1) ?? 0) <= 1025 * 2 ** schema + 1;

/** Null if the spans and the counts do not fit together. */
function bucketsOf(
  spans: Message['positiveSpans'],
  deltas: Message['positiveDeltas'],
  floats: Message['positiveCounts'],
): Buckets | null {
  let last = 0;
  const counts = floats?.length ? floats : (deltas ?? []).map((delta) => (last += delta));
  const indexes: number[] = [];
  let index = 0;
  for (const { offset, length } of spans ?? []) {
    if (indexes.length + (length ?? 0) > counts.length || (indexes.length > 0 && (offset ?? 0) < 0)) return null;
    index += offset ?? 0;
    for (let left = length ?? 0; left > 0; left--) indexes.push(index++);
  }
  if (indexes.length !== counts.length) return null;
  return counts.length === 0 ? NO_BUCKETS : { indexes, counts };
}

/** The message has no time. It has integers if all counts are such, because receivers store those in less room. */
export function messageOfHistogram(histogram: NativeHistogram, needsFloats = false): Message {
  const { schema, count, sum, zeroThreshold, zeroCount, positive, negative, bounds, resetHint } = histogram;
  const counts = [zeroCount].concat(positive.counts, negative.counts);
  // Prometheus refuses integers that do not add up to the count.
  const isWhole =
    counts.every((one) => Number.isSafeInteger(one) && one >= 0) && counts.reduce((all, one) => all + one) === count;
  return {
    schema,
    sum,
    zeroThreshold,
    positiveSpans: spansOf(positive),
    negativeSpans: spansOf(negative),
    customValues: [...bounds],
    resetHint: RESET_HINTS.indexOf(resetHint),
    ...(isWhole && !needsFloats
      ? {
          countInt: count,
          zeroCountInt: zeroCount,
          positiveDeltas: deltasOf(positive),
          negativeDeltas: deltasOf(negative),
        }
      : {
          countFloat: count,
          zeroCountFloat: zeroCount,
          positiveCounts: [...positive.counts],
          negativeCounts: [...negative.counts],
        }),
  };
}

const deltasOf = ({ counts }: Buckets): number[] => counts.map((count, at) => count - (counts[at - 1] ?? 0));

function spansOf({ indexes }: Buckets): prometheus.IBucketSpan[] {
  const spans: { offset: number; length: number }[] = [];
  let next = 0;
  for (const index of indexes) {
    const span = spans.at(-1);
    if (span !== undefined && index === next) span.length++;
    else spans.push({ offset: index - next, length: 1 });
    next = index + 1;
  }
  return spans;
}
