// The built-in rules about Redis. entry.ts has their invariants.
import { down, IS_ZERO, NEARLY_FULL, REFUSES, RESTARTS, type Entries, OF_SERVICE, sharing } from './entry.ts';

const REDIS = 'Redis {labels.port} on {host}';

const SHARED = { ...OF_SERVICE, service: 'redis', usualPorts: ['6379', '9121'], upMetric: 'redis_up' };

export const OF_REDIS: Entries = sharing(SHARED, {
  'redis-down': down('Redis', SHARED.upMetric),
  'redis-restarting': {
    ...RESTARTS,
    promql: 'changes(redis_restarts_total[5m]) or resets(redis_uptime_in_seconds[5m])',
    words: 'Redis has restarted more than {n} times in 5 min',
    message: `${REDIS} restarts again and again`,
    why: 'Each restart ends all connections, and loses what was not saved. Look at its log, and for a lack of memory.',
  },
  'redis-refuses-clients': {
    ...REFUSES,
    promql: 'redis_refusing_clients',
    holdsBack: ['redis-connections-full'],
    knowsCause: true,
    words: 'Redis refuses clients',
    message: `${REDIS} refuses clients: {labels.cause}`,
    why: 'They get errors. CLIENT LIST shows who holds the connections, SCRIPT KILL ends a script, and INFO persistence shows how far it has loaded.',
  },
  'redis-refuses-writes': {
    ...REFUSES,
    // Only redis_exporter has the second metric. The errors of a failover show in at most two scrapes.
    promql: 'redis_refusing_writes or changes(redis_errors_total{err=~"OOM|MISCONF|NOREPLICAS|READONLY"}[2m]) > 2',
    holdsBack: ['redis-memory-full', 'redis-saving-fails'],
    knowsCause: true,
    needsDisk: true,
    words: 'Redis refuses writes',
    message: `${REDIS} refuses writes: {labels.cause}: {labels.err}`,
    why: 'Its clients can store nothing. Depending on the cause: raise maxmemory, free the disk, start the replicas, send the clients to the primary, or run CLIENT UNPAUSE.',
  },
  'redis-cluster-down': {
    ...REFUSES,
    // Without cluster-require-full-coverage, the state is ok while slots are missing.
    promql: 'redis_cluster_state * (redis_cluster_slots_assigned - redis_cluster_slots_fail) < 16384',
    words: 'A cluster of Redis is down, or has slots that no node serves',
    message: `${REDIS} refuses commands: its cluster is down, or has slots that no node serves`,
    why: 'Clients get CLUSTERDOWN. `redis-cli --cluster check` names the nodes and the slots.',
  },
  'redis-connections-full': {
    ...NEARLY_FULL,
    promql: 'redis_connected_clients / (redis_config_maxclients > 0 or redis_max_clients > 0)',
    words: 'Redis uses more than {share} of its connections',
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
    means: 'full',
    words: 'Redis uses more than {share} of its memory, and can evict no keys',
    message: `${REDIS} uses {value} of its memory`,
    why: 'At maxmemory it refuses writes. Raise the limit, delete keys, or choose a maxmemory-policy that evicts them.',
  },
  'redis-replication-broken': {
    ...IS_ZERO,
    metric: 'redis_master_link_up',
    for: '2m',
    words: 'A replica has no link to its primary',
    message: `${REDIS} has lost its primary {labels.master_host}`,
    why: 'Its clients read old data, and a failover would lose changes. Its log has the reason.',
  },
  'redis-sync-repeats': {
    // Each new replica needs one full copy.
    promql: 'changes(redis_replica_resyncs_full[5m]) - max_over_time(redis_connected_slaves[5m])',
    threshold: 2,
    recover: 0.5,
    for: '1m',
    since: 'release-0.4',
    words: 'Replicas have needed more than {n} further full copies in 5 min',
    message: `${REDIS} sends all its data to a replica again and again`,
    why: 'The replica has old data or none, and each copy slows the primary. Raise client-output-buffer-limit for replicas, or repl-backlog-size.',
  },
  'redis-replica-late': {
    // A replica confirms its position each second, even if nobody writes.
    promql: 'redis_connected_slave_lag_seconds{slave_state="online"}',
    unit: 's',
    threshold: 10,
    recover: 5,
    for: '30s',
    means: 'behind',
    words: "A replica's last confirmation is more than {n} s old",
    message: `The replica {labels.slave_ip} of ${REDIS} is {value} behind`,
    why: 'Its clients read old data, and a failover would lose changes. Look for a slow network, or a slow command on the replica.',
  },
  'redis-saving-fails': {
    promql: 'redis_rdb_last_bgsave_status == 0 or redis_aof_last_write_status == 0',
    for: '30s',
    severity: 'critical',
    needsDisk: true,
    words: 'Redis cannot save its data',
    message: `${REDIS} cannot save its data`,
    why: 'By default it now refuses writes, and a restart loses changes. Look for a full disk, or too little memory for a fork.',
  },
});
