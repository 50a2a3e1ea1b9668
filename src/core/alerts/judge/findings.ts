// Decides which alert each value of a rule belongs to.
//
//   each: host      web-1 ── /boot, /data ──▶ the alert `web-1`
//   each: series    web-1 ─┬ /boot ─────────▶ the alert `web-1{mountpoint=/boot}`
//                          └ /data ─────────▶ the alert `web-1{mountpoint=/data}`
//
// Invariant: an alert that began for a whole host keeps its id when its rule changes to `each: series`, as built-in rules do in an upgrade.
// It goes on for the series that were failing then. Other series get alerts of their own.
import { hash32 } from '../../base/hash.ts';
import type { Labels } from '../../data/model/labels.ts';
import { seriesKey } from '../../data/model/names.ts';
import { levelOf } from './level.ts';
import type { Rule } from '../rules/rule.ts';
import { cutText } from '../../base/text/cut-text.ts';

export interface SeriesValue {
  /** Tells the series of a subject apart (`keyOf`). */
  readonly key: string;
  readonly labels: Labels;
  readonly value: number;
  /** The values of the rule's `related`, by name. */
  readonly related?: Readonly<Record<string, number>>;
  /** The text for `{reason}`. It says which series this is, so the message names no labels. */
  readonly reason?: string;
  /** True if the reason says that the value means nothing. */
  readonly isValueUnknown?: boolean;
  /** The time for which the agent has seen the problem. */
  readonly ageMs?: number;
  /** The time since the agent last saw it. */
  readonly calmMs?: number;
  /** Only the rules of Prometheus have them. Then `labels` include those of the rule. */
  readonly annotations?: Labels;
}

export interface Finding {
  readonly subject: string;
  /** The subject without its series: a host, a broker, a receiver, a set of labels, or `cluster`. */
  readonly owner: string;
  readonly value: number;
  /** The series behind the value, worst first. Empty if they are not known. */
  readonly series: readonly SeriesValue[];
}

/** A key is part of an alert's id, so a longer one is cut, and gets a hash. */
const KEY_LENGTH_MAX = 300;

export function shortKey(key: string): string {
  return key.length <= KEY_LENGTH_MAX ? key : `${cutText(key, KEY_LENGTH_MAX)}#=${hash32(key).toString(16)}`;
}

/** `{device=sda1}`; '' for a series without labels. */
export const keyOf = (labels: Labels): string => shortKey(seriesKey({ metric: '', labels }));

/** The short form of a key in `Alert.series`. Stored data depends on it. */
export const markOf = ({ key }: Pick<SeriesValue, 'key'>): string => (key === '' ? '' : hash32(key).toString(36));

/** @param coveredBy returns `series` of the active alert with this subject; undefined if there is none. */
export function* findingsOf(
  rule: Rule,
  values: ReadonlyMap<string, number>,
  seriesOf: ReadonlyMap<string, readonly SeriesValue[]> | undefined,
  coveredBy: (subject: string) => readonly string[] | undefined,
): Generator<Finding> {
  const sign = rule.when === 'above' ? -1 : 1;
  for (const [owner, value] of values) {
    const all = (seriesOf?.get(owner) ?? []).toSorted((a, b) => sign * (a.value - b.value) || (a.key < b.key ? -1 : 1));
    if (rule.each === 'host' || all.length === 0) {
      yield { subject: owner, owner, value, series: all };
      continue;
    }
    const marks = coveredBy(owner);
    const isCovered = (one: SeriesValue): boolean =>
      one.key === '' ||
      (marks !== undefined &&
        (marks.length === 0 ? levelOf(rule, one.value) !== 'normal' : marks.includes(markOf(one))));
    const covered = all.filter(isCovered);
    if (covered[0] !== undefined) yield { subject: owner, owner, value: covered[0].value, series: covered };
    for (const one of all)
      if (!isCovered(one)) yield { subject: owner + one.key, owner, value: one.value, series: [one] };
  }
}

/** The host that an alert is about; '' if it is about a broker, a receiver, a rule, a check, a set of labels or the cluster. */
export const hostOf = ({ metric }: Rule, owner: string): string =>
  owner === 'cluster' || owner.includes('=') || /^vedette\.(?:broker|backup|receiver|rule|check)\./.test(metric)
    ? ''
    : owner;
