// Reads a native histogram of remote write, and gives it classic buckets.
import { describeError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { prometheus } from '../proto/proto.ts';
import { sizeText } from '../../base/text/units.ts';
import { boundText, type ClassicBucket, classicBuckets, type ExponentialBucket } from './classic-buckets.ts';
import type { SampleBatch } from './sample-batch.ts';
import type { KnownSeries } from './series-blocks.ts';
import { MalformedMessage } from './wire-reader.ts';

type Histogram = InstanceType<typeof prometheus.NativeHistogram>;

/** The schema of a classic histogram that Prometheus has converted: it has bounds of its own. */
const CUSTOM_BOUNDS = -53;
/** Prometheus sends schemas up to 8, and reserves the others. */
const [SCHEMA_MIN, SCHEMA_MAX] = [-9, 52];
const GAUGE = 3;
const { histogramBytesMax, histogramBoundsMax } = limits.protocols;

/** @returns the units of work. @throws MalformedMessage, and the errors of `batch`. */
export function readHistogram(message: Uint8Array, series: KnownSeries, batch: SampleBatch): number {
  const { metric } = series.shared.definition;
  const reject = (problem: string): number => {
    batch.reject(1, problem);
    return 100 + message.length;
  };
  if (message.length > histogramBytesMax)
    return reject(`a histogram of ${metric} is larger than ${sizeText(histogramBytesMax)}, the maximum`);
  const histogram = decode(message);
  const { sum, timestamp, resetHint } = histogram;
  const count = histogram.countInt || histogram.countFloat;
  const buckets = bucketsOf(metric, histogram, count);
  if (typeof buckets === 'string') return reject(`a histogram of ${metric} ${buckets}`);
  // A sum can be NaN only if something was observed. Otherwise the histogram is a stale marker.
  const isStale = Number.isNaN(sum) && count === 0;
  return (
    message.length +
    batch.addHistogram(series, timestamp, { count, sum, buckets, isStale, isGauge: resetHint === GAUGE })
  );
}

function decode(message: Uint8Array): Histogram {
  try {
    return prometheus.NativeHistogram.decode(message);
  } catch (error) {
    throw new MalformedMessage(`a histogram cannot be read: ${describeError(error)}`);
  }
}

/** A text says what is wrong with the histogram. */
function bucketsOf(metric: string, histogram: Histogram, count: number): ClassicBucket[] | string {
  const { schema, customValues: bounds } = histogram;
  const positive = expand(histogram.positiveSpans, histogram.positiveDeltas, histogram.positiveCounts);
  const negative = expand(histogram.negativeSpans, histogram.negativeDeltas, histogram.negativeCounts);
  if (positive === null || negative === null)
    return 'has spans that do not fit its counts; each bucket needs one count, which is not negative';
  if (schema >= SCHEMA_MIN && schema <= SCHEMA_MAX) {
    const zero = histogram.zeroCountInt || histogram.zeroCountFloat;
    return classicBuckets(metric, { scale: schema, positive, negative, zero, count });
  }
  if (schema !== CUSTOM_BOUNDS) return `has the schema ${schema}; use -4 to 8, or ${CUSTOM_BOUNDS}`;
  if (bounds.length > histogramBoundsMax) return `has ${bounds.length} bounds; the maximum is ${histogramBoundsMax}`;
  if (!bounds.every((bound, at) => bound > (bounds[at - 1] ?? Number.NEGATIVE_INFINITY) && Number.isFinite(bound)))
    return 'has custom_values that do not ascend';
  const counts = new Map(positive);
  let below = 0;
  return [
    ...bounds.map((bound, at): ClassicBucket => [boundText(bound), (below += counts.get(at) ?? 0)]),
    ['+Inf', count],
  ];
}

/** Null if the spans and the counts do not fit together. */
function expand(
  spans: readonly prometheus.IBucketSpan[],
  deltas: readonly number[],
  floats: readonly number[],
): ExponentialBucket[] | null {
  let last = 0;
  const counts = floats.length > 0 ? floats : deltas.map((delta) => (last += delta));
  if (spans.reduce((sum, { length }) => sum + (length ?? 0), 0) !== counts.length) return null;
  if (counts.some((count) => !(count >= 0)) || spans.some(({ offset }, at) => at > 0 && (offset ?? 0) < 0)) return null;
  const buckets: ExponentialBucket[] = [];
  let index = 0;
  for (const { offset, length } of spans) {
    index += offset ?? 0;
    for (let left = length ?? 0; left > 0; left--) buckets.push([index++, counts[buckets.length] ?? 0]);
  }
  return buckets;
}
