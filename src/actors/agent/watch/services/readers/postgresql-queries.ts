// The queries of the reader of PostgreSQL 10 and later. Each column that is no label becomes the metric PREFIX_COLUMN, with the name that
// postgres_exporter gives it. The columns of some views differ between versions, so these are read whole.
import type { Millis } from '../../../../../core/base/ids.ts';

export type Row = Readonly<Record<string, unknown>>;

export interface Query {
  readonly prefix: string;
  readonly suffix?: string;
  readonly sql: string;
  readonly labels?: readonly string[];
  /** Matches the columns that are counters. */
  readonly counters?: RegExp;
  /** The least `server_version_num`. */
  readonly since?: number;
  /** The first version that needs another query. */
  readonly before?: number;
  /** Creates a function that makes the rows of the page from those of this reading and of earlier ones. */
  readonly follow?: (worked: Set<string>) => (rows: readonly Row[], now: Millis) => readonly Row[];
  /** True if the query reads many files, so that its answer is used several times. */
  readonly isCostly?: boolean;
  /** A column of its only row that is NULL while the server cannot tell. It then keeps its last value. */
  readonly holds?: string;
}

const settings = (names: string, column: (name: string) => string): string => names.split(' ').map(column).join();
const NUMBERS =
  'max_connections superuser_reserved_connections autovacuum_freeze_max_age max_wal_senders max_replication_slots max_locks_per_transaction max_worker_processes max_parallel_workers random_page_cost seq_page_cost';
const SIZES = 'shared_buffers effective_cache_size work_mem maintenance_work_mem max_wal_size';
const STATES = 'active,idle,idle in transaction,idle in transaction (aborted),fastpath function call,disabled';
const LOCKS =
  'accessshare,rowshare,rowexclusive,shareupdateexclusive,share,sharerowexclusive,exclusive,accessexclusive,siread';
const POSITION =
  'CASE WHEN pg_is_in_recovery() THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_lsn() END';
const REPLAY_AGE = 'greatest(0, extract(epoch FROM now() - pg_last_xact_replay_timestamp()))';
/** A standby that restores archives has received nothing. It has replayed all that there is if it waits for the next file. */
const LAG = `CASE WHEN NOT pg_is_in_recovery() OR pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn() THEN 0
  WHEN pg_last_wal_receive_lsn() IS NOT NULL THEN ${REPLAY_AGE}
  ELSE (SELECT CASE WHEN wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream', 'RecoveryWalAll') THEN 0
    WHEN wait_event = 'RestoreCommand' THEN NULL ELSE ${REPLAY_AGE} END FROM pg_stat_activity WHERE backend_type = 'startup') END`;

/** The series that the built-in rules need come first, so that the limit of a page does not cut them off. */
export const QUERIES: readonly Query[] = [
  {
    prefix: 'pg_settings',
    sql: `SELECT ${settings(NUMBERS, (name) => `current_setting('${name}') AS ${name}`)},
      ${settings(SIZES, (name) => `pg_size_bytes(current_setting('${name}')) AS ${name}_bytes`)},
      extract(epoch FROM current_setting('recovery_min_apply_delay', true)::interval) AS recovery_min_apply_delay_seconds`,
  },
  {
    prefix: 'pg',
    sql: `SELECT 1 AS static, version(), current_setting('server_version_num')::int / 10000 || '.' ||
      current_setting('server_version_num')::int % 10000 || '.0' AS short_version`,
    labels: ['version', 'short_version'],
  },
  { prefix: 'pg_postmaster', sql: 'SELECT extract(epoch FROM pg_postmaster_start_time()) AS start_time_seconds' },
  {
    prefix: 'pg_replication',
    sql: `SELECT pg_is_in_recovery() AS is_replica, ${REPLAY_AGE} AS last_replay_seconds, ${LAG} AS lag_seconds`,
    holds: 'lag_seconds',
  },
  {
    // postgres_exporter lacks this one. A replica that is cut off has no lag, because it has replayed all that it got.
    prefix: 'pg_replication',
    sql: `SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') AS is_streaming
      WHERE pg_is_in_recovery() AND current_setting('primary_conninfo', true) <> ''`,
  },
  {
    prefix: 'pg_replication_slots',
    sql: `SELECT slot_name, database, active, pg_wal_lsn_diff(${POSITION}, restart_lsn) FROM pg_replication_slots`,
    labels: ['slot_name', 'database'],
  },
  {
    prefix: 'pg_stat_replication',
    sql: `SELECT application_name, host(client_addr) AS client_addr, state, slot_name,
      max(pg_wal_lsn_diff(${POSITION}, replay_lsn)) AS pg_wal_lsn_diff
      FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid GROUP BY 1, 2, 3, 4`,
    labels: ['application_name', 'client_addr', 'state', 'slot_name'],
  },
  {
    prefix: 'pg_stat_archiver',
    sql: 'SELECT archived_count, failed_count, extract(epoch FROM now() - last_archived_time) AS last_archive_age FROM pg_stat_archiver',
    counters: /_count$/,
  },
  {
    // Despite their names, these count transactions.
    prefix: 'pg_database_wraparound',
    sql: `SELECT datname, age(datfrozenxid) AS age_datfrozenxid_seconds, mxid_age(datminmxid) AS age_datminmxid_seconds
      FROM pg_database WHERE datallowconn`,
    labels: ['datname'],
  },
  {
    prefix: 'pg_stat_database',
    sql: 'SELECT * FROM pg_stat_database',
    labels: ['datid', 'datname'],
    counters: /^(?!numbackends)/,
  },
  { prefix: 'pg_stat_bgwriter', suffix: '_total', sql: 'SELECT * FROM pg_stat_bgwriter' },
  { prefix: 'pg_stat_checkpointer', suffix: '_total', sql: 'SELECT * FROM pg_stat_checkpointer', since: 170_000 },
  {
    prefix: 'pg_stat_activity',
    sql: `SELECT d.datname, s.state, count(a.pid), coalesce(max(extract(epoch FROM now() - a.xact_start)), 0) AS max_tx_duration
      FROM pg_database d CROSS JOIN unnest('{${STATES}}'::text[]) s (state)
      LEFT JOIN pg_stat_activity a ON a.datid = d.oid AND a.state = s.state AND a.pid <> pg_backend_pid() GROUP BY 1, 2`,
    labels: ['datname', 'state'],
  },
  {
    prefix: 'pg_locks',
    sql: `SELECT datname, m.mode || 'lock' AS mode, count(l.mode) FROM pg_database d CROSS JOIN unnest('{${LOCKS}}'::text[]) m (mode)
      LEFT JOIN pg_locks l ON l.database = d.oid AND lower(l.mode) = m.mode || 'lock' AND l.pid IS DISTINCT FROM pg_backend_pid()
      GROUP BY 1, 2`,
    labels: ['datname', 'mode'],
  },
  {
    prefix: 'pg_wal',
    sql: `SELECT count(*) AS segments, sum(size) AS size_bytes FROM pg_ls_waldir() WHERE length(name) = 24`,
    isCostly: true,
  },
  {
    prefix: 'pg_database',
    sql: 'SELECT datname, pg_database_size(oid) AS size_bytes FROM pg_database',
    labels: ['datname'],
    isCostly: true,
  },
];
