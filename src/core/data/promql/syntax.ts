// The syntax tree of a PromQL query. parse.ts creates it, and check.ts guarantees that the types of its parts fit.
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';

/** The position of an expression in the text of the query. */
export interface SourceRange {
  readonly from: number;
  readonly to: number;
}

export interface Matcher {
  readonly label: string;
  readonly op: '=' | '!=' | '=~' | '!~';
  readonly value: string;
}

/** `offset` and `@`. */
export interface Shift {
  readonly offsetMs: Millis;
  /** The time to evaluate at instead of each step. */
  readonly at: Millis | 'start' | 'end' | null;
}

/** The modifiers that say how the values at the edges of a range are found (windows/edges.ts). */
export type Edges = 'anchored' | 'smoothed';

export interface Selector extends SourceRange, Shift {
  readonly type: 'selector';
  readonly edges?: Edges;
  /** Includes the name, as `__name__`. */
  readonly matchers: readonly Matcher[];
}

/** `selector[5m]` */
export interface RangeSelector extends SourceRange {
  readonly type: 'range';
  readonly selector: Selector;
  readonly rangeMs: Millis;
}

/** `expr[1h:5m]` */
export interface Subquery extends SourceRange, Shift {
  readonly type: 'subquery';
  readonly expr: Expr;
  readonly rangeMs: Millis;
  /** Null for the default step of subqueries. */
  readonly stepMs: Millis | null;
}

export interface Call extends SourceRange {
  readonly type: 'call';
  readonly fn: string;
  readonly args: readonly Expr[];
}

export interface Aggregation extends SourceRange {
  readonly type: 'aggregation';
  readonly op: string;
  /** The k of `topk`, the 0.95 of `quantile`, the label of `count_values`. */
  readonly param: Expr | null;
  readonly expr: Expr;
  readonly without: boolean;
  readonly labels: readonly string[];
}

/** The rule that finds the series on the right side for each series on the left side of an operator. */
export interface Matching {
  /** True for `on (labels)`: these labels must be equal. False for `ignoring (labels)`: all others must be. */
  readonly on: boolean;
  readonly labels: readonly string[];
  /** The side with several series for one series on the other side: `left` for `group_left`. Null if each series has only one partner. */
  readonly many: 'left' | 'right' | null;
  /** Labels that the result copies from the other side. */
  readonly include: readonly string[];
  /** Values to use where one side has no series. */
  readonly fill: { readonly left: number | null; readonly right: number | null };
}

export interface Binary extends SourceRange {
  readonly type: 'binary';
  readonly op: string;
  readonly left: Expr;
  readonly right: Expr;
  readonly bool: boolean;
  readonly matching: Matching;
}

export interface Unary extends SourceRange {
  readonly type: 'unary';
  readonly op: '+' | '-';
  readonly expr: Expr;
}

export interface Paren extends SourceRange {
  readonly type: 'paren';
  readonly expr: Expr;
}

export interface NumberLiteral extends SourceRange {
  readonly type: 'number';
  readonly value: number;
}

export interface StringLiteral extends SourceRange {
  readonly type: 'string';
  readonly value: string;
}

export type Expr =
  | Selector
  | RangeSelector
  | Subquery
  | Call
  | Aggregation
  | Binary
  | Unary
  | Paren
  | NumberLiteral
  | StringLiteral;

export const SET_OPERATORS: ReadonlySet<string> = new Set(['and', 'or', 'unless']);
export const COMPARISONS: ReadonlySet<string> = new Set(['==', '!=', '<', '<=', '>', '>=']);
/** The operators that remove the observations above or below a threshold from a native histogram. */
export const TRIMS: ReadonlySet<string> = new Set(['</', '>/']);

export function withoutParens(expr: Expr): Exclude<Expr, Paren> {
  let inner = expr;
  while (inner.type === 'paren') inner = inner.expr;
  return inner;
}

export function selectorsIn(expr: unknown): Selector[] {
  const found: Selector[] = [];
  // This loop also visits the nodes that it adds.
  const nodes = [expr];
  for (const node of nodes)
    if (isObject(node) && node['type'] === 'selector') found.push(node as unknown as Selector);
    else if (typeof node === 'object' && node !== null) for (const part of Object.values(node)) nodes.push(part);
  return found;
}
