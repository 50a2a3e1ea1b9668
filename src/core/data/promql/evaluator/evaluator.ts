// Walks the expression of a query, and computes each part from its operands, for all steps at once. It counts the values that it holds
// meanwhile, and refuses a query that needs too many.
import { invalidArgument } from '../../../base/errors.ts';
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { each } from '../../../base/work.ts';
import { aggregate, type Grouping, partOf } from '../aggregate.ts';
import { combine, combineSets, scalarOperation, withScalar } from '../binary.ts';
import { absent, callFunction, checkQuantiles, negated, onlyValues, timesOf } from '../call-function.ts';
import { typeOf } from '../check.ts';
import type { Evaluation, Query } from '../evaluate.ts';
import { isLabelName, sameLabels } from '../label-functions.ts';
import { FIGURES, withFigure } from '../native/figures.ts';
import { SOME_RESETS } from '../native/notes.ts';
import { checkHeld, seriesUnits, sizeOf, stepUnits, type Steps, type StepSeries } from '../samples.ts';
import {
  type Aggregation,
  type Binary,
  type Call,
  type Expr,
  type Selector,
  SET_OPERATORS,
  withoutParens,
} from '../syntax.ts';
import { positionOf } from '../syntax-errors.ts';
import type { AddWarning } from '../warnings.ts';
import { withEdges } from '../windows/edges.ts';
import { RANGE_FUNCTIONS } from '../windows/range-functions.ts';
import { RangeEvaluator } from './ranges.ts';
import { selected, selectionOf } from './selections.ts';

const NONE = new Float64Array(0);

export class Evaluator {
  readonly #query: Query;
  readonly #lookbackMs: Millis;
  readonly #note: AddWarning;
  readonly #ranges: RangeEvaluator;
  /** The size of the intermediate results that are still needed, in values. In `a + b`, those of `a` are held while `b` is computed. */
  #heldValues = 0;
  /** The number of functions such as `histogram_count` around the part that is being computed. */
  #figures = 0;

  constructor(query: Query, lookbackMs: Millis) {
    const { text, warn } = query;
    this.#query = query;
    this.#lookbackMs = lookbackMs;
    const told = new Set<string>();
    this.#note = (at, kind, message) => {
      const key = `${at.from} ${message}`;
      // As in Prometheus, a sum of counters warns of their resets only if its count or its sum is taken.
      if (told.has(key) || told.size >= limits.promql.notesMax || (message === SOME_RESETS && this.#figures === 0))
        return;
      told.add(key);
      warn({ kind, message: `${message} (${positionOf(text, at)})` });
    };
    this.#ranges = new RangeEvaluator(query, lookbackMs, this, this.#note);
  }

  /** @param grouping the aggregation that takes the result directly. */
  *vector(expr: Expr, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const before = this.#heldValues;
    const computed = yield* this.#computeVector(expr, steps, grouping);
    const series: StepSeries[] = [];
    this.#heldValues = before;
    yield* each(computed, seriesUnits, (one) => {
      if (!one.has.includes(1)) return;
      if (one.isDuplicate === true && this.#query.allowsDuplicates !== true) throw sameLabels();
      series.push(one);
      this.#heldValues += sizeOf(one);
    });
    checkHeld(this.#heldValues);
    return series;
  }

  *scalar(expr: Expr, steps: Steps): Evaluation<Float64Array> {
    const before = this.#heldValues;
    const values = yield* this.#computeScalar(expr, steps);
    this.#heldValues = before + values.length;
    checkHeld(this.#heldValues);
    yield stepUnits({ values });
    return values;
  }

  matrix(expr: Expr, steps: Steps): ReturnType<RangeEvaluator['matrix']> {
    return this.#ranges.matrix(expr, steps);
  }

  *#computeVector(expr: Expr, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    switch (expr.type) {
      case 'selector':
        return yield* this.#selector(expr, steps, grouping);
      case 'paren':
        return yield* this.vector(expr.expr, steps, grouping);
      case 'unary': {
        const series = yield* this.vector(expr.expr, steps);
        return expr.op === '+' ? series : yield* negated(series);
      }
      case 'aggregation':
        return yield* this.#aggregation(expr, steps);
      case 'binary':
        return yield* this.#binary(expr, steps);
      case 'call':
        if (!Object.hasOwn(FIGURES, expr.fn)) return yield* this.#call(expr, steps, grouping);
        return yield* this.#figure(expr, steps, grouping);
      default:
        throw new Error(`${expr.type} is not a vector`);
    }
  }

  #selector(expr: Selector, steps: Steps, grouping?: Grouping, figure = ''): Evaluation<StepSeries[]> {
    const isSmoothed = expr.edges === 'smoothed';
    const plain = selectionOf(this.#query, expr, steps, withFigure(figure, 'value'), isSmoothed ? 0 : this.#lookbackMs);
    const selection = isSmoothed ? withEdges(plain, 'smoothed', this.#lookbackMs) : plain;
    return selected({ ...selection, grouping }, figure !== '', expr, this.#note);
  }

  *#aggregation(expr: Aggregation, steps: Steps): Evaluation<StepSeries[]> {
    const { op, param } = expr;
    const text = param !== null && op === 'count_values' ? stringOf(param) : '';
    if (param !== null && op === 'count_values' && !isLabelName(text))
      throw invalidArgument(
        'query',
        `invalid label name ${this.#query.text.slice(param.from, param.to)} in count_values(): name the label for the values`,
      );
    const numbers = param === null || op === 'count_values' ? NONE : yield* this.scalar(param, steps);
    if (op === 'quantile' && param !== null) checkQuantiles(numbers, param, this.#note);
    const series = yield* this.vector(expr.expr, steps, partOf(expr, largestK(numbers)));
    return yield* aggregate(series, expr, steps.count, numbers, text, this.#note);
  }

  *#binary(expr: Binary, steps: Steps): Evaluation<StepSeries[]> {
    const { left, right, op } = expr;
    if (typeOf(left) === 'scalar')
      return yield* withScalar(
        expr,
        yield* this.vector(right, steps),
        yield* this.scalar(left, steps),
        true,
        this.#note,
      );
    if (typeOf(right) === 'scalar')
      return yield* withScalar(
        expr,
        yield* this.vector(left, steps),
        yield* this.scalar(right, steps),
        false,
        this.#note,
      );
    const sides = [yield* this.vector(left, steps), yield* this.vector(right, steps)] as const;
    return yield* SET_OPERATORS.has(op) ? combineSets(expr, ...sides) : combine(expr, ...sides, this.#note);
  }

  *#computeScalar(expr: Expr, steps: Steps): Evaluation<Float64Array> {
    switch (expr.type) {
      case 'number':
        return atAllSteps(steps, expr.value);
      case 'paren':
        return yield* this.scalar(expr.expr, steps);
      case 'unary': {
        const values = yield* this.scalar(expr.expr, steps);
        return expr.op === '+' ? values : values.map((value) => -value);
      }
      case 'binary':
        return scalarOperation(expr.op, yield* this.scalar(expr.left, steps), yield* this.scalar(expr.right, steps));
      case 'call': {
        const values = valuesWithoutArguments(this.#query, expr.fn, steps);
        if (values !== null) return values;
        const [first] = expr.args;
        if (first === undefined) return atAllSteps(steps, Number.NaN);
        return yield* onlyValues(yield* this.vector(first, steps), steps.count);
      }
      default:
        throw new Error(`${expr.type} is not a scalar`);
    }
  }

  /** A function such as `histogram_count`. If it can, it runs where the samples are. */
  *#figure(expr: Call, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const inner = withoutParens(expr.args[0] ?? expr);
    this.#figures++;
    let series: StepSeries[];
    if (inner.type === 'selector') series = yield* this.#selector(inner, steps, grouping, expr.fn);
    else if (inner.type === 'call' && Object.hasOwn(RANGE_FUNCTIONS, inner.fn))
      series = yield* this.#ranges.overRange(inner, inner.fn, steps, grouping, expr.fn);
    else series = yield* this.#call(expr, steps);
    this.#figures--;
    return series;
  }

  *#call(expr: Call, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const { fn, args } = expr;
    const [first] = args;
    if (fn === 'absent_over_time' && first !== undefined)
      return yield* absent(yield* this.#ranges.overRange(expr, 'present_over_time', steps), first, steps.count);
    if (Object.hasOwn(RANGE_FUNCTIONS, fn)) return yield* this.#ranges.overRange(expr, fn, steps, grouping);
    const inner = first === undefined ? undefined : withoutParens(first);
    if (fn === 'timestamp' && inner?.type === 'selector')
      return yield* selected(
        selectionOf(this.#query, inner, steps, 'timestamp', this.#lookbackMs),
        true,
        inner,
        this.#note,
      );

    const texts = args.flatMap((arg) => (typeOf(arg) === 'string' ? [stringOf(arg)] : []));
    const scalars: Float64Array[] = [];
    for (const arg of args) if (typeOf(arg) === 'scalar') scalars.push(yield* this.scalar(arg, steps));
    const argument = args.find((arg) => typeOf(arg) === 'vector');
    const series = argument === undefined ? [] : yield* this.vector(argument, steps);
    const isRange = this.#query.stepMs !== 0;
    return yield* callFunction({ expr, series, argument, scalars, texts, steps, isRange, note: this.#note });
  }
}

const atAllSteps = (steps: Steps, value: number): Float64Array => new Float64Array(steps.count).fill(value);

/** The values of a scalar function that takes no argument, such as `time()`. Returns null for any other function. */
function valuesWithoutArguments({ startMs, endMs, stepMs }: Query, fn: string, steps: Steps): Float64Array | null {
  switch (fn) {
    case 'pi':
      return atAllSteps(steps, Math.PI);
    case 'time':
      return timesOf(steps);
    case 'start':
      return atAllSteps(steps, startMs / 1000);
    case 'end':
      return atAllSteps(steps, endMs / 1000);
    case 'step':
      return atAllSteps(steps, stepMs / 1000);
    case 'range':
      return atAllSteps(steps, (endMs - startMs) / 1000);
    default:
      return null;
  }
}

/**
 * The largest k of `topk(k, …)` at any step, so that brokers can send only their best k series. It is 0 for a single step: the series
 * of such a query are not sorted by labels, so brokers could not decide their ties.
 */
const largestK = (ofSteps: Float64Array): number =>
  ofSteps.length > 1 ? ofSteps.reduce((most, k) => Math.max(most, k)) : 0;

function stringOf(expr: Expr): string {
  const inner = withoutParens(expr);
  return inner.type === 'string' ? inner.value : '';
}
