// What the brokers refuse in a query, and where.
import { escapeRegExp } from '../../../../src/core/base/text/escapes.ts';

/** The editor knows these words of PromQL, but the brokers do not support them. A test compares the list with theirs. */
export const UNSUPPORTED: ReadonlySet<string> = new Set([
  'histogram_quantiles',
  'info',
  'integral',
  'start_timestamp',
  'limit_ratio',
]);

export interface Problem {
  readonly from: number;
  readonly to: number;
  readonly message: string;
}

const POSITION = /^(\d+):(\d+)(?=: parse error)/;
/** A macro or a variable. */
const REFERENCE = /(\$\w+|\$\{[^}]*\}|\[\[\w+\]\])/;

function offsetOf(promql: string, error: string): number {
  const [, line, column] = POSITION.exec(error) ?? [];
  const before = promql.split('\n').slice(0, Number(line) - 1);
  return before.reduce((length, text) => length + text.length + 1, Number(column) - 1);
}

/** The brokers count lines and columns in the query that was sent, with its macros and variables filled in. Counts them in the written one. */
export function asWrittenError(written: string, sent: string, error: string): string {
  const at = offsetOf(sent, error);
  if (Number.isNaN(at)) return error;
  // The text between the references is the same in both. A position in what was filled in becomes the start of its reference.
  let [inWritten, inSent, place] = [0, 0, 0];
  for (const [index, piece] of written.split(REFERENCE).entries()) {
    if (index % 2 === 0) {
      const from =
        inWritten + piece.length === written.length ? sent.length - piece.length : sent.indexOf(piece, inSent);
      if (from < 0 || from > at) break;
      place = inWritten + Math.min(at - from, piece.length);
      inSent = from + piece.length;
    }
    inWritten += piece.length;
  }
  const lines = written.slice(0, place).split('\n');
  return error.replace(POSITION, `${lines.length}:${(lines.at(-1) ?? '').length + 1}`);
}

/** Finds the word that an error of the brokers is about. Null if it is about the whole query. */
export function placeOf(promql: string, error: string): Problem | null {
  const message = error.replace(/^\d+:\d+: parse error: /, '');
  const word = /^(?:the operator )?(\S+) is not supported/.exec(error)?.[1];
  const at =
    word !== undefined
      ? promql.search(new RegExp(`(?<![\\w:])${escapeRegExp(word)}(?![\\w:])`))
      : offsetOf(promql, error);
  if (!(at >= 0)) return null;
  const from = Math.max(0, Math.min(at, promql.trimEnd().length - 1));
  return { from, to: from + (/^(?:\$?[\w:.]+|[^])/.exec(promql.slice(from))?.[0].length ?? 0), message };
}
