// A native histogram as the value of a series in a template. It prints as in Prometheus: `{count:3, sum:2.5, (0.5,1]:3}`.
import type { NativeHistogram } from '../../data/histograms/native-histogram.ts';
import { usedBuckets } from '../../data/histograms/used-buckets.ts';
import { textOf } from './format.ts';
import type { Struct } from './values.ts';

export function histogramValue(histogram: NativeHistogram): Struct {
  const { count, sum, zeroCount, zeroThreshold } = histogram;
  const buckets = usedBuckets(histogram).map(
    (one) =>
      `, ${one.includesLower ? '[' : '('}${textOf(one.lower)},${textOf(one.upper)}${one.includesUpper ? ']' : ')'}:${textOf(one.count)}`,
  );
  const text = `{count:${textOf(count)}, sum:${textOf(sum)}${buckets.join('')}}`;
  const fields = { Count: count, Sum: sum, ZeroCount: zeroCount, ZeroThreshold: zeroThreshold, String: text };
  return { text, fields: new Map(Object.entries(fields)) };
}
