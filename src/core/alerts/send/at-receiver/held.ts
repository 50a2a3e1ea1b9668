// Tells whether a receiver gets a message about a cause or an outage in place of an alert (inhibitions/inhibitor.ts).
//
// Invariant: a receiver gets a held alert itself if no message of the root has named it there, and none is going to: the root is
// acknowledged, silenced, refused, or on a route that is muted or slow.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { isCritical } from '../../../base/severity.ts';
import { type Hold, isPartOfRoot } from '../../inhibitions/hold.ts';
import { isHarm } from '../../inhibitions/outage.ts';
import { kindOf } from '../../receivers/all.ts';
import { givesWay } from './awaited.ts';
import { isOwed, isRefusedBy, reaches } from './reach.ts';
import { ageOf, type SendState, type Told } from './state.ts';

export interface Held {
  readonly hold: Hold;
  /** True if the next message about the root must name it. */
  readonly isOwed: boolean;
  /** Undefined if it needs no message of its own for as long as it is held. */
  readonly untilMs: Millis | undefined;
}

const { outageMs } = limits.alerts.inhibitions;

/** A root that has ended sends no reminders. And whoever has got its end believes that visitors are served. */
function hasOutlasted(alert: Told, { root }: Hold, name: string, state: SendState): boolean {
  const { inhibitor, duty, rules, now } = state;
  if (root.state !== 'ended' || inhibitor.outages.keeping(root).length === 0) return false;
  if (root.notifiedOfEnd.includes(name)) return isCritical(alert) && isHarm(alert, rules.get(alert.rule));
  const { repeatMs } = duty.timingOf(alert, name);
  const sentMs = root.deliveries.find(({ receiver }) => receiver === name)?.atMs ?? now;
  return repeatMs > 0 && root.acknowledged === null && now - sentMs >= repeatMs;
}

export function heldAt(alert: Told, name: string, state: SendState): Held | undefined {
  const { receivers, inhibitor, duty } = state;
  const { holdOf, isNamed, isMute, replacing } = inhibitor;
  const receiver = receivers.get(name);
  if (receiver !== undefined && kindOf(receiver).managesAlerts) return undefined;
  const hold = holdOf(alert);
  if (hold === undefined || hasOutlasted(alert, hold, name, state)) return undefined;
  const { root, row } = hold;
  const settled: Held = { hold, isOwed: isOwed(alert, name, state), untilMs: undefined };
  const knows = alert.notified.includes(name);
  // No update of the root names an alert that was sent itself. So one that was refused must be tried again.
  if (isRefusedBy(alert, name) && settled.isOwed && 'shown' in row) return undefined;
  const isTakenWithRoot =
    isPartOfRoot(alert, hold) &&
    alert.beganMs <= (root.acknowledged?.atMs ?? 0) &&
    duty.chooses(root, name) &&
    root.deliveries.some((delivery) => isNamed(alert, root, delivery));
  // An offline host gives no news for a reminder.
  if ((row.isOwnHost && knows) || isTakenWithRoot || !settled.isOwed) return settled;

  const senders = givesWay(root, name, state) ? replacing(root).filter((other) => duty.chooses(other, name)) : [root];
  const reaching = senders.filter((sender) => reaches(sender, alert, name, state));
  // The end of the root names a warning.
  const isEnding = root.state === 'recovering' && !isCritical(alert);
  const isCutOff = (isMute(root) && !isEnding) || (senders.length > 0 && reaching.length === 0);
  if (isCutOff && root.state !== 'pending' && root.state !== 'ended') return undefined;
  if (knows || !isCritical(alert)) return settled;
  const isComing = reaching.some((sender) => sender.state === 'firing' && holdOf(sender) === undefined);
  if (!isComing && ageOf(alert, state) >= outageMs) return undefined;
  // A person who has written the row wants no message about a short alert.
  return 'shown' in row ? { ...settled, untilMs: alert.firedMs + outageMs } : settled;
}
