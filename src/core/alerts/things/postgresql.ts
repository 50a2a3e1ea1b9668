// The built-in rules about PostgreSQL. entry.ts has their invariants.
import { down, IS_ZERO, NEARLY_FULL, REFUSES, RESTARTS, type Entries, OF_SERVICE, sharing } from './entry.ts';

const POSTGRESQL = 'PostgreSQL {labels.port} on {host}';
const CONNECTIONS = 'sum without (datid, datname) (pg_stat_database_numbackends)';
const UNRESERVED =
  '(pg_settings_max_connections - pg_settings_superuser_reserved_connections or pg_settings_max_connections)';
const ARCHIVING_FAILS =
  'increase(pg_stat_archiver_failed_count[5m]) > 0 unless increase(pg_stat_archiver_archived_count[5m]) > 0';

const SHARED = { ...OF_SERVICE, service: 'postgresql', usualPorts: ['5432', '9187'], upMetric: 'pg_up' };

export const OF_POSTGRESQL: Entries = sharing(SHARED, {
  'postgresql-down': down('PostgreSQL', SHARED.upMetric),
  'postgresql-restarting': {
    ...RESTARTS,
    promql: 'changes(pg_checkpointer_start_time_seconds[5m]) or changes(pg_postmaster_start_time_seconds[5m])',
    words: 'PostgreSQL has restarted more than {n} times in 5 min',
    message: `${POSTGRESQL} restarts again and again`,
    why: 'Each restart, also after the crash of one backend, ends all sessions. Its log names the query and the signal. Look for a lack of memory, or a faulty extension.',
  },
  'postgresql-refuses-connections': {
    ...REFUSES,
    promql: 'pg_refusing_connections',
    holdsBack: ['postgresql-connections-full'],
    knowsCause: true,
    words: 'PostgreSQL refuses connections',
    message: `${POSTGRESQL} refuses connections: {labels.cause}`,
    why: 'New clients get an error. At a limit, pg_stat_activity shows who holds the connections: end idle ones, use a pool, or raise the limit. If a database or a role is closed for good, drop it.',
  },
  'postgresql-refuses-writes': {
    ...REFUSES,
    promql: 'pg_refusing_writes',
    holdsBack: ['postgresql-queries-blocked', 'postgresql-connections-full'],
    knowsCause: true,
    needsDisk: true,
    words: 'PostgreSQL takes no writes',
    message: `${POSTGRESQL} takes no writes: {labels.cause}`,
    why: 'Writes hang or fail. Compare synchronous_standby_names with pg_stat_replication, or look at default_transaction_read_only. If it is read-only on purpose, delete its file in the folder `services` of the agent.',
  },
  'postgresql-queries-blocked': {
    promql: 'pg_lock_wait_seconds',
    window: '2m',
    unit: 's',
    threshold: 30,
    recover: 20,
    since: 'release-0.4',
    means: 'stuck',
    needsDisk: true,
    words: 'Queries have waited more than {n} s for a lock',
    message: `Queries hang in the database {labels.datname} of ${POSTGRESQL}: they wait for a lock`,
    why: 'Their clients wait, or time out. pg_blocking_pids() names the session that has the lock: often a migration, or a transaction that was left open.',
  },
  'postgresql-transaction-forgotten': {
    promql: 'pg_prepared_xact_age_seconds',
    unit: 's',
    threshold: 120,
    recover: 60,
    for: '1m',
    since: 'release-0.4',
    words: 'A prepared transaction is more than {n} s old',
    message: `A prepared transaction was left in the database {labels.datname} of ${POSTGRESQL}`,
    why: 'It keeps its locks, and VACUUM cannot clean up, even after a restart. Find it in pg_prepared_xacts, and commit it or roll it back.',
  },
  'postgresql-connections-full': {
    ...NEARLY_FULL,
    // Since version 0.13, postgres_exporter gives the label `server` only to the limit.
    promql:
      `pg_connections_ratio or ${CONNECTIONS} / (${UNRESERVED} or min without (server) ${UNRESERVED} > 0) or ` +
      'label_replace(pg_stat_database_numbackends / ignoring (datid, server) group_left () (pg_database_connection_limit > 1), "limit", "the limit of the database $1", "datname", "(.*)")',
    former: {
      promql: `${CONNECTIONS} / (pg_settings_max_connections or min without (server) (pg_settings_max_connections) > 0)`,
      message: `${POSTGRESQL} uses {value} of its connections`,
    },
    usedUpAt: 1,
    words: 'PostgreSQL uses more than {share} of its connections',
    message: `${POSTGRESQL} uses {value} of its connections: {labels.limit}`,
    why: 'At the limit of the server, a database or a role, it refuses new clients. pg_stat_activity shows who holds them. Use a pool, or raise the limit.',
  },
  'postgresql-replication-broken': {
    // A standby may have copies of its primary's slots, which are never active.
    promql: 'pg_replication_slots_active == 0 unless on (instance, job, port) pg_replication_is_replica == 1',
    for: '5m',
    words: 'A replication slot has no reader',
    message: `${POSTGRESQL} has lost the replica of its slot {labels.slot_name}`,
    why: 'The replica gets no changes, and the slot keeps WAL until the disk is full. Start the replica, or drop the slot.',
  },
  'postgresql-replication-stopped': {
    promql: 'pg_replication_stopped',
    for: '1m',
    holdsBack: ['postgresql-replication-broken', 'postgresql-replica-late'],
    since: 'release-0.4',
    knowsCause: true,
    words: 'A replay, a subscription or a slot has stopped',
    message: `Replication has stopped at ${POSTGRESQL}: {labels.cause}`,
    why: 'Clients of the copy read old data, and WAL piles up. The log has the reason. A replica whose slot has lost WAL needs a new base backup.',
  },
  'postgresql-replica-cut-off': {
    ...IS_ZERO,
    metric: 'pg_replication_is_streaming',
    for: '2m',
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
    means: 'behind',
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
    means: 'behind',
    words: 'A replica lacks more than {size} of WAL',
    message: `The replica {labels.client_addr} of ${POSTGRESQL} is {value} behind`,
    why: 'Its clients read old data, and a failover may lose changes. Look for a slow network, or a slow disk of the replica.',
  },
  'postgresql-archiving-fails': {
    promql: `pg_archiver_stalled_seconds > 30 or (${ARCHIVING_FAILS})`,
    former: { promql: ARCHIVING_FAILS },
    for: '2m',
    needsDisk: true,
    words: 'PostgreSQL cannot archive its WAL',
    message: `${POSTGRESQL} cannot archive its WAL`,
    why: 'Backups lack the latest changes, and WAL piles up until the disk is full. The log has the error of archive_command, unless it hangs.',
  },
  'postgresql-ids-running-out': {
    // Despite its name, the metric counts transactions.
    promql: 'max without (datname) (pg_database_wraparound_age_datfrozenxid_seconds) / 2^31',
    unit: 'share',
    threshold: 0.5,
    recover: 0.45,
    for: '2m',
    severity: 'critical',
    words: 'A database has used more than {share} of its transaction ids',
    message: `${POSTGRESQL} has used {value} of its transaction ids`,
    why: 'Without ids it refuses writes. End old transactions, drop unused replication slots, and run `vacuumdb --all --freeze`.',
  },
});
