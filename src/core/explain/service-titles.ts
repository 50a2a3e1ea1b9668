// Words for the series of PostgreSQL, Redis and nginx in "What changed?". Other metrics are shown by their names.

const TITLES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  PostgreSQL: {
    pg_up: 'availability',
    pg_database_size_bytes: 'size',
    pg_locks_count: 'locks',
    pg_replication_lag_seconds: 'replication lag',
    pg_stat_activity_count: 'sessions',
    pg_stat_activity_max_tx_duration: 'longest transaction',
    pg_stat_database_blks_hit: 'blocks from its cache',
    pg_stat_database_blks_read: 'blocks read',
    pg_stat_database_deadlocks: 'deadlocks',
    pg_stat_database_numbackends: 'connections',
    pg_stat_database_temp_bytes: 'temporary files',
    pg_stat_database_tup_deleted: 'rows deleted',
    pg_stat_database_tup_fetched: 'rows fetched',
    pg_stat_database_tup_inserted: 'rows inserted',
    pg_stat_database_tup_returned: 'rows scanned',
    pg_stat_database_tup_updated: 'rows updated',
    pg_stat_database_xact_commit: 'commits',
    pg_stat_database_xact_rollback: 'rollbacks',
  },
  Redis: {
    redis_up: 'availability',
    redis_blocked_clients: 'blocked clients',
    redis_commands_duration_seconds_total: 'time in commands',
    redis_commands_processed_total: 'commands',
    redis_commands_total: 'calls',
    redis_connected_clients: 'clients',
    redis_connections_received_total: 'new connections',
    redis_db_keys: 'keys',
    redis_evicted_keys_total: 'evicted keys',
    redis_expired_keys_total: 'expired keys',
    redis_keyspace_hits_total: 'hits',
    redis_keyspace_misses_total: 'misses',
    redis_memory_used_bytes: 'memory',
    redis_net_input_bytes_total: 'traffic received',
    redis_net_output_bytes_total: 'traffic sent',
    redis_rejected_connections_total: 'rejected connections',
  },
  nginx: {
    nginx_up: 'availability',
    nginx_connections_accepted: 'accepted connections',
    nginx_connections_active: 'open connections',
    nginx_connections_handled: 'handled connections',
    nginx_connections_reading: 'reading connections',
    nginx_connections_waiting: 'idle connections',
    nginx_connections_writing: 'writing connections',
    nginx_http_requests_total: 'requests',
  },
};

const BY_METRIC: ReadonlyMap<string, string> = new Map(
  Object.entries(TITLES).flatMap(([service, titles]) =>
    Object.entries(titles).map(([metric, title]) => [metric, `${service} ${title}`]),
  ),
);

/** The title names the service, and `datname` the database. */
const isImplied = ([name, value]: readonly [string, string]): boolean =>
  name === 'datid' || value === '' || (name === 'job' && /^(?:postgres(?:ql)?|redis|nginx)$/.test(value));

/** Such as `PostgreSQL commits`, with the values of the labels that tell it apart. Null for a metric without a title. */
export function serviceTitle(metric: string, labels: readonly (readonly [string, string])[]) {
  const title = BY_METRIC.get(metric);
  // Each of `port` and `server` tells two servers apart.
  const repeated = labels.some(([name]) => name === 'port') ? 'server' : '';
  const details = labels.flatMap((label) => (isImplied(label) || label[0] === repeated ? [] : label[1]));
  return title === undefined ? null : { title, details };
}
