// What a scrape job wants of histograms.
import { withoutEmptyBuckets } from '../../histograms/arithmetic.ts';
import {
  bucketCount,
  type NativeHistogram,
  SCHEMA_MAX,
  SCHEMA_MIN,
  withBucketsAtMost,
  withSchemaAtMost,
} from '../../histograms/native-histogram.ts';
import type { SampleLine } from './exposition.ts';

export interface HistogramRules {
  /**
   * `on` and `off` are the values of `scrape_native_histograms`. `extra` is for a job that says nothing: native histograms are added to all
   * classic series, and never fail the scrape.
   */
  readonly native: 'on' | 'off' | 'extra';
  /** True if classic histograms become native ones with custom buckets. */
  readonly converts: boolean;
  /** False if a native histogram replaces its classic series. */
  readonly keepsClassic: boolean;
  readonly schemaMax: number;
  readonly bucketsMax: number;
}

export const USUAL_HISTOGRAMS: HistogramRules = {
  native: 'extra',
  converts: false,
  keepsClassic: true,
  schemaMax: SCHEMA_MAX,
  bucketsMax: Infinity,
};

export const ONLY_CLASSIC: HistogramRules = { ...USUAL_HISTOGRAMS, native: 'off' };

export interface HistogramSample extends Omit<SampleLine, 'value'> {
  readonly name: string;
  /** A text says what is wrong with it. */
  readonly histogram: NativeHistogram | string;
}

/** The finest schema whose buckets grow by at least this factor. */
export const schemaOfFactor = (factor: number): number =>
  factor <= 1 ? SCHEMA_MAX : Math.max(SCHEMA_MIN, Math.min(SCHEMA_MAX, Math.floor(-Math.log2(Math.log2(factor))) + 0));

/** Joins buckets until the histogram is within the limits. Returns a text if it cannot get there. */
export function withinLimits(whole: NativeHistogram, rules: HistogramRules): NativeHistogram | string {
  const { schemaMax, bucketsMax } = rules;
  const used = {
    ...whole,
    positive: withoutEmptyBuckets(whole.positive),
    negative: withoutEmptyBuckets(whole.negative),
  };
  const histogram = withBucketsAtMost(withSchemaAtMost(used, schemaMax), bucketsMax);
  const buckets = bucketCount(histogram);
  if (buckets <= bucketsMax) return histogram;
  return `has ${buckets} buckets that cannot be joined; native_histogram_bucket_limit is ${bucketsMax}`;
}
