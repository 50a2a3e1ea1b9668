// The charts of MySQL and MariaDB.
import { now, rate, type ServiceChart, total } from './chart-queries.ts';

const status = (name: string) => now(`mysql_global_status_${name}`);
const perSecond = (name: string) => rate(`mysql_global_status_${name}`);
const commands = (pattern: string) =>
  total(`rate(${now('mysql_global_status_commands_total', `command=~"${pattern}"`)}[$__rate_interval])`);
const lagOf = (word: string) => now(`mysql_slave_status_seconds_behind_${word}`);
const CHANNEL = '{{master_host}} {{connection_name}}{{channel_name}}';

export const MYSQL: readonly ServiceChart[] = [
  {
    title: 'Connections',
    unit: 'none',
    lines: {
      open: status('threads_connected'),
      running: status('threads_running'),
      limit: now('mysql_global_variables_max_connections'),
    },
    rules: ['mysql-down', 'mysql-restarting', 'mysql-refuses-connections', 'mysql-connections-full'],
  },
  {
    title: 'New connections',
    unit: '/s',
    lines: { all: perSecond('connections'), failed: perSecond('aborted_connects') },
  },
  { title: 'Queries', unit: '/s', lines: { all: perSecond('questions'), slow: perSecond('slow_queries') } },
  {
    title: 'Reads and writes',
    unit: '/s',
    lines: {
      select: commands('select'),
      insert: commands('(insert|replace).*'),
      update: commands('update.*'),
      delete: commands('delete.*'),
    },
    rules: ['mysql-read-only', 'mysql-refuses-writes'],
  },
  {
    title: 'Waiting queries',
    unit: 'none',
    lines: { all: now('mysql_waiting_queries'), 'for a row': status('innodb_row_lock_current_waits') },
    rules: ['mysql-queries-blocked'],
  },
  {
    title: 'Pages found in the buffer pool',
    unit: '1',
    lines: {
      hits: `clamp_min(1 - ${perSecond('innodb_buffer_pool_reads')} / (${perSecond('innodb_buffer_pool_read_requests')} > 0), 0)`,
    },
  },
  {
    title: 'Buffer pool',
    unit: 'By',
    lines: {
      data: status('innodb_buffer_pool_bytes_data'),
      unsaved: status('innodb_buffer_pool_bytes_dirty'),
      size: now('mysql_global_variables_innodb_buffer_pool_size'),
    },
  },
  {
    title: 'Costly work',
    unit: '/s',
    lines: {
      'table scans': perSecond('select_scan'),
      'joins without index': perSecond('select_full_join'),
      'tables on disk': perSecond('created_tmp_disk_tables'),
    },
  },
  { title: 'Traffic', unit: 'By/s', lines: { received: perSecond('bytes_received'), sent: perSecond('bytes_sent') } },
  {
    title: 'Prepared statements',
    unit: 'none',
    lines: { open: status('prepared_stmt_count') },
    rules: ['mysql-refuses-statements'],
  },
  {
    title: 'Replication lag',
    unit: 's',
    lines: { [`primary ${CHANNEL}`]: lagOf('master'), [`source ${CHANNEL}`]: lagOf('source') },
    rules: ['mysql-replica-late', 'mysql-replication-stopped', 'mysql-replica-cut-off'],
  },
];
