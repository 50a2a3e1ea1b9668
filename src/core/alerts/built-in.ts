// Rules that every cluster has. A rule of the same name replaces one of these, or changes some of its fields.
import type { Millis } from '../ids.ts';
import { UPKEEP_RULES } from '../upkeep/rules.ts';
import { BROKER_RULES } from './broker-rules.ts';
import { HOST_RULES } from './host-rules.ts';
import { parseRule, type Rule, type RuleJson } from './rule.ts';
import { SERVICE_RULES } from './service-rules.ts';
import { THING_RULES } from './things/all.ts';
import { USED_UP_FROM, USED_UP_MS } from './used-up.ts';

/** Metrics about hosts, brokers, checks and the cluster that the brokers compute themselves. No agent reports them. */
export const BUILT_IN_METRICS = [
  'vedette.host.offline',
  'vedette.machine.offline',
  'vedette.target.down',
  'vedette.job.silent',
  'vedette.host.clock_skew',
  'vedette.host.agents',
  'vedette.host.rejected',
  'vedette.broker.down',
  'vedette.broker.clock_in_doubt',
  'vedette.receiver.failing',
  'vedette.rule.failing',
  'vedette.rule.blind',
  'vedette.check.down',
  'vedette.check.not_run',
  'vedette.check.certificate_days',
  'vedette.cluster.elections',
  'vedette.cluster.leaderless_shards',
  'vedette.cluster.overloaded_brokers',
  'vedette.cluster.rows_change',
  'vedette.cluster.queries_change',
  'vedette.cluster.unwatched',
  'vedette.dashboard.down',
  'vedette.dashboard.certificate_failing',
  'vedette.backup.failing',
] as const;
export type BuiltInMetric = (typeof BUILT_IN_METRICS)[number];

export const isBuiltInMetric = (metric: string): metric is BuiltInMetric =>
  BUILT_IN_METRICS.some((name) => name === metric);

/** The first is about hosts and targets, the second only about hosts. */
export const HOST_OFFLINE_METRIC: BuiltInMetric = 'vedette.host.offline';
export const MACHINE_OFFLINE_METRIC: BuiltInMetric = 'vedette.machine.offline';
export const TARGET_DOWN_METRIC: BuiltInMetric = 'vedette.target.down';
export const JOB_SILENT_METRIC: BuiltInMetric = 'vedette.job.silent';

export const OVERLOAD_METRIC: BuiltInMetric = 'vedette.cluster.overloaded_brokers';
export const RULE_FAILING_METRIC: BuiltInMetric = 'vedette.rule.failing';
export const RULE_BLIND_METRIC: BuiltInMetric = 'vedette.rule.blind';

const MINUTE: Millis = 60_000;

const RULES: Readonly<Record<string, RuleJson>> = {
  'host-offline': {
    severity: 'critical',
    metric: MACHINE_OFFLINE_METRIC,
    threshold: 0.5,
    message: '{host} is offline',
    why: 'Its agent has missed three heartbeats, or its exporters cannot be scraped or have fallen silent. The host or its network may be down.',
  },
  'target-down': {
    severity: 'critical',
    metric: TARGET_DOWN_METRIC,
    each: 'series',
    threshold: 0.5,
    message: 'A scrape of {host} fails{reason}',
    why: 'The service or the network is down, or its page of metrics cannot be read.',
  },
  'job-silent': {
    severity: 'critical',
    metric: JOB_SILENT_METRIC,
    threshold: 0.5,
    message: 'No samples arrive from the {reason}',
    why: 'The sender, such as Prometheus, is down or cut off, so no other alert about these scrape jobs can fire. If a job is gone on purpose, end this alert.',
  },
  ...HOST_RULES,
  ...Object.fromEntries(
    Array.from(THING_RULES, ([name, { words: _words, reasons: _reasons, ...json }]) => [name, json]),
  ),
  ...Object.fromEntries(Array.from(SERVICE_RULES, ([name, { json }]) => [name, json])),
  'check-down': {
    severity: 'critical',
    metric: 'vedette.check.down',
    threshold: 0.5,
    message: 'Check {host} is down: {reason}',
    why: 'Whoever relies on it is affected. The page Checks has its current state and its earlier outages.',
  },
  'check-not-run': {
    metric: 'vedette.check.not_run',
    threshold: 0.5,
    for: '5m',
    message: 'Check {host} does not run: {reason}',
    why: 'Nobody is told if this service fails. Start an agent with --run-checks that has the labels of the check.',
  },
  'certificate-expires': {
    metric: 'vedette.check.certificate_days',
    when: 'below',
    threshold: 14,
    recover: 14,
    message: 'The certificate of {host} {reason}',
    why: 'Clients refuse an expired certificate. Renew it, or find out why its renewal fails.',
  },
  'clock-skew': {
    metric: 'vedette.host.clock_skew',
    threshold: 5,
    recover: 2,
    for: '1m',
    message: 'The clock of {host} is wrong by {value} s',
    why: 'Its samples get the wrong time, certificates may fail, and its logs cannot be compared with others.',
  },
  'duplicate-host': {
    metric: 'vedette.host.agents',
    threshold: 1,
    recover: 1,
    for: '30s',
    message: 'Agents that report as {host}: {value}',
    why: 'Most likely a host was cloned. The charts mix the rows of all clones: give each its own --host-id.',
  },
  'rows-rejected': {
    metric: 'vedette.host.rejected',
    threshold: 0.5,
    for: '30s',
    message: 'The brokers reject rows of {host}: {reason}',
    why: 'These rows are lost, so its charts have gaps, and its other alerts cannot fire.',
  },
  ...BROKER_RULES,
  ...UPKEEP_RULES,
};

export const builtInRules: ReadonlyMap<string, Rule> = new Map(
  Object.entries(RULES).map(([name, json]) => [name, parseRule(name, json)]),
);

/** The least time between two evaluations. Most rules about services and the parts of hosts wait for minutes anyway, and each is a query of all hosts. */
export const restOf = ({ name, forMs }: Rule): Millis =>
  SERVICE_RULES.has(name) ||
  THING_RULES.has(name) ||
  name === 'remote-write-failing' ||
  (Object.hasOwn(HOST_RULES, name) && !/^(?:cpu|memory)-high$/.test(name))
    ? Math.min(USED_UP_FROM.has(name) ? USED_UP_MS / 2 : MINUTE / 2, forMs / 4)
    : 0;

/** Completes a change to a built-in rule, such as `{"off": true}`, with the other fields of this rule. Returns other rules as they are. */
export function withBuiltIn(name: string, written: unknown): unknown {
  if (!Object.hasOwn(RULES, name) || typeof written !== 'object' || written === null) return written;
  if (Array.isArray(written) || 'metric' in written || 'promql' in written) return written;
  // The built-in `recover` is dropped if the threshold changes, because it may be on the wrong side of the new one.
  return { ...RULES[name], ...('threshold' in written ? { recover: undefined } : {}), ...written };
}

/** The names of all built-in alerts. Two have no rule, because nothing can be recorded while they last (actors/alerts/unrecorded-alarm.ts). */
export const builtInAlerts: readonly string[] = [...builtInRules.keys(), 'no-quorum', 'no-writes'];
