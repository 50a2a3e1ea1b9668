// Colours for terminals. They are off if the output is not a terminal, if NO_COLOR is set, or if TERM is `dumb`.
import { styleText } from 'node:util';
import { ownSequences, printableLines } from './printable.ts';

export type Style = 'bold' | 'dim' | 'green' | 'yellow' | 'red' | 'cyan';
export type Paint = (style: Style, text: string) => string;

const plain: Paint = (_, text) => printableLines(text);
const colored: Paint = (style, text) => ownSequences(styleText(style, printableLines(text), { validateStream: false }));

/** The number of columns to use. `COLUMNS` sets it for output that is not a terminal. */
export function widthOf(stream: { readonly columns?: number }, environment: NodeJS.ProcessEnv = process.env): number {
  const columns = Number(environment['COLUMNS']);
  return stream.columns ?? (Number.isInteger(columns) && columns > 0 ? columns : 80);
}

/** @param stream the stream that the text is written to. */
export function paintFor(stream: { readonly isTTY?: boolean }, environment: NodeJS.ProcessEnv = process.env): Paint {
  const { NO_COLOR, TERM } = environment;
  const refused = (NO_COLOR !== undefined && NO_COLOR !== '') || TERM === 'dumb';
  return stream.isTTY === true && !refused ? colored : plain;
}
