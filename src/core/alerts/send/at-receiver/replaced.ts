// Tells whether a receiver gets a user's alert in place of a built-in one.
//
// Invariants
//   1. A critical alert gives way for good only to a message. Every other wait has a limit.
//   2. That message is critical, too, unless the user's rule says `replaces`.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { isCritical } from '../../../base/severity.ts';
import type { AgreedAlert } from '../../alert-log.ts';
import { SENT_AS_CRITICAL } from '../../inhibitions/naming.ts';
import { kindOf } from '../../receivers/all.ts';
import { isServiceDown } from '../../rules/meaning.ts';
import { replacementOf } from '../../rules/replacement.ts';
import { awaitsOwnEnd, type Timed } from '../stand-ins.ts';
import { canCarry, isNamedAt } from './reach.ts';
import type { SendState, Told } from './state.ts';

export interface Replaced {
  /** The user's alert. Undefined if it has just ended. */
  readonly by: AgreedAlert | undefined;
  /** False while the other alert has reached nobody. */
  readonly isSettled: boolean;
  /** Undefined for an alert that may wait without a limit. */
  readonly untilMs: Millis | undefined;
}

const { putOffMs } = limits.alerts.inhibitions;

const isTooMild = (other: AgreedAlert, alert: Timed, { rules }: SendState): boolean =>
  isCritical(alert) && !isCritical(other) && !rules.get(other.rule)?.replaces.includes(alert.rule);

const wasRaised = ({ deliveries }: AgreedAlert, name: string): boolean | undefined =>
  deliveries.find(({ receiver }) => receiver === name)?.named?.includes(SENT_AS_CRITICAL);

/** Alertmanager and its routes know an alert by its labels, so its severity cannot change there. */
function mayBeRaised(other: AgreedAlert, name: string, { receivers, inhibitor }: SendState): boolean {
  const root = inhibitor.holdOf(other)?.root;
  if (root !== undefined) return isCritical(root);
  const receiver = receivers.get(name);
  return (
    receiver !== undefined &&
    !receiver.alertmanager &&
    !kindOf(receiver).managesAlerts &&
    wasRaised(other, name) !== false
  );
}

function mayReplace(other: AgreedAlert, alert: Timed, name: string, state: SendState): boolean {
  const { holdOf, replacing } = state.inhibitor;
  // An alert that gives way itself, or whose cause does, could close a circle.
  if (replacing(holdOf(other)?.root ?? other).length > 0) return false;
  if (isTooMild(other, alert, state) && !mayBeRaised(other, name, state)) return false;
  return state.duty.chooses(other, name) && canCarry(other, alert, name, state);
}

/** True if the receiver gets this alert as critical, because it stands in for such a one. */
export function isRaisedAt(other: AgreedAlert, name: string, state: SendState): boolean {
  const { inhibitor, duty, rules, isSilenced } = state;
  const standsInFor = (alert: AgreedAlert): boolean =>
    isTooMild(other, alert, state) &&
    duty.chooses(alert, name) &&
    !alert.notified.includes(name) &&
    !isSilenced(alert) &&
    inhibitor.holdOf(alert) === undefined &&
    mayReplace(other, alert, name, state);
  if (isCritical(other)) return false;
  const known = inhibitor.replacedBy(other);
  const { alertname: _, severity: __, ...labels } = other.labels;
  // A server is down or not, whatever the threshold. That alert may begin a moment after the user's.
  const coming = (replacementOf(rules.get(other.rule))?.rules ?? []).flatMap((replaced) => {
    const rule = rules.get(replaced);
    if (rule === undefined || rule.off || !isServiceDown(rule) || known.some((one) => one.rule === replaced)) return [];
    return { ...other, rule: replaced, severity: rule.severity, notified: [], labels };
  });
  return wasRaised(other, name) ?? [...known, ...coming].some(standsInFor);
}

/** Undefined if a user's alert may no longer put this one off. A short recovery does not begin the time anew. */
export function putOff(alert: Timed, { inhibitor, now }: SendState): Pick<Replaced, 'untilMs'> | undefined {
  if (!isCritical(alert) || alert.firedMs === 0) return { untilMs: undefined };
  const untilMs = inhibitor.episodeOf(alert).beganMs + (alert.firedMs - alert.beganMs) + putOffMs;
  // Far too much is left if the clock was set back.
  return untilMs <= now || untilMs - now > 2 * putOffMs ? undefined : { untilMs };
}

export function replacedAt(alert: Told, name: string, state: SendState): Replaced | undefined {
  if (alert.notified.includes(name)) return undefined;
  const { inhibitor, now } = state;
  const all = inhibitor.replacing(alert);
  const others = all.filter((other) => mayReplace(other, alert, name, state));
  const isSent = (other: AgreedAlert): boolean =>
    inhibitor.holdOf(other) === undefined
      ? other.state === 'firing' || (other.state !== 'silenced' && other.deliveries.length > 0)
      : isNamedAt(other, name, state);
  const sent = others.find((other) => other.notified.includes(name) || isSent(other));
  if (sent !== undefined) return { by: sent, isSettled: true, untilMs: undefined };
  const [by] = others;
  const isEnding = all.length === 0 && awaitsOwnEnd(alert, now);
  const limit = by !== undefined || isEnding ? putOff(alert, state) : undefined;
  return limit && { ...limit, by, isSettled: false };
}
