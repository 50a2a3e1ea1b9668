// The built-in rules about PostgreSQL, Redis and nginx. They read the series of the usual exporters, which the agent's readers also give.
//
// Invariants
//   1. No query names a job, and each keeps the labels that tell two servers apart. So it works however the series were scraped.
//   2. Each message names a label. That keeps the others, such as `job`, out of its text (text.ts).
import type { Rule, RuleJson } from './rule.ts';

export interface ServiceRule {
  readonly json: RuleJson;
  /** The rule is evaluated only while some host has this metric. */
  readonly up: string;
  /** A user's rule that reads such a metric is about the same problem (stand-ins.ts). */
  readonly topic: RegExp;
  /** The unit of a query's value, as `unitOf` in text.ts gives it. */
  readonly unit?: 'share' | 's' | 'By';
}

/** These tell the servers of one host apart. */
export const SERVER_LABELS = ['job', 'server', 'port'];

/** The agent gives each server its port, or that of its exporter. Messages leave out these. */
const USUAL_PORTS = ['5432', '6379', '80', '443', '9187', '9121', '9113'];

const POSTGRESQL = 'PostgreSQL {labels.port} on {host}';
const REDIS = 'Redis {labels.port} on {host}';
const NGINX = 'nginx {labels.port} on {host}';

/** For a series that is 1 while all is well. The window holds a sample even if an exporter is scraped once a minute. */
const IS_ZERO = { fn: 'last', window: '2m', when: 'below', threshold: 0.5, recover: 0.5 };
/** A restart is no news. */
const DOWN = { ...IS_ZERO, for: '20s', severity: 'critical' };
const NEARLY_FULL = { threshold: 0.8, recover: 0.7, for: '2m' };

type Entry = RuleJson & Pick<ServiceRule, 'unit'> & { readonly topic: string };

const OF_POSTGRESQL: Readonly<Record<string, Entry>> = {
  'postgresql-down': {
    ...DOWN,
    metric: 'pg_up',
    topic: 'pg_up',
    message: `${POSTGRESQL} is down`,
    why: 'It has stopped, hangs, or no longer lets the agent in. Look at the page of its host, and at its log.',
  },
  'postgresql-connections-full': {
    ...NEARLY_FULL,
    // Since version 0.13, postgres_exporter gives the label `server` only to the limit.
    promql:
      'sum without (datid, datname) (pg_stat_database_numbackends) / (pg_settings_max_connections or min without (server) (pg_settings_max_connections) > 0)',
    unit: 'share',
    topic: 'pg_settings_max_connections',
    message: `${POSTGRESQL} uses {value} of its connections`,
    why: 'At max_connections it refuses new clients. pg_stat_activity shows who holds them. Use a pool, or raise the limit.',
  },
  'postgresql-replication-broken': {
    // A standby may have copies of its primary's slots, which are never active.
    promql: 'pg_replication_slots_active == 0 unless on (instance, job, port) pg_replication_is_replica == 1',
    for: '5m',
    topic: 'pg_replication_slots?_(?:slot_is_)?active',
    message: `${POSTGRESQL} has lost the replica of its slot {labels.slot_name}`,
    why: 'The replica gets no changes, and the slot keeps WAL until the disk is full. Start the replica, or drop the slot.',
  },
  'postgresql-replica-cut-off': {
    ...IS_ZERO,
    metric: 'pg_replication_is_streaming',
    for: '2m',
    topic: 'pg_replication_is_streaming|pg_stat_wal_receiver_\\w+',
    message: `${POSTGRESQL} has lost its primary`,
    why: 'Its clients read old data, and a failover would lose changes. Its log has the reason.',
  },
  'postgresql-replica-late': {
    // Before version 0.14, postgres_exporter gives the age of the last transaction, which also grows while nobody writes.
    promql:
      'pg_replication_lag_seconds unless on (instance, job) postgres_exporter_build_info{version=~"0[.](.|1[0-3])[.].*"} unless on (instance, job, port) pg_settings_recovery_min_apply_delay_seconds > 0',
    unit: 's',
    threshold: 300,
    recover: 60,
    for: '2m',
    topic: 'pg_replication_lag(?:_seconds)?',
    message: `${POSTGRESQL} is {value} behind its primary`,
    why: 'Its clients read old data, and a failover takes long. Look for a slow disk, or for long queries that hold up the replay.',
  },
  'postgresql-replica-behind': {
    promql: 'max without (slot_name, state, pid) (pg_stat_replication_pg_wal_lsn_diff{state!="backup"})',
    unit: 'By',
    threshold: '1 GiB',
    recover: '256 MiB',
    for: '5m',
    topic: 'pg_stat_replication_\\w*(?:diff|lag)\\w*',
    message: `The replica {labels.client_addr} of ${POSTGRESQL} is {value} behind`,
    why: 'Its clients read old data, and a failover may lose changes. Look for a slow network, or a slow disk of the replica.',
  },
  'postgresql-archiving-fails': {
    promql: 'increase(pg_stat_archiver_failed_count[5m]) > 0 unless increase(pg_stat_archiver_archived_count[5m]) > 0',
    for: '2m',
    topic: 'pg_(?:stat_)?archiver_failed_count',
    message: `${POSTGRESQL} cannot archive its WAL`,
    why: 'Backups lack the latest changes, and WAL piles up until the disk is full. The log has the error of archive_command.',
  },
  'postgresql-ids-running-out': {
    // Despite its name, the metric counts transactions.
    promql: 'max without (datname) (pg_database_wraparound_age_datfrozenxid_seconds) / 2^31',
    unit: 'share',
    threshold: 0.5,
    recover: 0.45,
    for: '2m',
    severity: 'critical',
    topic: 'pg_\\w*(?:frozenxid|wraparound)\\w*',
    message: `${POSTGRESQL} has used {value} of its transaction ids`,
    why: 'Without ids it refuses writes. End old transactions, drop unused replication slots, and run `vacuumdb --all --freeze`.',
  },
};

const OF_REDIS: Readonly<Record<string, Entry>> = {
  'redis-down': {
    ...DOWN,
    metric: 'redis_up',
    topic: 'redis_up',
    message: `${REDIS} is down`,
    why: 'It has stopped, hangs, or no longer lets the agent in. Look at the page of its host, and at its log.',
  },
  'redis-connections-full': {
    ...NEARLY_FULL,
    promql: 'redis_connected_clients / (redis_config_maxclients > 0 or redis_max_clients > 0)',
    unit: 'share',
    topic: 'redis_(?:config_maxclients|max_clients|rejected_connections_total)',
    message: `${REDIS} uses {value} of its connections`,
    why: 'At maxclients it refuses new clients. CLIENT LIST shows who holds them.',
  },
  'redis-memory-full': {
    // A cache is full by design. The volatile policies evict only keys that expire.
    promql:
      'redis_memory_used_bytes / (redis_memory_max_bytes > 0) unless on (instance, job, port) (redis_instance_info{maxmemory_policy=~"allkeys-.*"} or ' +
      'redis_instance_info{maxmemory_policy=~"volatile-.*"} and on (instance, job, port) redis_db_keys_expiring > 0)',
    unit: 'share',
    threshold: 0.9,
    recover: 0.8,
    for: '2m',
    topic: 'redis_(?:memory_max_bytes|config_maxmemory)',
    message: `${REDIS} uses {value} of its memory`,
    why: 'At maxmemory it refuses writes. Raise the limit, delete keys, or choose a maxmemory-policy that evicts them.',
  },
  'redis-replication-broken': {
    ...IS_ZERO,
    metric: 'redis_master_link_up',
    for: '2m',
    topic: 'redis_master_link_up',
    message: `${REDIS} has lost its primary {labels.master_host}`,
    why: 'Its clients read old data, and a failover would lose changes. Its log has the reason.',
  },
  'redis-replica-late': {
    // A replica confirms its position each second, even if nobody writes.
    promql: 'redis_connected_slave_lag_seconds{slave_state="online"}',
    unit: 's',
    threshold: 10,
    recover: 5,
    for: '30s',
    topic: 'redis_connected_slave_lag_seconds',
    message: `The replica {labels.slave_ip} of ${REDIS} is {value} behind`,
    why: 'Its clients read old data, and a failover would lose changes. Look for a slow network, or a slow command on the replica.',
  },
  'redis-saving-fails': {
    promql: 'redis_rdb_last_bgsave_status == 0 or redis_aof_last_write_status == 0',
    for: '30s',
    severity: 'critical',
    topic: 'redis_(?:rdb_last_bgsave|aof_last_write)_status',
    message: `${REDIS} cannot save its data`,
    why: 'By default it now refuses writes, and a restart loses changes. Look for a full disk, or too little memory for a fork.',
  },
};

const OF_NGINX: Readonly<Record<string, Entry>> = {
  'nginx-down': {
    ...DOWN,
    metric: 'nginx_up',
    topic: 'nginx_up',
    message: `${NGINX} is down`,
    why: 'It has stopped, hangs, or no longer serves its stub_status. Its error log has the reason.',
  },
  'nginx-connections-full': {
    // nginx does not tell its limit. It reads the two counters one after the other, so they may differ by a few.
    promql: 'rate(nginx_connections_accepted[3m]) - rate(nginx_connections_handled[3m])',
    threshold: 0.1,
    recover: 0.05,
    for: '1m',
    topic: 'nginx_connections_handled',
    message: `${NGINX} drops connections`,
    why: 'Its workers have no connections left. Raise worker_connections and worker_rlimit_nofile, or look for a slow upstream.',
  },
};

export const SERVICE_RULES: ReadonlyMap<string, ServiceRule> = new Map(
  Object.entries({ pg_up: OF_POSTGRESQL, redis_up: OF_REDIS, nginx_up: OF_NGINX }).flatMap(([up, entries]) =>
    Object.entries(entries).map(([name, { topic, unit, ...json }]) => [
      name,
      { json: { ...json, each: 'series' }, up, topic: new RegExp(`\\b(?:${topic})\\b`), ...(unit && { unit }) },
    ]),
  ),
);

/** Undefined for other rules, and for a user's rule that has only the name of a built-in one. */
export function asServiceRule(rule: Pick<Rule, 'name' | 'metric' | 'promql'> | undefined): ServiceRule | undefined {
  const found = SERVICE_RULES.get(rule?.name ?? '');
  return (found?.json['promql'] ?? found?.json['metric']) === (rule?.promql || rule?.metric) ? found : undefined;
}

/** True if the built-in message of this rule leaves out a label with this value. */
export const isUnsaid = (rule: Rule, label: string, value: string | undefined): boolean =>
  label === 'port' && USUAL_PORTS.includes(value ?? '') && asServiceRule(rule)?.json['message'] === rule.message;
