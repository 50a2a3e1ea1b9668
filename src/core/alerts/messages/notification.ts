// An alert as a receiver is told of it. messages/ makes the messages.
import type { Millis } from '../../base/ids.ts';
import type { LogLine } from '../../host/log-lines/lines.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { ageText } from '../../base/text/units.ts';
import { type Acknowledgement, type AgreedAlert, alertId, EXACT_NAMES, hasExactNames } from '../alert-log.ts';
import type { GroupName } from '../alertmanager/routed.ts';
import { builtInRules } from '../rules/built-in.ts';
import type { Cause } from '../causes/cause.ts';
import type { Naming } from '../inhibitions/naming.ts';
import { whyNoRule } from '../judge/watched-thing.ts';
import type { Rule } from '../rules/rule.ts';
import { adviceOf, endText, resolvedText } from '../rules/text.ts';
import { nameAt } from './markup.ts';
import { sentLabels } from './sent-labels.ts';

type Recorded =
  | 'rule'
  | 'subject'
  | 'host'
  | 'severity'
  | 'annotations'
  | 'value'
  | 'text'
  | 'firedMs'
  | 'labels'
  | 'seriesLabels'
  | 'series'
  | 'ties'
  | 'endNote'
  | 'explanation';

export interface Lead {
  readonly id: string;
  readonly text: string;
  /** True if ties lead from it to the alert that is sent. */
  readonly isEffect: boolean;
  /** Null while it fires. */
  readonly endedMs: Millis | null;
}

export interface NotifiedAlert extends Pick<AgreedAlert, Recorded> {
  readonly id: string;
  /** Null while it fires. */
  readonly endedMs: Millis | null;
  /** The reason why the alert matters. */
  readonly why: string;
  /** True if vedette has written `why`, and not a user. */
  readonly isOwnWhy?: boolean;
  /** Only in its first message. Null if none was found, although the alert itself names none. */
  readonly cause?: Cause | null;
  /** At its end, says what works again, or is ''. Missing if the receiver has not heard of the alert. */
  readonly resolved?: string;
  /** Why a firing alert is sent now, if not because it has just fired: the receiver's `repeat`, its `after`, or further alerts that it holds back. */
  readonly occasion?: 'reminder' | 'escalation' | 'update';
  /** For an escalation, the time at which an acknowledgement was undone. */
  readonly undoneMs?: Millis;
  /** True if it is sent again because it has got worse. That is an `update` that must wake people. */
  readonly isWorse?: true;
  /** What visitors suffer in its outage, if another alert says that. A message for people begins with it. */
  readonly lead?: Lead;
  /** What it holds back. */
  readonly holds?: Pick<Naming, 'held' | 'foreseen'> & Partial<Naming>;
  /** For a reminder or an update, the time of the last message about the alert. It gives each its own id. */
  readonly lastSentMs?: Millis;
  /** The label `severity` for Alertmanager, if `labels` has none. Without it, the alert is known there by its other labels. */
  readonly severityLabel?: string;
  /** Only for an Alertmanager, and for the integrations of its file. */
  readonly externalLabels?: AgreedAlert['labels'];
  /** Who has acknowledged the alert. PagerDuty gets such an alert as an acknowledgement. */
  readonly acknowledged?: Omit<Acknowledgement, 'index'> | null;
  /** True if an acknowledgement was undone, or it has got worse. PagerDuty then gets an end before the trigger. */
  readonly isReopened?: true;
  /** True if the control group does not record the alert, so it has no page. */
  readonly isUnrecorded?: true;
  readonly isTest?: true;
  readonly isAboutBroker?: true;
  /** True if no message about it has reached the receiver. PagerDuty then gets a trigger before the acknowledgement or the end. */
  readonly isUnheard?: boolean;
  /** Where the last message about it went, if the receiver has changed since (former-keys.ts). */
  readonly formerTarget?: number | undefined;
  /** Only the alerts of one group share a message. */
  readonly group?: GroupName;
  /** Present only if the receiver asks for them. */
  readonly logLines?: readonly LogLine[];
}

/** The fields of an alert that is not recorded, is about no host, and has no rule with labels or annotations. */
export const ABOUT_CLUSTER = { subject: 'cluster', host: '', labels: {}, annotations: {}, isUnrecorded: true } as const;

/** The text for a receiver that hears of an alert only after its end. */
export const lateText = (text: string, lastedMs: Millis): string =>
  `${text} (it lasted ${ageText(lastedMs)}, and ended before it could be sent)`;

function textFor(receiver: string, alert: AgreedAlert, rule: Rule | undefined, title?: string): string {
  if (alert.state !== 'ended') return alert.text;
  if (alert.endNote) return `${alert.text} (${alert.endNote})`;
  if (!alert.notified.includes(receiver)) return lateText(alert.text, alert.sinceMs - alert.firedMs);
  return rule === undefined || rule.off ? `${alert.text} (${whyNoRule(rule)})` : endText(rule, alert, title);
}

function withHost(text: string, host: string): string {
  const name = shownName(host);
  return host === '' || nameAt(text, name) >= 0 ? text : `${name}: ${text}`;
}

/** @param rule undefined if it was deleted. @param title that of its check. */
export function toNotification(
  receiver: string,
  alert: AgreedAlert,
  rule: Rule | undefined,
  title?: string,
): NotifiedAlert {
  const { subject, host, severity, annotations, value, firedMs, state, sinceMs } = alert;
  return {
    id: alertId(alert),
    rule: alert.rule,
    subject,
    host,
    severity,
    annotations,
    value,
    text: withHost(textFor(receiver, alert, rule, title), host),
    firedMs,
    labels: sentLabels(alert),
    ...(hasExactNames(alert) && { seriesLabels: EXACT_NAMES }),
    endedMs: state === 'ended' ? sinceMs : null,
    why: adviceOf(rule, alert),
    isOwnWhy: rule?.why === builtInRules.get(alert.rule)?.why,
    ...(state === 'ended' &&
      alert.notified.includes(receiver) && { resolved: rule ? resolvedText(rule, alert, title) : '' }),
    ...(state === 'ended' && alert.endNote && { endNote: alert.endNote }),
    ...(alert.ties && { ties: alert.ties }),
    ...(rule?.about === 'broker' && { isAboutBroker: true }),
    ...(alert.series !== undefined && { series: alert.series }),
    ...(alert.explanation !== undefined && { explanation: alert.explanation }),
    ...(alert.firedSeverity !== undefined && { severityLabel: alert.firedSeverity }),
  };
}

/** If a problem came back, the end of the earlier alert must come before the new alert. */
export const oldestFirst = <T extends Pick<NotifiedAlert, 'firedMs'>>(alerts: readonly T[]): T[] =>
  alerts.toSorted((a, b) => a.firedMs - b.firedMs);
