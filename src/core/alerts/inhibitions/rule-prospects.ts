// The prospects (prospects.ts) that follow from the rules alone: a user's alert that may be about to begin, and to replace a built-in one.
import { cached, remembered } from '../../base/cached.ts';
import { VedetteError } from '../../base/errors.ts';
import { orError } from '../../base/fields.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Alert } from '../alert-log.ts';
import { defaultIntervalMs } from '../judge/schedule.ts';
import { isBuiltInMetric } from '../rules/built-in.ts';
import { conditionsOf } from '../rules/conditions.ts';
import { replacementOf } from '../rules/replacement.ts';
import type { Rule } from '../rules/rule.ts';
import { type Selectable, selectAlerts } from '../send/selection.ts';
import type { Timed } from '../send/stand-ins.ts';

/** A rule of Prometheus is read in one round, and recorded in the next. */
const ROUNDS_MS = 3 * limits.alerts.everyMs;
/** The time between the first failed scrape of a target and its state `offline`. */
const OFFLINE_MS = 25_000;

/** A user's rule whose alert may replace a built-in one, and how much later it may begin. */
interface Prospect {
  readonly rule: Rule;
  readonly watches: (alert: Timed) => boolean;
  readonly waitMs: Millis;
}

/** A guess from the rule's selectors. If it wrongly says no, somebody gets two messages. */
function watchedBy(rule: Rule, job: string | undefined): Prospect['watches'] {
  const own = conditionsOf(rule)[0]?.matchers.filter(({ label }) => label === 'instance' || label === 'port') ?? [];
  const isQuery = rule.promql !== '';
  const matchers = isQuery ? own.map(({ label, op, value }) => `${label}${op}${JSON.stringify(value)}`) : [];
  const globs = Object.fromEntries(isQuery ? [] : own.map(({ label, value }) => [label, value]));
  const test = orError(() => selectAlerts(rule.hosts, { ...globs, ...(job && { job }) }, matchers, 'some'));
  return test instanceof VedetteError ? () => false : test;
}

/** The alert that the rule would raise about the same. */
function asAlertOf({ name, severity, prometheus }: Rule, alert: Timed): Selectable {
  const labels: Alert['labels'] = {
    ...alert.labels,
    ...(prometheus && { alertname: prometheus.name, ...prometheus.labels }),
  };
  return { ...alert, rule: name, severity: labels['severity'] ?? severity, labels };
}

/** By the name of the built-in rule. */
const prospectsIn = remembered((rules: ReadonlyMap<string, Rule>): Map<string, Prospect[]> => {
  const all = [...rules.values()];
  const defaultMs = defaultIntervalMs(all.filter(({ prometheus, off }) => prometheus !== null && !off).length);
  const prospects = new Map<string, Prospect[]>();
  for (const rule of all) {
    const replacement = replacementOf(rule);
    if (replacement === null) continue;
    const { prometheus, windowMs } = rule;
    const everyMs = prometheus
      ? (prometheus.intervalMs || defaultMs) + prometheus.queryOffsetMs
      : windowMs / limits.alerts.perWindow;
    const lagMs = isBuiltInMetric(rule.metric)
      ? OFFLINE_MS
      : Math.min(limits.jobs.ruleWaitMaxMs, replacement.rangeMs + everyMs);
    for (const name of replacement.rules.filter((one) => rules.get(one)?.isBuiltIn))
      cached(prospects, name, () => []).push({
        rule,
        watches: watchedBy(rule, replacement.job),
        waitMs: lagMs + ROUNDS_MS,
      });
  }
  return prospects;
});

/** The alerts that may be about to replace this one, each with the latest time of its beginning. */
export function ruleProspectsOf(
  alert: Timed,
  rules: ReadonlyMap<string, Rule>,
  now: Millis,
): (Selectable & { untilMs: Millis })[] {
  return (prospectsIn(rules).get(alert.rule) ?? [])
    .filter(({ watches, waitMs }) => Math.abs(now - alert.beganMs) < waitMs && watches(alert))
    .map(({ rule, waitMs }) => ({ ...asAlertOf(rule, alert), untilMs: alert.beganMs + waitMs }));
}
