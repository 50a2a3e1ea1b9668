// Go's times and durations, as the templates of messages use them (https://pkg.go.dev/time).
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { asNumber, asText } from '../../features/templates/functions.ts';
import { isStruct, type Struct, templateError, typeName, type Value } from '../../features/templates/values.ts';
import { HOUR_MS, MINUTE_MS } from '../../base/text/units.ts';
import { checkZone, offsetAt } from '../send/weekly.ts';

export const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
export const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
);

/** The first moment of the year 1. It is the end of an alert that still fires. */
export const ZERO_TIME: Millis = -62_135_596_800_000;
/** The end of the year 9999. */
const LAST_TIME: Millis = 253_402_300_799_999;
export const RFC_3339 = '2006-01-02T15:04:05.999Z07:00';

interface Time extends Struct {
  readonly atMs: Millis;
  readonly zone: string;
}

interface Duration extends Struct {
  readonly lengthMs: Millis;
}

const NO_FIELDS: Struct['fields'] = new Map();
export const isTime = (value: Value | undefined): value is Time => isStruct(value) && 'atMs' in value;
export const isDuration = (value: Value | undefined): value is Duration => isStruct(value) && 'lengthMs' in value;

export function asTime(value: Value | undefined): Time {
  if (isTime(value)) return value;
  throw templateError(`wrong type for value; expected a time; got ${typeName(value ?? null)}`);
}

/** A number has nanoseconds. */
const lengthOf = (value: Value | undefined): Millis => (isDuration(value) ? value.lengthMs : asNumber(value) / 1e6);

const padded = (value: number, width: number): string => String(value).padStart(width, '0');

function offsetText(offset: Millis, form: string): string {
  if (offset === 0 && form.startsWith('Z')) return 'Z';
  const minutes = Math.abs(offset) / MINUTE_MS;
  const rest = form.length === 3 ? '' : `${form.includes(':') ? ':' : ''}${padded(minutes % 60, 2)}`;
  return `${offset < 0 ? '-' : '+'}${padded(Math.floor(minutes / 60), 2)}${rest}`;
}

/** JavaScript knows only the abbreviations that are usual in a language. These are usual in none, and go by the zone's long name. */
const ABBREVIATIONS: Readonly<Record<string, string>> = { China: 'CST', Taipei: 'CST', Korean: 'KST', Moscow: 'MSK' };
const LANGUAGES = ['en-US', 'en-GB', 'en-IN', 'en-AU', 'en-ZA', 'en-HK', 'ja', 'id'];
const zoneNames = new Map<string, string>();

/** A zone without an abbreviation gets its offset. */
function zoneName(timeZone: string, at: Millis): string {
  if (timeZone === 'UTC') return timeZone;
  const offset = offsetAt(timeZone, at);
  const wordsIn = (language: string, timeZoneName: 'short' | 'long'): string[] =>
    new Intl.DateTimeFormat(language, { timeZone, timeZoneName }).format(at).split(' ');
  return cached(zoneNames, `${timeZone.toLowerCase()} ${offset}`, () => {
    const names = LANGUAGES.map((language) => wordsIn(language, 'short').at(-1) ?? '');
    const known = ABBREVIATIONS[wordsIn('en-US', 'long')[1] ?? ''] ?? names.find((name) => /^[A-Z]+$/.test(name));
    return known ?? offsetText(offset, '-0700').replace(/00$/, '');
  });
}

const LAYOUT =
  /January|Jan(?![a-z])|Monday|Mon(?![a-z])|MST|2006|[Z-]07(?::?00)?|[.,](?:0+|9+)(?!\d)|0[1-6]|15|_2(?!006)|[1-5]|PM|pm/g;

export function formatTime(layout: string, atMs: Millis, zone = 'UTC'): string {
  const offset = zone === 'UTC' ? 0 : offsetAt(zone, atMs);
  const local = new Date(atMs + offset);
  const hour = local.getUTCHours();
  const numbers: Readonly<Record<string, number>> = {
    1: local.getUTCMonth() + 1,
    2: local.getUTCDate(),
    3: hour % 12 || 12,
    4: local.getUTCMinutes(),
    5: local.getUTCSeconds(),
    6: local.getUTCFullYear() % 100,
  };
  return layout.replace(LAYOUT, (part) => {
    if (part.startsWith('Jan')) return MONTHS[local.getUTCMonth()]?.slice(0, part === 'Jan' ? 3 : undefined) ?? '';
    if (part.startsWith('Mon')) return WEEKDAYS[local.getUTCDay()]?.slice(0, part === 'Mon' ? 3 : undefined) ?? '';
    if (part === 'MST') return zoneName(zone, atMs);
    if (part === '2006') return padded(local.getUTCFullYear(), 4);
    if (part === '15') return padded(hour, 2);
    if (/^pm$/i.test(part)) return hour >= 12 ? part : part.replace('P', 'A').replace('p', 'a');
    if (/^[Z-]/.test(part)) return offsetText(offset, part);
    if (!/^[.,]/.test(part)) return String(numbers[part.slice(-1)]).padStart(part.length, part[0] === '_' ? ' ' : '0');
    const fraction = `${part[0]}${padded(local.getUTCMilliseconds(), 3)}`
      .padEnd(part.length, '0')
      .slice(0, part.length);
    return part.endsWith('9') ? fraction.replace(/[.,]?0*$/, '') : fraction;
  });
}

export function timeOf(atMs: Millis, zone = 'UTC'): Time {
  if (!(atMs >= ZERO_TIME && atMs <= LAST_TIME)) throw templateError('the time is not between the years 1 and 9999');
  const text = formatTime('2006-01-02 15:04:05.999 -0700 MST', atMs, zone);
  return { fields: NO_FIELDS, atMs, zone, text };
}

export const inZone = (zone: string, { atMs }: Time): Time => timeOf(atMs, checkZone(zone, 'tz'));

export function durationOf(lengthMs: Millis): Duration {
  const ms = Math.round(Math.abs(lengthMs));
  const hours = ms < HOUR_MS ? '' : `${Math.floor(ms / HOUR_MS)}h`;
  const minutes = ms < MINUTE_MS ? '' : `${Math.floor(ms / MINUTE_MS) % 60}m`;
  const text = ms > 0 && ms < 1_000 ? `${ms}ms` : `${hours}${minutes}${(ms % MINUTE_MS) / 1_000}s`;
  return { fields: NO_FIELDS, lengthMs, text: `${lengthMs < 0 ? '-' : ''}${text}` };
}

type Methods<Of> = Readonly<Record<string, (of: Of, argument: Value | undefined) => Value>>;

const part =
  (layout: string) =>
  ({ atMs, zone }: Time): Value => {
    const text = formatTime(layout, atMs, zone);
    return /^\d+$/.test(text) ? BigInt(text) : text;
  };

export const TIME_METHODS: Methods<Time> = {
  Format: ({ atMs, zone }, layout) => formatTime(asText(layout), atMs, zone),
  Add: ({ atMs, zone }, length) => timeOf(atMs + lengthOf(length), zone),
  Sub: ({ atMs }, other) => durationOf(atMs - asTime(other).atMs),
  After: ({ atMs }, other) => atMs > asTime(other).atMs,
  Before: ({ atMs }, other) => atMs < asTime(other).atMs,
  Equal: ({ atMs }, other) => atMs === asTime(other).atMs,
  IsZero: ({ atMs }) => atMs === ZERO_TIME,
  Unix: ({ atMs }) => BigInt(Math.floor(atMs / 1_000)),
  UnixMilli: ({ atMs }) => BigInt(Math.floor(atMs)),
  UnixNano: ({ atMs }) => BigInt(Math.floor(atMs)) * 1_000_000n,
  UTC: ({ atMs }) => timeOf(atMs),
  String: ({ text = '' }) => text,
  Year: part('2006'),
  Month: part('January'),
  Day: part('2'),
  Weekday: part('Monday'),
  Hour: part('15'),
  Minute: part('4'),
  Second: part('5'),
};

const stepped =
  (round: (steps: number) => number) =>
  ({ lengthMs }: Duration, step: Value | undefined): Value =>
    durationOf(lengthOf(step) > 0 ? round(lengthMs / lengthOf(step)) * lengthOf(step) : lengthMs);

export const DURATION_METHODS: Methods<Duration> = {
  Seconds: ({ lengthMs }) => lengthMs / 1_000,
  Minutes: ({ lengthMs }) => lengthMs / MINUTE_MS,
  Hours: ({ lengthMs }) => lengthMs / HOUR_MS,
  Round: stepped(Math.round),
  Truncate: stepped(Math.trunc),
  String: ({ text = '' }) => text,
};
