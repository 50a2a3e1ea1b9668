// Tells whether the messages about one alert have carried another one to a receiver, or can do so.
import type { Millis } from '../../../base/ids.ts';
import { rankOf } from '../../../base/severity.ts';
import { type AgreedAlert, alertKey } from '../../alert-log.ts';
import { keepsUp } from '../../alertmanager/routed.ts';
import type { Timed } from '../stand-ins.ts';
import type { Routable, SendState, Told } from './state.ts';

/** The name under which a worsening ends an acknowledgement. */
export const BY_WORSENING = 'vedette';

/** The time from which `after` counts. Whoever had acknowledged an outage that got worse has the whole time to do so again. */
export function raisedAt(alert: Routable, { alerts, inhibitor, now }: SendState): Millis {
  const root = inhibitor.holdOf(alert)?.root;
  const undo = (root ?? alerts.active.get(alertKey(alert)))?.unacknowledged;
  const raisedMs = alert.raisedMs || (root === undefined ? now : alert.firedMs);
  return undo?.by === BY_WORSENING && undo.atMs <= now ? Math.max(raisedMs, undo.atMs) : raisedMs;
}

/** True if the receiver's `after` and its shift let it get the alert now. */
export function isDue(alert: Routable, name: string, state: SendState): boolean {
  const { duty, now } = state;
  const { afterMs } = duty.timingOf(alert, name);
  // An acknowledgement was not about a further series that has failed since the last message.
  const wasSent = alert.deliveries?.some(({ receiver }) => receiver === name) === true;
  const isTime = afterMs === 0 || wasSent || (alert.acknowledged === null && now >= raisedAt(alert, state) + afterMs);
  return isTime && !duty.isTakenBefore(alert, name);
}

export const isRefusedBy = ({ deliveries }: Told, name: string): boolean =>
  deliveries?.some(({ receiver, refusedVersion }) => receiver === name && refusedVersion > 0) === true;

/** False if the receiver has refused the sender, or its route is muted or slower than that of the alert. */
export function canCarry(sender: AgreedAlert, alert: Timed, name: string, { receivers, now }: SendState): boolean {
  const { routed, alertmanager } = receivers.get(name) ?? {};
  if (isRefusedBy(sender, name)) return false;
  return !routed || !alertmanager || keepsUp(routed, alertmanager.receiver, sender, alert, now);
}

/** True if the receiver gets a message about the sender that names the alert. */
export function reaches(sender: AgreedAlert, alert: Timed, name: string, state: SendState): boolean {
  if (!canCarry(sender, alert, name, state)) return false;
  if (sender.acknowledged === null || sender.notified.includes(name)) return true;
  return state.duty.chooses(sender, name) && isDue(sender, name, state);
}

/** True if the alert is held back, and a message to this receiver has named it. */
export function isNamedAt(alert: Timed, name: string, { inhibitor }: SendState): boolean {
  const { holdOf, speakersOf, isNamed } = inhibitor;
  const root = holdOf(alert)?.root;
  const hasNamed = (sender: AgreedAlert): boolean =>
    sender.deliveries.some((last) => last.receiver === name && !last.refusedVersion && isNamed(alert, sender, last));
  return root !== undefined && speakersOf(root).some(hasNamed);
}

/**
 * True if the receiver need not learn of a held alert. The integrations of alertmanager.yml get a source of its `inhibit_rules` only where
 * the routes send it. An offline host spares the receivers of its less urgent alerts, if somebody else is told of it.
 */
export function isSpared(alert: Timed, name: string, { receivers, inhibitor, duty }: SendState): boolean {
  // Another row may have taken the alert first, so this asks the file's rows themselves.
  if (receivers.get(name)?.alertmanager && inhibitor.isInhibitedByFile(alert)) return true;
  const hold = inhibitor.holdOf(alert);
  if (!hold?.row.isOwnHost) return false;
  return rankOf(alert.severity) > rankOf(hold.cause.severity) && duty.hasReceiver(hold.root);
}

/** True if the receiver has yet to learn of this held alert. */
export const isOwed = (alert: Timed, name: string, state: SendState): boolean =>
  !isNamedAt(alert, name, state) && !isSpared(alert, name, state);
