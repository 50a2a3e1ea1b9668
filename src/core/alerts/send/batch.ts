// The alerts that go to a receiver together: what it is told of them, and what is recorded afterwards.
import { cached } from '../../base/cached.ts';
import type { ControlChange } from '../../features/control/control-state.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { type Excerpts, isAboutFailure, isAboutRequests, isSymptom } from '../causes/excerpts.ts';
import {
  activeAlert,
  type AgreedAlert,
  alertId,
  type AlertLog,
  hasFurtherSeries,
  shownAcknowledgement,
} from '../alert-log.ts';
import type { GroupName } from '../alertmanager/routed.ts';
import { beganWith, findCauses } from '../causes/cause.ts';
import { withLastChange } from '../causes/explanation.ts';
import { deliveryOf, type Dispatch, type Due } from './dispatch.ts';
import { formerTargetOf, targetOf } from '../receivers/former-keys.ts';
import { groupOf, isRaising } from './gathering.ts';
import { isRaisedAt } from './at-receiver/replaced.ts';
import { worseWith } from './at-receiver/worse.ts';
import { servedSince } from './at-receiver/named.ts';
import { leadOf, leadOfEnd, leadOfServed } from './lead.ts';
import { SENT_AS_CRITICAL } from '../inhibitions/naming.ts';
import { isPlace, meansDown, thingKeysOf } from '../inhibitions/ties.ts';
import { isServiceDown } from '../rules/meaning.ts';
import { type NotifiedAlert, toNotification } from '../messages/notification.ts';
import { kindOf } from '../receivers/all.ts';
import type { Receiver } from '../receivers/receiver.ts';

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
  /** The time after which it is sent again if it is refused. Without it, a refusal is final. */
  readonly retryMs?: Millis;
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

/** A server that dies no longer refuses anything, but does not work again either. */
function isStillDown(ended: AgreedAlert, { alerts, rules }: Dispatch): boolean {
  const own = thingKeysOf(ended, isPlace);
  const isDown = (other: AgreedAlert) =>
    other.beganMs > ended.firedMs &&
    other.state !== 'recovering' &&
    meansDown(rules.get(other.rule)) &&
    thingKeysOf(other).some((key) => own.includes(key));
  return own.length > 0 && [...alerts.active.values()].some(isDown);
}

export function notificationOf({ name, receiver, dispatch }: Addressee, item: Item, group?: GroupName): NotifiedAlert {
  const { alert, occasion, lane = name } = item;
  const delivery = deliveryOf(alert, name);
  const wasSent = alert.notified.includes(name) || alert.deliveries.includes(delivery);
  // A further series of the alert has failed.
  const isSentAgain = !alert.notified.includes(name) && wasSent;
  const isWorse = occasion === 'worse';
  const state = dispatch.stateAt(name);
  // An Alertmanager gets the held alerts themselves.
  const isNaming = !kindOf(receiver).managesAlerts && occasion !== 'acknowledged';
  const isRaised = isRaisedAt(alert, name, state);
  const naming = isNaming ? dispatch.namingOf(alert, name) : undefined;
  const holds = naming && isRaised ? { ...naming, marks: [SENT_AS_CRITICAL, ...naming.marks] } : naming;
  const parts = isWorse ? worseWith(alert, name, delivery.atMs, state) : [alert, ...(holds?.held ?? [])];
  const served = occasion === 'update' ? leadOfServed(servedSince(alert, delivery, state), state) : undefined;
  const lead =
    occasion === 'ended' ? wasSent && leadOfEnd(alert, name, state) : (served ?? leadOf(alert, parts, state));
  const text = ((isWorse || occasion === 'update') && alert.textNow) || alert.text;
  const rule = dispatch.rules.get(alert.rule);
  const title = rule?.metric.startsWith('vedette.check.') ? dispatch.titleOf?.(alert.subject) : undefined;
  const notification: NotifiedAlert = {
    ...toNotification(lane, { ...alert, text }, rule, title),
    ...(isRaised && { severity: 'critical' }),
    ...(lead && !receiver.alertmanager && { lead }),
    acknowledged: alert.acknowledged && shownAcknowledgement(alert.acknowledged),
    ...(occasion === 'ended' && wasSent && isStillDown(alert, dispatch) && { resolved: '' }),
    ...(occasion === 'fired' && { endedMs: null }),
    ...(occasion === 'reopened' && { isReopened: true }),
    ...((occasion === 'reminder' || occasion === 'escalation' || occasion === 'update') && { occasion }),
    ...(occasion === 'escalation' && alert.unacknowledged && { undoneMs: alert.unacknowledged.atMs }),
    ...(isWorse && { occasion: 'update', isWorse }),
    ...(isWorse && kindOf(receiver).opensIncidents && !receiver.alertmanager && { isReopened: true }),
    ...(holds && { holds }),
    ...((occasion === 'reminder' || occasion === 'update' || isWorse || isSentAgain) && { lastSentMs: delivery.atMs }),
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

/** Returns a function that adds the cause to the first message about an alert and to its updates, and log lines if the receiver asks for them. */
export function withCauses({ receiver, dispatch }: Addressee, linesOf: Excerpts['linesOf']) {
  const find = findCauses(dispatch, linesOf);

  /** Below a further harm, an older cause would pass for its own. */
  function withCauseOfLead(sent: NotifiedAlert): NotifiedAlert {
    const heldAs = (id: string | undefined) => sent.holds?.held.find((one) => alertId(one) === id);
    const lead = heldAs(sent.lead?.id);
    const cause = lead && find(lead, false).cause;
    const failure = heldAs(cause?.alert);
    return cause && failure && beganWith(lead, failure) ? { ...sent, cause } : sent;
  }

  return (sent: NotifiedAlert, alert: AgreedAlert): NotifiedAlert => {
    if (sent.occasion === 'update' && sent.lead?.isEffect === false) return withCauseOfLead(sent);
    if (sent.endedMs !== null || (sent.lastSentMs !== undefined && sent.occasion !== 'update')) return sent;
    const { cause, lines, isOutdated } = find(alert, receiver.logLines === true);
    if (isOutdated) {
      const { explanation: _, ...rest } = sent;
      return { ...rest, text: alert.textNow || sent.text, cause };
    }
    const rule = dispatch.rules.get(alert.rule);
    const needsCause = rule?.isSymptom || (rule?.means === 'down' && (alert.host === '' || isServiceDown(rule)));
    const held = sent.holds?.held ?? [];
    // Other alerts may have joined the outage only because of their time.
    const witnesses = held.filter((one) => !isSymptom(alert) || isAboutRequests(one));
    const others = receiver.logLines ? witnesses.map((one) => find(one, true).lines) : [];
    const lastWords = (receiver.logLines && isAboutFailure(alert) && linesOf(alert)) || [];
    const logLines = [lines, ...others, lastWords].find(({ length }) => length > 0);
    return { ...withLastChange(sent, held), ...((cause || needsCause) && { cause }), ...(logLines && { logLines }) };
  };
}

type Notified = { fired: string[]; ended: string[]; named: { marks: number[] }[] };

/** @param log the alerts as they are now. */
export function recordsOf(to: Addressee, receipts: readonly Receipt[], log: Pick<AlertLog, 'active'>): ControlChange[] {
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
    if (occasion !== 'ended') record.named.push({ marks: [...marks] });
  }
  return [...records.values()].map((alertsNotified) => ({ alertsNotified }));
}
