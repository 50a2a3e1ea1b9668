// Times that return every week, such as Saturdays from 02:00 to 04:00 in Berlin. A moment belongs to them if the clocks in that zone show
// such a time. So a window is an hour longer if summer time ends in it. When summer time begins, cron runs the jobs of the skipped hour at once. So
// the skipped part of a window follows at once, too: 02:00 to 03:00 becomes 03:00 to 04:00.
import { BoundedMap } from '../../base/bounded-map.ts';
import { cached } from '../../base/cached.ts';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/text/units.ts';
import { checkFields, listOf, textOf, wrongValue } from '../../base/fields.ts';
import { adviceAboutZone } from './unclear-zones.ts';

export const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
type Day = (typeof DAYS)[number];

export interface Weekly {
  /** The days on which a window begins. */
  readonly days: readonly Day[];
  /** `HH:MM`. If `to` is before `from`, the window ends on the next day. */
  readonly from: string;
  readonly to: string;
  /** Such as `Europe/Berlin`. */
  readonly zone: string;
}

const DAY_NAMES = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];
/** 1 January 1970 was a Thursday. */
const FIRST_DAY = 3;
const SEARCHED_MS: Millis = 8 * DAY_MS;
/** No zone sets its clocks forward by more for summer time. */
const SKIPPED_MAX_MS: Millis = 2 * HOUR_MS;

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parseWeekly(written: unknown): Weekly {
  const json = checkFields(written, ['days', 'from', 'to', 'zone'], 'weekly time');
  const named = listOf(json, 'days')
    .flatMap((text) => text.split(','))
    .flatMap(daysIn);
  if (named.length === 0)
    throw invalidArgument('weekly.days', 'weekly.days is missing: name the days, such as ["sat", "sun"]');
  const [from, to] = [clockTime(json['from'] ?? '00:00', 'from'), clockTime(json['to'] ?? '24:00', 'to')];
  if (from === to)
    throw invalidArgument('weekly.to', `weekly.from and weekly.to are both ${to}; a whole day is 00:00 to 24:00`);
  return { days: DAYS.filter((day) => named.includes(day)), from, to, zone: checkZone(textOf(json, 'zone')) };
}

/** `mon`, `mon-fri` or `fri-mon`. Alertmanager writes `monday:friday`. */
function daysIn(text: string): Day[] {
  const [, first = text, last = first] = /^([^-–:]+)[-–:]([^-–:]+)$/.exec(text) ?? [];
  const week = [...DAYS, ...DAYS].slice(DAYS.indexOf(dayOf(first.trim())));
  return week.slice(0, week.indexOf(dayOf(last.trim())) + 1);
}

function dayOf(name: string): Day {
  const day = DAYS.find((short, at) => [short, DAY_NAMES[at]].includes(name.toLowerCase()));
  if (day !== undefined) return day;
  throw invalidArgument(
    'weekly.days',
    `weekly.days has ${JSON.stringify(name)}; the days are ${DAYS.join(', ')}, or a range such as mon-fri`,
  );
}

function clockTime(value: unknown, field: 'from' | 'to'): string {
  const time = typeof value === 'string' ? value.trim().padStart(5, '0') : '';
  if (/^([01]\d|2[0-3]):[0-5]\d$/.test(time) && /\d:/.test(String(value))) return time;
  if (field === 'to' && time === '24:00') return time;
  throw wrongValue(`weekly.${field}`, value, 'a time of day such as "02:00" or "23:30"');
}

export function checkZone(zone: string, field = 'weekly.zone'): string {
  if (zone === '') throw invalidArgument(field, `${field} is missing: name a time zone, such as Europe/Berlin or UTC`);
  try {
    formatOf(zone);
    return zone;
  } catch {
    const advice = adviceAboutZone(zone);
    if (advice !== undefined)
      throw invalidArgument(field, `${field} ${JSON.stringify(zone)} is not a time zone: ${advice}`);
    const zones = Intl.supportedValuesOf('timeZone');
    const city = zones.find((each) => each.toLowerCase().endsWith(`/${zone.toLowerCase()}`));
    const hint = city === undefined ? didYouMean(zone, zones, 'write Europe/Berlin or UTC') : `; did you mean ${city}?`;
    throw invalidArgument(field, `${field} ${JSON.stringify(zone)} is not a time zone${hint}`);
  }
}

const formats = new Map<string, Intl.DateTimeFormat>();
const formatOf = (timeZone: string): Intl.DateTimeFormat =>
  cached(
    formats,
    timeZone.toLowerCase(),
    () => new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }),
  );

const OFFSETS_MAX = 10_000;
/** By zone and day; null on a day on which the clocks are set. `Intl` is too slow for a search through months of shifts. */
const offsets = new BoundedMap<string, Millis | null>(OFFSETS_MAX);

/** The time by which the clocks in a zone are ahead of UTC. */
export function offsetAt(zone: string, at: Millis): Millis {
  const midnight = at - withinDay(at);
  const allDay = cached(offsets, `${zone} ${midnight / DAY_MS}`, () => {
    const first = readOffset(zone, midnight);
    return first === readOffset(zone, midnight + DAY_MS) ? first : null;
  });
  return allDay ?? readOffset(zone, at);
}

function readOffset(zone: string, at: Millis): Millis {
  const [, sign, time = '00:00'] = /GMT(\D)(\d\d:\d\d)/.exec(formatOf(zone).format(at)) ?? [];
  return (sign === '+' ? 1 : -1) * sinceMidnight(time);
}

const sinceMidnight = (time: string): Millis => Number(time.slice(0, 2)) * HOUR_MS + Number(time.slice(3)) * MINUTE_MS;
const withinDay = (ms: Millis): Millis => ((ms % DAY_MS) + DAY_MS) % DAY_MS;

/** @param wall what the clocks of the zone show, read as UTC. */
function covers({ days, from, to }: Weekly, wall: Millis): boolean {
  const sinceBegin = wall - sinceMidnight(from);
  const lengthMs = withinDay(sinceMidnight(to) - sinceMidnight(from)) || DAY_MS;
  const day = DAYS[(Math.floor(sinceBegin / DAY_MS) + FIRST_DAY) % DAYS.length];
  return withinDay(sinceBegin) < lengthMs && days.some((each) => each === day);
}

/** The moment after `from` at which the clocks are set; `to` if they are not set before then. */
export function clocksSetAt(zone: string, from: Millis, to: Millis): Millis {
  const offset = offsetAt(zone, from);
  let early = from;
  let late = to;
  while (late - early > 1 && offsetAt(zone, late) !== offset) {
    const middle = Math.floor((early + late) / 2);
    if (offsetAt(zone, middle) === offset) early = middle;
    else late = middle;
  }
  return late;
}

/** If the clocks have just skipped a part of a window, the end of the time that makes up for it. Otherwise it is not after `at`. */
function madeUpUntil(weekly: Weekly, at: Millis): Millis {
  const before = offsetAt(weekly.zone, at - SKIPPED_MAX_MS);
  const skippedMs = offsetAt(weekly.zone, at) - before;
  if (skippedMs <= 0) return at;
  const setAt = clocksSetAt(weekly.zone, at - SKIPPED_MAX_MS, at);
  let until = setAt;
  for (let ms = 0; ms < skippedMs; ms += MINUTE_MS) if (covers(weekly, setAt + before + ms)) until += MINUTE_MS;
  return until;
}

export const isWithin = (weekly: Weekly, at: Millis): boolean =>
  covers(weekly, at + offsetAt(weekly.zone, at)) || at < madeUpUntil(weekly, at);

/** The first moment after `after` at which a window begins or ends. Infinity if the windows leave no gap. */
export function nextChange(weekly: Weekly, after: Millis): Millis {
  const { from, to, zone } = weekly;
  const wasWithin = isWithin(weekly, after);
  for (let at = after; at < after + SEARCHED_MS; ) {
    const offset = offsetAt(zone, at);
    const edge = at + Math.min(...[from, to].map((time) => withinDay(sinceMidnight(time) - at - offset) || DAY_MS));
    const madeUp = madeUpUntil(weekly, at);
    const next = clocksSetAt(zone, at, madeUp > at ? Math.min(madeUp, edge) : edge);
    if (isWithin(weekly, next) !== wasWithin) return next;
    at = next;
  }
  return Number.POSITIVE_INFINITY;
}
