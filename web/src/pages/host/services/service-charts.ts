// The charts of PostgreSQL, Redis and nginx. They draw the series of the usual exporters, which the agent's readers also give.
import { now, rate, SERVER, type ServiceChart, total } from './chart-queries.ts';
import { MYSQL } from './mysql-charts.ts';
import { SERVICES, type Service } from './service-list.ts';

const share = (part: string, rest: string) => `${rate(part)} / (${rate(part)} + ${rate(rest)} > 0)`;
const sessions = (state: string) => total(now('pg_stat_activity_count', `state=~"${state}"`));
const ofDatabases = (name: string) => rate(`pg_stat_database_${name}`);
const OWN_DATABASES = 'datname!~"template[01]"';

const POSTGRESQL: readonly ServiceChart[] = [
  {
    title: 'Connections',
    unit: 'none',
    lines: {
      active: sessions('active'),
      idle: sessions('idle'),
      'idle in transaction': sessions('idle in transaction.*'),
      limit: now('pg_settings_max_connections'),
    },
    rules: ['postgresql-down', 'postgresql-connections-full'],
  },
  {
    title: 'Transactions',
    unit: '/s',
    lines: {
      commits: ofDatabases('xact_commit'),
      rollbacks: ofDatabases('xact_rollback'),
      deadlocks: ofDatabases('deadlocks'),
    },
  },
  {
    title: 'Rows read',
    unit: '/s',
    lines: { scanned: ofDatabases('tup_returned'), fetched: ofDatabases('tup_fetched') },
  },
  {
    title: 'Rows written',
    unit: '/s',
    lines: {
      inserted: ofDatabases('tup_inserted'),
      updated: ofDatabases('tup_updated'),
      deleted: ofDatabases('tup_deleted'),
    },
  },
  {
    title: 'Blocks found in the cache',
    unit: '1',
    lines: { hits: share('pg_stat_database_blks_hit', 'pg_stat_database_blks_read') },
  },
  {
    title: 'Longest transaction',
    unit: 's',
    lines: { age: `max by (${SERVER}) (${now('pg_stat_activity_max_tx_duration')})` },
  },
  {
    title: 'Size of databases',
    unit: 'By',
    lines: { '{{datname}}': total(now('pg_database_size_bytes', OWN_DATABASES), 'datname') },
  },
  {
    title: 'Transaction ids used',
    unit: '1',
    lines: {
      used: `round(max by (${SERVER}) (${now('pg_database_wraparound_age_datfrozenxid_seconds')}) / 2^31, 0.0001)`,
    },
    onAxis: ['postgresql-ids-running-out'],
  },
  {
    title: 'WAL that replicas lack',
    unit: 'By',
    lines: {
      'replica {{client_addr}}': `max by (${SERVER}, client_addr) (${now('pg_stat_replication_pg_wal_lsn_diff')})`,
      'slot {{slot_name}}': now('pg_replication_slots_pg_wal_lsn_diff'),
    },
    onAxis: ['postgresql-replica-behind'],
    rules: ['postgresql-replication-broken'],
  },
  {
    title: 'Replication lag',
    unit: 's',
    lines: { lag: now('pg_replication_lag_seconds') },
    onAxis: ['postgresql-replica-late'],
    rules: ['postgresql-replica-cut-off'],
  },
];

const REDIS: readonly ServiceChart[] = [
  { title: 'Commands', unit: '/s', lines: { commands: rate('redis_commands_processed_total') }, rules: ['redis-down'] },
  {
    title: 'Memory',
    unit: 'By',
    lines: {
      used: now('redis_memory_used_bytes'),
      resident: now('redis_memory_used_rss_bytes'),
      limit: `${now('redis_memory_max_bytes')} > 0`,
    },
    rules: ['redis-memory-full'],
  },
  {
    title: 'Clients',
    unit: 'none',
    lines: { connected: now('redis_connected_clients'), blocked: now('redis_blocked_clients') },
    rules: ['redis-connections-full'],
  },
  {
    title: 'Lookups of keys',
    unit: '/s',
    lines: { hits: rate('redis_keyspace_hits_total'), misses: rate('redis_keyspace_misses_total') },
  },
  {
    title: 'Keys',
    unit: 'none',
    lines: { all: total(now('redis_db_keys')), expiring: total(now('redis_db_keys_expiring')) },
  },
  {
    title: 'Removed keys',
    unit: '/s',
    lines: { expired: rate('redis_expired_keys_total'), evicted: rate('redis_evicted_keys_total') },
  },
  {
    title: 'Traffic',
    unit: 'By/s',
    lines: { received: rate('redis_net_input_bytes_total'), sent: rate('redis_net_output_bytes_total') },
  },
  {
    title: 'Changes since the last snapshot',
    unit: 'none',
    lines: { changes: now('redis_rdb_changes_since_last_save') },
    rules: ['redis-saving-fails'],
  },
  {
    title: 'Replication: time since the last contact',
    unit: 's',
    lines: {
      'replica {{slave_ip}}:{{slave_port}}': now('redis_connected_slave_lag_seconds'),
      'primary {{master_host}}': `${now('redis_master_last_io_seconds_ago')} >= 0`,
    },
    onAxis: ['redis-replica-late'],
    rules: ['redis-replication-broken'],
  },
];

const [ACCEPTED, HANDLED] = [rate('nginx_connections_accepted'), rate('nginx_connections_handled')];
const REQUESTS = rate('nginx_http_requests_total');

const NGINX: readonly ServiceChart[] = [
  { title: 'Requests', unit: '/s', lines: { requests: REQUESTS }, rules: ['nginx-down'] },
  {
    title: 'Open connections',
    unit: 'none',
    lines: { open: now('nginx_connections_active'), idle: now('nginx_connections_waiting') },
  },
  {
    title: 'Requests in progress',
    unit: 'none',
    lines: { 'being read': now('nginx_connections_reading'), 'being answered': now('nginx_connections_writing') },
  },
  { title: 'New connections', unit: '/s', lines: { accepted: ACCEPTED } },
  {
    title: 'Dropped connections',
    unit: '/s',
    lines: { dropped: `clamp_min(${ACCEPTED} - ${HANDLED}, 0)` },
    onAxis: ['nginx-connections-full'],
  },
  { title: 'Requests per connection', unit: 'none', lines: { requests: `${REQUESTS} / (${HANDLED} > 0)` } },
];

export const CHARTS: Readonly<Record<Service['name'], readonly ServiceChart[]>> = {
  postgresql: POSTGRESQL,
  mysql: MYSQL,
  redis: REDIS,
  nginx: NGINX,
};

export const metricsIn = (query: string): string[] => query.match(/\w+(?=\{\$host)/g) ?? [];

/** The metrics that the tab "Services" shows. */
export const SHOWN: ReadonlySet<string> = new Set([
  ...SERVICES.map(({ prefix }) => `${prefix}up`),
  ...Object.values(CHARTS).flatMap((charts) => charts.flatMap(({ lines }) => Object.values(lines).flatMap(metricsIn))),
]);
