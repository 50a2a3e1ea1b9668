// Native histograms as a client makes them.
import { messageOfHistogram } from '../../src/core/data/protocols/histogram-message.ts';
import type { Buckets, NativeHistogram } from '../../src/core/data/histograms/native-histogram.ts';

const ZERO_THRESHOLD = 2 ** -128;

function bucketsOf(magnitudes: readonly number[], schema: number): Buckets {
  const counts = new Map<number, number>();
  for (const magnitude of magnitudes.toSorted((a, b) => a - b)) {
    const index = Math.ceil(Math.log2(magnitude) * 2 ** schema) + 0;
    counts.set(index, (counts.get(index) ?? 0) + 1);
  }
  return { indexes: [...counts.keys()], counts: [...counts.values()] };
}

/** The histogram of these observations. */
export function histogramOf(observed: readonly number[], schema = 3): NativeHistogram {
  const above = (sign: number) => observed.map((value) => sign * value).filter((value) => value > ZERO_THRESHOLD);
  return {
    schema,
    count: observed.length,
    sum: observed.reduce((sum, value) => sum + value, 0),
    zeroThreshold: ZERO_THRESHOLD,
    zeroCount: observed.filter((value) => Math.abs(value) <= ZERO_THRESHOLD).length,
    positive: bucketsOf(above(1), schema),
    negative: bucketsOf(above(-1), schema),
    bounds: [],
    resetHint: 'unknown',
  };
}

/** An item of `histograms` in a series of remote write. Null gives a stale marker. */
export const sentAt = (timestamp: number, histogram: NativeHistogram | null) =>
  histogram === null ? { timestamp, sum: Number.NaN } : { timestamp, ...messageOfHistogram(histogram) };
