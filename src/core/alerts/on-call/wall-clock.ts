// Converts between moments and what the clocks of a time zone show. A wall time is a `Millis` that reads as that time in UTC.
import type { Millis } from '../../base/ids.ts';
import { DAY_MS, parseDate } from '../../base/text/units.ts';
import { clocksSetAt, DAYS, offsetAt } from '../send/weekly.ts';

export const wallAt = (zone: string, at: Millis): Millis => at + offsetAt(zone, at);

/** The first moment at which the clocks show this time, or have skipped it. */
export function momentOf(zone: string, wall: Millis): Millis {
  const candidates = [wall - DAY_MS, wall + DAY_MS].map((near) => wall - offsetAt(zone, near));
  const early = Math.min(...candidates);
  const late = Math.max(...candidates);
  return [early, late].find((at) => wallAt(zone, at) === wall) ?? clocksSetAt(zone, early, late);
}

const WITHOUT_OFFSET = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?))?$/;
const WITH_OFFSET = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)$/i;

export const lacksOffset = (time: string | Millis): boolean => typeof time === 'string' && WITHOUT_OFFSET.test(time);

/** Reads milliseconds since 1970, RFC 3339, or a date and a time by the clocks of the zone. NaN for any other text. */
export function momentIn(zone: string, time: string | Millis): Millis {
  if (typeof time === 'number') return time;
  const [, day, clock = '00:00'] = WITHOUT_OFFSET.exec(time) ?? [];
  if (day === undefined) return WITH_OFFSET.test(time) ? parseDate(time) : Number.NaN;
  const wall = parseDate(`${day}T${clock}Z`);
  return Number.isNaN(wall) ? wall : momentOf(zone, wall);
}

/** `sat 2027-01-30 18:00`, with seconds if it has some. */
export function wallText(zone: string, at: Millis): string {
  const wall = new Date(wallAt(zone, at));
  const text = wall.toISOString().slice(0, wall.getUTCSeconds() === 0 ? 16 : 19);
  return `${DAYS.at(wall.getUTCDay() - 1)} ${text.replace('T', ' ')}`;
}

/** Reads `sun 03:00`, `sunday` or `03:00` as the next such moment, which may be this minute. NaN for any other text. */
export function nextMomentOf(zone: string, text: string, now: Millis): Millis {
  const words = /^(?:(mon|tue|wed|thu|fri|sat|sun)(?:s|[a-z]{0,3}day)?)?[ ,]*(?:([01]?\d|2[0-3]):([0-5]\d))?$/i;
  const [whole = '', day, hours = 0, minutes = 0] = words.exec(text.trim()) ?? [];
  if (!/\w/.test(whole)) return Number.NaN;
  const wall = new Date(wallAt(zone, now));
  const earliest = wall.setUTCSeconds(0, 0);
  wall.setUTCHours(Number(hours), Number(minutes));
  const isOtherDay = () => day !== undefined && DAYS.at(wall.getUTCDay() - 1) !== day.toLowerCase();
  while (wall.getTime() < earliest || isOtherDay()) wall.setUTCDate(wall.getUTCDate() + 1);
  return momentOf(zone, wall.getTime());
}
