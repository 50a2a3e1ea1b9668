// The query of a rule is parsed here, once. No other code looks at its text.
import { remembered } from '../../base/cached.ts';
import { VedetteError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { parsePromql } from '../../data/promql/parse.ts';
import { type Expr, type Matcher, withoutParens } from '../../data/promql/syntax.ts';
import { orError } from '../../base/fields.ts';
import type { Rule } from './rule.ts';

/** Null without a query, and for a stored one that this release refuses. Its rule fails. */
export const exprOf = remembered(({ promql }: Pick<Rule, 'promql'>): Expr | null => {
  const expr = promql === '' ? null : orError(() => parsePromql(promql));
  return expr instanceof VedetteError ? null : expr;
});

/** The expression and all that it contains, from left to right. */
export function partsOf(expr: Expr | null): Expr[] {
  if (expr === null) return [];
  if (expr.type === 'range') return [expr, expr.selector];
  if (expr.type === 'binary') return [expr, ...partsOf(expr.left), ...partsOf(expr.right)];
  if (expr.type === 'call') return [expr, ...expr.args.flatMap(partsOf)];
  if (expr.type === 'aggregation') return [expr, ...partsOf(expr.param), ...partsOf(expr.expr)];
  return 'expr' in expr ? [expr, ...partsOf(expr.expr)] : [expr];
}

export const exactValue = (matchers: readonly Matcher[], name: string): string | undefined =>
  matchers.find(({ label, op }) => label === name && op === '=')?.value;

/** The matchers of all selectors in the query. */
export const matchersOf = (rule: Rule): Matcher[] =>
  partsOf(exprOf(rule)).flatMap((part) => (part.type === 'selector' ? part.matchers : []));

/** Leaves out the quoted names that no selector of core/data/model/names.ts can hold. */
export const metricsInQuery = (rule: Rule): string[] =>
  [...new Set(matchersOf(rule).flatMap((matcher) => exactValue([matcher], '__name__') ?? []))].filter((name) =>
    /^[\w.:]+$/.test(name),
  );

/** The time that a rule looks back. */
export const rangeOf = remembered((rule: Rule): Millis => {
  const ranges = partsOf(exprOf(rule)).map((part) => ('rangeMs' in part ? part.rangeMs : 0));
  return rule.promql === '' ? rule.windowMs : Math.max(0, ...ranges);
});

/** These give a result because samples are missing or old. */
const FINDS_GAPS = /^(?:absent|absent_over_time|timestamp)$/;
/** The results of these fall when samples are missing. */
const ADDS_UP = /^(?:count|count_values|sum|(?:count|sum|present)_over_time|rate|increase|delta|changes)$/;
const LOOKS_FOR_LESS = /^(?:<|<=|==|!=)$/;

const operationOf = (expr: Expr): string => ('fn' in expr ? expr.fn : 'op' in expr ? expr.op : '');

/**
 * True if late or missing rows can breach the rule. If it is wrong, an alert is late or early while the brokers are in trouble.
 * @param expr a part of the query, to judge only that.
 */
export function firesOnMissingRows(rule: Rule, expr: Expr | null = exprOf(rule)): boolean {
  const { promql, fn, together, when, metric } = rule;
  if (metric === 'vedette.job.silent') return true;
  if (promql === '') return when === 'below' && (together || ADDS_UP.test(fn));
  const parts = partsOf(expr);
  const has = (operations: RegExp): boolean => parts.some((part) => operations.test(operationOf(part)));
  const hasDefault = parts.some(
    (part) => part.type === 'binary' && part.op === 'or' && operationOf(withoutParens(part.right)) === 'vector',
  );
  // In the built-in rules of services, both sides of an `unless` come from one reading of one server.
  if (has(FINDS_GAPS) || hasDefault || (!(rule.isBuiltIn && rule.service) && has(/^unless$/))) return true;
  return has(ADDS_UP) && (when === 'below' || has(LOOKS_FOR_LESS));
}

export const callsTime = (expr: Expr | null): boolean => partsOf(expr).some((part) => operationOf(part) === 'time');
