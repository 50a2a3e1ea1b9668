// Reads a selector such as `up{job="api"}`, and the suffixes that may follow it: a range (`[5m]`), `anchored` or `smoothed`, `offset` and `@`.
import type { Millis } from '../../../base/ids.ts';
import { mapped, type Work } from '../../../base/work.ts';
import { hostMetrics } from '../../model/host-metrics.ts';
import { promqlName } from '../../prometheus/names.ts';
import { promqlNumber } from '../literals.ts';
import type { Expr, Matcher, Selector, Shift, Subquery } from '../syntax.ts';
import { children, type Node, onlyChild, type Source } from './nodes.ts';

export function* selectorOf(source: Source, node: Node): Work<Selector> {
  const name = node.getChild('Identifier');
  const list = node.getChild('LabelMatchers');
  const matchers = list === null ? [] : yield* mapped(children(list), 500, (child) => matcherOf(source, child));
  if (name !== null) {
    checkName(source, name);
    const twice = matchers.find(({ label }) => label === '__name__');
    if (twice !== undefined)
      throw source.errorAt(
        node,
        `metric name must not be set twice: ${JSON.stringify(source.textOf(name))} or ${JSON.stringify(twice.value)}`,
      );
    matchers.unshift({ label: '__name__', op: '=', value: source.textOf(name) });
  }
  return { type: 'selector', matchers, offsetMs: 0, at: null, from: node.from, to: node.to };
}

/** The dotted name of an agent's metric is valid PromQL, but it would find nothing. */
function checkName(source: Source, node: Node): void {
  const metric = source.textOf(node);
  const own = metric.includes('.') ? Object.entries(hostMetrics).find(([name]) => name === metric) : undefined;
  if (own === undefined) return;
  const name = promqlName({ metric, ...own[1] });
  throw source.errorAt(
    node,
    `in PromQL, ${metric} is called ${name}. For a series that was sent with the dots, write {"${metric}"}`,
  );
}

function matcherOf(source: Source, node: Node): Matcher {
  if (node.name === 'QuotedLabelName') return { label: '__name__', op: '=', value: source.stringOf(onlyChild(node)) };
  const [name, op, value] = children(node);
  if (name === undefined || op === undefined || value === undefined)
    throw source.errorAt(node, 'a matcher needs a value');
  return { label: source.labelOf(name), op: source.textOf(op) as Matcher['op'], value: source.stringOf(value) };
}

/** Gives a range to the selector at the end of `expr`. @param readRangeMs is called last, so that a misplaced range is the first error. */
export function withRange(source: Source, node: Node, expr: Expr, readRangeMs: () => Millis): Expr {
  return withLast(expr, (selector) => {
    if (selector.type !== 'selector') throw source.errorAt(node, 'ranges only allowed for vector selectors');
    if (selector.offsetMs !== 0) throw source.errorAt(node, 'no offset modifiers allowed before range');
    if (selector.at !== null) throw source.errorAt(node, 'no @ modifiers allowed before range');
    return { type: 'range', selector, rangeMs: readRangeMs(), from: selector.from, to: node.to };
  });
}

/** Applies `offset` or `@` to the selector or subquery at the end of `expr`. */
export function withShift(source: Source, node: Node, expr: Expr, shift: Partial<Shift>): Expr {
  const name = 'offsetMs' in shift ? 'offset modifier' : '@ modifier';
  const apply = <T extends Selector | Subquery>(target: T): T => {
    if ('offsetMs' in shift ? target.offsetMs !== 0 : target.at !== null)
      throw source.errorAt(node, `${name} may not be set multiple times`);
    return { ...target, ...shift };
  };
  return withLast(expr, (inner) => {
    if (inner.type === 'selector' || inner.type === 'subquery') return apply(inner);
    if (inner.type === 'range') return { ...inner, selector: apply(inner.selector) };
    throw source.errorAt(
      node,
      `${name} must be preceded by an instant vector selector or range vector selector or a subquery`,
    );
  });
}

/** Applies `anchored` or `smoothed` to the selector at the end of `expr`. */
export function withModifier(source: Source, node: Node, expr: Expr): Expr {
  const edges = node.name === 'AnchoredExpr' ? 'anchored' : 'smoothed';
  function apply(selector: Selector): Selector {
    if ((selector.edges ?? edges) !== edges)
      throw source.errorAt(node, 'anchored and smoothed modifiers cannot be used together');
    return { ...selector, edges };
  }
  return withLast(expr, (inner) => {
    if (inner.type === 'selector') return apply(inner);
    if (inner.type === 'range') return { ...inner, selector: apply(inner.selector) };
    throw source.errorAt(
      node,
      `${edges} modifier must follow a selector, as in x[5m] ${edges}; subqueries cannot have it`,
    );
  });
}

/** The time after `@`: seconds since 1970, `start()` or `end()`. */
export function fixedTimeOf(source: Source, node: Node): Shift['at'] {
  const special = node.getChild('AtModifierPreprocessors');
  if (special !== null) return source.textOf(special).startsWith('start') ? 'start' : 'end';
  const [, , literal] = children(node);
  const seconds = literal === undefined ? Number.NaN : promqlNumber(source.textOf(literal));
  if (!Number.isFinite(seconds)) throw source.errorAt(node, `timestamp out of bounds for @ modifier: ${seconds}`);
  return Math.round(seconds * 1000);
}

/** The grammar reads `a + b[5m]` as `(a + b)[5m]`, and `-a offset 5m` as `(-a) offset 5m`. This applies the suffix to the last operand alone. */
function withLast(expr: Expr, apply: (last: Expr) => Expr): Expr {
  if (expr.type === 'binary') return { ...expr, right: withLast(expr.right, apply) };
  if (expr.type === 'unary') return { ...expr, expr: withLast(expr.expr, apply) };
  return apply(expr);
}
