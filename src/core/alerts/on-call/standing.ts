// The fields of a receiver's answer that say who is on duty now and next.
import type { Millis } from '../../base/ids.ts';
import { routeTimesOf } from '../alertmanager/route-tree.ts';
import { type Receivers, type Roster, rostersOf } from './roster.ts';
import { membersOf } from './rotation.ts';

export interface Standing {
  /** '' stands for nobody. */
  readonly duty?: { readonly now: string; readonly untilMs: Millis | null; readonly next: string };
  readonly memberOf?: readonly string[];
  readonly routeTimes?: readonly string[];
}

function dutyOf(name: string, receivers: Receivers, at: Millis): NonNullable<Standing['duty']> {
  const rosters = rostersOf(receivers);
  const whoIn = ({ ways }: Roster): string => ways.get(name)?.receiver ?? '';
  const now = whoIn(rosters.at(at));
  for (const roster of rosters.from(at))
    if (whoIn(roster) !== now) return { now, untilMs: roster.from, next: whoIn(roster) };
  return { now, untilMs: null, next: now };
}

export function standingOf(name: string, receivers: Receivers, now: Millis): Standing {
  const { during, rotation, routed, alertmanager } = receivers.get(name) ?? {};
  const routeTimes = routed && alertmanager ? routeTimesOf(routed.tree, alertmanager.receiver) : [];
  const memberOf = [...receivers].flatMap(([other, each]) => (membersOf(each.rotation).includes(name) ? other : []));
  return {
    ...((during ?? rotation) !== undefined && { duty: dutyOf(name, receivers, now) }),
    ...(memberOf.length > 0 && { memberOf }),
    ...(routeTimes.length > 0 && { routeTimes }),
  };
}
