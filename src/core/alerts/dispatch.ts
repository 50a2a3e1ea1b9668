// Decides who is told of which alert, and when. The answers follow from the state of the control group and the time alone, so a new leader
// gives the same ones.
//
//   firing ─▶ not silenced ─▶ not held back ─▶ the rule's `to` and the receiver's `match` fit ─▶ `after` has passed ─▶ told
//
// Invariants
//   1. An acknowledgement stops escalations and reminders. It does not stop the first message to a receiver without `after`, nor the end.
//   2. A receiver that knows of an alert is told of its end, whatever has changed meanwhile.
//   3. Alertmanager holds back and repeats by its own rules. So it gets the alerts of offline hosts, and no reminders.
//   4. Each receiver for which an alert is due soon gets it, or a message that names it (inhibitions/audience.ts). The exception is a
//      built-in alert for which a user's alert stands in (stand-ins.ts).
//   5. An alert of Prometheus's rules ends when its host dies, because its series do. Only Alertmanager hears of that before the host is back.
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { OUTAGE_RULE } from '../upkeep/rules.ts';
import { type AgreedAlert, alertKey, awaitingEnd, type Delivery } from './alert-log.ts';
import { formerTargetOf } from './former-keys.ts';
import { createHeldEnds, type HeldEnds } from './held-ends.ts';
import { type Audience, createAudience, isPartOfRoot } from './inhibitions/audience.ts';
import { createInhibitor, type Inhibitor, type InhibitorState } from './inhibitions/inhibitor.ts';
import type { Naming } from './inhibitions/naming.ts';
import { createDuty, type Duty, type Handled } from './on-call/duty.ts';
import type { Receiver } from './receiver.ts';
import { routeOf } from './routing.ts';
import type { Selectable } from './selection.ts';
import { type Silence, silencer } from './silence.ts';
import type { StandIns, Timed } from './stand-ins.ts';

export interface DispatchState extends InhibitorState {
  readonly receivers: ReadonlyMap<string, Receiver>;
  readonly silences: ReadonlyMap<string, Silence>;
  /** The version of a stored receiver. */
  readonly versionOf: (receiver: string) => number;
  /** Returns the alerts that these would hold back if they fired. Only the leader knows them (inhibitions/prospects.ts). */
  readonly foresee?: (dispatch: Dispatch, causes: readonly Timed[]) => Timed[];
}

export interface Due {
  readonly alert: AgreedAlert;
  /** `again` is only for Alertmanager, and `acknowledged` and `reopened` only for PagerDuty. An `update` names further alerts that are held back. */
  readonly occasion: 'fired' | 'escalation' | 'ended' | 'reminder' | 'update' | 'acknowledged' | 'reopened' | 'again';
}

export interface Dispatch
  extends DispatchState,
    Omit<HeldEnds, 'isEndHeld'>,
    Pick<StandIns, 'waitsUntil'>,
    Pick<Audience, 'isOwed'>,
    Pick<Inhibitor, 'table'> {
  readonly standIns: Pick<StandIns, 'of'>;
  readonly duty: Duty;
  isSilenced(alert: Selectable): boolean;
  /** The alert because of which this one is not sent. */
  heldBy(alert: Timed): AgreedAlert | undefined;
  /** True if it is held back as a part of its cause's outage. Then it has no time for `after` of its own. */
  isPartOfCause(alert: Timed): boolean;
  /** What a message about the alert tells this receiver of those that it holds back. */
  namingOf(alert: AgreedAlert, name: string): Naming;
  /** The receivers that must know of a firing alert now. */
  receiversOf(alert: Routable): string[];
  /** The receivers that will get the alert unless somebody acknowledges it. */
  escalationsOf(alert: AgreedAlert): { readonly receiver: string; readonly atMs: Millis }[];
  /** @param endedSince older ends are given up. */
  dueFor(name: string, endedSince: Millis): Due[];
  /** The alerts that an Alertmanager knows, and must hear again: it forgets them otherwise. */
  knownTo(name: string): Due[];
}

type Routable = Timed & Handled & Pick<AgreedAlert, 'raisedMs'>;

const { resendEndsMs, reminderSlack } = limits.alerts;

export function createDispatch(state: DispatchState): Dispatch {
  const { alerts, rules, receivers, now } = state;
  const isSilenced = silencer([...state.silences.values()], now);
  const inhibitor = createInhibitor(state, isSilenced);
  const { isAboutOffline, offlineAlertOf, isEndHeld } = createHeldEnds(alerts, rules, now);
  const duty = createDuty(receivers, (rule) => rules.get(rule), now);
  const fits = (alert: Selectable, name: string): boolean => duty.waysOf(alert, name).length > 0;
  const audience = createAudience({ inhibitor, alerts, rules, receivers, fits, isDue, isSilenced, now });

  function isDue(alert: Routable, name: string): boolean {
    const { afterMs } = duty.timingOf(alert, name) ?? routeOf(receivers.get(name) ?? {});
    const raisedMs = alert.raisedMs || (isPartOfCause(inhibitor, alert) ? alert.firedMs : now);
    const isTime = afterMs === 0 || (alert.acknowledged === null && now >= raisedMs + afterMs);
    return isTime && !duty.isTakenBefore(alert, name);
  }

  /** @param counts tests the alert, or the held one for which the receiver would get it. */
  function isChosen(alert: Routable, name: string, receiver: Receiver, counts = (_: Routable) => true): boolean {
    if (audience.givesWay(alert, name)) return false;
    const isOwn = fits(alert, name) && counts(alert);
    if (receiver.kind === 'alertmanager') return isOwn;
    if (inhibitor.holdOf(alert) !== undefined) return isOwn && audience.isLeftOut(alert, name);
    return isOwn || audience.speaksFor(alert, name, counts);
  }

  const mustKnow = (alert: Routable, name: string, receiver: Receiver): boolean =>
    isChosen(alert, name, receiver, (each) => isDue(each, name));

  /** @param share the part of `repeat` that must have passed for a reminder. */
  function occasionOf(alert: AgreedAlert, name: string, receiver: Receiver, share: number): Due['occasion'] | null {
    const { afterMs, repeatMs } = duty.timingOf(alert, name) ?? routeOf(receiver);
    const { kind } = receiver;
    const { atMs } = deliveryOf(alert, name);
    const knows = isDealtWith(alert, name, receiver, state.versionOf(name));
    if (knows && mustReopen(alert, receiver, atMs) && !isSilenced(alert) && mustKnow(alert, name, receiver))
      return 'reopened';
    if (knows && kind !== 'alertmanager' && audience.needsUpdate(alert, deliveryOf(alert, name))) return 'update';
    if (knows && alert.acknowledged !== null)
      return kind === 'pagerduty' && atMs < alert.acknowledged.atMs ? 'acknowledged' : null;
    const isRepeated = repeatMs > 0 && now - atMs >= share * repeatMs;
    if (knows && (kind === 'alertmanager' || !(isRepeated || duty.isBackSince(alert, name, atMs)))) return null;
    if (alert.state !== 'firing' || isSilenced(alert) || (kind !== 'alertmanager' && isAwaiting(state, alert)))
      return null;
    // A further series has failed, or the receiver has changed. An acknowledgement was not about that one.
    if (!knows && alert.deliveries.some((each) => each.receiver === name))
      return isChosen(alert, name, receiver) && !duty.isTakenBefore(alert, name) ? 'fired' : null;
    if (!mustKnow(alert, name, receiver)) return null;
    return knows ? 'reminder' : afterMs > 0 ? 'escalation' : 'fired';
  }

  function firingFor(name: string, receiver: Receiver, share: number): Due[] {
    const due: Due[] = [];
    for (const alert of alerts.active.values()) {
      const occasion = occasionOf(alert, name, receiver, share);
      if (occasion !== null) due.push({ alert, occasion });
    }
    return due;
  }

  const dispatch: Dispatch = {
    ...state,
    isSilenced,
    standIns: inhibitor.standIns,
    table: inhibitor.table,
    duty,
    isAboutOffline,
    offlineAlertOf,
    waitsUntil: inhibitor.standIns.waitsUntil,
    heldBy: (alert) => inhibitor.holdOf(alert)?.cause,
    isPartOfCause: (alert) => isPartOfCause(inhibitor, alert),
    isOwed: audience.isOwed,
    namingOf: (alert, name) =>
      audience.namingOf(alert, deliveryOf(alert, name), (causes) => state.foresee?.(dispatch, causes) ?? []),
    receiversOf: (alert) => [...receivers].flatMap(([name, receiver]) => (mustKnow(alert, name, receiver) ? name : [])),
    escalationsOf(alert) {
      if (alert.state !== 'firing' || alert.acknowledged !== null || alert.raisedMs === 0) return [];
      return [...receivers].flatMap(([name, receiver]) => {
        const { afterMs } = duty.timingOf(alert, name) ?? routeOf(receiver);
        const isAhead = afterMs > 0 && !alert.notified.includes(name) && isChosen(alert, name, receiver);
        return isAhead ? duty.escalationAt(alert, name, alert.raisedMs + afterMs) : [];
      });
    },
    dueFor(name, endedSince) {
      const receiver = receivers.get(name);
      if (receiver === undefined) return [];
      const ended = alerts.past
        .filter((alert) => awaitingEnd(alert).includes(name) && duty.isEndDue(alert, name, endedSince))
        .filter((alert) => receiver.kind === 'alertmanager' || !(isEndHeld(alert) || isNoNews(alert, name, receiver)));
      const firing = firingFor(name, receiver, 1);
      // Reminders that are nearly due go along, so that alerts that fired at different times share their messages.
      const hasReminder = firing.some(({ occasion }) => occasion === 'reminder');
      return [
        ...ended.map((alert): Due => ({ alert, occasion: 'ended' })),
        ...(hasReminder ? firingFor(name, receiver, 1 - reminderSlack) : firing),
      ];
    },
    knownTo: (name) => knownTo(state, name),
  };
  return dispatch;
}

/** PagerDuty has no event that undoes an acknowledgement. Only a new incident pages again. */
function mustReopen({ state, acknowledged, unacknowledged }: AgreedAlert, receiver: Receiver, toldMs: Millis): boolean {
  const isUndone = state === 'firing' && acknowledged === null && toldMs < (unacknowledged?.atMs ?? 0);
  return isUndone && receiver.kind === 'pagerduty' && receiver.alertmanager === undefined;
}

/** The alert about an outage of the brokers begins when that is over. Its end only closes an incident. */
const isNoNews = ({ rule, notified }: AgreedAlert, name: string, { kind }: Receiver): boolean =>
  rule === OUTAGE_RULE && notified.includes(name) && kind !== 'pagerduty';

/** The record of a wait is a round behind the alert for which it waits. */
const isAwaiting = ({ alerts }: DispatchState, { ties }: AgreedAlert): boolean =>
  Boolean(ties?.awaits) && !alerts.active.get(ties?.awaits ?? '')?.firedMs;

function isPartOfCause({ holdOf }: Inhibitor, alert: Timed): boolean {
  const hold = holdOf(alert);
  return hold !== undefined && isPartOfRoot(alert, hold);
}

function knownTo({ alerts, now }: DispatchState, name: string): Due[] {
  // Alertmanager tells alerts apart by their labels alone. An old end would end the alert that has followed it.
  const ended = alerts.past.filter(
    (alert) =>
      now - alert.sinceMs < resendEndsMs &&
      alert.notifiedOfEnd.includes(name) &&
      !alerts.active.get(alertKey(alert))?.firedMs,
  );
  const active = [...alerts.active.values()].filter(({ notified }) => notified.includes(name));
  return [...ended, ...active].map((alert) => ({ alert, occasion: 'again' }));
}

/** False again after somebody has repaired a receiver that refused the alert, or has given it another key. */
function isDealtWith(alert: AgreedAlert, name: string, receiver: Receiver, version: number): boolean {
  const delivery = deliveryOf(alert, name);
  if (!alert.notified.includes(name) || ![0, version].includes(delivery.refusedVersion)) return false;
  return formerTargetOf(delivery, receiver) === undefined;
}

/** The last message about an alert to a receiver. Release 0.1.0 did not record it. */
export const deliveryOf = ({ deliveries, firedMs }: AgreedAlert, name: string): Delivery =>
  deliveries.find(({ receiver }) => receiver === name) ?? { receiver: name, atMs: firedMs, refusedVersion: 0 };
