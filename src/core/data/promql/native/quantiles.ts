// `histogram_quantile` and `histogram_fraction`, which take classic and native histograms. The two are never added up: where a histogram
// has both forms at a step, it gets no value.
import { each, mapped, type Work } from '../../../base/work.ts';
import { fractionOfHistogram, hasObservedNaN, quantileOfHistogram } from '../../histograms/estimates.ts';
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { type Bucket, histogramFraction, histogramQuantile, overHistograms } from '../histogram.ts';
import { histogramSize, labelKey, type Labels, labelUnits, type StepSeries, stepUnits } from '../samples.ts';
import { forMetric } from './notes.ts';
import { histogramsOf, joinedValues, StepWriter, withoutHistograms } from './values.ts';

/** Adds a warning about the argument with the histograms. */
type Warn = (kind: 'warning' | 'info', message: string) => void;

interface Estimate {
  ofClassic(buckets: readonly Bucket[], step: number): number;
  ofNative(histogram: NativeHistogram, step: number): number;
  /** What observations of NaN have done to this result. */
  effectOfNaN(result: number): string;
}

function estimateOf(fn: string, [a, b]: readonly Float64Array[]): Estimate {
  if (fn === 'histogram_quantile')
    return {
      ofClassic: (buckets, step) => histogramQuantile(a?.[step] ?? Number.NaN, buckets),
      ofNative: (histogram, step) => quantileOfHistogram(histogram, a?.[step] ?? Number.NaN),
      effectOfNaN: (result) => (Number.isNaN(result) ? 'result is NaN' : 'result is skewed higher'),
    };
  return {
    ofClassic: (buckets, step) => histogramFraction(a?.[step] ?? 0, b?.[step] ?? 0, buckets),
    ofNative: (histogram, step) => fractionOfHistogram(histogram, a?.[step] ?? 0, b?.[step] ?? 0),
    effectOfNaN: () => 'which are excluded from all fractions',
  };
}

/** The results keep their names. */
export function* estimateAll(
  fn: string,
  series: readonly StepSeries[],
  scalars: readonly Float64Array[],
  steps: number,
  warn: Warn,
): Work<StepSeries[]> {
  const estimate = estimateOf(fn, scalars);
  const native = series.filter(({ histograms }) => histograms !== undefined);
  if (native.length === 0) return yield* ofClassic(fn, estimate, series, steps, warn);
  const numbers = (yield* mapped(series, stepUnits, withoutHistograms)).filter(({ has }) => has.includes(1));
  const results = new Map<string, StepSeries>();
  yield* each(yield* ofClassic(fn, estimate, numbers, steps, warn), labelUnits, (one) =>
    results.set(labelKey(one.labels), one),
  );
  for (const one of native) {
    const { labels } = one;
    const writer = new StepWriter(steps);
    yield* each(
      histogramsOf(one),
      ([, histogram]) => 20 * histogramSize(histogram),
      ([step, histogram]) => {
        const result = estimate.ofNative(histogram, step);
        writer.set(step, result);
        if (hasObservedNaN(histogram))
          warn(
            'info',
            `input to ${fn} has NaN observations, ${estimate.effectOfNaN(result)}${forMetric(labels['__name__'])}`,
          );
      },
    );
    const key = labelKey(labels);
    results.set(key, eitherOf({ labels, ...writer.written() }, results.get(key), warn));
    yield labelUnits(one) + 4 * steps;
  }
  return [...results.values()];
}

function eitherOf(native: StepSeries, classic: StepSeries | undefined, warn: Warn): StepSeries {
  if (classic === undefined) return native;
  const { labels } = native;
  const has = native.has.map((present, step) => present ^ (classic.has[step] ?? 0));
  if (native.has.some((present, step) => present === 1 && has[step] === 0))
    warn('warning', `vector contains a mix of classic and native histograms${forMetric(labels['__name__'])}`);
  return { labels, values: joinedValues(native, classic).values, has };
}

function* ofClassic(
  fn: string,
  estimate: Estimate,
  series: readonly StepSeries[],
  steps: number,
  warn: Warn,
): Work<StepSeries[]> {
  let name: string | undefined;
  let malformed: Labels | undefined;
  const repaired = (labels: Labels) => (name ??= labels['__name__'] ?? '');
  const results = yield* overHistograms(
    series,
    steps,
    estimate.ofClassic,
    repaired,
    (labels) => (malformed ??= labels),
  );
  if (malformed !== undefined) {
    const what = `bucket label "le" is missing or has a malformed value of ${JSON.stringify(malformed['le'] ?? '')}`;
    warn('warning', what + forMetric(malformed['__name__']));
  }
  if (name !== undefined) warn('info', `input to ${fn} needed to be fixed for monotonicity${forMetric(name)}`);
  return results;
}
