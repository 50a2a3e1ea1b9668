// Evaluates ranges, and the functions that take one. A range is a selector with a duration, as in `x[5m]`, or a subquery, as in
// `sum(x)[1h:1m]`, whose samples are the values of its expression at steps of its own.
import { invalidArgument } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { mapped } from '../../../base/work.ts';
import type { Grouping } from '../aggregate.ts';
import { type AddWarning, checkQuantiles } from '../call-function.ts';
import { typeOf } from '../check.ts';
import type { Evaluation, Query } from '../evaluate.ts';
import { dropNames } from '../label-functions.ts';
import { KEEPS_NAME } from '../windows/range-functions.ts';
import {
  checkResultSize,
  type Labels,
  type Samples,
  stepUnits,
  type Steps,
  type StepSeries,
  stepsBetween,
  timeOf,
} from '../samples.ts';
import { checkWindows, selectSteps, spanOf } from '../select.ts';
import { type Call, type Expr, type RangeSelector, type Subquery, withoutParens } from '../syntax.ts';
import { positionOf } from '../syntax-errors.ts';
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
  readonly #operands: Operands;
  readonly #note: AddWarning;

  constructor(query: Query, operands: Operands, note: AddWarning) {
    this.#query = query;
    this.#operands = operands;
    this.#note = note;
  }

  /** The result of a query that is itself a range, such as `up[5m]`. */
  *matrix(expr: Expr, steps: Steps): Evaluation<SampledSeries[]> {
    const inner = withoutParens(expr);
    if (inner.type !== 'range' && inner.type !== 'subquery') throw new Error(`${inner.type} is not a matrix`);
    return (yield* this.#samplesOf(inner, steps)).filter(({ times }) => times.length > 0);
  }

  /**
   * Computes a function such as `rate` at each step. The brokers with the samples do that if the range is a selector, and the parameters
   * are the same at all steps. Otherwise, the samples are fetched, and the function runs here.
   */
  *overRange(call: Call, fn: string, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const range = withoutParens(call.args.find((arg) => typeOf(arg) === 'matrix') ?? call);
    if (range.type !== 'range' && range.type !== 'subquery') throw new Error(`${fn} needs a range`);
    const parameters: Float64Array[] = [];
    for (const arg of call.args)
      if (typeOf(arg) === 'scalar') parameters.push(yield* this.#operands.scalar(arg, steps));
    checkParameters(call, parameters, this.#note);
    // `absent_over_time` asks only whether there is any series.
    const dropsName = !KEEPS_NAME.has(fn) && call.fn !== 'absent_over_time';
    const constants = parameters.map(([value = Number.NaN]) => value);
    const isConstant = parameters.every((values, at) => values.every((value) => Object.is(value, constants[at])));
    if (range.type === 'range' && isConstant) {
      const selection = selectionOf(this.#query, range.selector, steps, fn, range.rangeMs, constants);
      return yield* selected({ ...selection, grouping }, dropsName);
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
    for (const one of series) {
      const found = yield* selectSteps(one, selection, parameters);
      if (found !== null) results.push({ ...found, labels: one.labels });
    }
    return dropsName ? yield* dropNames(results) : results;
  }

  /** The samples of a range, for all steps together. */
  *#samplesOf(expr: RangeSelector | Subquery, steps: Steps): Evaluation<SampledSeries[]> {
    if (expr.type === 'range') {
      const { fromMs, toMs } = spanOf(selectionOf(this.#query, expr.selector, steps, 'samples', expr.rangeMs));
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
      return yield* mapped(found, 10, ({ labels, values, times }) => ({
        labels,
        values,
        times: times ?? new Float64Array(0),
      }));
    }
    const inner = this.#innerSteps(expr, steps);
    return yield* mapped(yield* this.#operands.vector(expr.expr, inner), stepUnits, ({ labels, values, has }) => {
      const samples = { times: new Float64Array(inner.count), values: new Float64Array(inner.count) };
      let count = 0;
      for (let step = 0; step < inner.count; step++) {
        if (has[step] !== 1) continue;
        samples.times[count] = timeOf(inner, step);
        samples.values[count++] = values[step] ?? 0;
      }
      return { labels, times: samples.times.subarray(0, count), values: samples.values.subarray(0, count) };
    });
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
