// Encodes the native histograms of one series for remote write.
import type { Millis } from '../../base/ids.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { prometheus } from '../proto/proto.ts';
import { messageOfHistogram } from './histogram-message.ts';
import { STALE_HIGH, STALE_LOW } from './stale-marker.ts';
import { DELIMITED, FIXED64, tagOf } from './wire-reader.ts';

/** Null is a stale marker. */
export type TimedHistogram = readonly [time: Millis, histogram: NativeHistogram | null];

/** About the number of samples in which vedette stores a histogram. It measures the work for one. */
export const weightOf = (histogram: NativeHistogram | null): number =>
  histogram === null
    ? 1
    : 4 + Math.max(histogram.bounds.length, histogram.positive.counts.length + histogram.negative.counts.length);

const HISTOGRAM = tagOf(4, DELIMITED);
const SUM = tagOf(3, FIXED64);

/**
 * Returns fields of a TimeSeries. If one histogram needs floats, all have them: Prometheus stores the integer histograms of a request first,
 * and would then drop the older ones with floats without a word.
 */
export function encodeHistograms(all: readonly TimedHistogram[]): Uint8Array {
  let messages = all.map(([, histogram]) => histogram && messageOfHistogram(histogram));
  const hasFloats = messages.some((message) => message?.countFloat !== undefined);
  if (hasFloats) messages = all.map(([, histogram]) => histogram && messageOfHistogram(histogram, true));
  const marker = hasFloats ? { countFloat: 0 } : { countInt: 0 };
  const writer = prometheus.TimeSeries.encode({});
  all.forEach(([timestamp], at) => {
    prometheus.NativeHistogram.encode({ timestamp, ...(messages[at] ?? marker) }, writer.uint32(HISTOGRAM).fork());
    // JavaScript may change the bits of a NaN, so they are written as integers.
    if (messages[at] === null) writer.uint32(SUM).fixed32(STALE_LOW).fixed32(STALE_HIGH);
    writer.ldelim();
  });
  return writer.finish();
}
