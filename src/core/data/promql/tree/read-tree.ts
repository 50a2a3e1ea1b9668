// Turns the tree of the PromQL parser into an expression.
import type { parser } from '@prometheus-io/lezer-promql';
import { invalidArgument } from '../../../base/errors.ts';
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { mapped, type Work } from '../../../base/work.ts';
import { promqlNumber, unquote } from '../literals.ts';
import type { Binary, Expr, Matcher, Matching, SourceRange, Selector, Shift, Subquery } from '../syntax.ts';
import { COMPARISONS, SET_OPERATORS } from '../syntax.ts';
import { promqlError, tooDeep, unsupported } from '../syntax-errors.ts';

type Node = ReturnType<typeof parser.parse>['topNode'];

/** The values of `step()` and `range()` in durations. */
export interface QueryTimes {
  readonly stepMs: Millis;
  readonly rangeMs: Millis;
}

function children(node: Node): Node[] {
  const found: Node[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) found.push(child);
  return found;
}

export function onlyChild(node: Node): Node {
  const child = node.firstChild;
  if (child === null) throw invalidArgument('query', 'the query is empty');
  return child;
}

export function createReader(text: string, times: QueryTimes) {
  const textOf = ({ from, to }: SourceRange): string => text.slice(from, to);
  const fail = (node: SourceRange, message: string) => promqlError(text, node, message);

  function stringOf(node: Node): string {
    const value = unquote(textOf(node));
    if (value === null) throw fail(node, `invalid string ${textOf(node)}`);
    return value;
  }

  const labelsOf = (node: Node | null): string[] =>
    node === null
      ? []
      : children(node).map((child) => (child.name === 'QuotedLabelName' ? stringOf(onlyChild(child)) : textOf(child)));

  /** Returns the duration in seconds. */
  function durationOf(node: Node): number {
    const parts = children(node);
    const [first, second] = parts;
    switch (node.name) {
      case 'NumberDurationLiteralInDurationContext':
        return promqlNumber(textOf(node));
      case 'DurationExpr':
      case 'OffsetDurationExpr':
        break;
      default:
        throw fail(node, `unexpected ${JSON.stringify(textOf(node))} in a duration`);
    }
    if (first === undefined) throw fail(node, 'the duration is empty');
    const operands = parts
      .filter(({ name }) => /^(?:Offset)?Duration(?:Expr)$|^NumberDuration/.test(name))
      .map(durationOf);
    const [left = 0, right = 0] = operands;
    switch (first.name) {
      case 'UnaryOp':
        return textOf(first) === '-' ? -left : left;
      case 'DurationStep':
        return times.stepMs / 1000;
      case 'DurationRange':
        return times.rangeMs / 1000;
      case 'DurationMinOf':
        return Math.min(left, right);
      case 'DurationMaxOf':
        return Math.max(left, right);
      default:
    }
    const operator = second === undefined ? '' : textOf(second);
    if ((operator === '/' || operator === '%') && right === 0) throw fail(node, 'division by zero in a duration');
    return operator in ARITHMETIC ? (ARITHMETIC[operator]?.(left, right) ?? 0) : left;
  }

  const millisOf = (node: Node): Millis => Math.round(durationOf(node) * 1000);

  function rangeOf(node: Node): Millis {
    const ms = millisOf(node);
    if (!(ms > 0)) throw fail(node, 'duration must be greater than 0');
    return ms;
  }

  function matcherOf(node: Node): Matcher {
    if (node.name === 'QuotedLabelName') return { label: '__name__', op: '=', value: stringOf(onlyChild(node)) };
    const [name, op, value] = children(node);
    if (name === undefined || op === undefined || value === undefined) throw fail(node, 'a matcher needs a value');
    const label = name.name === 'QuotedLabelName' ? stringOf(onlyChild(name)) : textOf(name);
    return { label, op: textOf(op) as Matcher['op'], value: stringOf(value) };
  }

  function* selectorOf(node: Node): Work<Selector> {
    const name = node.getChild('Identifier');
    const list = node.getChild('LabelMatchers');
    const matchers = list === null ? [] : yield* mapped(children(list), 500, matcherOf);
    if (name !== null) {
      const twice = matchers.find(({ label }) => label === '__name__');
      if (twice !== undefined)
        throw fail(
          node,
          `metric name must not be set twice: ${JSON.stringify(textOf(name))} or ${JSON.stringify(twice.value)}`,
        );
      matchers.unshift({ label: '__name__', op: '=', value: textOf(name) });
    }
    return { type: 'selector', matchers, offsetMs: 0, at: null, from: node.from, to: node.to };
  }

  /** Applies `offset` or `@` to the selector or subquery in front of it. */
  function* shifted(node: Node, shift: Partial<Shift>, name: string): Work<Expr> {
    const apply = <T extends Selector | Subquery>(target: T): T => {
      if ('offsetMs' in shift ? target.offsetMs !== 0 : target.at !== null)
        throw fail(node, `${name} may not be set multiple times`);
      return { ...target, ...shift };
    };
    return withLast(yield* read(onlyChild(node)), (inner) => {
      if (inner.type === 'selector' || inner.type === 'subquery') return apply(inner);
      if (inner.type === 'range') return { ...inner, selector: apply(inner.selector) };
      throw fail(node, `${name} must be preceded by an instant vector selector or range vector selector or a subquery`);
    });
  }

  function timeOf(node: Node): Shift['at'] {
    const special = node.getChild('AtModifierPreprocessors');
    if (special !== null) return textOf(special).startsWith('start') ? 'start' : 'end';
    const [, , literal] = children(node);
    const seconds = literal === undefined ? Number.NaN : promqlNumber(textOf(literal));
    if (!Number.isFinite(seconds)) throw fail(node, `timestamp out of bounds for @ modifier: ${seconds}`);
    return Math.round(seconds * 1000);
  }

  function matchingOf(node: Node): Matching {
    const clause = node.getChild('MatchingModifierClause');
    const [labels = null, include = null] = clause?.getChildren('GroupingLabels') ?? [];
    const many = clause?.getChild('GroupLeft') ? 'left' : clause?.getChild('GroupRight') ? 'right' : null;
    const fills = node.getChild('FillModifier');
    const fillOf = (name: string) => {
      const value = (fills?.getChild(name) ?? fills?.getChild('FillClause'))?.getChild('NumberDurationLiteral') ?? null;
      return value === null ? null : promqlNumber(textOf(value));
    };
    return {
      on: clause !== null && clause.getChild('On') !== null,
      labels: labelsOf(labels),
      many,
      include: labelsOf(include),
      fill: { left: fillOf('FillLeftClause'), right: fillOf('FillRightClause') },
    };
  }

  function* binaryOf(node: Node): Work<Expr> {
    const parts = children(node);
    const [first, operator] = parts;
    const last = parts.at(-1);
    if (first === undefined || operator === undefined || last === undefined) throw fail(node, 'an operand is missing');
    const op = textOf(operator).toLowerCase();
    if (op === '</' || op === '>/') throw unsupported(`the operator ${op}`);
    const place = { from: node.from, to: node.to };
    const matching = matchingOf(node);
    const bool = node.getChild('BoolModifier') !== null;
    if (bool && !COMPARISONS.has(op)) throw fail(node, 'bool modifier can only be used on comparison operators');
    if (SET_OPERATORS.has(op) && matching.many !== null)
      throw fail(node, `no grouping allowed for ${JSON.stringify(op)} operation`);
    if (matching.on) {
      const matched = new Set(matching.labels);
      const both = matching.include.find((label) => matched.has(label));
      if (both !== undefined)
        throw fail(node, `label ${JSON.stringify(both)} must not occur in ON and GROUP clause at once`);
    }
    const [left, right] = [yield* read(first), yield* read(last)];
    // The grammar treats the sign as a part of the number, but -1^2 is -(1^2).
    if (op === '^' && left.type === 'number' && /^[+-]/.test(textOf(first))) {
      const sign = textOf(first).startsWith('-') ? '-' : '+';
      const positive = { ...left, value: Math.abs(left.value), from: left.from + 1 };
      const power: Binary = {
        type: 'binary',
        op,
        left: positive,
        right,
        bool,
        matching,
        ...place,
        from: place.from + 1,
      };
      return { type: 'unary', op: sign, expr: power, ...place };
    }
    return inOrder({ type: 'binary', op, left, right, bool, matching, ...place });
  }

  function* readAll(body: Node | null): Work<Expr[]> {
    const all: Expr[] = [];
    for (const child of body === null ? [] : children(body)) all.push(yield* read(child));
    return all;
  }

  let depth = 0;

  function* read(node: Node): Work<Expr> {
    if (++depth > limits.promql.depthMax) throw tooDeep(text, node);
    const expr = yield* readNode(node);
    depth--;
    yield 500;
    return expr;
  }

  function* readNode(node: Node): Work<Expr> {
    const place = { from: node.from, to: node.to };
    switch (node.name) {
      case 'NumberDurationLiteral':
        return { type: 'number', value: promqlNumber(textOf(node)), ...place };
      case 'StringLiteral':
        return { type: 'string', value: stringOf(node), ...place };
      case 'ParenExpr':
        return { type: 'paren', expr: yield* read(onlyChild(node)), ...place };
      case 'VectorSelector':
        return yield* selectorOf(node);
      case 'MatrixSelector': {
        const [inner, range] = children(node);
        if (inner === undefined || range === undefined) throw fail(node, 'a range needs a selector');
        return withLast(yield* read(inner), (selector) => {
          if (selector.type !== 'selector') throw fail(node, 'ranges only allowed for vector selectors');
          if (selector.offsetMs !== 0) throw fail(node, 'no offset modifiers allowed before range');
          if (selector.at !== null) throw fail(node, 'no @ modifiers allowed before range');
          return { type: 'range', selector, rangeMs: rangeOf(range), from: selector.from, to: node.to };
        });
      }
      case 'SubqueryExpr': {
        const [inner, range, step] = children(node);
        if (inner === undefined || range === undefined) throw fail(node, 'a subquery needs a range');
        const stepMs = step === undefined ? null : rangeOf(step);
        return {
          type: 'subquery',
          expr: yield* read(inner),
          rangeMs: rangeOf(range),
          stepMs,
          offsetMs: 0,
          at: null,
          ...place,
        };
      }
      case 'OffsetExpr': {
        const duration = node.getChild('OffsetDurationExpr');
        return yield* shifted(node, { offsetMs: duration === null ? 0 : millisOf(duration) }, 'offset modifier');
      }
      case 'StepInvariantExpr':
        return yield* shifted(node, { at: timeOf(node) }, '@ modifier');
      case 'UnaryExpr': {
        const [operator, inner] = children(node);
        if (operator === undefined || inner === undefined) throw fail(node, 'an operand is missing');
        return { type: 'unary', op: textOf(operator) === '-' ? '-' : '+', expr: yield* read(inner), ...place };
      }
      case 'BinaryExpr':
        return yield* binaryOf(node);
      case 'FunctionCall': {
        const [name, body] = children(node);
        const args = yield* readAll(body ?? null);
        return { type: 'call', fn: name === undefined ? '' : textOf(name).toLowerCase(), args, ...place };
      }
      case 'AggregateExpr': {
        const op = textOf(onlyChild(node)).toLowerCase();
        const body = node.getChild('FunctionCallBody');
        const args = yield* readAll(body);
        const expr = args.at(-1);
        if (expr === undefined) throw fail(node, `no arguments for aggregate expression provided`);
        const expected = PARAMETRIC.has(op) ? 2 : 1;
        if (args.length !== expected)
          throw fail(
            node,
            `wrong number of arguments for aggregate expression provided, expected ${expected}, got ${args.length}`,
          );
        const modifier = node.getChild('AggregateModifier');
        const labels = labelsOf(modifier?.getChild('GroupingLabels') ?? null);
        const without = modifier !== null && modifier.getChild('Without') !== null;
        return {
          type: 'aggregation',
          op,
          param: args.length === 2 ? (args[0] ?? null) : null,
          expr,
          without,
          labels,
          ...place,
        };
      }
      case 'AnchoredExpr':
      case 'SmoothedExpr':
        throw unsupported(`the modifier ${node.name === 'AnchoredExpr' ? 'anchored' : 'smoothed'}`);
      default:
        throw fail(node, `unexpected ${JSON.stringify(textOf(node))}`);
    }
  }

  return { read };
}

/** The grammar reads `a + b[5m]` as `(a + b)[5m]`, and `-a offset 5m` as `(-a) offset 5m`. This applies the suffix to the last operand alone. */
function withLast(expr: Expr, apply: (last: Expr) => Expr): Expr {
  if (expr.type === 'binary') return { ...expr, right: withLast(expr.right, apply) };
  if (expr.type === 'unary') return { ...expr, expr: withLast(expr.expr, apply) };
  return apply(expr);
}

/** From the loosest to the tightest. A sign binds like `*`. */
const PRECEDENCE = [['or'], ['and', 'unless'], [...COMPARISONS], ['+', '-'], ['*', '/', '%', 'atan2'], ['^']];
const rankOf = (op: string): number => PRECEDENCE.findIndex((ops) => ops.includes(op));

/** For the same reason, it reads `a + b offset 5m * 2` as `(a + b offset 5m) * 2`. This moves the operator to the operand that it binds. */
function inOrder(expr: Binary): Expr {
  const { left, op, to } = expr;
  const after = (operand: Expr) => inOrder({ ...expr, left: operand, from: operand.from });
  if (left.type === 'unary' && op === '^') return { ...left, expr: after(left.expr), to };
  // Only `^` groups to the right.
  if (left.type === 'binary' && (op === '^' || rankOf(left.op) < rankOf(op)))
    return { ...left, right: after(left.right), to };
  return expr;
}

const PARAMETRIC: ReadonlySet<string> = new Set([
  'topk',
  'bottomk',
  'quantile',
  'count_values',
  'limitk',
  'limit_ratio',
]);

const ARITHMETIC: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
  '^': (a, b) => a ** b,
};
