// Says whose alerts a change of receivers affects, although the change may not name them.
import type { Millis } from '../../base/ids.ts';
import { onlyMembersOf, type Receivers, type Routings } from './roster.ts';
import { membersOf } from './rotation.ts';
import { standingOf } from './standing.ts';
import { wallText } from './wall-clock.ts';

/** True for the results of `audienceWarnings`. The next step of `apply` may undo them, so it compares only its start with its end. */
export const isAboutAudience = (warning: string): boolean => /^\S+ now gets /.test(warning);

export function audienceWarnings(before: Routings, after: Routings): string[] {
  const were = onlyMembersOf(before);
  const are = onlyMembersOf(after);
  return [...after].flatMap(([name, { match, fallback, during, alertmanager }]) => {
    if (!before.has(name) || were.has(name) === are.has(name) || fallback || alertmanager) return [];
    const rotations = [...after].flatMap(([other, { rotation }]) => (membersOf(rotation).includes(name) ? other : []));
    const shifts = `its shifts in ${rotations.join(', ')}`;
    if (are.has(name)) return `${name} now gets only the alerts of ${shifts}. A match gives it others, too`;
    if (match) return rotations.length === 0 ? [] : `${name} now gets the alerts of its match outside ${shifts}, too`;
    return `${name} now gets every alert${during ? '' : ', at all hours'}, because it is in no rotation. Delete it, or give it a match`;
  });
}

/** Shifts are counted from `start`, so another number of members moves them all. */
export function shiftWarnings(before: Receivers, after: Receivers, now: Millis): string[] {
  return [...after].flatMap(([name, { rotation }]) => {
    const old = before.get(name)?.rotation && standingOf(name, before, now).duty;
    const duty = rotation && standingOf(name, after, now).duty;
    if (!rotation || !old?.now || !duty?.now) return [];
    const { zone = 'UTC' } = rotation;
    const end = duty.untilMs === null ? '' : `${wallText(zone, duty.untilMs)} (${zone})`;
    if (duty.now !== old.now)
      return `${duty.now} is on duty for ${name} at once, in place of ${old.now}${end && `, until ${end}`}`;
    const isSame = duty.next === old.next && duty.untilMs === old.untilMs;
    return isSame || end === '' ? [] : `the next handover of ${name} changes: to ${duty.next || 'nobody'}, on ${end}`;
  });
}
