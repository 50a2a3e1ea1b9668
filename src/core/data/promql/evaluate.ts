// Evaluates a query for all of its steps at once.
//
//   parsePromql ─▶ evaluate ─ selection ─▶ brokers with the samples ─ one value per step and series ─▶ evaluate ─▶ … ─▶ result
//
// `evaluate` is a generator, because code in src/core cannot wait for other brokers. It yields a selection (a request for series:
// select.ts), and continues with its series. When it yields a number, the caller may let other work run first (core/base/work.ts).
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { each, mapped } from '../../base/work.ts';
import { aggregate, type Grouping, partOf } from './aggregate.ts';
import { combine, combineSets, scalarOperation, withScalar } from './binary.ts';
import {
  absent,
  callFunction,
  checkQuantiles,
  type AddWarning,
  mapValues,
  onlyValues,
  timesOf,
} from './call-function.ts';
import { typeOf } from './check.ts';
import { dropNames, joinEqual, sameLabels } from './label-functions.ts';
import { KEEPS_NAME, RANGE_FUNCTIONS } from './range-functions.ts';
import {
  checkHeld,
  checkResultSize,
  type Labels,
  METADATA_LABELS,
  type Samples,
  seriesUnits,
  sizeOf,
  stepUnits,
  type Steps,
  type StepSeries,
  stepsBetween,
  timeOf,
} from './samples.ts';
import { checkWindows, type Selection, selectSteps, spanOf } from './select.ts';
import {
  type Aggregation,
  type Binary,
  type Call,
  type Expr,
  type RangeSelector,
  type Selector,
  SET_OPERATORS,
  type Shift,
  type Subquery,
  withoutParens,
} from './syntax.ts';
import { positionOf } from './syntax-errors.ts';
import type { Warning } from './warnings.ts';

/** A series with a value for each step, or with all its samples if the selection asks for those. */
export interface SelectedSeries {
  readonly labels: Labels;
  readonly values: Float64Array;
  /** 1 for each step that has a value. */
  readonly has: Uint8Array;
  /** The times of the samples, if the selection asks for all of them. */
  readonly times?: Float64Array;
  /** Set if this is the aggregate of some series of a group (`Selection.grouping`): how many of them have a value at each step. */
  readonly counts?: Float64Array;
}

export type QueryValue =
  | { readonly type: 'scalar'; readonly values: Float64Array }
  | { readonly type: 'vector'; readonly series: readonly StepSeries[] }
  | { readonly type: 'matrix'; readonly series: readonly (Samples & { readonly labels: Labels })[] }
  | { readonly type: 'string'; readonly value: string };

export type Evaluation<T> = Generator<Selection | number, T, readonly SelectedSeries[]>;

export interface Query {
  readonly text: string;
  readonly expr: Expr;
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: evaluate once, at `startMs`. */
  readonly stepMs: Millis;
  /** The greatest age at which a sample counts as the current value. The default is five minutes. */
  readonly lookbackMs?: Millis | undefined;
  /**
   * Prometheus refuses `sum(rate({job="x"}[5m]))` if two metrics have equal labels. Release 0.2.0 added them up, and its stored rules must
   * keep working. With this, only the last result must not have duplicates.
   */
  readonly allowsDuplicates?: boolean;
  /** Called with warnings about the query. */
  readonly warn: (warning: Warning) => void;
}

export const LOOKBACK_MS = 5 * 60_000;
const SUBQUERY_STEP_MS = 60_000;
const NONE = new Float64Array(0);

/** @throws VedetteError INVALID_ARGUMENT if the query exceeds a limit, has an invalid parameter, or its series do not fit together. */
export function* evaluate(query: Query): Evaluation<QueryValue> {
  const { startMs, endMs, stepMs, expr } = query;
  const steps = stepMs === 0 ? { startMs, stepMs: 1, count: 1 } : stepsBetween(startMs, endMs, stepMs);
  const evaluator = createEvaluator(query);
  const inner = withoutParens(expr);
  if (inner.type === 'string') return { type: 'string', value: inner.value };
  if (typeOf(expr) === 'matrix') return { type: 'matrix', series: yield* evaluator.matrix(expr, steps) };
  if (typeOf(expr) === 'scalar') return { type: 'scalar', values: yield* evaluator.scalar(expr, steps) };
  return { type: 'vector', series: yield* joinEqual(yield* evaluator.vector(expr, steps)) };
}

function createEvaluator({ text, startMs, endMs, stepMs, lookbackMs = LOOKBACK_MS, allowsDuplicates, warn }: Query) {
  const note: AddWarning = (at, kind, message) => warn({ kind, message: `${message} (${positionOf(text, at)})` });

  const atOf = ({ at }: Shift): Millis | null => (at === 'start' ? startMs : at === 'end' ? endMs : at);

  function select(
    { matchers, ...shift }: Selector,
    steps: Steps,
    fn: string,
    rangeMs: Millis,
    parameters: readonly number[] = [],
  ): Selection {
    return { matchers, fn, parameters, rangeMs, offsetMs: shift.offsetMs, atMs: atOf(shift), steps };
  }

  /** The samples of a range, for all steps together. */
  function* samplesOf(expr: RangeSelector | Subquery, steps: Steps): Evaluation<(Samples & { labels: Labels })[]> {
    if (expr.type === 'range') {
      const { fromMs, toMs } = spanOf(select(expr.selector, steps, 'samples', expr.rangeMs));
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
    const inner = innerSteps(expr, steps);
    return yield* mapped(yield* vector(expr.expr, inner), stepUnits, ({ labels, values, has }) => {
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

  function innerSteps(expr: Subquery, steps: Steps): Steps {
    const { fromMs, toMs } = spanOf({ ...expr, matchers: [], fn: '', parameters: [], atMs: atOf(expr), steps });
    const every = expr.stepMs ?? SUBQUERY_STEP_MS;
    const inner = stepsBetween((Math.floor(fromMs / every) + 1) * every, toMs, every);
    const { subqueryStepsMax } = limits.promql;
    if (inner.count > subqueryStepsMax)
      throw invalidArgument(
        'query',
        `the subquery at ${positionOf(text, expr)} has ${inner.count} steps; at most ${subqueryStepsMax} are allowed: use a shorter range or a longer step`,
      );
    return inner;
  }

  function* matrix(expr: Expr, steps: Steps): Evaluation<(Samples & { labels: Labels })[]> {
    const inner = withoutParens(expr);
    if (inner.type !== 'range' && inner.type !== 'subquery') throw new Error(`${inner.type} is not a matrix`);
    return (yield* samplesOf(inner, steps)).filter(({ times }) => times.length > 0);
  }

  function* overRange(call: Call, fn: string, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const range = withoutParens(call.args.find((arg) => typeOf(arg) === 'matrix') ?? call);
    if (range.type !== 'range' && range.type !== 'subquery') throw new Error(`${fn} needs a range`);
    const parameters: Float64Array[] = [];
    for (const arg of call.args) if (typeOf(arg) === 'scalar') parameters.push(yield* scalar(arg, steps));
    checkParameters(call, parameters);
    // `absent_over_time` asks only whether there is any series.
    const dropsName = !KEEPS_NAME.has(fn) && call.fn !== 'absent_over_time';
    const constants = parameters.map(([value = Number.NaN]) => value);
    const isConstant = parameters.every((values, at) => values.every((value) => Object.is(value, constants[at])));
    if (range.type === 'range' && isConstant)
      return yield* selected({ ...select(range.selector, steps, fn, range.rangeMs, constants), grouping }, dropsName);
    const { rangeMs, offsetMs, at } = range.type === 'range' ? { ...range.selector, rangeMs: range.rangeMs } : range;
    const selection = { matchers: [], fn, parameters: [], rangeMs, offsetMs, atMs: atOf({ offsetMs, at }), steps };
    // If one series would be too much, the subquery need not run.
    if (range.type === 'subquery') checkWindows(selection, innerSteps(range, steps).count);
    const series = yield* samplesOf(range, steps);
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

  function checkParameters({ fn, args }: Call, [first = NONE, second = NONE]: readonly Float64Array[]): void {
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

  /** The size of the intermediate results that are still needed, in values. */
  let heldValues = 0;

  /** @param grouping the aggregation that takes the result directly. */
  function* vector(expr: Expr, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const before = heldValues;
    const computed = yield* computeVector(expr, steps, grouping);
    const series: StepSeries[] = [];
    heldValues = before;
    yield* each(computed, seriesUnits, (one) => {
      if (!one.has.includes(1)) return;
      if (one.isDuplicate === true && allowsDuplicates !== true) throw sameLabels();
      series.push(one);
      heldValues += sizeOf(one);
    });
    checkHeld(heldValues);
    return series;
  }

  function* scalar(expr: Expr, steps: Steps): Evaluation<Float64Array> {
    const before = heldValues;
    const values = yield* computeScalar(expr, steps);
    heldValues = before + values.length;
    checkHeld(heldValues);
    yield stepUnits({ values });
    return values;
  }

  function* computeVector(expr: Expr, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    switch (expr.type) {
      case 'selector':
        return yield* selected({ ...select(expr, steps, 'value', lookbackMs), grouping }, false);
      case 'paren':
        return yield* vector(expr.expr, steps, grouping);
      case 'unary': {
        const series = yield* vector(expr.expr, steps);
        return expr.op === '+' ? series : yield* mapValues(series, (value) => -value);
      }
      case 'aggregation':
        return yield* aggregation(expr, steps);
      case 'binary':
        return yield* binary(expr, steps);
      case 'call':
        return yield* call(expr, steps, grouping);
      default:
        throw new Error(`${expr.type} is not a vector`);
    }
  }

  function* aggregation(expr: Aggregation, steps: Steps): Evaluation<StepSeries[]> {
    const { op, param } = expr;
    const text = param !== null && op === 'count_values' ? stringOf(param) : '';
    const numbers = param === null || op === 'count_values' ? NONE : yield* scalar(param, steps);
    if (op === 'quantile' && param !== null) checkQuantiles(numbers, param, note);
    const series = yield* vector(expr.expr, steps, partOf(expr, largestK(numbers)));
    return yield* aggregate(series, expr, steps.count, numbers, text);
  }

  function* binary(expr: Binary, steps: Steps): Evaluation<StepSeries[]> {
    const { left, right, op } = expr;
    if (typeOf(left) === 'scalar')
      return yield* withScalar(expr, yield* vector(right, steps), yield* scalar(left, steps), true);
    if (typeOf(right) === 'scalar')
      return yield* withScalar(expr, yield* vector(left, steps), yield* scalar(right, steps), false);
    const sides = [yield* vector(left, steps), yield* vector(right, steps)] as const;
    return yield* SET_OPERATORS.has(op) ? combineSets(expr, ...sides) : combine(expr, ...sides);
  }

  function* computeScalar(expr: Expr, steps: Steps): Evaluation<Float64Array> {
    const all = (value: number) => new Float64Array(steps.count).fill(value);
    switch (expr.type) {
      case 'number':
        return all(expr.value);
      case 'paren':
        return yield* scalar(expr.expr, steps);
      case 'unary': {
        const values = yield* scalar(expr.expr, steps);
        return expr.op === '+' ? values : values.map((value) => -value);
      }
      case 'binary':
        return scalarOperation(expr.op, yield* scalar(expr.left, steps), yield* scalar(expr.right, steps));
      case 'call':
        break;
      default:
        throw new Error(`${expr.type} is not a scalar`);
    }
    const [first] = expr.args;
    switch (expr.fn) {
      case 'pi':
        return all(Math.PI);
      case 'time':
        return timesOf(steps);
      case 'start':
        return all(startMs / 1000);
      case 'end':
        return all(endMs / 1000);
      case 'step':
        return all(stepMs / 1000);
      case 'range':
        return all((endMs - startMs) / 1000);
      default:
    }
    return first === undefined ? all(Number.NaN) : yield* onlyValues(yield* vector(first, steps), steps.count);
  }

  function* call(expr: Call, steps: Steps, grouping?: Grouping): Evaluation<StepSeries[]> {
    const { fn, args } = expr;
    const [first] = args;
    if (fn === 'absent_over_time' && first !== undefined)
      return yield* absent(yield* overRange(expr, 'present_over_time', steps), first, steps.count);
    if (Object.hasOwn(RANGE_FUNCTIONS, fn)) return yield* overRange(expr, fn, steps, grouping);
    const inner = first === undefined ? undefined : withoutParens(first);
    if (fn === 'timestamp' && inner?.type === 'selector')
      return yield* selected(select(inner, steps, 'timestamp', lookbackMs), true);

    const texts = args.flatMap((arg) => (typeOf(arg) === 'string' ? [stringOf(arg)] : []));
    const scalars: Float64Array[] = [];
    for (const arg of args) if (typeOf(arg) === 'scalar') scalars.push(yield* scalar(arg, steps));
    const argument = args.find((arg) => typeOf(arg) === 'vector');
    const series = argument === undefined ? [] : yield* vector(argument, steps);
    return yield* callFunction({ expr, series, argument, scalars, texts, steps, isRange: stepMs !== 0, note });
  }

  return { vector, matrix, scalar };
}

function* selected(selection: Selection, dropsName: boolean): Evaluation<StepSeries[]> {
  const found = yield dropsName ? { ...selection, grouping: groupingWithoutNames(selection) } : selection;
  const series = yield* mapped(found, 10, ({ labels, values, has, counts }) =>
    counts === undefined ? { labels, values, has } : { labels, values, has, counts },
  );
  return dropsName ? yield* dropNames(series) : series;
}

/** The brokers group series that still have their names. Series of several metrics must come singly, so that equal ones are noticed. */
function groupingWithoutNames({ grouping, matchers }: Selection): Grouping | undefined {
  if (grouping === undefined || !matchers.some(({ label, op }) => label === '__name__' && op === '=')) return undefined;
  const others = grouping.labels.filter((name) => !METADATA_LABELS.includes(name));
  return { ...grouping, labels: grouping.without ? [...others, ...METADATA_LABELS] : others };
}

/** 0 for a single step. Its series are not sorted by labels, so brokers could not decide their ties. */
const largestK = (ofSteps: Float64Array): number =>
  ofSteps.length > 1 ? ofSteps.reduce((most, k) => Math.max(most, k)) : 0;

function stringOf(expr: Expr): string {
  const inner = withoutParens(expr);
  return inner.type === 'string' ? inner.value : '';
}
