// Finds the rules that fire when a scrape fails, such as `up{job="api"} == 0`, or when a metric like `up` is 0, such as `redis_up`.
import { cached } from '../cached.ts';
import { VedetteError } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { parseSelector } from '../names.ts';
import { parsePromql } from '../promql/parse.ts';
import { type Expr, type Matcher, withoutParens } from '../promql/syntax.ts';
import type { Rule } from './rule.ts';

export interface UpRule {
  /** The label `job` that the rule demands; undefined if it takes several. */
  readonly job: string | undefined;
  /** The time for which `up` must be 0 before the rule sees it. */
  readonly rangeMs: Millis;
}

const KEEPS_VALUE = /^(?:(?:min|max|avg|sum)(?:_over_time)?|last_over_time|label_replace|label_join)$/;

const exact = (matchers: readonly Matcher[], name: string): string | undefined =>
  matchers.find(({ label, op }) => label === name && op === '=')?.value;

/** Not null if the expression is 0 while an `up` is. */
function upIn(up: string, whole: Expr | undefined, rangeMs: Millis = 0): UpRule | null {
  const expr = whole && withoutParens(whole);
  if (expr?.type === 'range') return upIn(up, expr.selector, expr.rangeMs);
  if (expr?.type === 'call') return KEEPS_VALUE.test(expr.fn) ? upIn(up, expr.args[0]) : null;
  if (expr?.type === 'aggregation') return KEEPS_VALUE.test(expr.op) ? upIn(up, expr.expr) : null;
  // A join, which adds labels.
  if (expr?.type === 'binary') return expr.op === '*' ? upIn(up, expr.left) : null;
  if (expr?.type !== 'selector' || exact(expr.matchers, '__name__') !== up) return null;
  return { job: exact(expr.matchers, 'job'), rangeMs };
}

/** True if 0 passes the comparison, and 1 does not. */
const meansDown = (op: string, limit: number): boolean =>
  ({ '==': limit === 0, '!=': limit === 1, '<': limit > 0 && limit <= 1, '<=': limit >= 0 && limit < 1 })[op] === true;

/** True for `absent(…)`, also with a comparison. */
function isAboutAbsence(whole: Expr): boolean {
  const expr = withoutParens(whole);
  return expr.type === 'binary' ? isAboutAbsence(expr.left) : expr.type === 'call' && expr.fn.startsWith('absent');
}

function downIn(up: string, whole: Expr): UpRule | null {
  const expr = withoutParens(whole);
  if (expr.type !== 'binary') return null;
  const { op, left, right } = expr;
  if (op === 'or') {
    // If one side is about something else, so may be the alert.
    const sides = [left, right].filter((side) => !isAboutAbsence(side)).map((side) => downIn(up, side));
    return sides.includes(null) ? null : (sides[0] ?? null);
  }
  if (op === 'and' || op === 'unless' || op === '*') return downIn(up, left);
  return right.type === 'number' && !expr.bool && meansDown(op, right.value) ? upIn(up, left) : null;
}

/** Not null if the rule means that the metric `up` is 0. */
export function asDownRule(rule: Rule, up: string): UpRule | null {
  const { promql, metric, when, threshold, windowMs, labels, together } = rule;
  const isBelow = when === 'below' && meansDown('<', threshold);
  if (promql === '') {
    const selector = parseSelector(metric);
    const job = { ...labels, ...Object.fromEntries(selector.labels) }['job'];
    const isUp = selector.name === up && isBelow && !together;
    return isUp ? { job: /[*?]/.test(job ?? '*') ? undefined : job, rangeMs: windowMs } : null;
  }
  if (!promql.includes(up)) return null;
  try {
    const expr = parsePromql(promql);
    return downIn(up, expr) ?? (isBelow ? upIn(up, expr) : null);
  } catch (error) {
    if (error instanceof VedetteError) return null;
    throw error;
  }
}

const known = new WeakMap<Rule, { readonly found: UpRule | null }>();

/** Null for other rules. A rule over a long range, such as the availability of a day, is not about one failure. */
export function asUpRule(rule: Rule | undefined, rangeMaxMs: Millis): UpRule | null {
  const { found = null } =
    rule === undefined || rule.off ? {} : cached(known, rule, () => ({ found: asDownRule(rule, 'up') }));
  return found !== null && found.rangeMs <= rangeMaxMs ? found : null;
}
