// The scales of results. A query can return any number, so these also format negative, huge and tiny ones.
import { byteScale, decimal, type ValueScale } from '../charts/value-scale.ts';
import { bytes, shortNumber } from '../parts/format.ts';

/** The units that users can choose instead of the one that follows from the query. */
export const UNITS = [
  ['none', 'Plain number'],
  ['1', 'Share (1 is 100 %)'],
  ['%', 'Percent'],
  ['By', 'Bytes'],
  ['By/s', 'Bytes a second'],
  ['s', 'Seconds'],
  ['/s', 'Per second'],
] as const;

const TIMES = [
  [86_400, 2 * 86_400, 'd'],
  [3600, 2 * 3600, 'h'],
  [60, 120, 'min'],
  [1, 1, 's'],
  [1e-3, 1e-3, 'ms'],
  [1e-6, 0, 'µs'],
] as const;

const timeUnit = (seconds: number) => TIMES.find(([, from]) => (seconds || 1) >= from) ?? TIMES[3];

function plain(size: number): string {
  return size >= 1e15 || (size < 1e-4 && size > 0)
    ? size.toExponential(2).replace(/\.?0*e\+?/, 'e')
    : shortNumber(size);
}

function time(seconds: number): string {
  const [length, , name] = timeUnit(seconds);
  return `${plain(seconds / length)} ${name}`;
}

const share = (size: number) => `${plain(size * 100)} %`;
const anyBytes = (size: number) => (size >= 1e18 || (size < 10 && size % 1 > 0) ? `${plain(size)} B` : bytes(size));

/** Axes of bytes and times end at round numbers of their own units. */
const ROUNDINGS: Readonly<Record<string, ValueScale['roundUp']>> = {
  By: (value) => (value < 1 ? decimal(value) : byteScale.roundUp(value)),
  s: (value) => timeUnit(value)[0] * decimal(value / timeUnit(value)[0]),
};

function formatOf(unit: string): (size: number) => string {
  // Seconds in each second are a share of the time.
  if (unit === '1' || unit === 's/s') return share;
  if (unit.endsWith('/s')) return (size) => `${formatOf(unit.slice(0, -2))(size)}/s`;
  if (unit === 'By') return anyBytes;
  if (unit === 's') return time;
  if (unit === 'ms') return (size) => time(size / 1000);
  const suffix = unit === 'none' || unit === '' ? '' : ` ${unit === 'Cel' ? '°C' : unit}`;
  return (size) => plain(size) + suffix;
}

/** An axis cannot reach further: its length must be a finite number. */
const TOP_MAX = 8e307;
const TOP_MIN = 1e-300;

export function scaleOf(unit: string): ValueScale {
  const format = formatOf(unit);
  const roundUp = ROUNDINGS[unit === 'By/s' ? 'By' : unit === 's' || unit === 'By' ? unit : ''] ?? decimal;
  return {
    format(value) {
      if (value === null || value === undefined) return '–';
      if (Number.isNaN(value)) return 'NaN';
      if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
      return (value < 0 ? '-' : '') + format(Math.abs(value));
    },
    // Values that are all zero get an axis up to 1.
    roundUp: (value) => (value <= TOP_MIN ? 1 : Math.min(TOP_MAX, roundUp(Math.min(TOP_MAX, value)))),
    least: TOP_MIN,
  };
}
