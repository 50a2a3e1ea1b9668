// The time intervals of Alertmanager, which mute a route or make it active.
//
//   { times: [{ start_time: "09:00", end_time: "17:00" }], weekdays: ["monday:friday"], days_of_month: ["1:5", "-1"], location: Europe/Berlin }
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { wrongValue } from '../../base/fields.ts';
import type { Json } from '../../base/text/loose-json.ts';
import { fieldsIn, itemsIn, textIn } from '../../data/prometheus/yaml-fields.ts';
import { checkZone, offsetAt } from '../send/weekly.ts';
import { MONTHS, WEEKDAYS } from './go-time.ts';

/** Both ends belong to it. */
type Range = readonly [first: number, last: number];

/** A moment must fit each field that is present, and one range of it. So an empty list fits no moment. */
export interface TimeInterval {
  readonly minutes: readonly Range[] | null;
  readonly weekdays: readonly Range[] | null;
  /** Negative days count from the end of the month. */
  readonly days: readonly Range[] | null;
  readonly months: readonly Range[] | null;
  readonly years: readonly Range[] | null;
  readonly zone: string;
  /** For people: `monday:friday 09:00-17:00 Europe/Berlin`. */
  readonly text: string;
}

const numberOf = (word: string): number => (/^[+-]?\d{1,9}$/.test(word) ? Number(word) : Number.NaN);
const placeIn = (names: readonly string[], word: string): number =>
  names.findIndex((name) => name.toLowerCase() === word.toLowerCase());

/** Each returns NaN for a wrong word. */
const WORDS = {
  weekdays: {
    example: '"monday:friday" or "sunday"; the week begins on Sunday',
    read: (word: string): number => (placeIn(WEEKDAYS, word) < 0 ? Number.NaN : placeIn(WEEKDAYS, word)),
  },
  days_of_month: {
    example: '"1:5", or "-1" for the last day',
    read: (word: string): number => (Math.abs(numberOf(word)) <= 31 && numberOf(word)) || Number.NaN,
  },
  months: { example: '"1:3" or "may"', read: (word: string): number => placeIn(MONTHS, word) + 1 || numberOf(word) },
  years: { example: '"2030" or "2030:2032"', read: numberOf },
};

function rangesIn(json: Json, field: keyof typeof WORDS): Range[] | null {
  const { read, example } = WORDS[field];
  const ranges = itemsIn(json, field, (item): Range => {
    const text = textIn({ [field]: item }, field);
    const [first = Number.NaN, last = first, more] = text.split(':').map(read);
    const isInOrder = first <= last || (field === 'days_of_month' && first > 0 && last < 0);
    if (isInOrder && more === undefined) return [first, last];
    throw invalidArgument('body', `${field} has ${JSON.stringify(text)}; write ${example}`);
  });
  return (json[field] ?? null) === null ? null : ranges;
}

function minuteIn(json: Json, field: string): number {
  const text = textIn(json, field);
  if (/^(?:(?:[01]\d|2[0-3]):[0-5]\d|24:00)$/.test(text)) return Number(text.slice(0, 2)) * 60 + Number(text.slice(3));
  throw wrongValue(field, text, 'a time from "00:00" to "24:00"');
}

function parseTimes(written: unknown): Range {
  const json = fieldsIn(written, ['start_time', 'end_time'], 'range of times');
  const start = minuteIn(json, 'start_time');
  const end = minuteIn(json, 'end_time');
  if (start < end) return [start, end - 1];
  throw invalidArgument('end_time', 'end_time must be after start_time: write two ranges for a night');
}

/** @throws VedetteError INVALID_ARGUMENT */
export function parseTimeInterval(written: unknown): TimeInterval {
  const json = fieldsIn(written, ['times', ...Object.keys(WORDS), 'location'], 'time interval');
  const times = itemsIn(
    json,
    'times',
    (item) => `${(item as Json | null)?.['start_time']}-${(item as Json | null)?.['end_time']}`,
  );
  const dates = Object.keys(WORDS).map((field) => {
    const ranges = itemsIn(json, field, String).join();
    return ranges && field !== 'weekdays' ? `${field.replaceAll('_', ' ')} ${ranges}` : ranges;
  });
  return {
    text: [...dates, times.join(), textIn(json, 'location') || 'UTC'].filter(Boolean).join(' '),
    minutes: (json['times'] ?? null) === null ? null : itemsIn(json, 'times', parseTimes),
    weekdays: rangesIn(json, 'weekdays'),
    days: rangesIn(json, 'days_of_month'),
    months: rangesIn(json, 'months'),
    years: rangesIn(json, 'years'),
    zone: checkZone(textIn(json, 'location') || 'UTC', 'location'),
  };
}

const isIn = (ranges: readonly Range[] | null, value: number): boolean =>
  ranges?.some(([first, last]) => first <= value && value <= last) ?? true;

export function contains({ minutes, weekdays, days, months, years, zone }: TimeInterval, at: Millis): boolean {
  const local = new Date(at + offsetAt(zone, at));
  const lastDay = new Date(Date.UTC(local.getUTCFullYear(), local.getUTCMonth() + 1, 0)).getUTCDate();
  const dayOf = (day: number): number => (day < 0 ? lastDay + 1 + day : day);
  return (
    isIn(minutes, local.getUTCHours() * 60 + local.getUTCMinutes()) &&
    isIn(weekdays, local.getUTCDay()) &&
    isIn(days?.map(([first, last]): Range => [dayOf(first), dayOf(last)]) ?? null, local.getUTCDate()) &&
    isIn(months, local.getUTCMonth() + 1) &&
    isIn(years, local.getUTCFullYear())
  );
}
