// What the control group records about an alert.
import type { LogIndex, Millis } from '../base/ids.ts';
import type { Labels } from '../data/model/labels.ts';
import type { Change } from '../features/explain/change.ts';
import type { Waited } from '../host/waits/waited.ts';

export type AlertState = 'pending' | 'firing' | 'recovering' | 'silenced' | 'ended';

/** What an alert is about, and what that depends on (inhibitions/ties.ts). */
export interface Ties {
  /** The host that its check, its exporter or its label `host` stands for; '' for other alerts. */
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
  /** The reason why its rule cannot tell whether the problem lasts, such as `web-1 is offline`. */
  readonly unknown?: string;
  /** It stays after the alert has fired, because the message names a planned change. */
  readonly hold?: Hold;
  /** The reason why it ends although its problem lasts, such as `anna has accepted this as normal`. */
  readonly endNote?: string;
  /** The labels of the series, with `instance`. Empty for a rule with `metric` and one alert for each host. */
  readonly labels: Labels;
  /** If the alert stands for a whole host: its failing series (failing-series.ts). */
  readonly series?: string[];
  /** The receivers that must be notified, even if the alert ends before they can be reached. Empty while it is pending or silenced. */
  readonly to: string[];
  /** The labels of the host. They are recorded, because a new leader may not know them at first. */
  readonly hostLabels: Labels;
  /** The labels of its failing series that `labels` lacks, with all their values (core/data/model/labels.ts). Names that begin with `__` are marks. */
  readonly seriesLabels?: Labels;
  /** A built-in alert waits after the end of one that stood in for it (stand-ins.ts). */
  readonly waitsUntilMs?: Millis;
  /** Missing if it has none. */
  readonly ties?: Ties;
  /** Of an alert about a site or a check: the beginning of its outage (inhibitions/outage.ts). */
  readonly outageMs?: Millis;
  /** The last time at which it got worse (send/at-receiver/worse.ts). */
  readonly worseMs?: Millis;
  /** Its value when it fired or last got worse. A new leader compares with this. */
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
  /** Present if `text` names a likely cause (cause.ts). */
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
