// Tables on the terminal.

import { paintFor, type Style } from './paint.ts';
import { printable } from './printable.ts';

const paint = paintFor(process.stdout);

interface Cell {
  readonly text: string;
  readonly style?: Style;
  readonly isNumber?: boolean;
}
export const cell = (text: string | number, style?: Style): Cell => ({
  text: printable(String(text)),
  isNumber: typeof text === 'number',
  ...(style === undefined ? {} : { style }),
});

/** Aligns rows below a header. */
export function table(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const widths = head.map((title, at) => Math.max(title.length, ...rows.map((row) => row[at]?.text.length ?? 0)));
  const line = (cells: readonly Cell[]) =>
    cells
      .map(({ text, style, isNumber }, at) => {
        const width = at === cells.length - 1 && isNumber !== true ? 0 : (widths[at] ?? 0);
        const padded = isNumber === true ? text.padStart(width) : text.padEnd(width);
        return style === undefined ? padded : paint(style, padded);
      })
      .join('  ');
  const titles = head.map((title, at) => ({
    text: title,
    style: 'dim' as const,
    isNumber: rows[0]?.[at]?.isNumber === true,
  }));
  return `${[titles, ...rows].map(line).join('\n')}\n`;
}
