// Decides who is told of which alert, and when. The answers follow from the state of the control group and the time alone, so a new leader
// gives the same ones.
//
// stages.ts says whether an alert reaches a receiver. This file says on which occasions.
//
// Invariants
//   1. An acknowledgement stops escalations and reminders, but not the end.
//   2. A receiver that knows of an alert is told of its end, whatever has changed meanwhile. In an outage, the end waits
//      until visitors are served.
//   3. Alertmanager holds back and repeats by its own rules. So it gets the alerts of offline hosts, and no reminders.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { isCritical } from '../../base/severity.ts';
import { type AgreedAlert, alertKey, awaitingEnd, type Delivery } from '../alert-log.ts';
import { formerTargetOf } from '../receivers/former-keys.ts';
import { type AtReceiver, atReceiver } from './at-receiver/at-receiver.ts';
import { worseningIn } from './at-receiver/worse.ts';
import { cached } from '../../base/cached.ts';
import { namedWith, needsUpdate } from './at-receiver/named.ts';
import type { Routable, RoutingState, SendState } from './at-receiver/state.ts';
import { createInhibitor } from '../inhibitions/inhibitor.ts';
import { type Naming, REFUSED_IN_PART } from '../inhibitions/naming.ts';
import { createDuty } from '../on-call/duty.ts';
import { kindOf } from '../receivers/all.ts';
import { isInEffect, selectionOf, silencer } from './silence.ts';
import { escalation, type Stage, STAGES, type StageState } from './stages.ts';
import type { Timed } from './stand-ins.ts';
import type { Receiver } from '../receivers/receiver.ts';

export interface DispatchState extends RoutingState {
  /** Returns the alerts that these would hold back if they fired. Only the leader knows them (inhibitions/prospects.ts). */
  readonly foresee?: (dispatch: Dispatch, causes: readonly Timed[]) => Timed[];
  /** Returns the title of a check. */
  readonly titleOf?: (check: string) => string | undefined;
}

export interface Due {
  readonly alert: AgreedAlert;
  /** `again` is only for Alertmanager, and `acknowledged` and `reopened` only for PagerDuty. An `update` names further alerts that are held back. */
  readonly occasion:
    | 'fired'
    | 'escalation'
    | 'ended'
    | 'reminder'
    | 'update'
    | 'worse'
    | 'acknowledged'
    | 'reopened'
    | 'again';
}

export interface Dispatch extends StageState, Pick<DispatchState, 'titleOf'> {
  /** The state with the trees that this receiver sees. Without a name, it sees all alerts. */
  stateAt(name?: string): SendState;
  at(alert: Routable, name: string): AtReceiver;
  /** The alerts whose acknowledgement must end, because they have got worse since. */
  worsened(): AgreedAlert[];
  /** The first stage that stops the alert; undefined if the receiver must get it. */
  stageOf(alert: Routable, name: string): Stage | undefined;
  /** What a message about the alert tells this receiver of those that it holds back. */
  namingOf(alert: AgreedAlert, name: string): Naming;
  /** The receivers that must know of a firing alert, even if it ends now. */
  receiversOf(alert: Routable): string[];
  /** The receivers that will get the alert unless somebody acknowledges it. */
  escalationsOf(alert: AgreedAlert): { readonly receiver: string; readonly atMs: Millis }[];
  /** @param endedSince older ends are given up. */
  dueFor(name: string, endedSince: Millis): Due[];
  /** The alerts that an Alertmanager knows, and must hear again: it forgets them otherwise. */
  knownTo(name: string): Due[];
}

const { resendEndsMs, reminderSlack, refusedRetryMs, inhibitions } = limits.alerts;

function statesOf(state: SendState): Dispatch['stateAt'] {
  const states = new Map<string | undefined, SendState>();
  return (name) =>
    cached(states, name, () => {
      const chooses = (alert: AgreedAlert): boolean => name === undefined || state.duty.chooses(alert, name);
      return { ...state, inhibitor: state.inhibitor.joinedFor({ name, chooses }) };
    });
}

export function createDispatch(state: DispatchState): Dispatch {
  const { alerts, rules, receivers, now } = state;
  const isSilenced = silencer([...state.silences.values()], now);
  const duty = createDuty(receivers, (rule) => rules.get(rule), now);
  const inhibitor = createInhibitor(state, isSilenced, duty.hasReceiver);

  const stateAt = statesOf({ ...state, isSilenced, duty, inhibitor });
  const { isWorse, isWorsened, worsened } = worseningIn(state, stateAt);

  function stageOf(alert: Routable, name: string): Stage | undefined {
    const at = atReceiver(alert, name, stateAt(name));
    return STAGES.find((stage) => stage.stops(alert, at, dispatch));
  }

  /** @param share the part of `repeat` that must have passed for a reminder. */
  function occasionOf(alert: AgreedAlert, name: string, receiver: Receiver, share: number): Due['occasion'] | null {
    if (!alert.notified.includes(name) && stageOf(alert, name) !== undefined) return null;
    const { afterMs, repeatMs } = duty.timingOf(alert, name);
    const last = deliveryOf(alert, name);
    const passes = (): boolean => stageOf(alert, name) === undefined;
    if (!isDealtWith(alert, name, receiver, state)) {
      if (!passes()) return null;
      return afterMs > 0 && !alert.deliveries.includes(last) ? 'escalation' : 'fired';
    }
    if (kindOf(receiver).managesAlerts) return null;
    // The undo of the acknowledgement is recorded first. Otherwise PagerDuty would page for both.
    if (isWorse(alert, name, last.atMs) && !dispatch.at(alert, name).held) return isWorsened(alert) ? null : 'worse';
    if (mustReopen(alert, receiver, last.atMs) && passes()) return 'reopened';
    if (needsUpdate(alert, last, stateAt(name))) return 'update';
    if (alert.acknowledged !== null)
      return kindOf(receiver).opensIncidents && last.atMs < alert.acknowledged.atMs ? 'acknowledged' : null;
    const isRepeated = repeatMs > 0 && now - last.atMs >= share * repeatMs;
    return (isRepeated || duty.isBackSince(alert, name, last.atMs)) && passes() ? 'reminder' : null;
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
    inhibitor,
    duty,
    stateAt,
    worsened,
    at: (alert, name) => atReceiver(alert, name, stateAt(name)),
    stageOf,
    silencesOf: (alert) =>
      new Map([...state.silences].filter(([, one]) => isInEffect(one, now) && selectionOf(one)(alert))),
    namingOf: (alert, name) =>
      namedWith(alert, deliveryOf(alert, name), stateAt(name), (causes) => state.foresee?.(dispatch, causes) ?? []),
    receiversOf: (alert) =>
      [...receivers.keys()].filter((name) => {
        const at = atReceiver(alert, name, stateAt(name));
        return STAGES.every(
          ({ stops, onlyDelays }) => !stops(alert, at, dispatch) || onlyDelays?.(alert, at, dispatch),
        );
      }),
    escalationsOf: (alert) =>
      [...receivers.keys()].flatMap((name) => {
        const isAhead = duty.timingOf(alert, name).afterMs > 0 && !alert.notified.includes(name);
        const atMs = isAhead ? escalation.until?.(alert, dispatch.at(alert, name), dispatch) : undefined;
        if (atMs === undefined || (stageOf(alert, name) ?? escalation) !== escalation) return [];
        return duty.escalationAt(alert, name, atMs);
      }),
    dueFor(name, endedSince) {
      const receiver = receivers.get(name);
      if (receiver === undefined) return [];
      const { managesAlerts, opensIncidents } = kindOf(receiver);
      const ended = alerts.past
        .filter((alert) => awaitingEnd(alert).includes(name) && duty.isEndDue(alert, name, endedSince))
        .filter((alert) => managesAlerts || !isEndWaiting(alert, name, dispatch))
        .filter(
          (alert) =>
            managesAlerts || opensIncidents || !(rules.get(alert.rule)?.isPast && alert.notified.includes(name)),
        );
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

/** True while visitors still suffer from the outage of an alert that has ended, or another of its alerts is about to end, too. */
export function isEndWaiting(ended: AgreedAlert, name: string, { inhibitor, duty, now }: StageState): boolean {
  const { keeping, of, lastHarmOf } = inhibitor.outages;
  if (!ended.notified.includes(name)) return false;
  if (keeping(ended).some((harm) => duty.chooses(harm, name))) return true;
  const isEnding = (other: AgreedAlert): boolean => other.state === 'recovering' && other.notified.includes(name);
  const isRecent = Math.abs(now - (lastHarmOf(ended) ?? ended).sinceMs) < inhibitions.lagMs;
  return isRecent && of(ended).some(({ members }) => members.some(isEnding));
}

/** PagerDuty has no event that undoes an acknowledgement. Only a new incident pages again. */
function mustReopen({ state, acknowledged, unacknowledged }: AgreedAlert, receiver: Receiver, toldMs: Millis): boolean {
  const isUndone = state === 'firing' && acknowledged === null && toldMs < (unacknowledged?.atMs ?? 0);
  return isUndone && kindOf(receiver).opensIncidents === true && receiver.alertmanager === undefined;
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
function isDealtWith(alert: AgreedAlert, name: string, receiver: Receiver, { versionOf, now }: RoutingState): boolean {
  const delivery = deliveryOf(alert, name);
  const { refusedVersion, atMs, named } = delivery;
  if (!alert.notified.includes(name) || ![0, versionOf(name)].includes(refusedVersion)) return false;
  const isLost = refusedVersion !== 0 && isCritical(alert) && !named?.includes(REFUSED_IN_PART);
  if (isLost && Math.abs(now - atMs) >= refusedRetryMs) return false;
  return formerTargetOf(delivery, receiver) === undefined;
}

/** The last message about an alert to a receiver. If none is recorded, the time at which the alert fired stands in for it. */
export const deliveryOf = ({ deliveries, firedMs }: AgreedAlert, name: string): Delivery =>
  deliveries.find(({ receiver }) => receiver === name) ?? { receiver: name, atMs: firedMs, refusedVersion: 0 };
