// Tells whether an alert is still about the same thing. An alert is known by the names of its rule and its subject, but people can give
// both names to something else while it fires.
import type { Millis } from '../../base/ids.ts';
import type { StoredCheck } from '../../features/checks/stored-check.ts';
import { metricsInQuery } from '../rules/parsed-query.ts';
import type { Rule } from '../rules/rule.ts';

/** What the names of an alert stood for when its problem was last seen. */
export interface WatchedThing {
  readonly rule: Rule;
  /** The time at which its check was created. */
  readonly checkMs: Millis | undefined;
}

const RULE_CHANGED = 'its rule was changed';
const CHECK_DELETED = 'the check was deleted';

/** Prometheus knows an alert by its labels, whatever its query is. */
const measureOf = (rule: Rule): string =>
  rule.prometheus === null ? [rule.metric, rule.fn, rule.when, rule.promql && metricsInQuery(rule)].join(' ') : '';

const selectionOf = ({ hosts, labels, together, each }: Rule): string =>
  JSON.stringify([hosts, labels, together, each]);

/** Returns the reason why the alert must end, whatever the rule reads now; '' if it goes on. */
export function whyReplaced(before: WatchedThing, rule: Rule, check: StoredCheck | undefined): string {
  if (before.rule !== rule && measureOf(before.rule) !== measureOf(rule)) return RULE_CHANGED;
  return before.checkMs !== undefined && before.checkMs !== check?.createdMs ? CHECK_DELETED : '';
}

/** Returns the reason why the rule no longer reads the subject; '' if nobody has caused that. */
export function whyGone(before: WatchedThing, rule: Rule, check: StoredCheck | undefined): string {
  if (check?.check.paused) return 'the check is paused';
  if (check === undefined && rule.metric.startsWith('vedette.check.')) return CHECK_DELETED;
  return before.rule !== rule && selectionOf(before.rule) !== selectionOf(rule) ? RULE_CHANGED : '';
}

/** @param rule undefined if it was deleted. */
export const whyNoRule = (rule: Rule | undefined): string =>
  `its rule was ${rule === undefined ? 'deleted' : 'switched off'}`;
