// Encodes the native histograms of one series for remote write.
import type { Millis } from '../../base/ids.ts';
import { bucketCount, type NativeHistogram } from '../histograms/native-histogram.ts';
import { prometheus } from '../proto/proto.ts';
import { messageOfHistogram, SUM_TAG } from './histogram-message.ts';
import { STALE_HIGH, STALE_LOW } from './stale-marker.ts';
import { DELIMITED, tagOf } from './wire-reader.ts';

/** Null is a stale marker. */
export type TimedHistogram = readonly [time: Millis, histogram: NativeHistogram | null];

/** About the number of a histogram's parts. It is a measure of the work to send the histogram. */
export const weightOf = (histogram: NativeHistogram | null): number =>
  histogram === null ? 1 : 4 + Math.max(histogram.bounds.length, bucketCount(histogram));

const HISTOGRAM = tagOf(4, DELIMITED);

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
    if (messages[at] === null) writer.uint32(SUM_TAG).fixed32(STALE_LOW).fixed32(STALE_HIGH);
    writer.ldelim();
  });
  return writer.finish();
}
