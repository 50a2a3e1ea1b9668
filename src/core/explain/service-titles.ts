// Words for the series of PostgreSQL, MySQL, Redis and nginx in "What changed?". Other metrics are shown by their names.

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
  MySQL: {
    mysql_up: 'availability',
    mysql_global_status_aborted_connects: 'failed connections',
    mysql_global_status_bytes_received: 'traffic received',
    mysql_global_status_bytes_sent: 'traffic sent',
    mysql_global_status_commands_total: 'commands',
    mysql_global_status_connections: 'new connections',
    mysql_global_status_created_tmp_disk_tables: 'temporary tables on disk',
    mysql_global_status_handlers_total: 'row operations',
    mysql_global_status_innodb_buffer_pool_read_requests: 'pages asked for',
    mysql_global_status_innodb_buffer_pool_reads: 'pages read from disk',
    mysql_global_status_innodb_data_read: 'data read',
    mysql_global_status_innodb_data_written: 'data written',
    mysql_global_status_innodb_deadlocks: 'deadlocks',
    mysql_global_status_innodb_row_lock_time: 'time in waits for rows',
    mysql_global_status_innodb_row_lock_waits: 'waits for rows',
    mysql_global_status_prepared_stmt_count: 'prepared statements',
    mysql_global_status_questions: 'queries',
    mysql_global_status_select_full_join: 'joins without index',
    mysql_global_status_select_scan: 'table scans',
    mysql_global_status_slow_queries: 'slow queries',
    mysql_global_status_threads_connected: 'connections',
    mysql_global_status_threads_running: 'running queries',
    mysql_slave_status_seconds_behind_master: 'replication lag',
    mysql_waiting_queries: 'waiting queries',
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
  /^(?:datid|master_uuid|backend_type|wait_event_type)$/.test(name) ||
  value === '' ||
  (name === 'job' && /^(?:postgres(?:ql)?|mysql|redis|nginx)$/.test(value));

/** Such as `PostgreSQL commits`, with the values of the labels that tell it apart. Null for a metric without a title. */
export function serviceTitle(metric: string, labels: readonly (readonly [string, string])[]) {
  const title = BY_METRIC.get(metric);
  // Each of `port` and `server` tells two servers apart.
  const repeated = labels.some(([name]) => name === 'port') ? 'server' : '';
  const details = labels
    .filter((label) => !isImplied(label) && label[0] !== repeated)
    .map(([name, value]) => (name === 'port' ? `port ${value}` : value));
  return title === undefined ? null : { title, details };
}
