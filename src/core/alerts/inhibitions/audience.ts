// Decides what the trees of held alerts (inhibitor.ts) mean for each receiver.
//
// Invariants
//   1. A cause goes to everybody who would have got one of the alerts that it holds back. Only an offline host spares the receivers of its
//      less urgent alerts, if somebody else is told of it.
//   2. Its message names them. If one fires later that no message has named, the cause is sent again after a while.
//   3. A receiver that does not choose the cause learns only of its own alerts.
//   4. What `inhibit_rules` hold back gives the integrations of that file no message, as in Alertmanager.
import type { Millis } from '../../ids.ts';
import { limits } from '../../limits.ts';
import type { AgreedAlert, Delivery } from '../alert-log.ts';
import type { Routing } from '../routing.ts';
import type { Selectable } from '../selection.ts';
import { rankOf } from '../severity.ts';
import type { Timed } from '../stand-ins.ts';
import { isSameOutage } from './built-in.ts';
import type { Inhibitor } from './inhibitor.ts';
import { isNamed, type Naming, namingOf } from './naming.ts';

type Told = Timed & Pick<AgreedAlert, 'notified'>;

export interface Audience {
  /** True if the receiver gets a user's alert in place of this one, or may be about to. */
  givesWay(alert: Told, name: string): boolean;
  /** True if the cause holds back an alert that the receiver would have got. */
  speaksFor(cause: Timed, name: string): boolean;
  /** @param last the last message about the cause to a receiver. */
  needsUpdate(cause: AgreedAlert, last: Delivery): boolean;
  namingOf(cause: AgreedAlert, last: Delivery, foresee: (causes: readonly Timed[]) => Timed[]): Naming;
}

export interface AudienceState {
  readonly inhibitor: Inhibitor;
  readonly receivers: ReadonlyMap<string, Pick<Routing, 'alertmanager'>>;
  /** True if the receiver chooses the alert. */
  readonly fits: (alert: Selectable, name: string) => boolean;
  readonly isSilenced: (alert: Selectable) => boolean;
  readonly now: Millis;
}

const { updateMs } = limits.alerts.inhibitions;

export function createAudience({ inhibitor, receivers, fits, isSilenced, now }: AudienceState): Audience {
  const { standIns, holdOf, heldUnder, replacedBy } = inhibitor;
  const hasReceiver = (alert: Selectable): boolean => [...receivers.keys()].some((name) => fits(alert, name));
  const isLoud = (alert: AgreedAlert): boolean => alert.state === 'firing' && !isSilenced(alert);

  const givesWay = (alert: Told, name: string): boolean =>
    !alert.notified.includes(name) && standIns.givesWay(alert, name, (other) => fits(other, name));

  /** Another row may have taken the alert first, so this asks the file's rows themselves. */
  const isInhibitedFor = (alert: AgreedAlert, name: string): boolean =>
    receivers.get(name)?.alertmanager !== undefined && inhibitor.isInhibitedByFile(alert);

  const wouldGet = (alert: AgreedAlert, name: string): boolean =>
    !alert.notified.includes(name) &&
    !isInhibitedFor(alert, name) &&
    isLoud(alert) &&
    fits(alert, name) &&
    !givesWay(alert, name);

  function isSpared(alert: AgreedAlert): boolean {
    const hold = holdOf(alert);
    return (
      hold?.row.isOwnHost === true && rankOf(alert.severity) > rankOf(hold.cause.severity) && hasReceiver(hold.root)
    );
  }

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

  return {
    givesWay,
    speaksFor: (cause, name) => heldUnder(cause).some((alert) => wouldGet(alert, name) && !isSpared(alert)),
    needsUpdate(cause, last) {
      const { receiver: name } = last;
      const hidesSome = heldUnder(cause).length + replacedBy(cause).length > 0;
      if (!hidesSome || Math.abs(now - last.atMs) < updateMs || !isLoud(cause) || holdOf(cause) !== undefined)
        return false;
      const isUntold = (alert: AgreedAlert): boolean =>
        isLoud(alert) &&
        alert.notified.length === 0 &&
        isSpared(alert) &&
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
      const isShown = isFor(cause, last.receiver);
      const hidden = hiddenBy(cause, last.receiver);
      // An alert that is only replaced says the same as the cause.
      const isHeld = (alert: AgreedAlert) =>
        holdOf(alert) !== undefined && (alert.state === 'pending' || isLoud(alert));
      const held = hidden.filter((alert) => isHeld(alert) && isShown(alert));
      const mayHold = hidden.length + inhibitor.table(cause).source.length > 0;
      const prospects = mayHold ? foresee([cause, ...hidden]).filter((one) => isSameOutage(cause, one)) : [];
      return namingOf(cause, held, prospects.filter(isShown), last);
    },
  };
}
