// Finds the times at which nobody is on duty for the alerts of a receiver or a rotation, and words them.
import type { Millis } from '../../base/ids.ts';
import { shortList } from '../../base/text/units.ts';
import { type Match, routeOf } from '../send/routing.ts';
import { type Receivers, type Roster, rostersOf } from './roster.ts';
import { wallText } from './wall-clock.ts';

export interface Gap {
  readonly from: Millis;
  /** Infinity if no end is in sight. */
  readonly until: Millis;
  /** The receivers that take its alerts in all of it: those with a longer `after`, and then the fallbacks. */
  readonly instead: readonly string[];
}

const GAPS_SHOWN = 7;

/** True if every alert that fits `narrow` is sure to fit `wide`. Only equal words are compared, and no globs. */
function includes(wide: Match = {}, narrow: Match = {}): boolean {
  const hasAll = (list: readonly string[] | undefined, items: readonly string[] | undefined) =>
    list === undefined || list.includes('*') || (items?.every((item) => list.includes(item)) ?? false);
  return (
    hasAll(wide.severity, narrow.severity) &&
    hasAll(wide.hosts, narrow.hosts) &&
    Object.entries(wide.labels ?? {}).every(([name, value]) => narrow.labels?.[name] === value) &&
    (wide.matchers ?? []).every((matcher) => narrow.matchers?.includes(matcher))
  );
}

/** @param to the receivers that a rule names; empty for a rule that names none. */
export function gapsOf(name: string, receivers: Receivers, to: readonly string[], now: Millis): Gap[] {
  const rosters = rostersOf(receivers);
  const own = receivers.get(name);
  const able = [...receivers].filter(
    ([other, { match, alertmanager }]) => other === name || (alertmanager === undefined && includes(match, own?.match)),
  );
  const isAsked = (other: string) => (to.length === 0 ? !rosters.onlyMembers.has(other) : to.includes(other));
  const asked = able.filter(([other, { fallback }]) => (fallback ? own?.fallback : isAsked(other)));
  const covering = asked.filter(([, other]) => routeOf(other).afterMs <= routeOf(own ?? {}).afterMs);
  const standIns = [...asked, ...able.filter(([, { fallback }]) => fallback)].map(([other]) => other);
  const isCovered = ({ ways }: Roster) => covering.some(([other]) => ways.has(other));
  const gaps: Gap[] = [];
  let open: Gap | undefined;
  for (const roster of rosters.from(now))
    if (!isCovered(roster)) {
      const onDuty = (open?.instead ?? standIns).filter((other) => roster.ways.has(other));
      open = { from: open?.from ?? Math.max(roster.from, now), until: Number.POSITIVE_INFINITY, instead: onDuty };
    } else if (open !== undefined) {
      gaps.push({ ...open, until: roster.from });
      open = undefined;
    }
  // The search may have ended in a gap that is like the others.
  return open === undefined || gaps.length > 1 ? gaps : [...gaps, open];
}

/** `fri 17:00 to mon 09:00` for a gap that returns every week, and with dates for any other. */
export function gapsText(gaps: readonly Gap[], zone: string, now: Millis): string {
  const withoutDates = (text: string) => text.replaceAll(/ \d{4}-\d\d-\d\d/g, '');
  const texts = gaps.map(({ from, until }) => {
    const begin = from <= now ? 'now' : wallText(zone, from);
    return Number.isFinite(until) ? `${begin} to ${wallText(zone, until)}` : `from ${begin} on`;
  });
  const patterns = texts.map(withoutDates);
  const isWeekly = (pattern: string) => patterns.filter((other) => other === pattern).length > 2;
  const weekly = [...new Set(patterns)].filter(isWeekly);
  const isPartOfWeekly = (pattern: string) => weekly.some((other) => other.endsWith(pattern.replace(/^now/, '')));
  const single = texts.filter((text) => !isPartOfWeekly(withoutDates(text)));
  return `${shortList([...single, ...weekly], GAPS_SHOWN)} (${zone})`;
}
