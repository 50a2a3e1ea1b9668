// Turns the answers to Redis's INFO and CLUSTER INFO into a page with the names of redis_exporter.
import { Page } from './page.ts';

/** These fields keep their names. */
const SAME = `uptime_in_seconds connected_clients blocked_clients mem_fragmentation_ratio mem_fragmentation_bytes pubsub_channels
  pubsub_patterns rdb_changes_since_last_save rdb_bgsave_in_progress rdb_last_bgsave_status aof_enabled aof_rewrite_in_progress
  aof_last_bgrewrite_status aof_last_write_status connected_slaves master_repl_offset cluster_enabled total_error_replies
  cluster_state cluster_slots_assigned cluster_slots_fail`;
const COUNTERS = 'rejected_connections expired_keys evicted_keys keyspace_hits keyspace_misses';

const NAMES = new Map([
  ...SAME.split(/\s+/).map((field) => [field, field] as const),
  ...COUNTERS.split(' ').map((field) => [field, `${field}_total`] as const),
  ...Object.entries({
    used_memory: 'memory_used_bytes',
    used_memory_rss: 'memory_used_rss_bytes',
    used_memory_peak: 'memory_used_peak_bytes',
    used_memory_dataset: 'memory_used_dataset_bytes',
    total_system_memory: 'total_system_memory_bytes',
    maxmemory: 'memory_max_bytes',
    maxclients: 'config_maxclients',
    loading: 'loading_dump_file',
    rdb_last_save_time: 'rdb_last_save_timestamp_seconds',
    rdb_last_bgsave_time_sec: 'rdb_last_bgsave_duration_sec',
    total_connections_received: 'connections_received_total',
    total_commands_processed: 'commands_processed_total',
    total_net_input_bytes: 'net_input_bytes_total',
    total_net_output_bytes: 'net_output_bytes_total',
    sync_full: 'replica_resyncs_full',
    used_cpu_sys: 'cpu_sys_seconds_total',
    used_cpu_user: 'cpu_user_seconds_total',
  }),
]);
const OF_REPLICA = ['master_last_io_seconds_ago', 'master_sync_in_progress', 'slave_repl_offset'];
const ABOUT = ['maxmemory_policy', 'os', 'redis_mode', 'redis_version', 'role', 'tcp_port'];
const WORDS = new Map(Object.entries({ ok: 1, up: 1, err: 0, down: 0, fail: 0 }));

const numberOf = (text = ''): number => WORDS.get(text) ?? (text === '' ? Number.NaN : Number(text));

function pairsOf(items: readonly string[], separator: string): Map<string, string> {
  const split = (item: string, at: number) => (at < 1 ? [] : [[item.slice(0, at), item.slice(at + 1)] as const]);
  return new Map(items.flatMap((item) => split(item, item.indexOf(separator))));
}

export type RedisFields = ReadonlyMap<string, string>;

export const redisFields = (info: string): RedisFields => pairsOf(info.split(/\r?\n/), ':');

export function redisPage(fields: RedisFields): Page {
  const page = new Page();
  const add = (name: string, text?: string, labels = {}) => page.add(`redis_${name}`, numberOf(text), labels);
  const about = Object.fromEntries(ABOUT.map((field) => [field, fields.get(field) ?? '']));
  // The `redis_version` of Valkey is that of the Redis which it came from.
  const valkey = fields.has('valkey_version') && { valkey_version: fields.get('valkey_version') };
  add('instance_info', '1', {
    ...about,
    redis_mode: about['redis_mode'] || (fields.get('server_mode') ?? ''),
    ...valkey,
  });
  for (const [field, name] of NAMES) add(name, fields.get(field));
  add('config_maxmemory', fields.get('maxmemory'));
  add('max_clients', fields.get('maxclients'));
  const master = { master_host: fields.get('master_host') ?? '', master_port: fields.get('master_port') ?? '' };
  add('master_link_up', fields.get('master_link_status'), master);
  for (const field of OF_REPLICA) add(field, fields.get(field), master);
  // INFO leaves out empty databases, but a chart of keys should show 0.
  for (const [field, text] of new Map([['db0', 'keys=0,expires=0'], ...fields])) {
    const parts = pairsOf(text.split(','), '=');
    if (/^db\d+$/.test(field)) {
      add('db_keys', parts.get('keys'), { db: field });
      add('db_keys_expiring', parts.get('expires'), { db: field });
    } else if (/^slave\d+$/.test(field)) {
      const replica = Object.fromEntries(
        ['ip', 'port', 'state'].map((part) => [`slave_${part}`, parts.get(part) ?? '']),
      );
      add('connected_slave_offset_bytes', parts.get('offset'), replica);
      add('connected_slave_lag_seconds', parts.get('lag'), replica);
    } else if (field.startsWith('cmdstat_')) {
      const command = { cmd: field.slice('cmdstat_'.length) };
      add('commands_total', parts.get('calls'), command);
      page.add('redis_commands_duration_seconds_total', numberOf(parts.get('usec')) / 1e6, command);
    }
  }
  return page;
}
