// Mergeable quantiles with a relative error of at most 0.4 %: DDSketch (Masson, Rim, Lee 2019) with 256 buckets per power of two. The
// bucket number is the exponent and the top eight bits of the mantissa, so no logarithm is needed.
//
// A quantile is reported as the bound of its bucket that is closer to zero. That makes it exact for small integers.

/** Buckets in ascending order, with the number of samples in each. */
export interface Sketch {
  readonly buckets: Int32Array;
  readonly counts: Float64Array;
}

const number = new Float64Array(1);
const halves = new Int32Array(number.buffer);

/** Negative for negative values. */
export function bucketOf(value: number): number {
  number[0] = value;
  const upper = halves[1] ?? 0;
  const bucket = (upper & 0x7fffffff) >>> 12;
  return upper < 0 ? -bucket : bucket;
}

function boundOf(bucket: number): number {
  halves[0] = 0;
  halves[1] = Math.abs(bucket) << 12;
  return Math.sign(bucket) * (number[0] ?? 0);
}

/** @param buckets one for each sample. Sorted in place. */
export function tally(buckets: Int32Array): Sketch {
  buckets.sort();
  const counts: number[] = [];
  let length = 0;
  for (const bucket of buckets) {
    if (length === 0 || buckets[length - 1] !== bucket) {
      buckets[length++] = bucket;
      counts.push(0);
    }
    counts[length - 1] = (counts[length - 1] ?? 0) + 1;
  }
  return { buckets: buckets.slice(0, length), counts: Float64Array.from(counts) };
}

export function mergeSketches(sketches: readonly Sketch[]): Sketch {
  const counts = new Map<number, number>();
  for (const sketch of sketches)
    sketch.buckets.forEach((bucket, at) => counts.set(bucket, (counts.get(bucket) ?? 0) + (sketch.counts[at] ?? 0)));
  const buckets = Int32Array.from(counts.keys()).sort();
  return { buckets, counts: Float64Array.from(buckets, (bucket) => counts.get(bucket) ?? 0) };
}

/** The value of sample ⌊quantile × (samples − 1)⌋ in ascending order. */
export function quantileOf({ buckets, counts }: Sketch, samples: number, quantile: number): number {
  let left = Math.floor(quantile * (samples - 1));
  for (let at = 0; at < buckets.length; at++) {
    left -= counts[at] ?? 0;
    if (left < 0) return boundOf(buckets[at] ?? 0);
  }
  return Number.NaN;
}
