// Turns the tree of the PromQL parser into an expression (../syntax.ts). This file walks the tree, and the others in its folder read
// single nodes.
import { limits } from '../../../base/limits.ts';
import type { Work } from '../../../base/work.ts';
import { promqlNumber } from '../literals.ts';
import type { Aggregation, Expr, Shift } from '../syntax.ts';
import { tooDeep } from '../syntax-errors.ts';
import { DurationReader, type QueryTimes } from './durations.ts';
import { children, type Node, onlyChild, Source } from './nodes.ts';
import { binaryOf, operationOf } from './operators.ts';
import { fixedTimeOf, selectorOf, withModifier, withRange, withShift } from './selectors.ts';

export function createReader(text: string, times: QueryTimes): TreeReader {
  return new TreeReader(new Source(text), times);
}

class TreeReader {
  readonly #source: Source;
  readonly #durations: DurationReader;
  /** The number of nodes that are being read, each inside the one before. */
  #depth = 0;

  constructor(source: Source, times: QueryTimes) {
    this.#source = source;
    this.#durations = new DurationReader(source, times);
  }

  *read(node: Node): Work<Expr> {
    if (++this.#depth > limits.promql.depthMax) throw tooDeep(this.#source.text, node);
    const expr = yield* this.#readNode(node);
    this.#depth--;
    yield 500;
    return expr;
  }

  *#readNode(node: Node): Work<Expr> {
    const source = this.#source;
    const durations = this.#durations;
    const place = { from: node.from, to: node.to };
    switch (node.name) {
      case 'NumberDurationLiteral':
        return { type: 'number', value: promqlNumber(source.textOf(node)), ...place };
      case 'StringLiteral':
        return { type: 'string', value: source.stringOf(node), ...place };
      case 'ParenExpr':
        return { type: 'paren', expr: yield* this.read(onlyChild(node)), ...place };
      case 'VectorSelector':
        return yield* selectorOf(source, node);
      case 'MatrixSelector': {
        const [inner, range] = children(node);
        if (inner === undefined || range === undefined) throw source.errorAt(node, 'a range needs a selector');
        return withRange(source, node, yield* this.read(inner), () => durations.positiveMillisOf(range));
      }
      case 'SubqueryExpr': {
        const [inner, range, step] = children(node);
        if (inner === undefined || range === undefined) throw source.errorAt(node, 'a subquery needs a range');
        const stepMs = step === undefined ? null : durations.positiveMillisOf(step);
        return {
          type: 'subquery',
          expr: yield* this.read(inner),
          rangeMs: durations.positiveMillisOf(range),
          stepMs,
          offsetMs: 0,
          at: null,
          ...place,
        };
      }
      case 'OffsetExpr': {
        const duration = node.getChild('OffsetDurationExpr');
        return yield* this.#readShifted(node, { offsetMs: duration === null ? 0 : durations.millisOf(duration) });
      }
      case 'StepInvariantExpr':
        return yield* this.#readShifted(node, { at: fixedTimeOf(source, node) });
      case 'UnaryExpr': {
        const [operator, inner] = children(node);
        if (operator === undefined || inner === undefined) throw source.errorAt(node, 'an operand is missing');
        return {
          type: 'unary',
          op: source.textOf(operator) === '-' ? '-' : '+',
          expr: yield* this.read(inner),
          ...place,
        };
      }
      case 'BinaryExpr':
        return yield* this.#readBinary(node);
      case 'FunctionCall': {
        const [name, body] = children(node);
        const args = yield* this.#readAll(body ?? null);
        return { type: 'call', fn: name === undefined ? '' : source.textOf(name).toLowerCase(), args, ...place };
      }
      case 'AggregateExpr':
        return aggregationOf(source, node, yield* this.#readAll(node.getChild('FunctionCallBody')));
      case 'AnchoredExpr':
      case 'SmoothedExpr':
        return withModifier(source, node, yield* this.read(onlyChild(node)));
      default:
        throw source.errorAt(node, `unexpected ${JSON.stringify(source.textOf(node))}`);
    }
  }

  *#readShifted(node: Node, shift: Partial<Shift>): Work<Expr> {
    return withShift(this.#source, node, yield* this.read(onlyChild(node)), shift);
  }

  *#readBinary(node: Node): Work<Expr> {
    const operation = operationOf(this.#source, node);
    const left = yield* this.read(operation.first);
    const right = yield* this.read(operation.last);
    return binaryOf(this.#source, operation, left, right);
  }

  *#readAll(body: Node | null): Work<Expr[]> {
    const all: Expr[] = [];
    for (const child of body === null ? [] : children(body)) all.push(yield* this.read(child));
    return all;
  }
}

/** The aggregations that take a parameter before their series, such as the 5 of `topk(5, x)`. */
const PARAMETRIC: ReadonlySet<string> = new Set([
  'topk',
  'bottomk',
  'quantile',
  'count_values',
  'limitk',
  'limit_ratio',
]);

function aggregationOf(source: Source, node: Node, args: readonly Expr[]): Aggregation {
  const op = source.textOf(onlyChild(node)).toLowerCase();
  const expr = args.at(-1);
  if (expr === undefined) throw source.errorAt(node, `no arguments for aggregate expression provided`);
  const expected = PARAMETRIC.has(op) ? 2 : 1;
  if (args.length !== expected)
    throw source.errorAt(
      node,
      `wrong number of arguments for aggregate expression provided, expected ${expected}, got ${args.length}`,
    );
  const modifier = node.getChild('AggregateModifier');
  const labels = source.labelsOf(modifier?.getChild('GroupingLabels') ?? null);
  const without = modifier !== null && modifier.getChild('Without') !== null;
  const param = args.length === 2 ? (args[0] ?? null) : null;
  return { type: 'aggregation', op, param, expr, without, labels, from: node.from, to: node.to };
}
