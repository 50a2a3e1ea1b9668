// What a rule has read in one round. readings.ts says where it comes from.
import type { Hold } from '../../../core/alerts/alert-log.ts';
import type { Part } from '../../../core/alerts/judge/acceptance.ts';
import type { SeriesValue } from '../../../core/alerts/judge/findings.ts';
import type { Observation } from '../../../core/alerts/judge/verdict.ts';
import type { StoredCheck } from '../../../core/features/checks/stored-check.ts';
import type { Labels } from '../../../core/data/model/labels.ts';

export interface Reading {
  /** The value of each subject. A subject is what an alert is about: a host, a broker, a receiver, a set of labels, or `cluster`. */
  readonly values: ReadonlyMap<string, number>;
  /** Known reasons, for the placeholder {reason} of messages. */
  readonly reasons?: ReadonlyMap<string, string>;
  /** Only for subjects that are checks. */
  readonly checkOf?: (subject: string) => StoredCheck | undefined;
  /** The series behind the value of a subject. They may be missing if the value is normal. */
  readonly series?: ReadonlyMap<string, readonly SeriesValue[]>;
  /** Further labels of the alerts of a subject, for silences and receivers. */
  readonly labels?: ReadonlyMap<string, Labels>;
  /** The parts of each failing subject, if they are not in the samples. */
  readonly parts?: ReadonlyMap<string, readonly Part[]>;
  /** The subjects whose values are normal only because a person has accepted their problems. */
  readonly accepted?: ReadonlySet<string>;
  /** The series whose alerts must stay pending, by their subject and key. */
  readonly holds?: ReadonlyMap<string, Hold> | undefined;
  /** True if the rows of some shards are missing from the values. */
  readonly isPartial?: boolean;
  /** The rule fails for this reason, but the values count. */
  readonly problem?: string;
  /** True if the alert of a subject without a value is over: the host or the series no longer exists. */
  isGone(subject: string): boolean;
  /** Readings that do not depend on rows leave this out. */
  readonly arrivedUntil?: (subject: string) => Observation['arrivedUntil'];
}
