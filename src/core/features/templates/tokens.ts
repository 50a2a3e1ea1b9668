// Splits a Go template into text and actions, and each action into tokens. `{{-` and `-}}` remove the white space beside them.
import { templateError } from './values.ts';

export interface Token {
  readonly text: string;
  /** True if no space comes before it: `$a.b` is a field of `$a`, but `$a .b` are two values. */
  readonly isAttached: boolean;
}

const SPACE = ' \t\r\n';
const END = /[ \t\r\n]*\}\}|[ \t\r\n]+-\}\}/y;
const TOKEN =
  /([ \t\r\n]*)("(?:\\.|[^"\\\n])*"|`[^`]*`|'(?:\\.|[^'\\\n])+'|[+-]?\.?\d(?:[eE][+-]|[\w.])*|[$.]?[\p{L}\p{N}_]+|:=|[$.|(),=])/uy;

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** Yields text as a string, and an action as its tokens. @throws VedetteError INVALID_ARGUMENT */
export function* piecesOf(source: string): Generator<string | Token[]> {
  let at = 0;
  const isSpace = (place: number) => place < source.length && SPACE.includes(source.charAt(place));
  for (let open = source.indexOf('{{'); open >= 0; open = source.indexOf('{{', at)) {
    const isTrimmed = source[open + 2] === '-' && isSpace(open + 3);
    let textEnd = open;
    if (isTrimmed) while (textEnd > at && isSpace(textEnd - 1)) textEnd--;
    yield source.slice(at, textEnd);
    at = open + (isTrimmed ? 4 : 2);
    const isComment = source.startsWith('/*', at);
    if (isComment) {
      at = source.indexOf('*/', at + 2) + 2;
      if (at < 2) throw templateError('a comment is not closed');
    }
    const tokens: Token[] = [];
    let end = matchAt(END, source, at);
    for (; end === null; end = matchAt(END, source, at)) {
      const [whole, space, text = ''] = matchAt(TOKEN, source, at) ?? [];
      if (whole === undefined || isComment) {
        const rest = source.slice(at).trim().slice(0, 20);
        throw templateError(rest === '' ? '{{ is not closed' : `unexpected ${JSON.stringify(rest)}`);
      }
      tokens.push({ text, isAttached: space === '' });
      at += whole.length;
    }
    at += end[0].length;
    if (end[0].includes('-')) while (isSpace(at)) at++;
    if (!isComment) yield tokens;
  }
  yield source.slice(at);
}
