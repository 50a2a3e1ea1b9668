// Rules that every cluster has. A rule of the same name replaces one of these, or changes some of its fields.
import type { Millis } from '../ids.ts';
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
] as const;
export type BuiltInMetric = (typeof BUILT_IN_METRICS)[number];

export const isBuiltInMetric = (metric: string): metric is BuiltInMetric =>
  BUILT_IN_METRICS.some((name) => name === metric);

/** Selects the hosts under which the brokers report their own metrics (core/own-hosts.ts). */
const OWN = ['vedette/*'];

/** The first is about hosts and targets, the second only about hosts. */
export const HOST_OFFLINE_METRIC: BuiltInMetric = 'vedette.host.offline';
export const MACHINE_OFFLINE_METRIC: BuiltInMetric = 'vedette.machine.offline';
export const TARGET_DOWN_METRIC: BuiltInMetric = 'vedette.target.down';
export const JOB_SILENT_METRIC: BuiltInMetric = 'vedette.job.silent';

export const OVERLOAD_RULE = 'brokers-overloaded';
export const OVERLOAD_METRIC: BuiltInMetric = 'vedette.cluster.overloaded_brokers';
export const RULE_FAILING_METRIC: BuiltInMetric = 'vedette.rule.failing';
export const RULE_BLIND_METRIC: BuiltInMetric = 'vedette.rule.blind';

const MINUTE: Millis = 60_000;
/** The rules that an overload breaches, and for how long after its end their values may still show it. */
export const SYMPTOMS_OF_OVERLOAD: ReadonlyMap<string, Millis> = new Map([
  ['shards-without-leader', MINUTE / 4],
  ['broker-cut-off', MINUTE],
  ['redis-away', MINUTE],
  ['timeouts', MINUTE],
  ['rule-failing', MINUTE],
  ['slow-writes', 5 * MINUTE],
  ['slow-queries', 5 * MINUTE],
  ['frequent-elections', 10 * MINUTE],
  ['fewer-rows', 10 * MINUTE],
  ['more-rows', 10 * MINUTE],
]);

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
    why: 'The sender, such as Prometheus, is down or cut off, so no other alert about these jobs can fire. If a job is gone on purpose, end this alert.',
  },
  ...HOST_RULES,
  ...Object.fromEntries(Array.from(THING_RULES, ([name, { words: _words, ...json }]) => [name, json])),
  ...Object.fromEntries(Array.from(SERVICE_RULES, ([name, { json }]) => [name, json])),
  'check-down': {
    severity: 'critical',
    metric: 'vedette.check.down',
    threshold: 0.5,
    message: 'Check {host} is down: {reason}',
    why: 'Most of the agents that check this service see it fail, or the job has not called in time.',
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
  'broker-down': {
    metric: 'vedette.broker.down',
    threshold: 0.5,
    for: '1m',
    message: 'Broker {host} does not answer',
    why: 'The cluster works without it, but tolerates one failure less.',
  },
  'broker-clock-in-doubt': {
    metric: 'vedette.broker.clock_in_doubt',
    threshold: 0.5,
    message: 'The clock of broker {host} may be wrong: check it within a day',
    why: 'It has jumped, or the broker was stopped for long. If it is wrong, set it: after a day the broker believes it, and removes the history that has expired by it. If it is right, this alert ends by then.',
  },
  [OVERLOAD_RULE]: {
    metric: OVERLOAD_METRIC,
    threshold: 0,
    recover: 0,
    message: 'The brokers are overloaded',
    why: 'Their work waits for the processor, so rows are late, and so are alerts about silent hosts. `vedette cluster status` names the brokers. Give them more processor time, or add brokers.',
  },
  'receiver-failing': {
    metric: 'vedette.receiver.failing',
    threshold: 0.5,
    for: '30s',
    message: 'Alerts do not reach {host}: {reason}',
    why: 'People who rely on this receiver get no alerts. Messages are sent again until it accepts them.',
  },
  'rule-failing': {
    metric: RULE_FAILING_METRIC,
    threshold: 0.5,
    // A failover fails some evaluations.
    for: '1m',
    message: 'Rule {host} fails: {reason}',
    why: 'While an alert rule fails, its alerts may neither begin nor end. A recording rule stores nothing. Repair the rule, or switch it off.',
  },
  'rule-blind': {
    metric: RULE_BLIND_METRIC,
    threshold: 0.5,
    // After a restart, a program may report some metrics only once it has had work.
    for: '10m',
    message: 'Rule {host} is blind: {reason} has no series any more',
    why: 'The rule cannot fire, although the hosts that had the metric still report. An upgrade may have renamed it. Change the rule, or switch it off.',
  },
  'frequent-elections': {
    metric: 'vedette.cluster.elections',
    threshold: 3,
    recover: 1,
    message: 'Leaders that the brokers elected within 10 minutes: {value}',
    why: 'Their network, their disks or their processors are too slow for the heartbeats.',
  },
  'shards-without-leader': {
    severity: 'critical',
    metric: 'vedette.cluster.leaderless_shards',
    threshold: 0,
    recover: 0,
    for: '15s',
    message: 'Shards without a leader: {value}',
    why: 'Too few of their replicas are up. Rows of their hosts wait at the agents, and cannot be read.',
  },
  'broker-cut-off': {
    metric: 'vedette_peers_lost',
    hosts: OWN,
    fn: 'min',
    window: '30s',
    // After an outage, old samples arrive first. `for` gives the current ones time to arrive.
    for: '30s',
    threshold: 0,
    recover: 0,
    message: 'Brokers that {host} cannot reach, though they are up: {value}',
    why: 'The network between them is broken, or a firewall blocks one direction. Other brokers forward their messages.',
  },
  'slow-writes': {
    metric: 'vedette_write_duration_seconds{quantile=0.5}',
    hosts: OWN,
    fn: 'p50',
    window: '5m',
    for: '2m',
    threshold: 1,
    recover: 0.5,
    message: 'Broker {host} takes {value} to acknowledge rows',
    why: 'Its disk, its processor or the network is too slow. Charts lag, and agents begin to keep rows.',
  },
  'slow-queries': {
    metric: 'vedette_query_duration_seconds{quantile=0.5}',
    hosts: OWN,
    fn: 'p50',
    window: '5m',
    for: '2m',
    // Most queries give up after 1.8 s, so a threshold above that would hardly ever be reached.
    threshold: 1,
    recover: 0.5,
    message: 'Queries to broker {host} take {value}',
    why: 'Pages load slowly. Look for a slow connection between brokers, or for a program that asks for too much.',
  },
  timeouts: {
    metric: 'vedette_failed_operations_total',
    hosts: OWN,
    fn: 'increase',
    window: '1m',
    // A failover fails some queries at once. These leave the window before the alert fires.
    for: '90s',
    threshold: 0,
    recover: 0,
    message: 'Queries or Redis commands of broker {host} keep timing out or failing',
    why: 'Pages and programs get errors instead of data. Look for a slow or lost broker, a slow Redis, or queries that ask for too much.',
  },
  'fewer-rows': {
    metric: 'vedette.cluster.rows_change',
    window: '1h',
    when: 'below',
    threshold: 0.5,
    recover: 0.7,
    message: 'The cluster receives rows at {value} of the usual rate',
    why: 'Many hosts have stopped reporting: look for a broken network, or a faulty update of the agents.',
  },
  'more-rows': {
    metric: 'vedette.cluster.rows_change',
    window: '1h',
    threshold: 3,
    recover: 1.5,
    message: 'The cluster receives rows at {value} of the usual rate',
    why: 'If nobody has added hosts, something reports too often, and fills memory and disks.',
  },
  'more-queries': {
    metric: 'vedette.cluster.queries_change',
    window: '1h',
    threshold: 3,
    recover: 1.5,
    message: 'The cluster answers queries at {value} of the usual rate',
    why: 'A program may ask in a loop. It uses processor time that is needed to store rows.',
  },
  'redis-away': {
    metric: 'vedette_storage_ready{kind=redis}',
    hosts: OWN,
    together: true,
    fn: 'min',
    window: '30s',
    when: 'below',
    threshold: 0.5,
    for: '1m',
    message: 'Redis does not accept rows',
    why: 'It is down, refuses commands or is too slow. The brokers keep the rows, and write them when it is back.',
  },
  'remote-write-failing': {
    metric: 'vedette_remote_write_failing',
    hosts: OWN,
    together: true,
    fn: 'max',
    window: '1m',
    threshold: 0.5,
    // After an election, a request may be refused once, because it repeats rows.
    for: '5m',
    message: 'The system of --remote-write does not accept samples',
    why: "It is down, or refuses them. Samples that it refuses as invalid are not sent again. The brokers' logs have its answer.",
  },
  'redis-full': {
    metric: 'vedette_storage_memory_ratio',
    hosts: OWN,
    together: true,
    fn: 'max',
    threshold: 0.9,
    recover: 0.8,
    message: 'Redis uses {value} of its memory',
    why: 'When it is full, Redis refuses rows or removes keys. Raise maxmemory, or keep rows for a shorter time.',
  },
  'too-many-series': {
    metric: 'vedette_refused_samples_total',
    hosts: OWN,
    together: true,
    fn: 'rate',
    window: '5m',
    threshold: 0,
    recover: 0,
    message: 'The brokers refuse samples of new series',
    why: 'A host or a broker is at its limit of active series. /prometheus/api/v1/status/tsdb shows what has the most. Send fewer, or raise series.perHostMax or series.perBrokerMax.',
  },
  'history-fills-disk': {
    metric: 'vedette_history_days_until_full',
    hosts: OWN,
    fn: 'max',
    when: 'below',
    threshold: 7,
    recover: 10,
    message: 'The history of broker {host} will fill its disk in {value} days: set or lower --retention-bytes',
    why: 'A broker with a full disk refuses rows, and replicas grow alike. Limit the history with --retention-bytes, such as 50%, shorten --retention or --retention-rollups, or add space.',
  },
  'history-removed-early': {
    metric: 'vedette_history_removed_early',
    hosts: OWN,
    fn: 'max',
    threshold: 0.5,
    message: 'Broker {host} removes samples before their time, because its history has reached --retention-bytes',
    why: 'The oldest samples are lost, and queries of their time give estimates or nothing. Raise --retention-bytes, or shorten --retention or --retention-rollups to what fits.',
  },
  'history-missing': {
    metric: 'vedette_history_damaged_files',
    hosts: OWN,
    fn: 'min',
    threshold: 0,
    recover: 0,
    // A copy from another broker usually arrives within a minute.
    for: '5m',
    message: 'Broker {host} lacks history files, and has got no copies',
    why: 'The files are damaged or lost; vedette cluster status names their times. Take them from a backup, or run vedette cluster accept-loss.',
  },
  'broker-disk-full': {
    severity: 'critical',
    metric: 'vedette_disk_free_bytes',
    hosts: OWN,
    fn: 'min',
    when: 'below',
    threshold: 1024 ** 3,
    recover: 1.5 * 1024 ** 3,
    message: 'The disk of broker {host} has only {value} left',
    why: 'Below 256 MiB the broker refuses rows.',
  },
};

export const builtInRules: ReadonlyMap<string, Rule> = new Map(
  Object.entries(RULES).map(([name, json]) => [name, parseRule(name, json)]),
);

/** Until the format `jobs` is on, nothing else reports a target that is down, and release 0.2.0 knows only this metric. */
export const withFormerMetric = (rule: Rule): Rule =>
  rule.metric === MACHINE_OFFLINE_METRIC ? { ...rule, metric: HOST_OFFLINE_METRIC } : rule;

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
