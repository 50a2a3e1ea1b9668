// Formats values for the terminal: short numbers with units, sparklines and bars.
import { percentFigure, significant, sizeText } from '../../../core/base/text/rounding.ts';
import { printable } from './printable.ts';

/** The smallest value for each SI prefix. `k` begins at 10,000, so that 1234 is shown in full. */
const SCALES = [
  [1e9, 'G'],
  [1e6, 'M'],
  [1e4, 'k'],
] as const;

/** @param unit the unit in UCUM notation, such as `By/s`. */
export function valueText(value: number, unit: string, metric: string): string {
  if (Number.isNaN(value)) return '–';
  if (!Number.isFinite(value)) return value > 0 ? '∞' : '-∞';
  if (isShare(unit, metric)) return `${percentFigure(value, 1)} %`;
  if (unit === 'By') return sizeText(significant(value, 1, []));
  if (unit === 'By/s') return `${valueText(value, 'By', metric)}/s`;
  const size = Math.abs(value);
  const [scale, letter] = SCALES.find(([least]) => Number(size.toPrecision(least > 1e4 ? 3 : 4)) >= least) ?? [1, ''];
  const number = letter === '' ? significant(size, 3) : significant(size / (letter === 'k' ? 1e3 : scale), 3, []);
  // `1/s` and `{packet}/s` become `/s`.
  const plainUnit = printable(unit)
    .replace(/\{.*?\}/g, '')
    .replace(/^1(?=$|\/)/, '');
  const gap = plainUnit === '' || plainUnit.startsWith('/') ? '' : ' ';
  return `${value < 0 ? '-' : ''}${number}${letter}${gap}${plainUnit}`;
}

const LEVELS = '▁▂▃▄▅▆▇█';

/**
 * Each character shows the average of its share of the values; a space if it has none.
 * @param fn with `max` or `min`, a character shows the maximum or minimum instead, so that peaks stay visible.
 * @param scale the values of the lowest and the highest character; by default, the range of the line. A flat line is then at half height.
 */
export function sparkline(
  values: readonly number[],
  width: number,
  scale?: readonly [low: number, high: number],
  fn = 'avg',
): string {
  const cells = Array.from(
    { length: Math.min(width, values.length) },
    (_, cell, count = Math.min(width, values.length)) => {
      const from = Math.floor((cell * values.length) / count);
      const finite = values.slice(from, Math.floor(((cell + 1) * values.length) / count)).filter(Number.isFinite);
      if (fn === 'max' || fn === 'min') return Math[fn](...finite);
      return finite.reduce((sum, value) => sum + value, 0) / finite.length;
    },
  );
  const finite = cells.filter(Number.isFinite);
  const [low, high] = scale ?? [Math.min(...finite), Math.max(...finite)];
  return cells
    .map((value) => {
      if (!Number.isFinite(value)) return ' ';
      const share = high === low ? 0.5 : Math.min(1, Math.max(0, (value - low) / (high - low)));
      return LEVELS[Math.round(share * (LEVELS.length - 1))];
    })
    .join('');
}

/**
 * True for utilizations, which go from 0 to 1. They are shown as percentages and on a fixed scale, so that a steady 100 % does not look
 * like a steady zero.
 */
export const isShare = (unit: string, metric: string): boolean => unit === '1' && metric.endsWith('.utilization');

const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'];

/** A bar of `share` × `width` characters, in steps of an eighth. */
export function bar(share: number, width: number): string {
  const eighths = Math.round(Math.min(1, Math.max(0, share)) * width * 8);
  return `${'█'.repeat(Math.floor(eighths / 8))}${EIGHTHS[eighths % 8]}`;
}

/** Cuts out the middle of a long name, because names often differ at their ends. */
export function shorten(text: string, width: number): string {
  if (text.length <= width) return text;
  const end = Math.floor((width - 1) / 2);
  return `${text.slice(0, width - 1 - end)}…${text.slice(text.length - end)}`;
}
