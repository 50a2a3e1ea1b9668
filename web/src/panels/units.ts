// Writes the values of results in their units. A query can return any number, so these also format negative, huge and tiny ones.
import { SI_PREFIXES, type Unit, unitOf } from '../../../src/core/features/saved-dashboards/units.ts';
import { fixed, significant, WHOLES } from '../../../src/core/base/text/rounding.ts';
import { decimal, roundStep, type ValueScale } from '../charts/value-scale.ts';
import { duration, longDuration, timeOfDay } from '../parts/format.ts';

/** The units that users can choose instead of the one that follows from the query. */
export const UNITS = [
  ['none', 'Plain number'],
  ['1', 'Share (1 is 100 %)'],
  ['%', 'Percent'],
  ['By', 'Bytes'],
  ['By/s', 'Bytes a second'],
  ['s', 'Seconds'],
  ['/s', 'Per second'],
  ['date', 'Date (seconds since 1970)'],
] as const;

/** The length of each unit, and the time from which it is used. */
const TIMES = [
  [86_400, 2 * 86_400, 'd'],
  [3600, 2 * 3600, 'h'],
  [60, 120, 'min'],
  [1, 0.9995, 's'],
  [1e-3, 0.9995e-3, 'ms'],
  [1e-6, 0.9995e-6, 'µs'],
  [1e-9, 0, 'ns'],
] as const;

const LADDERS = {
  count: { base: 1000, names: ['', 'k', 'M', 'G', 'T'] },
  si: { base: 1000, names: SI_PREFIXES.slice(5) },
  binary: { base: 1024, names: ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'] },
};

/** The multiple of the unit in which a size is written, and its name: 1024 and `KiB`. */
function multipleOf({ form, symbol }: Unit, size: number): readonly [times: number, name: string] {
  if (form === 'time' || form === 'duration') {
    const [length, , name] = TIMES.find(([, from]) => (size || 1) >= from) ?? TIMES[3];
    return [length, name + symbol];
  }
  if (form !== 'count' && form !== 'si' && form !== 'binary') return [1, symbol];
  // Four digits are no longer than `2.03 k`, and may be a year or a port.
  if (form === 'count' && size < 10_000) return [1, symbol];
  // There are no thousandths of a byte.
  if (form === 'si' && size > 0 && size < 0.9995 && !/^[Bb](?:\/s)?$/.test(symbol)) {
    const below = Math.min(5, Math.ceil(-Math.log10(size / 0.9995) / 3));
    return [1000 ** -below, SI_PREFIXES[5 - below] + symbol];
  }
  const { base, names } = LADDERS[form];
  // Beyond the last prefix, a figure has an exponent.
  if (size >= base ** names.length) return [1, symbol];
  let at = 0;
  while (size >= 999.5 * base ** at && at < names.length - 1) at++;
  return [base ** at, `${names[at]}${form === 'count' && at > 0 && /^[^/]/.test(symbol) ? ' ' : ''}${symbol}`];
}

const DAY = new Intl.DateTimeFormat(undefined, { day: 'numeric', month: 'short', year: 'numeric' });
/** A Date ends at 8.64e15 ms. */
const DATE_MAX = 8e12;

/** Undefined for the forms that are a number with a unit. */
function inWords({ form, symbol }: Unit, value: number): string | undefined {
  const [size, sign] = [Math.abs(value), value < 0 ? '-' : ''];
  if (form === 'bool') return symbol.split('/')[Number(value !== 0)];
  if (form === 'sci') return value.toExponential(2);
  if (form === 'hex') return sign + symbol + size.toString(16).toUpperCase();
  if (size > DATE_MAX) return undefined;
  if (form === 'date') return `${DAY.format(value * 1000)} ${timeOfDay(value * 1000)}`;
  if (form === 'duration' && size >= 3600) return sign + longDuration(size * 1000);
  if (form !== 'since') return undefined;
  const agoMs = Date.now() - value * 1000;
  return agoMs < 0 ? `in ${duration(-agoMs)}` : `${duration(agoMs)} ago`;
}

/** A unit that is not in the table comes from the metadata. */
function unitFrom(id: string): Unit {
  const known = unitOf(id === 's/s' ? '1' : id === 'Cel' ? 'celsius' : id);
  if (known !== undefined) return known;
  if (!id.endsWith('/s')) return { form: 'count', symbol: id, factor: 1 };
  const each = unitFrom(id.slice(0, -2));
  return { ...each, symbol: `${each.symbol}/s` };
}

export interface Digits {
  readonly decimals?: number | undefined;
  /** Significant digits, if there are no `decimals`. */
  readonly digits?: number;
  /** Values that rounding must not reach or pass, such as thresholds. */
  readonly marks?: readonly number[];
}

function textOf(id: string, unit: Unit, given: number, { decimals, digits, marks = [] }: Digits): string {
  const value = given * unit.factor;
  const words = id === 'string' && digits === undefined ? String(value) : inWords(unit, value);
  if (words !== undefined) return words;
  const [times, name] = multipleOf(unit, Math.abs(value));
  const size = Math.abs(value) / times;
  const wholes = unit.symbol === '%' ? [100] : name === '' ? WHOLES : [];
  const kept = [...wholes, ...marks.map((mark) => (Math.sign(value) * mark * unit.factor) / times)];
  // Our own bytes have the digits that they have on the page of a host.
  const isBytes = id.startsWith('By') && digits === undefined && (times > 1 || size >= 10);
  const places = decimals ?? (isBytes ? Number(size < 9.95) : undefined);
  const figure =
    size >= 1e15 || (size < 1e-4 && size > 0)
      ? size.toExponential((digits ?? 3) - 1).replace(/\.?0*e\+?/, 'e')
      : places === undefined
        ? significant(size, digits ?? 3, kept)
        : fixed(size, places, kept);
  return `${value < 0 ? '-' : ''}${unit.prefix ?? ''}${figure}${/^[^/]/.test(name) ? ' ' : ''}${name}`;
}

/** An axis cannot reach further: its length must be a finite number. */
const TOP_MAX = 8e307;
const TOP_MIN = 1e-300;

export function scaleOf(id: string, style: Digits = {}): ValueScale {
  const unit = unitFrom(id);
  const isTime = unit.form === 'date' || unit.form === 'since';
  /** Axes of bytes and times have round numbers of their own units. */
  function round(value: number, rounding: (value: number) => number): number {
    const size = value * unit.factor;
    if (size > 1e30) return rounding(value);
    if (unit.form === 'binary' && size >= 1) return 2 ** Math.ceil(Math.log2(size) - 1e-9) / unit.factor;
    const [times] = multipleOf(isTime ? { ...unit, form: 'time' } : unit, size);
    return (times * rounding(size / times)) / unit.factor;
  }
  return {
    format(value) {
      if (value === null || value === undefined) return '–';
      if (Number.isNaN(value)) return 'NaN';
      return Number.isFinite(value) ? textOf(id, unit, value, style) : value > 0 ? '+Inf' : '-Inf';
    },
    // Values that are all zero get an axis up to 1.
    roundUp: (value) => (value <= TOP_MIN ? 1 : Math.min(TOP_MAX, round(Math.min(TOP_MAX, value), decimal))),
    least: TOP_MIN,
    step: (least) => round(unit.form === 'bool' ? Math.max(1, least) : least, roundStep),
    mark: (value, digits) =>
      value === 0 && unit.form !== 'bool'
        ? '0'
        : textOf(id, unit.form === 'duration' ? { ...unit, form: 'time' } : unit, value, { digits }),
    isTime,
  };
}

/** Names of metrics whose values are points in time. */
const TIMESTAMP = /timestamp|_time(?:_seconds|_ms)?\b|expir|_not_(?:after|before)|_created\b|\blast_|_last_|\btime\(\)/;

/**
 * The unit of a result, given the one that follows from the metadata. That calls a timestamp "seconds", like a duration, so the name and the
 * values decide: a difference is no date, nor is a value before 1990 or after 2100. Zero stands for "never".
 */
export function unitOfResult(derived: string, promql: string, values: readonly number[]): string {
  const bare = promql.replace(/"(?:\\.|[^"\\])*"|\w+_over_time/g, '');
  const dates = TIMESTAMP.test(bare) && !bare.includes('-') ? values.filter((value) => value !== 0) : [];
  const areDates = (factor: number) =>
    dates.length > 0 && dates.every((value) => value > 6.3e8 * factor && value < 4.1e9 * factor);
  if ((derived === 's' || derived === '') && areDates(1)) return 'date';
  if ((derived === 'ms' || derived === '') && areDates(1000)) return 'dateTimeAsIso';
  // In metadata, `m` is a metre and `rpm` the speed of a fan. They are other things in the table of units.
  return /^(?:m|rpm|rps|mps|cps|date)$/.test(derived) ? `count:${derived}` : derived;
}
