// The values of a change, with their unit. The pages, the terminal and the texts of alerts show the same figures.
import { apart, fixed, significant, finerSizeText } from '../../base/text/rounding.ts';

interface Measured {
  readonly metric: string;
  readonly unit: string;
}

/** @param more further digits. */
export function shownValue(value: number, { metric, unit }: Measured, more = 0): string {
  if (unit === 'By' || unit === 'By/s') return finerSizeText(significant(value, 1 + more, []), more) + unit.slice(2);
  if (unit === '1' && /[._](?:utilization|ratio)$/.test(metric))
    return `${Number(fixed(100 * value, 1 + more, [100]))} %`;
  if (unit === '{cpu}') return `${Number(fixed(value, 2 + more))} cores`;
  const plain = unit.replaceAll(/\{.*?\}/g, '').replace(/^1(?=$|\/)/, '');
  const gap = plain === '' || plain.startsWith('/') ? '' : ' ';
  return `${significant(value, 3 + more)}${gap}${plain === 'Cel' ? '°C' : plain}`;
}

export const beforeAndDuring = (change: Measured & Readonly<Record<'before' | 'during', number>>): [string, string] =>
  apart(change.before, change.during, (value, more) => shownValue(value, change, more));

/** A change stands out from a score of 5, so 4.96 must not look like that. */
export const scoreText = (score: number): string => fixed(score, score < 10 ? 1 : 0, [5]);
