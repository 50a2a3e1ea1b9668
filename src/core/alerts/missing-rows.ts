// Finds the rules that late or missing rows can breach.
import type { Rule } from './rule.ts';
import { asServiceRule } from './service-rules.ts';

/** Label matchers, and strings. Their text could be taken for operators. */
const NOT_CODE = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|\w+\s*(?:!=|=~?|!~)\s*(?=["'`])/g;
/** These give a result because samples are missing or old. */
const FINDS_GAPS = /\b(?:absent|absent_over_time|unless|timestamp|or\s+(?:on\s*\(\)\s*)?vector)\b/i;
/** The results of these fall when samples are missing. */
const ADDS_UP = /\b(?:count|count_values|sum|(?:count|sum|present)_over_time|rate|increase|delta|changes)\b/i;
const LOOKS_FOR_LESS = /<|==|!=/;

/** For PromQL this is a guess from the words of the query. If it is wrong, an alert is late or early while the brokers are in trouble. */
export function firesOnMissingRows(rule: Rule): boolean {
  const { promql, fn, together, when, metric } = rule;
  if (metric === 'vedette.job.silent') return true;
  if (promql === '') return when === 'below' && (together || ADDS_UP.test(fn));
  // In the built-in rules about services, both sides of an `unless` come from one reading of one server.
  const own = asServiceRule(rule) === undefined ? promql : promql.replaceAll(' unless ', ' and ');
  const code = own.replaceAll(NOT_CODE, ' ');
  return FINDS_GAPS.test(code) || (ADDS_UP.test(code) && (when === 'below' || LOOKS_FOR_LESS.test(code)));
}
