// Decides who is told of which alert, and when. The answers follow from the state of the control group and the time alone, so a new leader
// gives the same ones.
//
//   firing ─▶ not silenced ─▶ its host is not offline ─▶ the rule's `to` and the receiver's `match` fit ─▶ `after` has passed ─▶ told
//
// Invariants
//   1. An acknowledgement stops escalations and reminders. It does not stop the first message to a receiver without `after`, nor the end.
//   2. A receiver that knows of an alert is told of its end, whatever has changed meanwhile.
//   3. Alertmanager holds back and repeats by its own rules. So it gets the alerts of offline hosts, and no reminders.
//   4. An offline host hides no page. The alert about it also goes to the receivers of those alerts that it holds back and that are at least
//      as urgent. If no receiver chooses it, it goes to the receivers of all that it holds back.
//   5. An alert of Prometheus's rules ends when its host dies, because its series do. Only Alertmanager hears of that before the host is back.
//   6. A user's alert about a failed scrape is never held back. The built-in one gives way to it (stand-ins.ts).
import { cached } from '../cached.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { type AgreedAlert, alertKey, type AlertLog, awaitingEnd, type Delivery } from './alert-log.ts';
import { formerTargetOf } from './former-keys.ts';
import { createHolding, type Holding } from './holding.ts';
import { createDuty, type Duty, type Handled } from './on-call/duty.ts';
import { URGENCIES, urgencyOf } from './severity.ts';
import type { Receiver } from './receiver.ts';
import { routeOf } from './routing.ts';
import type { Rule } from './rule.ts';
import type { Selectable } from './selection.ts';
import { type Silence, silencer } from './silence.ts';
import { createStandIns, type StandIns, type Timed } from './stand-ins.ts';

export interface DispatchState {
  readonly alerts: Pick<AlertLog, 'active' | 'past'>;
  readonly rules: ReadonlyMap<string, Rule>;
  readonly receivers: ReadonlyMap<string, Receiver>;
  readonly silences: ReadonlyMap<string, Silence>;
  /** The version of a stored receiver. */
  readonly versionOf: (receiver: string) => number;
  readonly now: Millis;
}

export interface Due {
  readonly alert: AgreedAlert;
  /** `again` is only for Alertmanager, and `acknowledged` only for PagerDuty. */
  readonly occasion: 'fired' | 'escalation' | 'ended' | 'reminder' | 'acknowledged' | 'again';
}

export interface Dispatch extends DispatchState, Omit<Holding, 'isEndHeld'>, Pick<StandIns, 'waitsUntil'> {
  readonly standIns: Pick<StandIns, 'of'>;
  readonly duty: Duty;
  isSilenced(alert: Selectable): boolean;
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

const rankOf = (alert: Selectable): number => URGENCIES.indexOf(urgencyOf(alert));

export function createDispatch(state: DispatchState): Dispatch {
  const { alerts, rules, receivers, now } = state;
  const isSilenced = silencer([...state.silences.values()], now);
  const standIns = createStandIns(alerts, rules, now);
  const { isAboutOffline, offlineAlertOf, heldBy, isEndHeld } = createHolding(alerts, rules, standIns, now);

  const held = new Map<string, AgreedAlert[]>();
  for (const alert of alerts.active.values())
    if (alert.state === 'firing' && heldBy(alert) !== undefined && !isSilenced(alert))
      cached(held, alert.host, () => []).push(alert);

  const duty = createDuty(receivers, (rule) => rules.get(rule), now);
  const fits = (alert: Selectable, name: string): boolean => duty.waysOf(alert, name).length > 0;

  function isChosen(alert: Routable, name: string, receiver: Receiver): boolean {
    const isRouted = (other: Selectable) => fits(other, name);
    if (!alert.notified.includes(name) && standIns.givesWay(alert, name, isRouted)) return false;
    if (receiver.kind === 'alertmanager') return fits(alert, name);
    if (!isAboutOffline(alert)) return heldBy(alert) === undefined && fits(alert, name);
    if (fits(alert, name)) return true;
    const missed = (held.get(alert.host) ?? []).filter((other) => !other.notified.includes(name) && fits(other, name));
    if (missed.some((other) => rankOf(other) >= rankOf(alert))) return true;
    return missed.length > 0 && ![...receivers.keys()].some((each) => fits(alert, each));
  }

  function mustKnow(alert: Routable, name: string, receiver: Receiver): boolean {
    const { afterMs } = duty.timingOf(alert, name) ?? routeOf(receiver);
    const isTime = afterMs === 0 || (alert.acknowledged === null && now >= (alert.raisedMs || now) + afterMs);
    return isTime && isChosen(alert, name, receiver) && !duty.isTakenBefore(alert, name);
  }

  /** @param share the part of `repeat` that must have passed for a reminder. */
  function occasionOf(alert: AgreedAlert, name: string, receiver: Receiver, share: number): Due['occasion'] | null {
    const { afterMs, repeatMs } = duty.timingOf(alert, name) ?? routeOf(receiver);
    const { kind } = receiver;
    const { atMs } = deliveryOf(alert, name);
    const knows = isDealtWith(alert, name, receiver, state.versionOf(name));
    if (knows && alert.acknowledged !== null)
      return kind === 'pagerduty' && atMs < alert.acknowledged.atMs ? 'acknowledged' : null;
    const isRepeated = repeatMs > 0 && now - atMs >= share * repeatMs;
    if (knows && (kind === 'alertmanager' || !(isRepeated || duty.isBackSince(alert, name, atMs)))) return null;
    if (alert.state !== 'firing' || isSilenced(alert)) return null;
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

  return {
    ...state,
    ...{ isSilenced, standIns },
    duty,
    isAboutOffline,
    offlineAlertOf,
    waitsUntil: standIns.waitsUntil,
    heldBy,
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
        .filter((alert) => receiver.kind === 'alertmanager' || !isEndHeld(alert));
      const firing = firingFor(name, receiver, 1);
      // Reminders that are nearly due go along, so that alerts that fired at different times share their messages.
      const hasReminder = firing.some(({ occasion }) => occasion === 'reminder');
      return [
        ...ended.map((alert): Due => ({ alert, occasion: 'ended' })),
        ...(hasReminder ? firingFor(name, receiver, 1 - reminderSlack) : firing),
      ];
    },
    knownTo(name) {
      // Alertmanager tells alerts apart by their labels alone. An old end would end the alert that has followed it.
      const ended = alerts.past.filter(
        (alert) =>
          now - alert.sinceMs < resendEndsMs &&
          alert.notifiedOfEnd.includes(name) &&
          !alerts.active.get(alertKey(alert))?.firedMs,
      );
      const active = [...alerts.active.values()].filter(({ notified }) => notified.includes(name));
      return [...ended, ...active].map((alert) => ({ alert, occasion: 'again' }));
    },
  };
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
