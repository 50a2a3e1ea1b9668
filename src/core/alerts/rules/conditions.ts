// What a rule compares, from its parsed query. Two rules make the same comparison if they compare the same value in the same direction.
//
//   100 * max(a{job="x"}) / b > 80 and c == 1   ─▶   (a / b) is above
import { isGlob, parseSelector, splitSelectors } from '../../data/model/names.ts';
import { type Binary, COMPARISONS, type Expr, type Matcher, withoutParens } from '../../data/promql/syntax.ts';
import { remembered } from '../../base/cached.ts';
import { exactValue, exprOf } from './parsed-query.ts';
import { type Rule, THRESHOLD_NONE } from './rule.ts';

interface Value {
  /** The metrics, and how they are combined. It has `?` for a part that is not understood. */
  readonly formula: string;
  readonly matchers: readonly Matcher[];
  /** The factor that the formula leaves out. */
  readonly scale?: number;
}

export interface Condition extends Value {
  /** `zero`: 0 breaches it, and 1 does not. `present`: nothing is compared. */
  readonly is: 'above' | 'below' | 'zero' | 'present' | 'other';
}

const UNKNOWN: readonly Value[] = [{ formula: '?', matchers: [] }];
/** Functions of PromQL, and of rules with `metric`. */
const KEEPS_VALUE = /^(?:(?:min|max|avg|sum|last)(?:_over_time)?|p[\d.]+|label_replace|label_join)$/;
const GROWS = /^(?:i?rate|increase|changes)$/;
const MIRRORED: Readonly<Record<string, string>> = { '<': '>', '<=': '>=', '>': '<', '>=': '<=' };
const ZERO_OR_ONE = ['zero', 'above'] as const;
/** Products of `or` would otherwise take exponential time. */
const VALUES_MAX = 16;

function directionOf(op: string, limit: number): Condition['is'] {
  if (op === '==' || op === '!=') return (op === '==' ? ZERO_OR_ONE[limit] : ZERO_OR_ONE[1 - limit]) ?? 'other';
  if (op === '<') return limit > 0 && limit <= 1 ? 'zero' : 'below';
  if (op === '<=') return limit >= 0 && limit < 1 ? 'zero' : 'below';
  return limit > 0 || (limit === 0 && op === '>') ? 'above' : 'other';
}

const applied = (fn: string, values: readonly Value[]): readonly Value[] =>
  KEEPS_VALUE.test(fn)
    ? values
    : values.map((value) => ({ ...value, formula: `${GROWS.test(fn) ? 'growth' : fn}(${value.formula})` }));

function combined({ left, right }: Binary, opOf: (isScaled: boolean) => string): readonly Value[] {
  const lefts = valuesOf(left);
  const rights = valuesOf(right);
  if (lefts.length * rights.length > VALUES_MAX) return UNKNOWN;
  return lefts.flatMap((one) =>
    rights.map((other) => ({
      formula: `(${one.formula} ${opOf((one.scale ?? 1) !== (other.scale ?? 1))} ${other.formula})`,
      matchers: [...one.matchers, ...other.matchers],
      scale: (one.scale ?? 1) / (other.scale ?? 1),
    })),
  );
}

/** NaN unless it is a number, or one like `2^31`. */
function constantOf(whole: Expr): number {
  const expr = withoutParens(whole);
  if (expr.type === 'number') return expr.value;
  return expr.type === 'binary' && expr.op === '^' ? constantOf(expr.left) ** constantOf(expr.right) : Number.NaN;
}

const scaled = (expr: Expr, factor: number): Value[] =>
  valuesOf(expr).map((value) => ({ ...value, scale: (value.scale ?? 1) * factor }));

/** True if the right side only selects series, or adds labels to them. */
const keepsLeft = ({ op, matching }: Binary): boolean =>
  op === 'and' || op === 'unless' || (op === '*' && (matching.on || matching.many === 'left'));

/** The values that an expression may have: one for each side of an `or`. */
function valuesOf(whole: Expr | undefined): readonly Value[] {
  const expr = whole && withoutParens(whole);
  if (expr?.type === 'range') return valuesOf(expr.selector);
  if (expr?.type === 'call') return applied(expr.fn, valuesOf(expr.args[0]));
  if (expr?.type === 'aggregation') return applied(expr.op, valuesOf(expr.expr));
  if (expr?.type === 'selector' && expr.offsetMs === 0 && expr.at === null) {
    const matchers = expr.matchers.filter(({ label }) => label !== '__name__');
    return [{ formula: exactValue(expr.matchers, '__name__') ?? '?', matchers }];
  }
  if (expr?.type !== 'binary' || expr.bool) return UNKNOWN;
  const { op, left, right } = expr;
  if (op === 'or') return [...valuesOf(left), ...valuesOf(right)];
  // `x > 0` only guards a division.
  if (keepsLeft(expr) || op === '>') return valuesOf(left);
  const factor = constantOf(right);
  if ((op === '*' || op === '/') && factor > 0) return scaled(left, op === '*' ? factor : 1 / factor);
  return op === '*' && constantOf(left) > 0 ? scaled(right, constantOf(left)) : combined(expr, () => op);
}

const being = (is: Condition['is'], values: readonly Value[]): Condition[] => values.map((value) => ({ ...value, is }));

function conditionsIn(whole: Expr): Condition[] {
  const expr = withoutParens(whole);
  if (expr.type !== 'binary') return being('present', valuesOf(expr));
  const { op } = expr;
  const left = withoutParens(expr.left);
  const right = withoutParens(expr.right);
  if (op === 'or') return [...conditionsIn(left), ...conditionsIn(right)];
  if (keepsLeft(expr)) return conditionsIn(left);
  if (!COMPARISONS.has(op) || expr.bool) return being('present', valuesOf(expr));
  if (right.type === 'number') return being(directionOf(op, right.value), valuesOf(left));
  if (left.type === 'number') return being(directionOf(MIRRORED[op] ?? op, left.value), valuesOf(right));
  // `a > 0.8 * b` is about a share, and `a >= b` about a limit that is reached.
  const values = combined(expr, (isScaled) => (isScaled ? '/' : '-'));
  return being(op.startsWith('>') ? 'above' : 'other', values);
}

function valuesOfMetric({ metric, labels }: Rule): Value[] {
  return splitSelectors(metric).map((text) => {
    const selector = parseSelector(text);
    const matchers = [...selector.labels, ...Object.entries(labels)].map(
      ([label, value]): Matcher => ({ label, op: isGlob(value) ? '=~' : '=', value }),
    );
    return { formula: selector.name, matchers };
  });
}

/** Each of these raises an alert. `or absent(…)` is left out, because it is about the same problem. */
export const conditionsOf = remembered((rule: Rule): readonly Condition[] => {
  const is = directionOf(rule.when === 'above' ? '>' : '<', rule.threshold);
  if (rule.promql === '') return being(is, applied(rule.fn, valuesOfMetric(rule)));
  const expr = exprOf(rule);
  if (expr === null) return [];
  const all = rule.threshold === THRESHOLD_NONE ? conditionsIn(expr) : being(is, valuesOf(expr));
  return all.filter(({ formula }) => !formula.startsWith('absent'));
});

const isWithin = (own: Condition, other: Condition): boolean =>
  own.formula === other.formula &&
  !own.formula.includes('?') &&
  (own.is === other.is || (own.is === 'above' && other.is === 'present')) &&
  other.matchers.every(({ label, op, value }) =>
    own.matchers.some((one) => one.label === label && one.op === op && one.value === value),
  );

/** True if each comparison of `rule` is one of `other`, perhaps of fewer series or with another threshold. */
export function comparesLike(rule: Rule, other: Rule): boolean {
  const own = conditionsOf(rule);
  const isAlike = own.length > 0 && rule.together === other.together && rule.aheadMs > 0 === other.aheadMs > 0;
  return isAlike && own.every((one) => conditionsOf(other).some((wide) => isWithin(one, wide)));
}

/** Like `comparesLike`, but the rules also have the same form, and their values the same unit. */
export function narrows(rule: Rule, wide: Rule): boolean {
  const formOf = (one: Rule): string =>
    [one.promql === '', one.threshold === THRESHOLD_NONE, conditionsOf(one)[0]?.scale ?? 1].join();
  return comparesLike(rule, wide) && formOf(rule) === formOf(wide);
}
