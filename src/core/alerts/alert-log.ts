// The alerts in the state of the control group: active ones, the newest past ones, and the receivers that were notified. The leader of the
// group runs a statechart for each alert (machines/alert.ts), and records its state here. A new leader continues from this record.
//
// Invariants
//   1. An alert has one id from its beginning to its end: rule, subject and the moment it began.
//   2. When an alert ends, a receiver is notified if it knows of the alert, or if it should have been told but could not be reached.
//      Attempts stop after `giveUpAfterMs`.
//   3. When a further series of an alert fails, no receiver counts as notified. So all are told again.
import type { LogIndex, Millis } from '../base/ids.ts';
import { instanceName } from '../base/instances.ts';
import { limits } from '../base/limits.ts';
import { isVerbatim, VERBATIM } from '../data/model/names.ts';
import { promqlLabel } from '../data/prometheus/names.ts';
import type { vedette } from '../data/proto/proto.ts';
import { namedFromProto } from './alert-proto.ts';
import type { Acknowledgement, AgreedAlert, Alert, Delivery, Explanation } from './recorded-alert.ts';

export {
  alertFromProto,
  alertToProto,
  deliveryFromProto,
  explanationFromProto,
  explanationToProto,
} from './alert-proto.ts';
export * from './recorded-alert.ts';

export interface AlertLog {
  readonly active: ReadonlyMap<string, AgreedAlert>;
  /** Ended alerts that have fired, oldest first: the newest ones, and those whose end a receiver does not know yet. */
  readonly past: readonly AgreedAlert[];
  /** The last `observedMs` of a `change`. A snapshot does not have it, so it may be 0. */
  readonly changedMs: Millis;
  change(index: LogIndex, alerts: readonly Alert[], hasNewFormats?: boolean, observedMs?: Millis): void;
  /** Records that a receiver was notified. @param fired the ids of alerts that fired. @param ended the ids of alerts that ended. */
  recordNotified(
    receiver: string,
    fired: readonly string[],
    ended: readonly string[],
    delivery?: Delivery,
    named?: readonly vedette.v1.IAlertsNamed[] | null,
  ): void;
  /** Returns false if no alert with this id has fired and is still active. */
  acknowledge(change: vedette.v1.IAlertAcknowledged, atMs: Millis, index: LogIndex): boolean;
  /** After this, a new receiver of that name gets the firing alerts, and no end that was meant for the deleted one. */
  forgetReceiver(name: string): void;
  /** Does nothing if the alert has ended. */
  explain(id: string, explanation: Explanation): void;
}

/** The number of ended alerts to keep. Older ones stay until their receivers have been notified, or `giveUpAfterMs` has passed. */
export const PAST_KEPT = 200;
const { activeMax, giveUpAfterMs } = limits.alerts;

export const alertKey = ({ rule, subject }: Pick<Alert, 'rule' | 'subject'>): string => `${rule}/${subject}`;

/** What the `hosts` of a silence match, and what the API calls the host of an alert. */
export const hostOrSubject = ({ host, subject }: Pick<Alert, 'host' | 'subject'>): string => host || subject;

/** Only the alerts of Prometheus's rules have the label `alertname` (describe.ts). */
export const isFromPrometheus = ({ labels }: Pick<Alert, 'labels'>): boolean => 'alertname' in labels;

/**
 * The `seriesLabels` of an alert whose labels have names such as `team.name`, which PromQL shows as they are. The agent's own names get
 * underscores there. An alert that has fired before release 0.7.0 lacks this mark. Stored data depends on it.
 */
export const EXACT_NAMES: Alert['labels'] = { [VERBATIM]: 'true' };
export const hasExactNames = ({ seriesLabels = {} }: Pick<Alert, 'seriesLabels'>): boolean => isVerbatim(seriesLabels);

/** The labels by which Prometheus and Alertmanager know an alert. An alert about the cluster has no `instance`. */
export function alertLabels(alert: Pick<Alert, 'rule' | 'subject' | 'labels' | 'seriesLabels'>): Alert['labels'] {
  const { rule, subject, labels } = alert;
  if (isFromPrometheus(alert)) return labels;
  const isExact = hasExactNames(alert);
  const own = Object.entries(labels).map(([name, value]) => [isExact ? name : promqlLabel(name), value] as const);
  const implied = own.length > 0 || subject === 'cluster' ? {} : { instance: instanceName(subject) };
  return { ...Object.fromEntries(own), ...implied, alertname: rule };
}

export const alertId = (alert: Pick<Alert, 'rule' | 'subject' | 'beganMs'>): string =>
  `${alertKey(alert)}/${alert.beganMs}`;

/** Such an alert is no news. So no message names it, and it has no ties that could make it a cause. */
export const isSetAside = ({ firedMs, hold }: Pick<Alert, 'firedMs' | 'hold'>): boolean =>
  firedMs === 0 && (hold?.kind === 'upgrade' || hold?.kind === 'service');

/** The active alert with this id. */
export function activeAlert({ active }: Pick<AlertLog, 'active'>, id: string): AgreedAlert | undefined {
  const alert = active.get(id.slice(0, id.lastIndexOf('/')));
  return alert !== undefined && alertId(alert) === id ? alert : undefined;
}

/** The receivers that still have to be notified that this alert has ended. */
export const awaitingEnd = ({ to, notified, notifiedOfEnd }: AgreedAlert): string[] =>
  [...to, ...notified].filter((receiver) => !notifiedOfEnd.includes(receiver));

export function hasFurtherSeries(before: Alert, { series = [] }: Alert): boolean {
  const known = new Set(before.series);
  return known.size > 0 && series.some((mark) => !known.has(mark));
}

const withDelivery = ({ deliveries }: AgreedAlert, last: Delivery | undefined): readonly Delivery[] =>
  !last?.atMs ? deliveries : [...deliveries.filter(({ receiver }) => receiver !== last.receiver), last];

/** Only the first acknowledgement counts, but a later one may replace its note. */
function withAcknowledgement(
  alert: AgreedAlert,
  { undoes, setsNote, note }: vedette.v1.IAlertAcknowledged,
  act: Acknowledgement,
): AgreedAlert {
  if (undoes) return alert.acknowledged === null ? alert : { ...alert, acknowledged: null, unacknowledged: act };
  const first = alert.acknowledged ?? act;
  if (!setsNote) return { ...alert, acknowledged: first };
  const { by, atMs, index } = first;
  return { ...alert, acknowledged: { by, atMs, index, ...(note && { note, noteBy: act.by }) } };
}

/** The lanes of a receiver begin with its name (alertmanager/groups.ts). */
function withoutReceiver(alert: AgreedAlert, name: string): AgreedAlert {
  const isOther = (lane: string): boolean => lane !== name && !lane.startsWith(`${name}/`);
  if (alert.state === 'ended' && awaitingEnd(alert).every(isOther)) return alert;
  return {
    ...alert,
    to: alert.to.filter(isOther),
    notified: alert.notified.filter(isOther),
    deliveries: alert.deliveries.filter(({ receiver }) => isOther(receiver)),
  };
}

export function createAlertLog(
  savedActive: readonly AgreedAlert[] = [],
  savedPast: readonly AgreedAlert[] = [],
): AlertLog {
  const active = new Map(savedActive.map((alert) => [alertKey(alert), alert]));
  let past = [...savedPast];
  let changedMs: Millis = 0;

  /** @param last the record that has its last value. */
  function end({ unknown: _, endNote: __, ...alert }: AgreedAlert, index: LogIndex, at: Millis, last: Alert): void {
    active.delete(alertKey(alert));
    // Those who knew of the alert before a further series failed get its end, too.
    const notified = [...new Set([...alert.notified, ...alert.deliveries.map(({ receiver }) => receiver)])];
    const ending = { value: last.value, ...(last.endNote && { endNote: last.endNote }) };
    if (alert.firedMs > 0) past.push({ ...alert, ...ending, notified, state: 'ended', sinceMs: at, endedIndex: index });
  }

  /** Removes old alerts, unless a receiver still has to be notified of the end. */
  function trimPast(): void {
    const firstKept = past.length - PAST_KEPT;
    if (firstKept <= 0) return;
    const since = (past.at(-1)?.sinceMs ?? 0) - giveUpAfterMs;
    const isDue = (alert: AgreedAlert): boolean => alert.sinceMs > since && awaitingEnd(alert).length > 0;
    past = past.filter((alert, at) => at >= firstKept || isDue(alert)).slice(-activeMax);
  }

  function changeOne(index: LogIndex, alert: Alert, hasNewFormats: boolean): void {
    const key = alertKey(alert);
    const before = active.get(key);
    const isSame = before?.beganMs === alert.beganMs;
    if (before !== undefined && (alert.state === 'ended' || !isSame))
      end(before, index, alert.sinceMs, isSame ? alert : before);
    if (alert.state === 'ended') return;
    const kept = isSame ? before : undefined;
    const firedIndex = kept?.firedIndex || (alert.firedMs > 0 ? index : 0);
    const { deliveries = [], acknowledged = null } = kept ?? {};
    const notified = kept === undefined || hasFurtherSeries(kept, alert) ? [] : kept.notified;
    const firedSeverity = firedIndex === index && hasNewFormats ? alert.severity : kept?.firedSeverity;
    active.set(key, {
      ...alert,
      ...(firedSeverity !== undefined && { firedSeverity }),
      ...(kept?.explanation !== undefined && { explanation: kept.explanation }),
      ...(kept?.unacknowledged !== undefined && { unacknowledged: kept.unacknowledged }),
      firedIndex,
      endedIndex: 0,
      notified,
      notifiedOfEnd: [],
      deliveries,
      acknowledged,
    });
  }

  return {
    active,
    get past() {
      return past;
    },
    get changedMs() {
      return changedMs;
    },
    change(index, alerts, hasNewFormats = false, observedMs = 0) {
      changedMs = observedMs || changedMs;
      // Readers may hold the old list.
      past = [...past];
      for (const alert of alerts) changeOne(index, alert, hasNewFormats);
      trimPast();
    },
    acknowledge(change, atMs, index) {
      const alert = activeAlert({ active }, change.id ?? '');
      if (alert === undefined || alert.firedMs === 0) return false;
      active.set(alertKey(alert), withAcknowledgement(alert, change, { by: change.by ?? '', atMs, index }));
      return true;
    },
    forgetReceiver(name) {
      for (const [key, alert] of active) active.set(key, withoutReceiver(alert, name));
      past = past.map((alert) => withoutReceiver(alert, name));
    },
    explain(id, explanation) {
      const alert = activeAlert({ active }, id);
      if (alert !== undefined) active.set(alertKey(alert), { ...alert, explanation });
    },
    recordNotified(receiver, fired, ended, delivery, named) {
      const firedIds = new Map(fired.map((id, at) => [id, namedFromProto(named?.[at])]));
      const endedIds = new Set(ended);
      const add = (names: readonly string[]) => (names.includes(receiver) ? names : [...names, receiver]);
      const withReceiver = (alert: AgreedAlert): AgreedAlert => {
        const id = alertId(alert);
        if (endedIds.has(id)) return { ...alert, notifiedOfEnd: add(alert.notifiedOfEnd) };
        if (!firedIds.has(id)) return alert;
        return {
          ...alert,
          notified: add(alert.notified),
          deliveries: withDelivery(alert, delivery && { ...delivery, ...firedIds.get(id) }),
        };
      };
      for (const [key, alert] of active) active.set(key, withReceiver(alert));
      past = past.map(withReceiver);
    },
  };
}
