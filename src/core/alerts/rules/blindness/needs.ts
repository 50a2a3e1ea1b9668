// Finds the metrics without which a rule can never fire.
import { hostMetrics } from '../../../data/model/host-metrics.ts';
import { limits } from '../../../base/limits.ts';
import { isGlob, parseSelector, splitSelectors } from '../../../data/model/names.ts';
import { fromPromqlLabels } from '../../../data/prometheus/series.ts';
import { OPERATORS } from '../../../data/promql/binary.ts';
import type { RecordingRule } from '../recording-rule.ts';
import {
  type Binary,
  type Call,
  COMPARISONS,
  type Expr,
  type Matcher,
  type Selector,
  withoutParens,
} from '../../../data/promql/syntax.ts';
import { isBuiltInMetric } from '../built-in.ts';
import { levelOf } from '../../judge/level.ts';
import { exactValue, exprOf } from '../parsed-query.ts';
import type { Rule } from '../rule.ts';

/** Tells whether a series with this value breaches the rule. Null if that does not follow from the value. */
type Test = ((value: number) => boolean) | null;

export interface Need {
  readonly metric: string;
  /** The metric with its job and instance. Other labels are left out, because their values come and go. */
  readonly text: string;
  /** Null for a rule with `metric`. */
  readonly matchers: readonly Matcher[] | null;
  readonly breaches: Test;
}

/** One of these metrics is enough. */
export type Alternatives = readonly Need[];

interface Place {
  readonly breaches: Test;
  /** The recording rules that write a metric, unless they lie between it and the alert rule already. */
  readonly recordersOf: (metric: string) => readonly RecordingRule[];
}

const { inputsMax } = limits.alerts.evidence;
const KEEPS_VALUE = /^(?:min|max|avg|sum|topk|bottomk|(?:min|max|avg|last)_over_time|label_replace|label_join)$/;
const COUNTS = /^(?:count|group|(?:count|present)_over_time)$/;

/** An agent reports many of its own metrics only for what is busy or broken, and never renames one. */
const isOfAgent = (metric: string): boolean =>
  Object.hasOwn(hostMetrics, fromPromqlLabels({ __name__: metric }).series.metric) ||
  Object.hasOwn(hostMetrics, metric);

const either = (left: readonly Alternatives[], right: readonly Alternatives[]): Alternatives[] =>
  left.flatMap((one) => right.map((other) => [...one, ...other].slice(0, inputsMax))).slice(0, inputsMax);

function through(operation: string, place: Place): Place {
  const { breaches } = place;
  if (breaches === null || KEEPS_VALUE.test(operation)) return place;
  return { ...place, breaches: COUNTS.test(operation) ? () => breaches(1) : null };
}

function ofSelector(selector: Selector, { breaches, recordersOf }: Place): Alternatives[] {
  const metric = exactValue(selector.matchers, '__name__');
  if (metric === undefined || metric.startsWith('ALERTS') || isOfAgent(metric)) return [];
  const recorders = recordersOf(metric).slice(0, inputsMax);
  const inner = { breaches: null, recordersOf: (name: string) => (name === metric ? [] : recordersOf(name)) };
  if (recorders.length > 0) return recorders.map((recorder) => ofExpr(exprOf(recorder), inner)).reduce(either);
  const ofSource = selector.matchers.filter(({ label }) => label === 'job' || label === 'instance');
  const braces = ofSource.map(({ label, op, value }) => label + op + JSON.stringify(value)).join(', ');
  const matchers = [{ label: '__name__', op: '=', value: metric } as const, ...ofSource];
  return [[{ metric, text: braces === '' ? metric : `${metric}{${braces}}`, matchers, breaches }]];
}

function ofBinary({ op, left, right, bool }: Binary, place: Place): Alternatives[] {
  if (op === 'unless') return ofExpr(left, place);
  if (op === 'or') return either(ofExpr(left, place), ofExpr(right, place));
  if (op === 'and') return [...ofExpr(left, place), ...ofExpr(right, { ...place, breaches: () => true })];
  const compare = COMPARISONS.has(op) && !bool ? OPERATORS[op] : undefined;
  const bound = withoutParens(right);
  const outer = place.breaches;
  if (compare !== undefined && outer !== null && bound.type === 'number')
    return ofExpr(left, { ...place, breaches: (value) => compare(value, bound.value) === true && outer(value) });
  return [left, right].flatMap((side) => ofExpr(side, through(op, place)));
}

const ofCall = ({ fn, args }: Call, place: Place): Alternatives[] =>
  fn.startsWith('absent') ? [] : args.flatMap((arg) => ofExpr(arg, through(fn, place)));

function ofExpr(expr: Expr | null, place: Place): Alternatives[] {
  switch (expr?.type) {
    case 'selector':
      return ofSelector(expr, place);
    case 'range':
      return ofSelector(expr.selector, place);
    case 'paren':
    case 'subquery':
      return ofExpr(expr.expr, place);
    case 'unary':
    case 'aggregation':
      return ofExpr(expr.expr, through(expr.op, place));
    case 'binary':
      return ofBinary(expr, place);
    case 'call':
      return ofCall(expr, place);
    default:
      return [];
  }
}

/** The rule needs each of the results. Built-in rules also watch metrics that not every cluster has, so they need none. */
export function needsOf(rule: Rule, recordersOf: Place['recordersOf']): Alternatives[] {
  if (rule.off || rule.isBuiltIn) return [];
  const breaches = (value: number) => levelOf(rule, value) === 'breached';
  if (rule.promql !== '') {
    // Recording rules may read each other many times over.
    let left = inputsMax;
    const some = (metric: string) => (left-- > 0 ? recordersOf(metric) : []);
    const all = ofExpr(exprOf(rule), { breaches, recordersOf: some });
    return left < 0 ? [] : all;
  }
  const names = splitSelectors(rule.metric).map((selector) => parseSelector(selector).name);
  if (isBuiltInMetric(rule.metric) || names.some((name) => isGlob(name) || isOfAgent(name))) return [];
  const test = /^(?:min|max|avg|last)$/.test(rule.fn) ? breaches : null;
  return [names.map((metric) => ({ metric, text: metric, matchers: null, breaches: test }))];
}
