// Formats numbers and times. Unknown values are shown as an en dash. src/core/base/text/rounding.ts keeps the figures true.
import { fixed, percentFigure, significant, WHOLES } from '../../../src/core/base/text/rounding.ts';

export { fixed } from '../../../src/core/base/text/rounding.ts';

type Value = number | null | undefined;
const isMissing = (value: Value): value is null | undefined =>
  value === null || value === undefined || Number.isNaN(value);

const BINARY = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export function bytes(value: Value): string {
  if (isMissing(value)) return '–';
  let scaled = value;
  let unit = 0;
  while (Math.abs(scaled) >= 999.5 && unit < BINARY.length - 1) {
    scaled /= 1024;
    unit++;
  }
  return `${fixed(scaled, Math.abs(scaled) < 9.95 && unit > 0 ? 1 : 0)} ${BINARY[unit]}`;
}

export const bytesPerSecond = (value: Value): string => (isMissing(value) ? '–' : `${bytes(value)}/s`);

/** @param value between 0 and 1. */
export function percent(value: Value): string {
  if (isMissing(value)) return '–';
  return `${percentFigure(value, value < 0.0995 && value > 0 ? 1 : 0)} %`;
}

/** Formats a number with at least three digits: 0.52, 12.3, 1234. */
export function plainNumber(value: Value): string {
  if (isMissing(value)) return '–';
  return fixed(value, value < 9.995 ? 2 : value < 99.95 ? 1 : 0);
}

const LARGE = ['', ' k', ' M', ' G', ' T'];

/** Formats a number of any size with three significant digits: 0.0123, 4.5, 1.23 M. It has more rather than look like 1 or 100. */
export function shortNumber(value: Value): string {
  if (isMissing(value)) return '–';
  let size = 0;
  while (Math.abs(value) >= 999.5 * 1000 ** size && size < LARGE.length - 1) size++;
  return `${significant(value / 1000 ** size, 3, size === 0 ? WHOLES : [])}${LARGE[size]}`;
}

export const celsius = (value: Value): string => (isMissing(value) ? '–' : `${fixed(value, 0)} °C`);

export function duration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours < 48) return `${hours} h`;
  return `${Math.floor(hours / 24)} d`;
}

/** The two largest units: 1 h 9 min, 12 d 3 h. */
export function longDuration(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 60) return duration(ms);
  const hours = Math.floor(minutes / 60);
  return hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** Formats a duration from a rule: `2m` → `2 min`. */
export const spanText = (span: string): string =>
  span
    .replace(/(\d+)([smhd])/g, (_, amount: string, unit: string) => `${amount} ${unit === 'm' ? 'min' : unit} `)
    .trim();

/** A duration for a sentence: 7 days, 1 hour. */
export function wholeDuration(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (minutes % 60 !== 0) return count(minutes, 'minute');
  return minutes % 1440 === 0 ? count(minutes / 1440, 'day') : count(minutes / 60, 'hour');
}

/** A short time, such as that of an election: 87 ms, 1.3 s. */
export const shortDuration = (ms: number): string =>
  ms < 999.5 ? `${fixed(ms, 0)} ms` : `${(ms / 1000).toFixed(1)} s`;

const twoDigits = (value: number) => String(value).padStart(2, '0');

/** The time of day in this browser's time zone: 07:31:12. */
export function timeOfDay(ms: number, withSeconds = true): string {
  const date = new Date(ms);
  const minutes = `${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}`;
  return withSeconds ? `${minutes}:${twoDigits(date.getSeconds())}` : minutes;
}

/** The date and the time of day: 10 Dec 07:31. */
export const dayAndTime = (ms: number): string => `${day(ms)} ${timeOfDay(ms, false)}`;

/** The same with seconds: 10 Dec 07:31:12. */
export const dayAndSecond = (ms: number): string => `${day(ms)} ${timeOfDay(ms)}`;

const UNIT_SECONDS: Readonly<Record<string, number>> = { ms: 0.001, s: 1, m: 60, h: 3600, d: 86_400 };

/** Reads a duration of the HTTP API, such as `1d` or `1h30m`. Returns 0 for any other text. */
export const secondsOf = (span: string): number =>
  [...span.matchAll(/([\d.]+)(ms|[smhd])/g)].reduce(
    (sum, [, amount, unit = '']) => sum + Number(amount) * (UNIT_SECONDS[unit] ?? 0),
    0,
  );

/** The time of day, with the date unless it is today. */
export const whenText = (ms: number): string => (day(ms) === day(Date.now()) ? timeOfDay(ms, false) : dayAndTime(ms));

// Creating a formatter takes longer than drawing a chart.
const DAY = new Intl.DateTimeFormat(undefined, { day: 'numeric', month: 'short' });
export const day = (ms: number): string => DAY.format(ms);

export const count = (amount: number, singular: string, plural = `${singular}s`): string =>
  `${amount} ${amount === 1 ? singular : plural}`;

/** The order of names: `web-2` comes before `web-10`. */
export const inOrder = new Intl.Collator('en', { numeric: true }).compare;
