// The built-in rules about PostgreSQL. service-rules.ts has their invariants.
import { DOWN, IS_ZERO, NEARLY_FULL, type ServiceEntry } from './entry.ts';

const POSTGRESQL = 'PostgreSQL {labels.port} on {host}';

export const OF_POSTGRESQL: Readonly<Record<string, ServiceEntry>> = {
  'postgresql-down': {
    ...DOWN,
    metric: 'pg_up',
    topic: 'pg_up',
    words: 'PostgreSQL does not answer',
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
    words: 'PostgreSQL uses more than {share} of its connections',
    message: `${POSTGRESQL} uses {value} of its connections`,
    why: 'At max_connections it refuses new clients. pg_stat_activity shows who holds them. Use a pool, or raise the limit.',
  },
  'postgresql-replication-broken': {
    // A standby may have copies of its primary's slots, which are never active.
    promql: 'pg_replication_slots_active == 0 unless on (instance, job, port) pg_replication_is_replica == 1',
    for: '5m',
    topic: 'pg_replication_slots?_(?:slot_is_)?active',
    words: 'A replication slot has no reader',
    message: `${POSTGRESQL} has lost the replica of its slot {labels.slot_name}`,
    why: 'The replica gets no changes, and the slot keeps WAL until the disk is full. Start the replica, or drop the slot.',
  },
  'postgresql-replica-cut-off': {
    ...IS_ZERO,
    metric: 'pg_replication_is_streaming',
    for: '2m',
    topic: 'pg_replication_is_streaming|pg_stat_wal_receiver_\\w+',
    words: 'A replica does not stream from its primary',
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
    words: 'A replica is more than {n} s behind',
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
    words: 'A replica lacks more than {size} of WAL',
    message: `The replica {labels.client_addr} of ${POSTGRESQL} is {value} behind`,
    why: 'Its clients read old data, and a failover may lose changes. Look for a slow network, or a slow disk of the replica.',
  },
  'postgresql-archiving-fails': {
    promql: 'increase(pg_stat_archiver_failed_count[5m]) > 0 unless increase(pg_stat_archiver_archived_count[5m]) > 0',
    for: '2m',
    topic: 'pg_(?:stat_)?archiver_failed_count',
    words: 'PostgreSQL cannot archive its WAL',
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
    words: 'A database has used more than {share} of its transaction ids',
    message: `${POSTGRESQL} has used {value} of its transaction ids`,
    why: 'Without ids it refuses writes. End old transactions, drop unused replication slots, and run `vacuumdb --all --freeze`.',
  },
};
