// Turns the status, the variables and the replication of MySQL or MariaDB into the series of mysqld_exporter.
import type { Row } from './mysql-packets.ts';
import type { Page } from './page.ts';

/** By their names in lower case. */
export type Figures = ReadonlyMap<string, number>;

const wordsOf = (text: string): string[] => text.trim().split(/\s+/);

export const VARIABLES =
  wordsOf(`max_connections max_user_connections max_prepared_stmt_count open_files_limit table_open_cache
  thread_cache_size read_only super_read_only innodb_read_only tx_read_only transaction_read_only innodb_buffer_pool_size innodb_log_file_size
  key_buffer_size query_cache_size long_query_time wsrep_on group_replication_single_primary_mode`);

const COUNTERS =
  wordsOf(`aborted_clients aborted_connects aborted_connects_preauth access_denied_errors bytes_received bytes_sent connections
  created_tmp_disk_tables created_tmp_files created_tmp_tables innodb_buffer_pool_read_requests innodb_buffer_pool_reads innodb_data_fsyncs
  innodb_data_read innodb_data_reads innodb_data_writes innodb_data_written innodb_deadlocks innodb_log_waits innodb_os_log_written
  innodb_row_lock_time innodb_row_lock_waits opened_files opened_tables queries questions select_full_join select_range select_scan slow_queries
  sort_merge_passes sort_rows table_locks_immediate table_locks_waited table_open_cache_hits table_open_cache_misses threads_created
  rpl_semi_sync_master_yes_tx rpl_semi_sync_source_yes_tx`);

const GAUGES =
  wordsOf(`innodb_buffer_pool_bytes_data innodb_buffer_pool_bytes_dirty innodb_num_open_files innodb_page_size
  innodb_row_lock_current_waits max_used_connections open_files open_tables prepared_stmt_count threads_cached threads_connected threads_running
  uptime rpl_semi_sync_master_clients rpl_semi_sync_master_status rpl_semi_sync_source_clients rpl_semi_sync_source_status wsrep_cluster_size
  wsrep_cluster_status wsrep_connected wsrep_local_recv_queue wsrep_local_state wsrep_ready`);

/** The exporter makes a label of the last part of these names. */
const FAMILIES = [
  [
    /^com_((?:select|insert|update|delete|replace)(?:_select|_multi)?|begin|commit|rollback|stmt_(?:prepare|execute|close))$/,
    'commands_total',
    'command',
  ],
  [/^connection_errors_(.+)/, 'connection_errors_total', 'error'],
  [/^handler_(read_.+|write|update|delete)$/, 'handlers_total', 'handler'],
  [/^innodb_rows_(.+)/, 'innodb_row_ops_total', 'operation'],
  [/^innodb_buffer_pool_pages_(data|free|misc)$/, 'buffer_pool_pages', 'state'],
] as const;

const OF_CHANNEL =
  wordsOf(`slave_io_running slave_sql_running seconds_behind_master sql_delay last_io_errno last_sql_errno master_server_id
  master_port read_master_log_pos exec_master_log_pos relay_log_space`);
const CHANNEL_LABELS = ['master_host', 'master_uuid', 'channel_name', 'connection_name'];

/** NaN for other texts. */
function numberOf(text: string | null | undefined): number {
  if (/^(?:yes|on|primary)$/i.test(text ?? '')) return 1;
  if (/^(?:no|off|disabled|connecting|non-primary|disconnected)$/i.test(text ?? '')) return 0;
  return text ? Number(text) : Number.NaN;
}

/** @param rows of SHOW STATUS or SHOW VARIABLES. */
export const figuresOf = (rows: readonly Row[]): Figures =>
  new Map(rows.map((row) => [row['variable_name']?.toLowerCase() ?? '', numberOf(row['value'])]));

export function addFigures(page: Page, status: Figures, variables: Figures): void {
  for (const name of COUNTERS) page.add(`mysql_global_status_${name}`, status.get(name) ?? Number.NaN, {}, true);
  for (const name of GAUGES) page.add(`mysql_global_status_${name}`, status.get(name) ?? Number.NaN);
  for (const name of VARIABLES) page.add(`mysql_global_variables_${name}`, variables.get(name) ?? Number.NaN);
  for (const [name, value] of status)
    for (const [pattern, metric, label] of FAMILIES) {
      const part = pattern.exec(name)?.[1];
      if (part !== undefined) page.add(`mysql_global_status_${metric}`, value, { [label]: part });
    }
}

/** MySQL has renamed the columns. The series keep the older names, which public dashboards use. */
export function addChannels(page: Page, channels: readonly Row[]): void {
  for (const row of channels) {
    const valueOf = (name: string) => row[name] ?? row[name.replace('master', 'source').replace('slave', 'replica')];
    const labels = Object.fromEntries(CHANNEL_LABELS.map((name) => [name, valueOf(name) ?? '']));
    for (const name of OF_CHANNEL) page.add(`mysql_slave_status_${name}`, numberOf(valueOf(name)), labels);
  }
}
