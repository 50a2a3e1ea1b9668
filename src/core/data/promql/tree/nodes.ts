// The nodes of the PromQL parser's tree. A node has only a name and a position, so its content comes from the text of the query.
import type { parser } from '@prometheus-io/lezer-promql';
import { invalidArgument, type VedetteError } from '../../../base/errors.ts';
import { unquote } from '../literals.ts';
import type { SourceRange } from '../syntax.ts';
import { promqlError } from '../syntax-errors.ts';

export type Node = ReturnType<typeof parser.parse>['topNode'];

export function children(node: Node): Node[] {
  const found: Node[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) found.push(child);
  return found;
}

export function onlyChild(node: Node): Node {
  const child = node.firstChild;
  if (child === null) throw invalidArgument('query', 'the query is empty');
  return child;
}

/** The text of a query. */
export class Source {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  textOf({ from, to }: SourceRange): string {
    return this.text.slice(from, to);
  }

  /** Returns a parse error that names the line and column of the node. */
  errorAt(node: SourceRange, message: string): VedetteError {
    return promqlError(this.text, node, message);
  }

  /** The value of a string literal, without its quotes and escapes. */
  stringOf(node: Node): string {
    const value = unquote(this.textOf(node));
    if (value === null) throw this.errorAt(node, `invalid string ${this.textOf(node)}`);
    return value;
  }

  /** The name of a label, which may be quoted: `job` or `"service.name"`. */
  labelOf(node: Node): string {
    return node.name === 'QuotedLabelName' ? this.stringOf(onlyChild(node)) : this.textOf(node);
  }

  /** The names in a list such as `(job, instance)`. */
  labelsOf(list: Node | null): string[] {
    return list === null ? [] : children(list).map((child) => this.labelOf(child));
  }
}
