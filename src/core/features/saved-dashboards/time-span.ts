// Reads the `window` and the `shift` of a panel: how far to go back from a time, as Grafana writes it.

export type CalendarUnit = 'h' | 'd' | 'w' | 'M' | 'y';

export interface TimeSpan {
  readonly seconds: number;
  /** Days and months follow the calendar, so they keep the time of day. */
  readonly days: number;
  readonly months: number;
  /** Goes on to the start of that hour, day, week, month or year. */
  readonly whole?: CalendarUnit;
}

const YEARS_MAX = 50;

/** Reads `90m`, `1M`, `now-7d`, `now/d` or `1d/d`. Returns null for any other text. */
export function timeSpanOf(text: string): TimeSpan | null {
  const [, amounts = '', whole] = /^(?:now-?)?((?:\d{1,12}[smhdwMy])*)(?:\/([hdwMy]))?$/.exec(text) ?? [];
  if (amounts === '' && whole === undefined) return null;
  const total = (sizes: Readonly<Record<string, number>>): number =>
    [...amounts.matchAll(/(\d+)(\D)/g)].reduce(
      (sum, [, count, unit = '']) => sum + Number(count) * (sizes[unit] ?? 0),
      0,
    );
  const seconds = total({ s: 1, m: 60, h: 3600 });
  const days = total({ d: 1, w: 7 });
  const months = total({ M: 1, y: 12 });
  if ((seconds / 86_400 + days) / 365 + months / 12 > YEARS_MAX) return null;
  return { seconds, days, months, ...(whole !== undefined && { whole: whole as CalendarUnit }) };
}

export const isNoTime = ({ seconds, days, months, whole }: TimeSpan): boolean =>
  seconds + days + months === 0 && whole === undefined;
