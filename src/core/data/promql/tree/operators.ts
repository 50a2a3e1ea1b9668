// Reads a binary operation such as `a / on (job) group_left b`, and repairs the precedence where the grammar gets it wrong.
import { promqlNumber } from '../literals.ts';
import { type Binary, COMPARISONS, type Expr, type Matching, SET_OPERATORS, TRIMS } from '../syntax.ts';
import { children, type Node, type Source } from './nodes.ts';

/** A binary operation whose operands, `first` and `last`, are not read yet. */
interface Operation extends Pick<Binary, 'op' | 'bool' | 'matching' | 'from' | 'to'> {
  readonly first: Node;
  readonly last: Node;
}

/** Reads and checks the operator and its modifiers. */
export function operationOf(source: Source, node: Node): Operation {
  const parts = children(node);
  const [first, operator] = parts;
  const last = parts.at(-1);
  if (first === undefined || operator === undefined || last === undefined)
    throw source.errorAt(node, 'an operand is missing');
  const op = source.textOf(operator).toLowerCase();
  const matching = matchingOf(source, node);
  const bool = node.getChild('BoolModifier') !== null;
  if (bool && !COMPARISONS.has(op))
    throw source.errorAt(node, 'bool modifier can only be used on comparison operators');
  if (SET_OPERATORS.has(op) && matching.many !== null)
    throw source.errorAt(node, `no grouping allowed for ${JSON.stringify(op)} operation`);
  if (matching.on) {
    const matched = new Set(matching.labels);
    const both = matching.include.find((label) => matched.has(label));
    if (both !== undefined)
      throw source.errorAt(node, `label ${JSON.stringify(both)} must not occur in ON and GROUP clause at once`);
  }
  return { first, last, op, bool, matching, from: node.from, to: node.to };
}

function matchingOf(source: Source, node: Node): Matching {
  const clause = node.getChild('MatchingModifierClause');
  const [labels = null, include = null] = clause?.getChildren('GroupingLabels') ?? [];
  const many = clause?.getChild('GroupLeft') ? 'left' : clause?.getChild('GroupRight') ? 'right' : null;
  const fills = node.getChild('FillModifier');
  const fillOf = (name: string) => {
    const value = (fills?.getChild(name) ?? fills?.getChild('FillClause'))?.getChild('NumberDurationLiteral') ?? null;
    return value === null ? null : promqlNumber(source.textOf(value));
  };
  return {
    on: clause !== null && clause.getChild('On') !== null,
    labels: source.labelsOf(labels),
    many,
    include: source.labelsOf(include),
    fill: { left: fillOf('FillLeftClause'), right: fillOf('FillRightClause') },
  };
}

/** Joins an operation with its operands. */
export function binaryOf(source: Source, operation: Operation, left: Expr, right: Expr): Expr {
  const { first, op, bool, matching, from, to } = operation;
  // The grammar treats the sign as a part of the number, but -1^2 is -(1^2).
  if (op === '^' && left.type === 'number' && /^[+-]/.test(source.textOf(first))) {
    const sign = source.textOf(first).startsWith('-') ? '-' : '+';
    const positive = { ...left, value: Math.abs(left.value), from: left.from + 1 };
    const power: Binary = { type: 'binary', op, left: positive, right, bool, matching, from: from + 1, to };
    return { type: 'unary', op: sign, expr: power, from, to };
  }
  return inOrder({ type: 'binary', op, left, right, bool, matching, from, to });
}

/** From the loosest to the tightest. A sign binds like `*`. */
const PRECEDENCE = [
  ['or'],
  ['and', 'unless'],
  [...COMPARISONS, ...TRIMS],
  ['+', '-'],
  ['*', '/', '%', 'atan2', 'bitand', 'bitor', 'bitxor'],
  ['^'],
];
const rankOf = (op: string): number => PRECEDENCE.findIndex((ops) => ops.includes(op));

/** The grammar reads `a + b offset 5m * 2` as `(a + b offset 5m) * 2`. This moves the operator to the operand that it binds. */
function inOrder(expr: Binary): Expr {
  const { left, op, to } = expr;
  const after = (operand: Expr) => inOrder({ ...expr, left: operand, from: operand.from });
  if (left.type === 'unary' && op === '^') return { ...left, expr: after(left.expr), to };
  // Only `^` groups to the right.
  if (left.type === 'binary' && (op === '^' || rankOf(left.op) < rankOf(op)))
    return { ...left, right: after(left.right), to };
  return expr;
}
