// The functions of PromQL whose arguments have one value per step. Functions of ranges are in windows/range-functions.ts.
import { VedetteError } from '../../base/errors.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';
import { scaleHistogram } from '../histograms/arithmetic.ts';
import { compareValues } from './aggregate.ts';
import { dropNames, joinEqual, labelJoin, labelReplace, sortByLabels } from './label-functions.ts';
import { FIGURES } from './native/figures.ts';
import { estimateAll } from './native/quantiles.ts';
import { histogramsOf, StepWriter, withoutHistograms } from './native/values.ts';
import {
  histogramSize,
  METADATA_LABELS,
  presenceOf,
  type Steps,
  type StepSeries,
  stepUnits,
  timeOf,
} from './samples.ts';
import { type Call, type Expr, type SourceRange, withoutParens } from './syntax.ts';
import { BOUNDED_FUNCTIONS, DATE_FUNCTIONS, MATH_FUNCTIONS } from './vector-functions.ts';
import type { AddWarning } from './warnings.ts';

/** A call with its evaluated arguments. */
export interface EvaluatedCall {
  readonly expr: Call;
  /** The argument that is a vector, and its series. */
  readonly argument: Expr | undefined;
  readonly series: readonly StepSeries[];
  readonly scalars: readonly Float64Array[];
  readonly texts: readonly string[];
  readonly steps: Steps;
  /** False if the query asks for a single time. */
  readonly isRange: boolean;
  readonly note: AddWarning;
}

/** @throws VedetteError UNIMPLEMENTED for an unknown function; INVALID_ARGUMENT if `label_replace` or `label_join` fails. */
export function* callFunction({
  expr,
  argument,
  series,
  scalars,
  texts,
  steps,
  isRange,
  note,
}: EvaluatedCall): Work<StepSeries[]> {
  const {
    fn,
    args: [first],
  } = expr;
  const map = (compute: (value: number, step: number) => number) => mapValues(series, compute);
  const [a = NONE, b = NONE] = scalars;

  const compute = MATH_FUNCTIONS[fn] ?? BOUNDED_FUNCTIONS[fn];
  if (compute !== undefined) {
    const missing = fn === 'round' ? 1 : Number.NaN;
    const result = yield* map((value, step) => compute(value, a[step] ?? missing, b[step] ?? missing));
    if (fn !== 'clamp') return result;
    // As in Prometheus, a step has no value if the minimum is above the maximum.
    const isEmpty = (step: number) => (a[step] ?? missing) > (b[step] ?? missing);
    return yield* mapped(result, stepUnits, (one) => ({
      ...one,
      has: one.has.map((has, step) => (isEmpty(step) ? 0 : has)),
    }));
  }
  const partOfDate = DATE_FUNCTIONS[fn];
  if (partOfDate !== undefined) {
    if (argument !== undefined) return yield* map((value) => partOfDate(value, 0, 0));
    return [constant(timesOf(steps).map((time) => partOfDate(time, 0, 0)))];
  }
  if (Object.hasOwn(FIGURES, fn)) return yield* figuresOf(series, fn);
  switch (fn) {
    case 'vector':
      return [constant(a)];
    case 'timestamp':
      return yield* mapValues(
        series.map(({ labels, values, has }) => ({ labels, values, has })),
        (_, step) => timeOf(steps, step) / 1000,
      );
    case 'absent':
      return yield* absent(series, first, steps.count);
    case 'histogram_quantile':
    case 'histogram_fraction':
      if (fn === 'histogram_quantile') checkQuantiles(a, first ?? expr, note);
      return yield* dropNames(
        yield* estimateAll(fn, series, scalars, steps.count, (kind, message) => note(argument ?? expr, kind, message)),
      );
    case 'label_replace':
      return yield* joinEqual(yield* labelReplace(series, texts));
    case 'label_join':
      return yield* joinEqual(yield* labelJoin(series, texts));
    default:
  }
  if (!fn.startsWith('sort')) throw new VedetteError('UNIMPLEMENTED', `${fn} is not supported`, { field: 'query' });
  if (isRange)
    note(expr, 'warning', 'sort is ineffective for range queries since results are always ordered by labels');
  const sign = fn.endsWith('_desc') ? -1 : 1;
  if (fn.startsWith('sort_by_label')) return yield* sortByLabels(series, texts, sign);
  const numbers = yield* mapped(series, stepUnits, withoutHistograms);
  return yield* sorted(numbers, 5, (one, other) => compareValues(one.values[0] ?? 0, other.values[0] ?? 0, sign));
}

/** Computes new values, which are no longer those of the metric. It leaves native histograms out. */
function* mapValues(
  series: readonly StepSeries[],
  compute: (value: number, step: number) => number,
): Work<StepSeries[]> {
  return yield* dropNames(
    yield* mapped(series, stepUnits, (one) => ({ ...withoutHistograms(one), values: one.values.map(compute) })),
  );
}

export function* negated(series: readonly StepSeries[]): Work<StepSeries[]> {
  const results = yield* mapped(series, stepUnits, (one) => ({
    ...one,
    values: one.values.map((value) => -value),
    ...(one.histograms && {
      histograms: one.histograms.map((histogram) => histogram && scaleHistogram(histogram, -1)),
    }),
  }));
  return yield* dropNames(results);
}

/** @param fn one of `FIGURES`. */
function* figuresOf(series: readonly StepSeries[], fn: string): Work<StepSeries[]> {
  const results: StepSeries[] = [];
  for (const one of series) {
    const writer = new StepWriter(one.has.length);
    yield* each(
      histogramsOf(one),
      ([, histogram]) => 20 * histogramSize(histogram),
      ([step, histogram]) => writer.set(step, FIGURES[fn]?.(histogram) ?? Number.NaN),
    );
    results.push({ labels: one.labels, ...writer.written() });
    yield stepUnits(one);
  }
  return yield* dropNames(results);
}

/** Warns if a quantile is not between 0 and 1. */
export function checkQuantiles(quantiles: Float64Array, place: SourceRange, note: AddWarning): void {
  const wrong = quantiles.find((quantile) => !(quantile >= 0 && quantile <= 1));
  if (wrong !== undefined) note(place, 'warning', `quantile value should be between 0 and 1, got ${wrong}`);
}

const NONE = new Float64Array(0);

/** In seconds. */
export const timesOf = (steps: Steps): Float64Array =>
  Float64Array.from({ length: steps.count }, (_, step) => timeOf(steps, step) / 1000);

const constant = (values: Float64Array): StepSeries => ({
  labels: {},
  values,
  has: new Uint8Array(values.length).fill(1),
});

/** `scalar()`: the value of each step that has exactly one number; NaN for the others. */
export function* onlyValues(series: readonly StepSeries[], steps: number): Work<Float64Array> {
  const only = new Float64Array(steps).fill(Number.NaN);
  const seen = new Uint8Array(steps);
  yield* each(series, stepUnits, (one) => {
    const { has, values } = withoutHistograms(one);
    for (let step = 0; step < steps; step++) {
      if (has[step] !== 1) continue;
      only[step] = seen[step] === 1 ? Number.NaN : (values[step] ?? Number.NaN);
      seen[step] = 1;
    }
  });
  return only;
}

/** 1 for each step without any series, with the labels that the selector asks for. */
export function* absent(series: readonly StepSeries[], argument: Expr | undefined, steps: number): Work<StepSeries[]> {
  const inner = argument === undefined ? undefined : withoutParens(argument);
  const selector = inner?.type === 'range' ? inner.selector : inner;
  const matchers = selector?.type === 'selector' ? selector.matchers : [];
  const counts = new Map<string, number>();
  for (const { label } of matchers) counts.set(label, (counts.get(label) ?? 0) + 1);
  const labels = Object.fromEntries(
    matchers
      .filter(({ label, op }) => op === '=' && !METADATA_LABELS.includes(label) && counts.get(label) === 1)
      .map(({ label, value }) => [label, value]),
  );
  const has = (yield* presenceOf(series, steps)).map((present) => 1 - present);
  return [{ labels, values: new Float64Array(steps).fill(1), has }];
}
