// Keeps control characters out of what commands print. `guardOutput` covers every write. Text that must stay on its line, or whose width
// counts, needs `printable` as well.
import { randomInt } from 'node:crypto';
import { printableLines } from '../../../core/base/text/printable.ts';

export { printable, printableLines, printableValue } from '../../../core/base/text/printable.ts';

const ESCAPE = '\x1b';
/** Begins the program's own escape sequences until they are written. Users' text cannot imitate it, because it is random. */
let ownEscape = ESCAPE;

/** Marks the escape sequences in a text as the program's own, so that they reach the terminal. */
export const ownSequences = (text: string): string => text.replaceAll(ESCAPE, ownEscape);

/** From now on, these streams escape every unsafe character in text, except in `ownSequences`. The result is valid in a JSON string. */
export function guardOutput(streams: readonly NodeJS.WritableStream[]): void {
  ownEscape = `${ESCAPE}${randomInt(2 ** 47, 2 ** 48)}`;
  for (const stream of streams) {
    const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
    stream.write = (chunk: unknown, ...rest: unknown[]): boolean =>
      write(typeof chunk === 'string' ? chunk.split(ownEscape).map(printableLines).join(ESCAPE) : chunk, ...rest);
  }
}

/** The value as JSON. `JSON.stringify` escapes only some of the unsafe characters. */
export const jsonLine = (value: unknown, indentation = 0): string =>
  `${printableLines(JSON.stringify(value, null, indentation))}\n`;
