// The functions that turn a native histogram into a number, and leave out other values.
//
// Around a selector or a function of a range, they run on the broker that has the samples. So `sum(histogram_count(rate(x[5m])))` needs no
// more memory than the same sum of classic counts. The function of such a selection is `histogram_count:rate`.
import { usedBuckets } from '../../histograms/used-buckets.ts';
import { varianceOfHistogram } from '../../histograms/estimates.ts';
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { boundText } from '../bound-labels.ts';

export const FIGURES: Readonly<Record<string, (histogram: NativeHistogram) => number>> = {
  histogram_count: ({ count }) => count,
  histogram_sum: ({ sum }) => sum,
  histogram_avg: ({ count, sum }) => sum / count,
  histogram_stdvar: varianceOfHistogram,
  histogram_stddev: (histogram) => Math.sqrt(varianceOfHistogram(histogram)),
};

/** @param figure one of `FIGURES`, or '' for none. */
export const withFigure = (figure: string, fn: string): string => (figure === '' ? fn : `${figure}:${fn}`);

export const hasFigure = (fn: string): boolean => fn.includes(':');

/** The inverse of `withFigure`. */
export function splitFigure(both: string): { readonly figure: string; readonly fn: string } {
  const colon = both.indexOf(':');
  return { figure: both.slice(0, Math.max(0, colon)), fn: both.slice(colon + 1) };
}

const shortText = (value: number): string => (Number.isNaN(value) ? 'NaN' : boundText(value).replace(/\.0$/, ''));

/** A histogram as the value of a label, as Prometheus's `count_values` writes it: `{count:3, sum:2.5, (0.5,1]:3}`. */
export function histogramText(histogram: NativeHistogram): string {
  const buckets = usedBuckets(histogram).map(({ lower, upper, includesLower, includesUpper, count }) => {
    const bounds = `${shortText(lower)},${shortText(upper)}`;
    return `, ${includesLower ? '[' : '('}${bounds}${includesUpper ? ']' : ')'}:${shortText(count)}`;
  });
  return `{count:${shortText(histogram.count)}, sum:${shortText(histogram.sum)}${buckets.join('')}}`;
}
