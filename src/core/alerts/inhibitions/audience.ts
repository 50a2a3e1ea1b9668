// Decides what the trees of held alerts (inhibitor.ts) mean for each receiver.
//
// Invariants
//   1. A cause goes to everybody who would have got one of the alerts that it holds back. Only an offline host spares the receivers of its
//      less urgent alerts, if somebody else is told of it.
//   2. Its message names them. If one fires later that no message has named, the cause is sent again after a while. If
//      either ends before that, the next message about the cause names the alert, at the latest that about its end.
//   3. A receiver that does not choose the cause learns only of its own alerts.
//   4. The integrations of alertmanager.yml get a source of its `inhibit_rules` only where the routes send it, as in Alertmanager.
//   5. A receiver gets a held alert itself if no message of the cause has named it there, and none is going to: the cause is acknowledged,
//      silenced, or on a route that is muted or slow.
import { cached } from '../../cached.ts';
import type { Millis } from '../../ids.ts';
import { limits } from '../../limits.ts';
import { type AgreedAlert, alertId, alertKey, type AlertLog, type Delivery } from '../alert-log.ts';
import { isMuted } from '../alertmanager/route-tree.ts';
import { keepsUp, routesTo } from '../alertmanager/routed.ts';
import type { Routing } from '../routing.ts';
import type { Rule } from '../rule.ts';
import type { Selectable } from '../selection.ts';
import { rankOf } from '../severity.ts';
import type { Timed } from '../stand-ins.ts';
import { isSameOutage } from './built-in.ts';
import type { Hold, Inhibitor } from './inhibitor.ts';
import { type Naming, namingOf } from './naming.ts';
import { unheardBy } from './unheard.ts';

type Told = Timed & Pick<AgreedAlert, 'notified'>;

export interface Audience {
  /** True if the receiver gets a user's alert in place of this one, or may be about to. */
  givesWay(alert: Told, name: string): boolean;
  /** True if the alert is held back, and the receiver must get it all the same if it chooses it (invariant 5). */
  isLeftOut(alert: Told, name: string): boolean;
  /** True if the alert is held back, and the receiver has yet to learn of it. */
  isOwed(alert: Told, name: string): boolean;
  /** True if the cause holds back an alert that the receiver would have got, and that passes the test. */
  speaksFor(cause: Timed, name: string, test: (alert: AgreedAlert) => boolean): boolean;
  /** @param last the last message about the cause to a receiver. */
  needsUpdate(cause: AgreedAlert, last: Delivery): boolean;
  namingOf(cause: AgreedAlert, last: Delivery, foresee: (causes: readonly Timed[]) => Timed[]): Naming;
}

export interface AudienceState {
  readonly inhibitor: Inhibitor;
  readonly alerts: Pick<AlertLog, 'active' | 'past'>;
  readonly rules: ReadonlyMap<string, Rule>;
  readonly receivers: ReadonlyMap<string, Pick<Routing, 'alertmanager' | 'routed'>>;
  /** True if the receiver chooses the alert. */
  readonly fits: (alert: Selectable, name: string) => boolean;
  /** True if the receiver's `after` and its shift let it get the alert now. */
  readonly isDue: (alert: AgreedAlert, name: string) => boolean;
  readonly isSilenced: (alert: Selectable) => boolean;
  readonly now: Millis;
}

const { updateMs } = limits.alerts.inhibitions;

/** True if a built-in row holds the alert under one about the same host. The two are one outage, with one acknowledgement. */
export function isPartOfRoot({ host, ties }: Timed, { row, root }: Hold): boolean {
  return 'shown' in row && root.host !== '' && (host || ties?.host) === root.host;
}

/** Answers invariant 5. */
function createReach({ inhibitor, receivers, fits, isDue, now }: AudienceState) {
  const { standIns, holdOf, isNamed } = inhibitor;

  const givesWay = (alert: Told, name: string): boolean =>
    !alert.notified.includes(name) && standIns.givesWay(alert, name, (other) => fits(other, name));

  /** Another row may have taken the alert first, so this asks the file's rows themselves. */
  const isInhibitedFor = (alert: Timed, name: string): boolean =>
    receivers.get(name)?.alertmanager !== undefined && inhibitor.isInhibitedByFile(alert);

  function isOpen(alert: Selectable, name: string): boolean {
    if (!fits(alert, name)) return false;
    const { routed, alertmanager } = receivers.get(name) ?? {};
    return !routed || !alertmanager || routesTo(routed, alertmanager.receiver, alert).some((one) => !isMuted(one, now));
  }

  const hasReceiver = (alert: Selectable): boolean => [...receivers.keys()].some((name) => isOpen(alert, name));

  function isSpared(alert: Timed): boolean {
    const hold = holdOf(alert);
    return (
      hold?.row.isOwnHost === true && rankOf(alert.severity) > rankOf(hold.cause.severity) && hasReceiver(hold.root)
    );
  }

  function isOwed(alert: Told, name: string): boolean {
    const hold = holdOf(alert);
    if (hold === undefined || isInhibitedFor(alert, name) || isSpared(alert)) return false;
    const hasNamed = (sender: AgreedAlert): boolean =>
      sender.deliveries.some((delivery) => delivery.receiver === name && isNamed(alert, sender, delivery));
    return ![hold.root, ...standIns.of(hold.root)].some(hasNamed);
  }

  /** True if the receiver gets a message about the sender that names the alert. */
  function reaches(sender: AgreedAlert, alert: Timed, name: string): boolean {
    const { routed, alertmanager } = receivers.get(name) ?? {};
    if (routed && alertmanager && !keepsUp(routed, alertmanager.receiver, sender, alert, now)) return false;
    if (sender.acknowledged === null || sender.notified.includes(name)) return true;
    return fits(sender, name) && isDue(sender, name);
  }

  function isLeftOut(alert: Told, name: string): boolean {
    const hold = holdOf(alert);
    if (hold === undefined) return false;
    const { root, row } = hold;
    // The wait for such a root is short. An offline host gives no news for a reminder.
    if (root.state === 'pending' || root.state === 'ended') return false;
    if (row.isOwnHost && alert.notified.includes(name)) return false;
    const isTakenWithRoot =
      isPartOfRoot(alert, hold) && alert.beganMs <= (root.acknowledged?.atMs ?? 0) && fits(root, name);
    if (isTakenWithRoot && root.deliveries.some((delivery) => isNamed(alert, root, delivery))) return false;
    const senders = givesWay(root, name) ? standIns.of(root).filter((other) => fits(other, name)) : [root];
    const isComing = senders.length === 0 || senders.some((sender) => reaches(sender, alert, name));
    return (!isComing || inhibitor.isMute(root)) && isOwed(alert, name);
  }

  return { givesWay, isInhibitedFor, isOpen, hasReceiver, isSpared, isOwed, isLeftOut, reaches };
}

export function createAudience(state: AudienceState): Audience {
  const { inhibitor, rules, fits, isSilenced, now } = state;
  const { holdOf, heldUnder, replacedBy, isNamed } = inhibitor;
  const { givesWay, isInhibitedFor, isOpen, hasReceiver, isSpared, isOwed, isLeftOut, reaches } = createReach(state);
  const isLoud = (alert: AgreedAlert): boolean => alert.state === 'firing' && !isSilenced(alert);

  const wouldGet = (alert: AgreedAlert, name: string): boolean =>
    !alert.notified.includes(name) &&
    isLoud(alert) &&
    isOpen(alert, name) &&
    !givesWay(alert, name) &&
    !isLeftOut(alert, name);

  /** The alerts that this receiver does not get because of the cause. A stand-in takes over the tree of the alert that it replaces. */
  function hiddenBy(cause: AgreedAlert, name: string): AgreedAlert[] {
    const all = new Set([cause]);
    for (const each of all) {
      const replaced = replacedBy(each).filter(({ notified }) => !notified.includes(name) && fits(each, name));
      for (const alert of [...heldUnder(each), ...replaced]) all.add(alert);
    }
    return [...all].slice(1);
  }

  const isFor = (cause: Timed, name: string) => (alert: Selectable) => fits(cause, name) || fits(alert, name);
  const unheard = new Map<string, ReturnType<typeof unheardBy>>();

  /** The alerts that no message has named, and that have left the tree of the cause by their end or its own. */
  function missedUnder(cause: AgreedAlert, last: Delivery): AgreedAlert[] {
    const { receiver: name } = last;
    if (inhibitor.table(cause).source.length === 0) return [];
    const all = cached(unheard, name, () => unheardBy(name, state.alerts, inhibitor.table)).get(alertId(cause)) ?? [];
    // The alert of a deleted rule fits no receiver.
    const showsAll = fits(cause, name) || !rules.has(cause.rule);
    return all.filter(
      (alert) =>
        (alert.state === 'ended' || holdOf(alert)?.root === cause) &&
        (fits(alert, name) || (showsAll && alert.deliveries.length === 0)) &&
        !isSilenced(alert) &&
        !(cause.deliveries.includes(last) && isNamed(alert, cause, last)),
    );
  }

  return {
    givesWay,
    isLeftOut,
    isOwed,
    speaksFor: (cause, name, test) =>
      heldUnder(cause).some(
        (alert) =>
          wouldGet(alert, name) &&
          !isInhibitedFor(alert, name) &&
          !isSpared(alert) &&
          test(alert) &&
          reaches(holdOf(alert)?.root ?? alert, alert, name),
      ),
    needsUpdate(cause, last) {
      const { receiver: name } = last;
      const hidesSome = heldUnder(cause).length + replacedBy(cause).length > 0;
      if (!hidesSome || Math.abs(now - last.atMs) < updateMs || !isLoud(cause) || holdOf(cause) !== undefined)
        return false;
      const isUntold = (alert: AgreedAlert): boolean =>
        isLoud(alert) &&
        alert.notified.length === 0 &&
        (isSpared(alert) || isInhibitedFor(alert, name)) &&
        hasReceiver(alert) &&
        !cause.deliveries.some((delivery) => isNamed(alert, cause, delivery));
      const isMissing = (alert: AgreedAlert): boolean =>
        Math.abs(now - alert.sinceMs) >= updateMs &&
        holdOf(alert) !== undefined &&
        !isNamed(alert, cause, last) &&
        (wouldGet(alert, name) || (fits(cause, name) && isUntold(alert)));
      return hiddenBy(cause, name).some(isMissing);
    },
    namingOf(cause, last, foresee) {
      // An alert that comes and goes is named once.
      const missed = new Map(missedUnder(cause, last).map((alert) => [alertKey(alert), alert]));
      if (cause.state === 'ended') return { held: [...missed.values()], foreseen: [], marks: [] };
      const isShown = isFor(cause, last.receiver);
      const hidden = hiddenBy(cause, last.receiver);
      // An alert that is only replaced says the same as the cause.
      const isHeld = (alert: AgreedAlert) =>
        holdOf(alert) !== undefined && (alert.state === 'pending' || isLoud(alert));
      const held = hidden.filter((alert) => isHeld(alert) && isShown(alert));
      const mayHold = hidden.length + inhibitor.table(cause).source.length > 0;
      const prospects = mayHold ? foresee([cause, ...hidden]).filter((one) => isSameOutage(cause, one)) : [];
      for (const alert of held) missed.delete(alertKey(alert));
      return namingOf(cause, [...held, ...missed.values()], prospects.filter(isShown), last, rules);
    },
  };
}
