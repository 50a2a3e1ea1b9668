// Reads the durations of a query, as in `[5m]` and `offset 1h`. A duration may be computed, as in `[2 * step() + 30s]`.
import type { Millis } from '../../../base/ids.ts';
import { promqlNumber } from '../literals.ts';
import { children, type Node, type Source } from './nodes.ts';

/** The values of `step()` and `range()` in durations. */
export interface QueryTimes {
  readonly stepMs: Millis;
  readonly rangeMs: Millis;
}

const ARITHMETIC: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
  '^': (a, b) => a ** b,
};

export class DurationReader {
  readonly #source: Source;
  readonly #times: QueryTimes;

  constructor(source: Source, times: QueryTimes) {
    this.#source = source;
    this.#times = times;
  }

  /** The duration after `offset`, which may be 0 or negative. */
  millisOf(node: Node): Millis {
    return Math.round(this.#secondsOf(node) * 1000);
  }

  /** The length of a range, or the step of a subquery. */
  positiveMillisOf(node: Node): Millis {
    const ms = this.millisOf(node);
    if (!(ms > 0)) throw this.#source.errorAt(node, 'duration must be greater than 0');
    return ms;
  }

  #secondsOf(node: Node): number {
    const source = this.#source;
    const parts = children(node);
    const [first, second] = parts;
    switch (node.name) {
      case 'NumberDurationLiteralInDurationContext':
        return promqlNumber(source.textOf(node));
      case 'DurationExpr':
      case 'OffsetDurationExpr':
        break;
      default:
        throw source.errorAt(node, `unexpected ${JSON.stringify(source.textOf(node))} in a duration`);
    }
    if (first === undefined) throw source.errorAt(node, 'the duration is empty');
    const operands = parts
      .filter(({ name }) => /^(?:Offset)?Duration(?:Expr)$|^NumberDuration/.test(name))
      .map((part) => this.#secondsOf(part));
    const [left = 0, right = 0] = operands;
    switch (first.name) {
      case 'UnaryOp':
        return source.textOf(first) === '-' ? -left : left;
      case 'DurationStep':
        return this.#times.stepMs / 1000;
      case 'DurationRange':
        return this.#times.rangeMs / 1000;
      case 'DurationMinOf':
        return right < left || Number.isNaN(left) ? right : left;
      case 'DurationMaxOf':
        return right > left || Number.isNaN(left) ? right : left;
      default:
    }
    const operator = second === undefined ? '' : source.textOf(second);
    if ((operator === '/' || operator === '%') && right === 0)
      throw source.errorAt(node, 'division by zero in a duration');
    return operator in ARITHMETIC ? (ARITHMETIC[operator]?.(left, right) ?? 0) : left;
  }
}
