// The one wait for an alert that may be about to come: a user's that would replace this one, or a cause that would hold it back.
//
// Invariant: the wait has a deadline, and ends when that alert has come.
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { ruleProspectsOf } from '../../inhibitions/rule-prospects.ts';
import { kindOf } from '../../receivers/all.ts';
import { putOff, replacedAt } from './replaced.ts';
import type { SendState, Told } from './state.ts';

export interface Awaited {
  /** A user's rule, or the value of `ties.awaits`. */
  readonly what: string;
  readonly replaces: boolean;
  readonly untilMs: Millis;
}

export function awaitedAt(alert: Told, name: string, state: SendState): Awaited | undefined {
  const { rules, duty, alerts, receivers, inhibitor, now } = state;
  const own = ruleProspectsOf(alert, rules, now).find((prospect) => duty.chooses(prospect, name));
  const limit = own && !alert.notified.includes(name) && putOff(alert, state);
  if (limit) return { what: own.rule, replaces: true, untilMs: Math.min(own.untilMs, limit.untilMs ?? own.untilMs) };
  const what = alert.ties?.awaits;
  // The record of a wait is a round behind the alert for which it waits.
  if (!what || alerts.active.get(what)?.firedMs || inhibitor.holdOf(alert) !== undefined) return undefined;
  const receiver = receivers.get(name);
  if (receiver !== undefined && kindOf(receiver).managesAlerts) return undefined;
  return { what, replaces: false, untilMs: alert.firedMs + limits.alerts.inhibitions.wait.maxMs };
}

/** True if the receiver gets a user's alert in place of this one, or may be about to. */
export const givesWay = (alert: Told, name: string, state: SendState): boolean =>
  replacedAt(alert, name, state) !== undefined || awaitedAt(alert, name, state)?.replaces === true;
