// A native histogram of Prometheus, which OpenTelemetry calls an exponential histogram: one sample that has all buckets.
// https://prometheus.io/docs/specs/native_histograms/

/** The buckets of one sign. */
export interface Buckets {
  /** Ascending. A bucket that is not listed is empty. */
  readonly indexes: readonly number[];
  /** One for each index. They are not cumulative. */
  readonly counts: readonly number[];
}

/** What the sender knows about a reset of the counts before this sample. The counts of a gauge may fall at any time. */
export const RESET_HINTS = ['unknown', 'reset', 'no-reset', 'gauge'] as const;
export type ResetHint = (typeof RESET_HINTS)[number];

export interface NativeHistogram {
  /**
   * From `SCHEMA_MIN` to `SCHEMA_MAX`: bucket i has the magnitudes above base^(i - 1) up to base^i, where base is 2^(2^-schema).
   * `CUSTOM_SCHEMA`: positive bucket i ends at `bounds[i]`, and the one after the last bound has no end.
   */
  readonly schema: number;
  readonly count: number;
  readonly sum: number;
  /** `zeroCount` has the values whose magnitude is at most this. Both are 0 with `CUSTOM_SCHEMA`. */
  readonly zeroThreshold: number;
  readonly zeroCount: number;
  readonly positive: Buckets;
  readonly negative: Buckets;
  /** Ascending. Empty unless the schema is `CUSTOM_SCHEMA`. */
  readonly bounds: readonly number[];
  readonly resetHint: ResetHint;
}

export const CUSTOM_SCHEMA = -53;
export const SCHEMA_MIN = -4;
export const SCHEMA_MAX = 8;
export const NO_BUCKETS: Buckets = { indexes: [], counts: [] };

/** Joins neighbouring buckets: each step down in the schema makes one of two. */
function coarserBuckets(buckets: Buckets, steps: number): Buckets {
  if (steps === 0) return buckets;
  const indexes: number[] = [];
  const counts: number[] = [];
  buckets.indexes.forEach((index, at) => {
    // The sum turns -0 into 0.
    const joined = Math.ceil(index / 2 ** steps) + 0;
    const count = buckets.counts[at] ?? 0;
    if (indexes.at(-1) === joined) counts.push((counts.pop() ?? 0) + count);
    else {
      indexes.push(joined);
      counts.push(count);
    }
  });
  return { indexes, counts };
}

/** The histogram with a schema that is at most the given one. Custom buckets stay as they are. */
export function withSchemaAtMost(histogram: NativeHistogram, schema: number): NativeHistogram {
  const steps = histogram.schema - schema;
  if (steps <= 0) return histogram;
  const { positive, negative } = histogram;
  return { ...histogram, schema, positive: coarserBuckets(positive, steps), negative: coarserBuckets(negative, steps) };
}

/** The number of listed buckets, without the one around zero. */
export const bucketCount = ({ positive, negative }: NativeHistogram): number =>
  positive.counts.length + negative.counts.length;

/** Lowers the schema until the buckets are few enough. The result has too many if it has custom buckets, or the lowest schema. */
export function withBucketsAtMost(histogram: NativeHistogram, most: number): NativeHistogram {
  let result = histogram;
  while (bucketCount(result) > most && result.schema > SCHEMA_MIN) result = withSchemaAtMost(result, result.schema - 1);
  return result;
}
