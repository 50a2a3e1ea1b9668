// The alerts in the state of the control group: active ones, the newest past ones, and the receivers that were notified. The leader of the
// group runs a statechart for each alert (machines/alert.ts), and records its state here. A new leader continues from this record.
//
// Invariants
//   1. An alert has one id from its beginning to its end: rule, subject and the moment it began.
//   2. When an alert ends, a receiver is notified if it knows of the alert, or if it should have been told but could not be reached.
//      Attempts stop after `giveUpAfterMs`.
//   3. When a further series of an alert fails, no receiver counts as notified. So all are told again.
import { type Change, changeFromProto } from '../features/explain/change.ts';
import type { LogIndex, Millis } from '../base/ids.ts';
import { instanceName } from '../base/instances.ts';
import { limits } from '../base/limits.ts';
import { promqlLabel } from '../data/prometheus/names.ts';
import type { vedette } from '../data/proto/proto.ts';
import { type Waited, waitedFromProto } from '../host/waits/waited.ts';
import { DEFAULT_SEVERITY } from './rules/rule.ts';
import type { Labels } from '../data/model/labels.ts';

export type AlertState = 'pending' | 'firing' | 'recovering' | 'silenced' | 'ended';

/** What an alert is about, and what that depends on (inhibitions/ties.ts). */
export interface Ties {
  /** The host that its check belongs to; '' for other alerts. */
  readonly host: string;
  /** Such as `unit nginx.service`. Stored data depends on these words. */
  readonly things: string[];
  /** The things of other alerts, each after its host and a space. */
  readonly needs: string[];
  /** The time that it needs to follow the failure or the recovery of a cause. */
  readonly lagMs: Millis;
  /** The key of an alert that may soon hold it back. It is not sent meanwhile. */
  readonly awaits: string;
}

/** The reason why an alert stays pending although its rule is breached (actors/alerts/judge/apply-reading.ts). */
export interface Hold {
  /** Its host has announced a change; the brokers are in trouble; it failed before an upgrade; or the alert about a service tells it. */
  readonly kind: 'planned' | 'brokers' | 'upgrade' | 'service';
  /** A sentence without its full stop. */
  readonly text: string;
  /** The alert stays pending until then at the latest. */
  readonly untilMs: Millis;
}

export interface Alert {
  readonly rule: string;
  /** Tells the alerts of a rule apart: a host, a series of a host, a broker, a receiver, a set of labels, or `cluster`. */
  readonly subject: string;
  /** The id of the host that the alert is about; '' if there is none. */
  readonly host: string;
  readonly severity: string;
  /** The annotations of the rule, with their templates filled in. */
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: AlertState;
  /** The time at which the condition was first met. */
  readonly beganMs: Millis;
  /** The time of its first bad request. It may be long before `beganMs`. */
  readonly onsetMs?: Millis;
  /** The time at which the alert entered its current state. In `pending` and `recovering`, unobserved time is added to it. */
  readonly sinceMs: Millis;
  /** The time at which the alert fired; 0 if it has not. */
  readonly firedMs: Millis;
  readonly value: number;
  readonly text: string;
  /** The text with the current reason, if `text` has an earlier one. */
  readonly textNow?: string;
  /** The reason why its rule cannot tell whether the problem lasts, such as `web-1 is offline`. Needs the format `release-0.5`. */
  readonly unknown?: string;
  /** It stays after the alert has fired, because the message names a planned change. Needs the format `release-0.6`. */
  readonly hold?: Hold;
  /** The reason why it ends although its problem lasts, such as `anna has accepted this as normal`. Needs the format `release-0.6`. */
  readonly endNote?: string;
  /** The labels of the series, with `instance`. Empty for a rule with `metric` and one alert for each host. */
  readonly labels: Labels;
  /** If the alert stands for a whole host: its failing series (failing-series.ts). */
  readonly series?: string[];
  /** The receivers that must be notified, even if the alert ends before they can be reached. Empty while it is pending or silenced. */
  readonly to: string[];
  /** The labels of the host. They are recorded, because a new leader may not know them at first. */
  readonly hostLabels: Labels;
  /** The labels of its failing series that `labels` lacks, with all their values (core/data/model/labels.ts). */
  readonly seriesLabels?: Labels;
  /** A built-in alert waits after the end of one that stood in for it (stand-ins.ts). */
  readonly waitsUntilMs?: Millis;
  /** Missing if it has none. */
  readonly ties?: Ties;
  /** Of an alert about a site or a check: the beginning of its outage (inhibitions/outage.ts). Needs the format `release-0.6`. */
  readonly outageMs?: Millis;
  /** The last time at which it got worse (send/at-receiver/worse.ts). Needs the format `release-0.6`. */
  readonly worseMs?: Millis;
  /** Its value when it fired or last got worse. A new leader compares with this. Needs the format `release-0.6`. */
  readonly toldShare?: number;
  /** The time at which the alert could first be sent; 0 until then. The `after` of a receiver counts from it. */
  readonly raisedMs: Millis;
}

export interface Acknowledgement {
  readonly by: string;
  readonly atMs: Millis;
  /** The index of the log entry that recorded it. */
  readonly index: LogIndex;
  readonly note?: string;
  /** Anybody who may acknowledge may write the note. */
  readonly noteBy?: string;
}

export const shownAcknowledgement = ({ index: _, ...shown }: Acknowledgement) => shown;

/** The last message about a firing alert to one receiver. */
export interface Delivery {
  readonly receiver: string;
  readonly atMs: Millis;
  /** The version of the receiver, if it refused the message for good; otherwise 0. */
  readonly refusedVersion: number;
  /** Where it went (former-keys.ts). Release 0.2.0 did not record it. */
  readonly target?: number;
  /** What it has named as held back, and how it was sent (inhibitions/naming.ts). Missing if it was recorded before the format `release-0.4`. */
  readonly named?: readonly number[];
}

/** What had changed on the host when the alert fired (explanation.ts). */
export interface Explanation {
  /** The sentence for notifications; '' if only the series of the rule itself have changed. */
  readonly text: string;
  /** Only notable ones, in the order of the sentence. */
  readonly changes: readonly Change[];
  /** The range that was compared, by the host's clock. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** The last entry is the likely cause. Missing if nothing waits. */
  readonly waitsFor?: readonly Waited[];
  /** Present if `text` names a likely cause (cause.ts). Needs the format `release-0.5`. */
  readonly cause?: 'wait' | 'change' | 'use';
}

export interface AgreedAlert extends Alert {
  /** The indexes of the log entries that recorded the firing and the end of the alert; 0 until then. */
  readonly firedIndex: LogIndex;
  readonly endedIndex: LogIndex;
  /** The receivers that were notified when it fired, and when it ended. */
  readonly notified: readonly string[];
  readonly notifiedOfEnd: readonly string[];
  readonly deliveries: readonly Delivery[];
  readonly acknowledged: Acknowledgement | null;
  /** The last undo of an acknowledgement. */
  readonly unacknowledged?: Acknowledgement;
  /**
   * The severity with which it fired. Alertmanager knows an alert by its labels, so this one must not change. It is missing if release 0.1.0
   * may have sent the alert: that sent no severity, and an end a year ahead, which only a message with the same labels can undo.
   */
  readonly firedSeverity?: string;
  /** Missing if nothing stood out. */
  readonly explanation?: Explanation;
}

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

/** The labels by which Prometheus and Alertmanager know an alert. An alert about the cluster has no `instance`. */
export function alertLabels({ rule, subject, labels }: Pick<Alert, 'rule' | 'subject' | 'labels'>): Alert['labels'] {
  if (isFromPrometheus({ labels })) return labels;
  const own = Object.entries(labels).map(([name, value]) => [promqlLabel(name), value] as const);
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

const namedFromProto = (named: vedette.v1.IAlertsNamed | null | undefined): Pick<Delivery, 'named'> =>
  named ? { named: named.marks ?? [] } : {};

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

export const explanationToProto = (explanation: Explanation): vedette.v1.IAlertExplanation => ({
  ...explanation,
  changes: [...explanation.changes],
  waitsFor: [...(explanation.waitsFor ?? [])],
});

export const explanationFromProto = (saved: vedette.v1.IAlertExplanation): Explanation => ({
  text: saved.text ?? '',
  changes: (saved.changes ?? []).map(changeFromProto),
  startMs: saved.startMs ?? 0,
  endMs: saved.endMs ?? 0,
  ...(saved.cause && { cause: saved.cause as NonNullable<Explanation['cause']> }),
  ...(saved.waitsFor?.length ? { waitsFor: saved.waitsFor.map(waitedFromProto) } : {}),
});

export const alertToProto = (alert: AgreedAlert): vedette.v1.IAlert => ({
  ...alert,
  labels: { ...alert.labels },
  annotations: { ...alert.annotations },
  notified: [...alert.notified],
  notifiedOfEnd: [...alert.notifiedOfEnd],
  deliveries: alert.deliveries.map(({ named, ...delivery }) => ({
    ...delivery,
    ...(named && { named: { marks: [...named] } }),
  })),
  explanation: alert.explanation === undefined ? null : explanationToProto(alert.explanation),
});

export const deliveryFromProto = ({
  receiver,
  atMs,
  refusedVersion,
  target,
}: Omit<vedette.v1.IAlertDelivery, 'named'>): Delivery => ({
  receiver: receiver ?? '',
  atMs: atMs ?? 0,
  refusedVersion: refusedVersion ?? 0,
  ...(target ? { target } : {}),
});

const tiesFromProto = ({ host, things, needs, lagMs, awaits }: vedette.v1.IAlertTies): Ties => ({
  host: host ?? '',
  things: things ?? [],
  needs: needs ?? [],
  lagMs: lagMs ?? 0,
  awaits: awaits ?? '',
});

const acknowledgementFromProto = ({
  by,
  atMs,
  index,
  note,
  noteBy,
}: vedette.v1.IAlertAcknowledgement): Acknowledgement => ({
  by: by ?? '',
  atMs: atMs ?? 0,
  index: index ?? 0,
  ...(note && { note, noteBy: noteBy ?? '' }),
});

/** Release 0.1.0 recorded only the subject. These of its rules are about brokers and receivers. */
const ABOUT_OTHERS = ['broker-down', 'broker-clock-in-doubt', 'receiver-failing'];
const formerHost = ({ rule, subject }: vedette.v1.IAlert): string =>
  !subject || subject === 'cluster' || subject.includes('=') || ABOUT_OTHERS.includes(rule ?? '') ? '' : subject;

export function alertFromProto(saved: vedette.v1.IAlert): AgreedAlert {
  return {
    rule: saved.rule ?? '',
    subject: saved.subject ?? '',
    host: saved.severity ? (saved.host ?? '') : formerHost(saved),
    severity: saved.severity || DEFAULT_SEVERITY,
    ...(saved.firedSeverity ? { firedSeverity: saved.firedSeverity } : {}),
    annotations: saved.annotations ?? {},
    state: (saved.state ?? 'ended') as AlertState,
    beganMs: saved.beganMs ?? 0,
    ...(saved.onsetMs ? { onsetMs: saved.onsetMs } : {}),
    sinceMs: saved.sinceMs ?? 0,
    firedMs: saved.firedMs ?? 0,
    value: saved.value ?? 0,
    text: saved.text ?? '',
    ...(saved.textNow ? { textNow: saved.textNow } : {}),
    ...(saved.unknown ? { unknown: saved.unknown } : {}),
    ...(saved.hold && { hold: { kind: 'planned', text: '', untilMs: 0, ...saved.hold } as Hold }),
    ...(saved.endNote ? { endNote: saved.endNote } : {}),
    labels: saved.labels ?? {},
    series: saved.series ?? [],
    to: saved.to ?? [],
    firedIndex: saved.firedIndex ?? 0,
    endedIndex: saved.endedIndex ?? 0,
    notified: saved.notified ?? [],
    notifiedOfEnd: saved.notifiedOfEnd ?? [],
    hostLabels: saved.hostLabels ?? {},
    ...(Object.keys(saved.seriesLabels ?? {}).length > 0 && { seriesLabels: saved.seriesLabels ?? {} }),
    ...(saved.waitsUntilMs ? { waitsUntilMs: saved.waitsUntilMs } : {}),
    ...(saved.ties ? { ties: tiesFromProto(saved.ties) } : {}),
    ...(saved.outageMs ? { outageMs: saved.outageMs } : {}),
    ...(saved.toldShare ? { toldShare: saved.toldShare } : {}),
    ...(saved.worseMs ? { worseMs: saved.worseMs } : {}),
    raisedMs: saved.raisedMs ?? 0,
    deliveries: (saved.deliveries ?? []).map((each) => ({ ...deliveryFromProto(each), ...namedFromProto(each.named) })),
    acknowledged: saved.acknowledged ? acknowledgementFromProto(saved.acknowledged) : null,
    ...(saved.unacknowledged ? { unacknowledged: acknowledgementFromProto(saved.unacknowledged) } : {}),
    ...(saved.explanation ? { explanation: explanationFromProto(saved.explanation) } : {}),
  };
}
