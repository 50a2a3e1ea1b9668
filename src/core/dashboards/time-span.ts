// Reads the `window` and the `shift` of a panel: how far to go back from a time, as Grafana writes it.
import { durationOf } from '../units.ts';

export type CalendarUnit = 'h' | 'd' | 'w' | 'M' | 'y';

export interface TimeSpan {
  readonly seconds: number;
  /** Days and months follow the calendar, so they keep the time of day. */
  readonly days: number;
  readonly months: number;
  /** Goes on to the start of that hour, day, week, month or year. */
  readonly whole?: CalendarUnit;
}

const DAYS: Readonly<Record<string, number>> = { d: 1, w: 7 };
const MONTHS: Readonly<Record<string, number>> = { M: 1, y: 12 };
const YEARS_MAX = 50;

/** Reads `90m`, `1M`, `now-7d`, `now/d` or `1d/d`. Returns null for any other text. */
export function timeSpanOf(text: string): TimeSpan | null {
  const [amount = '', whole, more] = text.replace(/^now-?/, '').split('/');
  if (more !== undefined || (whole !== undefined && !/^[hdwMy]$/.test(whole))) return null;
  const [, count = 0, unit = ''] = /^(\d+)([dwMy])$/.exec(amount) ?? [];
  const ms = unit !== '' || (amount === '' && whole !== undefined) ? 0 : durationOf(amount);
  if (ms === null) return null;
  const seconds = ms / 1000;
  const days = Number(count) * (DAYS[unit] ?? 0);
  const months = Number(count) * (MONTHS[unit] ?? 0);
  if ((seconds / 86_400 + days) / 365 + months / 12 > YEARS_MAX) return null;
  return { seconds, days, months, ...(whole !== undefined && { whole: whole as CalendarUnit }) };
}

export const isNoTime = ({ seconds, days, months, whole }: TimeSpan): boolean =>
  seconds + days + months === 0 && whole === undefined;
