// Evaluates ranges, and the functions that take one. A range is a selector with a duration, as in `x[5m]`, or a subquery, as in
// `sum(x)[1h:1m]`, whose samples are the values of its expression at steps of its own.
import { invalidArgument } from '../../../base/errors.ts';
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { mapped } from '../../../base/work.ts';
import type { Grouping } from '../aggregate.ts';
import { checkQuantiles } from '../call-function.ts';
import { typeOf } from '../check.ts';
import type { Evaluation, Query } from '../evaluate.ts';
import { dropNames } from '../label-functions.ts';
import { withFigure } from '../native/figures.ts';
import { tellNotes } from '../native/notes.ts';
import {
  checkHistograms,
  checkResultSize,
  histogramsSize,
  type Labels,
  type Samples,
  stepUnits,
  type Steps,
  type StepSeries,
  stepsBetween,
  timeOf,
} from '../samples.ts';
import { checkWindows, type Selection, selectSteps, spanOf } from '../select.ts';
import { type Call, type Expr, type RangeSelector, type Subquery, withoutParens } from '../syntax.ts';
import { positionOf } from '../syntax-errors.ts';
import type { AddWarning } from '../warnings.ts';
import { samplesWithEdges, withEdges } from '../windows/edges.ts';
import { KEEPS_NAME } from '../windows/range-functions.ts';
import { atOf, selected, selectionOf } from './selections.ts';

/** Evaluates the expression of a subquery, and the parameters of a function, such as the 0.9 of `quantile_over_time(0.9, x[5m])`. */
interface Operands {
  vector(expr: Expr, steps: Steps): Evaluation<StepSeries[]>;
  scalar(expr: Expr, steps: Steps): Evaluation<Float64Array>;
}

type SampledSeries = Samples & { labels: Labels };

/** The step of a subquery that names none, as in `x[1h:]`. */
const SUBQUERY_STEP_MS = 60_000;
const NONE = new Float64Array(0);

export class RangeEvaluator {
  readonly #query: Query;
  readonly #lookbackMs: Millis;
  readonly #operands: Operands;
  readonly #note: AddWarning;

  constructor(query: Query, lookbackMs: Millis, operands: Operands, note: AddWarning) {
    this.#query = query;
    this.#lookbackMs = lookbackMs;
    this.#operands = operands;
    this.#note = note;
  }

  /** The result of a query that is itself a range, such as `up[5m]`. */
  *matrix(expr: Expr, steps: Steps): Evaluation<SampledSeries[]> {
    const inner = withoutParens(expr);
    if (inner.type !== 'range' && inner.type !== 'subquery') throw new Error(`${inner.type} is not a matrix`);
    const series = yield* this.#samplesOf(inner, steps);
    const edges = inner.type === 'range' ? inner.selector.edges : undefined;
    if (inner.type === 'subquery' || edges === undefined) return series.filter(({ times }) => times.length > 0);
    if (series.some(({ histograms }) => histograms?.some((histogram) => histogram !== undefined)))
      throw invalidArgument(
        'query',
        `${edges} modifier is not supported with histograms, except inside a function such as rate`,
      );
    const selection = this.#selectionOf(inner, steps, 'samples');
    const { toMs } = spanOf(selection);
    const framed = yield* mapped(series, stepUnits, (one) => ({
      labels: one.labels,
      ...samplesWithEdges(one, toMs, selection.parameters),
    }));
    return framed.filter(({ times }) => times.length > 0);
  }

  #selectionOf({ selector, rangeMs }: RangeSelector, steps: Steps, fn: string, parameters?: number[]): Selection {
    const selection = selectionOf(this.#query, selector, steps, fn, rangeMs, parameters);
    return selector.edges === undefined ? selection : withEdges(selection, selector.edges, this.#lookbackMs);
  }

  /**
   * Computes a function such as `rate` at each step. The brokers with the samples do that if the range is a selector, and the parameters
   * are the same at all steps. Otherwise, the samples are fetched, and the function runs here.
   * @param figure a function such as `histogram_count` that takes the result (../native/figures.ts).
   */
  *overRange(call: Call, fn: string, steps: Steps, grouping?: Grouping, figure = ''): Evaluation<StepSeries[]> {
    const range = withoutParens(call.args.find((arg) => typeOf(arg) === 'matrix') ?? call);
    if (range.type !== 'range' && range.type !== 'subquery') throw new Error(`${fn} needs a range`);
    const parameters: Float64Array[] = [];
    for (const arg of call.args)
      if (typeOf(arg) === 'scalar') parameters.push(yield* this.#operands.scalar(arg, steps));
    checkParameters(call, parameters, this.#note);
    // `absent_over_time` asks only whether there is any series.
    const dropsName = figure !== '' || (!KEEPS_NAME.has(fn) && call.fn !== 'absent_over_time');
    const place = call.args[0] ?? call;
    const constants = parameters.map(([value = Number.NaN]) => value);
    const isConstant = parameters.every((values, at) => values.every((value) => Object.is(value, constants[at])));
    if (range.type === 'range' && isConstant) {
      const selection = this.#selectionOf(range, steps, withFigure(figure, fn), constants);
      return yield* selected({ ...selection, grouping }, dropsName, place, this.#note);
    }
    const { rangeMs, offsetMs, at } = range.type === 'range' ? { ...range.selector, rangeMs: range.rangeMs } : range;
    const selection = {
      matchers: [],
      fn,
      parameters: [],
      rangeMs,
      offsetMs,
      atMs: atOf(this.#query, { offsetMs, at }),
      steps,
    };
    // If one series would be too much, the subquery need not run.
    if (range.type === 'subquery') checkWindows(selection, this.#innerSteps(range, steps).count);
    const series = yield* this.#samplesOf(range, steps);
    checkResultSize(fn, series.length, steps.count);
    checkWindows(
      selection,
      series.reduce((sum, { times }) => sum + times.length, 0),
    );
    const results: StepSeries[] = [];
    let size = 0;
    const withOuter = { ...selection, fn: withFigure(figure, fn) };
    for (const one of series) {
      const found = yield* selectSteps(one, withOuter, parameters);
      if (found === null) continue;
      const { notes = [], ...values } = found;
      tellNotes(notes, one.labels['__name__'], place, this.#note);
      results.push({ labels: one.labels, ...values });
      size += histogramsSize(found);
      checkHistograms(size);
    }
    return dropsName ? yield* dropNames(results) : results;
  }

  /** The samples of a range, for all steps together. */
  *#samplesOf(expr: RangeSelector | Subquery, steps: Steps): Evaluation<SampledSeries[]> {
    if (expr.type === 'range') {
      const { fromMs, toMs } = spanOf(this.#selectionOf(expr, steps, 'samples'));
      const { matchers } = expr.selector;
      const only = { startMs: toMs, stepMs: 1, count: 1 };
      const found = yield {
        matchers,
        fn: 'samples',
        parameters: [],
        rangeMs: toMs - fromMs,
        offsetMs: 0,
        atMs: null,
        steps: only,
      };
      return yield* mapped(found, 10, ({ labels, values, times, histograms }) => ({
        labels,
        values,
        times: times ?? new Float64Array(0),
        ...(histograms && { histograms }),
      }));
    }
    const inner = this.#innerSteps(expr, steps);
    return yield* mapped(
      yield* this.#operands.vector(expr.expr, inner),
      stepUnits,
      ({ labels, values, has, histograms }) => {
        const samples = { times: new Float64Array(inner.count), values: new Float64Array(inner.count) };
        let count = 0;
        for (let step = 0; step < inner.count; step++) {
          if (has[step] !== 1) continue;
          samples.times[count] = timeOf(inner, step);
          samples.values[count++] = values[step] ?? 0;
        }
        return {
          labels,
          times: samples.times.subarray(0, count),
          values: samples.values.subarray(0, count),
          ...(histograms && { histograms: histograms.filter((_, step) => has[step] === 1) }),
        };
      },
    );
  }

  #innerSteps(expr: Subquery, steps: Steps): Steps {
    const { fromMs, toMs } = spanOf({
      ...expr,
      matchers: [],
      fn: '',
      parameters: [],
      atMs: atOf(this.#query, expr),
      steps,
    });
    const every = expr.stepMs ?? SUBQUERY_STEP_MS;
    const inner = stepsBetween((Math.floor(fromMs / every) + 1) * every, toMs, every);
    const { subqueryStepsMax } = limits.promql;
    if (inner.count > subqueryStepsMax)
      throw invalidArgument(
        'query',
        `the subquery at ${positionOf(this.#query.text, expr)} has ${inner.count} steps; at most ${subqueryStepsMax} are allowed: use a shorter range or a longer step`,
      );
    return inner;
  }
}

function checkParameters(
  { fn, args }: Call,
  [first = NONE, second = NONE]: readonly Float64Array[],
  note: AddWarning,
): void {
  const [place] = args;
  if (fn === 'quantile_over_time' && place !== undefined) checkQuantiles(first, place, note);
  if (fn !== 'double_exponential_smoothing') return;
  for (const [name, values] of [
    ['smoothing', first],
    ['trend', second],
  ] as const)
    for (const value of values)
      if (!(value > 0 && value < 1))
        throw invalidArgument('query', `invalid ${name} factor. Expected: 0 < factor < 1, got: ${value}`);
}
