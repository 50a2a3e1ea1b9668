// The alerts that go to a receiver together: what it is told of them, and what is recorded afterwards.
import { cached } from '../cached.ts';
import type { ControlChange } from '../control/control-state.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { activeAlert, alertId, type AlertLog, hasFurtherSeries, shownAcknowledgement } from './alert-log.ts';
import type { GroupName } from './alertmanager/routed.ts';
import { deliveryOf, type Dispatch, type Due } from './dispatch.ts';
import { formerTargetOf, targetOf } from './former-keys.ts';
import { groupOf, isRaising } from './gathering.ts';
import { type NotifiedAlert, toNotification } from './notification.ts';
import type { Receiver } from './receiver.ts';
import { kindOf } from './receivers/all.ts';

/** A receiver, and the state in which its messages are made. */
export interface Addressee {
  readonly name: string;
  readonly receiver: Receiver;
  readonly dispatch: Dispatch;
}

export interface Item extends Due {
  /** The name under which its deliveries are recorded (alertmanager/groups.ts). By default it is the receiver's. */
  readonly lane?: string;
}

export interface Batch {
  readonly key: string;
  readonly isReady: boolean;
  readonly group?: GroupName;
  /** The alerts of the message. Empty if there is nothing to say. */
  readonly shown: readonly Item[];
  /** The alerts that are dealt with afterwards, and the time to record for them. */
  readonly settled: readonly Item[];
  readonly atMs: Millis;
}

export interface Receipt extends Item {
  readonly atMs: Millis;
  readonly refusedVersion: number;
  /** The value for `Delivery.named`. */
  readonly marks: readonly number[];
}

export function notificationOf({ name, receiver, dispatch }: Addressee, item: Item, group?: GroupName): NotifiedAlert {
  const { alert, occasion, lane = name } = item;
  const delivery = deliveryOf(alert, name);
  const wasSent = alert.notified.includes(name) || alert.deliveries.includes(delivery);
  // A further series of the alert has failed.
  const isSentAgain = !alert.notified.includes(name) && wasSent;
  // An Alertmanager gets the held alerts themselves.
  const isNaming = !kindOf(receiver).managesAlerts && occasion !== 'acknowledged';
  const notification: NotifiedAlert = {
    ...toNotification(lane, alert, dispatch.rules.get(alert.rule)),
    acknowledged: alert.acknowledged && shownAcknowledgement(alert.acknowledged),
    ...(occasion === 'fired' && { endedMs: null }),
    ...(occasion === 'reopened' && { isReopened: true }),
    ...((occasion === 'reminder' || occasion === 'escalation' || occasion === 'update') && { occasion }),
    ...(isNaming && { holds: dispatch.namingOf(alert, name) }),
    ...((occasion === 'reminder' || occasion === 'update' || isSentAgain) && { lastSentMs: delivery.atMs }),
  };
  if (group !== undefined) return { ...notification, group };
  return {
    ...notification,
    // An end opens no incident at a new key, because the former key has paged for the alert.
    isUnheard: isRaising(item) || !wasSent || delivery.refusedVersion !== 0,
    formerTarget: wasSent ? formerTargetOf(delivery, receiver) : undefined,
    ...(receiver.groupBy && { group: groupOf(receiver.groupBy, alert) }),
  };
}

type Notified = { fired: string[]; ended: string[]; named: { marks: number[] }[] };

/** @param log the alerts as they are now. @param hasMarks true if the format lets deliveries say what they have named. */
export function recordsOf(
  to: Addressee,
  receipts: readonly Receipt[],
  log: Pick<AlertLog, 'active'>,
  hasMarks: boolean,
): ControlChange[] {
  const records = new Map<string, Notified>();
  const target = targetOf(to.receiver);
  for (const [at, { alert, occasion, lane = to.name, atMs: sentMs, refusedVersion, marks }] of receipts.entries()) {
    // A series that has failed while the message was on its way needs another one.
    if (occasion === 'again' || hasFurtherSeries(alert, activeAlert(log, alertId(alert)) ?? alert)) continue;
    // If the clock was set back, an acknowledgement or its undo would otherwise stay newer than the message about it.
    const atMs = Math.max(sentMs, (alert.acknowledged ?? alert.unacknowledged)?.atMs ?? 0);
    const key = `${lane} ${atMs} ${refusedVersion} ${Math.floor(at / limits.alerts.perEntryMax)}`;
    const delivery = { receiver: lane, atMs, refusedVersion, target };
    const record = cached(records, key, (): Notified => ({ fired: [], ended: [], named: [], ...delivery }));
    record[occasion === 'ended' ? 'ended' : 'fired'].push(alertId(alert));
    if (occasion !== 'ended' && hasMarks) record.named.push({ marks: [...marks] });
  }
  return [...records.values()].map((alertsNotified) => ({ alertsNotified }));
}
