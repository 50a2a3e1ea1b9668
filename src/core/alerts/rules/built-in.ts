// Rules that every cluster has. A rule of the same name replaces one of these, or changes some of its fields (stored-rule.ts).
import { SERVICE_RULES } from '../../../../gen/services/rules.ts';
import { UPKEEP_RULES } from '../../features/upkeep/rules.ts';
import { BROKER_RULES } from './broker-rules.ts';
import { HOST_RULES } from './host-rules.ts';
import { type Meaning, NO_MEANING } from './meaning.ts';
import { parseStoredRule, type Rule, type RuleJson } from './rule.ts';
import { OF_CONTAINERS } from './things/containers.ts';
import { OF_DISKS } from './things/disks.ts';
import { type Entries, type Entry, isTrue, sharing } from './things/entry.ts';
import { OF_LOGS } from './things/logs.ts';
import { OF_LISTENERS } from './things/listeners.ts';
import { OF_PROGRAMS } from './things/programs.ts';
import { OF_SCRIPTS } from './things/scripts.ts';
import { OF_SITES } from './things/sites.ts';
import { OF_UNITS } from './things/units.ts';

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
  'vedette.check.slow',
  'vedette.check.certificate_days',
  'vedette.cluster.elections',
  'vedette.cluster.leaderless_shards',
  'vedette.cluster.overloaded_brokers',
  'vedette.cluster.rows_change',
  'vedette.cluster.queries_change',
  'vedette.cluster.refusing',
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

/** For the things that an agent watches itself. */
const OF_THING: Entry = {
  each: 'series',
  fn: 'last',
  rests: true,
  isSparse: true,
  needsWatching: true,
  knowsCause: true,
};

const RULES: Entries = {
  'host-offline': {
    severity: 'critical',
    ...isTrue(MACHINE_OFFLINE_METRIC),
    words: 'A host has missed three heartbeats, or its exporters fail',
    message: '{host} is offline',
    messageWithReason: '{host} is offline, or its exporters are down: {reason}',
    resolved: '{host} is online again',
    why: 'Its agent or its exporters have fallen silent. The host or its network may be down. The page Targets has the errors of scrapes.',
  },
  'target-down': {
    severity: 'critical',
    ...isTrue(TARGET_DOWN_METRIC),
    each: 'series',
    means: 'down',
    words: 'The scrape of a target fails',
    message: 'A scrape of {host} fails{reason}',
    resolved: 'The scrape of {host} works again',
    why: 'The service or the network is down, or its page of metrics cannot be read.',
  },
  'job-silent': {
    severity: 'critical',
    ...isTrue(JOB_SILENT_METRIC),
    words: 'A scrape job or a service has stopped reporting',
    message: 'No samples arrive from the {reason}',
    resolved: 'Samples arrive again',
    why: 'The sender, such as Prometheus or a service with OTLP, is down or cut off, so no other alert about these jobs can fire. If a job is gone on purpose, end this alert.',
  },
  ...sharing({ rests: true }, HOST_RULES),
  ...sharing(OF_THING, { ...OF_CONTAINERS, ...OF_UNITS, ...OF_PROGRAMS, ...OF_SCRIPTS, ...OF_DISKS }),
  ...sharing(OF_THING, OF_LOGS),
  ...sharing(OF_THING, OF_SITES),
  ...sharing(OF_THING, OF_LISTENERS),
  ...SERVICE_RULES,
  'check-down': {
    severity: 'critical',
    ...isTrue('vedette.check.down'),
    means: 'down',
    words: 'A check is down, or a scheduled job has not called in time',
    message: 'Check {host} is down: {reason}',
    resolved: 'Check {host} is up again',
    why: 'The page Checks has its latest results.',
  },
  'check-slow': {
    ...isTrue('vedette.check.slow'),
    for: '40s',
    isSymptom: true,
    parts: 'check.duration',
    words: 'A check takes four times as long as usual',
    message: 'Check {host} is slow: it takes {reason}',
    resolved: 'Check {host} is no longer slow',
    why: 'The page of the check shows which phase has grown. If the new time is normal, accept this alert.',
  },
  'check-not-run': {
    ...isTrue('vedette.check.not_run'),
    for: '5m',
    words: 'No agent can run a check',
    message: 'Check {host} does not run: {reason}',
    why: 'Nobody is told if this service fails. Start an agent with --run-checks that has the labels of the check.',
  },
  'certificate-expires': {
    metric: 'vedette.check.certificate_days',
    when: 'below',
    threshold: 14,
    recover: 14,
    words: 'The certificate of a check expires within {n} days',
    message: 'The certificate of {host} {reason}',
    resolved: 'The certificate of {host} is renewed',
    why: 'Clients refuse an expired certificate. Renew it, or find out why its renewal fails.',
  },
  'clock-skew': {
    metric: 'vedette.host.clock_skew',
    threshold: 5,
    recover: 2,
    for: '1m',
    words: 'A clock is wrong by more than {n} s',
    message: 'The clock of {host} is wrong by {value} s',
    resolved: 'The clock of {host} is right again',
    why: 'Its samples get the wrong time, certificates may fail, and its logs cannot be compared with others.',
  },
  'duplicate-host': {
    metric: 'vedette.host.agents',
    threshold: 1,
    recover: 1,
    for: '30s',
    words: 'Several agents report as one host',
    message: '{value} agents report as {host}',
    resolved: 'Only one agent reports as {host}',
    why: 'Most likely a host was cloned. The charts mix the rows of all clones: give each its own --host-id.',
  },
  'rows-rejected': {
    ...isTrue('vedette.host.rejected'),
    for: '30s',
    words: 'The brokers reject rows of a host',
    message: 'The brokers reject rows of {host}: {reason}',
    why: 'These rows are lost, so its charts have gaps, and its other alerts cannot fire.',
  },
  ...BROKER_RULES,
  ...UPKEEP_RULES,
};

interface BuiltIn {
  readonly rule: Rule;
  readonly json: RuleJson;
  readonly meaning: Partial<Meaning>;
}

function readEntry(name: string, entry: Entry): BuiltIn {
  const fields = [...Object.entries(entry), ...Object.entries({ isBuiltIn: true, hasUsualMessage: true })];
  const json = Object.fromEntries(fields.filter(([field]) => !(field in NO_MEANING)));
  const meaning = Object.fromEntries(fields.filter(([field]) => field in NO_MEANING));
  return { rule: Object.assign(parseStoredRule(name, json), meaning), json, meaning };
}

export const BUILT_IN: ReadonlyMap<string, BuiltIn> = new Map(
  Object.entries(RULES).map(([name, entry]) => [name, readEntry(name, entry)]),
);

export const builtInRules: ReadonlyMap<string, Rule> = new Map(
  Array.from(BUILT_IN, ([name, { rule }]) => [name, rule]),
);

/** The names of all built-in alerts. Two have no rule, because nothing can be recorded while they last (actors/alerts/send/unrecorded-alarm.ts). */
export const builtInAlerts: readonly string[] = [...builtInRules.keys(), 'no-quorum', 'no-writes'];
