// Finds the rules that fire when a scrape fails, such as `up{job="api"} == 0`.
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
function upIn(whole: Expr | undefined, rangeMs: Millis = 0): UpRule | null {
  const expr = whole && withoutParens(whole);
  if (expr?.type === 'range') return upIn(expr.selector, expr.rangeMs);
  if (expr?.type === 'call') return KEEPS_VALUE.test(expr.fn) ? upIn(expr.args[0]) : null;
  if (expr?.type === 'aggregation') return KEEPS_VALUE.test(expr.op) ? upIn(expr.expr) : null;
  // A join, which adds labels.
  if (expr?.type === 'binary') return expr.op === '*' ? upIn(expr.left) : null;
  if (expr?.type !== 'selector' || exact(expr.matchers, '__name__') !== 'up') return null;
  return { job: exact(expr.matchers, 'job'), rangeMs };
}

/** True if 0 passes the comparison, and 1 does not. */
const meansDown = (op: string, limit: number): boolean =>
  ({ '==': limit === 0, '!=': limit === 1, '<': limit > 0 && limit <= 1, '<=': limit >= 0 && limit < 1 })[op] === true;

function downIn(whole: Expr): UpRule | null {
  const expr = withoutParens(whole);
  if (expr.type !== 'binary') return null;
  const { op, left, right } = expr;
  if (op === 'or') return downIn(left) ?? downIn(right);
  if (op === 'and' || op === 'unless' || op === '*') return downIn(left);
  return right.type === 'number' && !expr.bool && meansDown(op, right.value) ? upIn(left) : null;
}

function find({ promql, metric, when, threshold, windowMs, labels, together }: Rule): UpRule | null {
  const isBelow = when === 'below' && meansDown('<', threshold);
  if (promql === '') {
    const selector = parseSelector(metric);
    const job = { ...labels, ...Object.fromEntries(selector.labels) }['job'];
    const isUp = selector.name === 'up' && isBelow && !together;
    return isUp ? { job: /[*?]/.test(job ?? '*') ? undefined : job, rangeMs: windowMs } : null;
  }
  if (!/\bup\b/.test(promql)) return null;
  try {
    const expr = parsePromql(promql);
    return downIn(expr) ?? (isBelow ? upIn(expr) : null);
  } catch (error) {
    if (error instanceof VedetteError) return null;
    throw error;
  }
}

const known = new WeakMap<Rule, { readonly found: UpRule | null }>();

/** Null for other rules. A rule over a long range, such as the availability of a day, is not about one failure. */
export function asUpRule(rule: Rule | undefined, rangeMaxMs: Millis): UpRule | null {
  const { found = null } = rule === undefined || rule.off ? {} : cached(known, rule, () => ({ found: find(rule) }));
  return found !== null && found.rangeMs <= rangeMaxMs ? found : null;
}
