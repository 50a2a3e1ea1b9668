title: Redis
forks: [Valkey]
tried: Redis 7.0 with redis_exporter 1.45
kind: database
family: [valkey]
programs: [redis-server, valkey-server]
ports: [6379]
exporter: { name: redis, port: 9121 }
probes:
  - send: "PING\r\n"
    expect: '^[-+].*\r\n'
    refuses:
      it has reached maxclients: "^-ERR max number of clients"
      a script keeps it busy: "^-BUSY"
prefix: redis_
up: redis_up
# The exporter calls some of them gauges.
counters:
  - redis_.*(offset|offset_bytes)
  - redis_total_.*

metrics:
  redis_blocked_clients: blocked clients
  redis_commands_duration_seconds_total: time in commands
  redis_commands_processed_total: commands
  redis_commands_total: calls
  redis_connected_clients: clients
  redis_connections_received_total: new connections
  redis_db_keys: keys
  redis_evicted_keys_total: evicted keys
  redis_expired_keys_total: expired keys
  redis_keyspace_hits_total: hits
  redis_keyspace_misses_total: misses
  redis_memory_used_bytes: memory
  redis_net_input_bytes_total: traffic received
  redis_net_output_bytes_total: traffic sent
  redis_rejected_connections_total: rejected connections

rules:
  restarting:
    like: restarts
    promql: changes(redis_restarts_total[5m]) or resets(redis_uptime_in_seconds[5m])
    words: Redis has restarted more than {n} times in 5 min
    message: "{service} restarts again and again"
    why: Each restart ends all connections, and loses what was not saved. Look at its log, and for a lack of memory.
    fires: { redis_restarts_total: 1+1x6 }
    quiet: { redis_restarts_total: 1 2 }

  refuses-clients:
    like: refuses
    promql: redis_refusing_clients
    holdsBack: [connections-full]
    knowsCause: true
    words: Redis refuses clients
    message: "{service} refuses clients: {labels.cause}"
    why: They get errors. CLIENT LIST shows who holds the connections, SCRIPT KILL ends a script, and INFO persistence shows how far it has loaded.
    note: It is at `maxclients`, runs a script, loads its data, or answers `MASTERDOWN`
    needsAgent: true
    fires: { 'redis_refusing_clients{cause="it is at maxclients"}': 1 }
    quiet: { 'redis_refusing_clients{cause="it is at maxclients"}': 1 stale }

  refuses-writes:
    like: refuses
    # Only redis_exporter has the second metric. The errors of a failover show in at most two scrapes.
    promql: redis_refusing_writes or changes(redis_errors_total{err=~"OOM|MISCONF|NOREPLICAS|READONLY"}[2m]) > 2
    holdsBack: [memory-full, saving-fails]
    knowsCause: true
    needsDisk: true
    words: Redis refuses writes
    message: "{service} refuses writes: {labels.cause}: {labels.err}"
    why: "Its clients can store nothing. Depending on the cause: raise maxmemory, free the disk, start the replicas, send the clients to the primary, or run CLIENT UNPAUSE."
    note: It is at `maxmemory`, cannot save, lacks replicas, is paused, or is a replica that keeps getting writes
    fires:
      - { 'redis_refusing_writes{cause="it is at maxmemory"}': 1 }
      - { 'redis_errors_total{err="OOM"}': 0+10x6 }
    quiet: { 'redis_errors_total{err="READONLY"}': 0 40 50 }

  cluster-down:
    like: refuses
    # Without cluster-require-full-coverage, the state is ok while slots are missing.
    promql: redis_cluster_state * (redis_cluster_slots_assigned - redis_cluster_slots_fail) < 16384
    words: A cluster of Redis is down, or has slots that no node serves
    message: "{service} refuses commands: its cluster is down, or has slots that no node serves"
    why: Clients get CLUSTERDOWN. `redis-cli --cluster check` names the nodes and the slots.
    fires: { redis_cluster_slots_fail: 5461, redis_cluster_state: 1, redis_cluster_slots_assigned: 16384 }
    quiet: { redis_cluster_slots_fail: 0, redis_cluster_state: 1, redis_cluster_slots_assigned: 16384 }

  connections-full:
    like: nearly-full
    promql: redis_connected_clients / (redis_config_maxclients > 0 or redis_max_clients > 0)
    words: Redis uses more than {share} of its connections
    message: "{service} uses {value} of its connections"
    why: At maxclients it refuses new clients. CLIENT LIST shows who holds them.
    fires: { redis_connected_clients: 90, redis_config_maxclients: 100 }
    quiet: { redis_connected_clients: 50, redis_config_maxclients: 100 }

  memory-full:
    like: nearly-full
    # A cache is full by design. The volatile policies evict only keys that expire.
    promql: >-
      redis_memory_used_bytes / (redis_memory_max_bytes > 0)
      unless on (instance, job, port) (redis_instance_info{maxmemory_policy=~"allkeys-.*"}
      or redis_instance_info{maxmemory_policy=~"volatile-.*"}
      and on (instance, job, port) redis_db_keys_expiring > 0)
    threshold: 0.9
    recover: 0.8
    words: Redis uses more than {share} of its memory, and can evict no keys
    message: "{service} uses {value} of its memory"
    why: At maxmemory it refuses writes. Raise the limit, delete keys, or choose a maxmemory-policy that evicts them.
    fires: { redis_memory_used_bytes: 95, redis_memory_max_bytes: 100 }
    quiet:
      redis_memory_used_bytes: 95
      redis_memory_max_bytes: 100
      redis_instance_info{maxmemory_policy="allkeys-lru"}: 1

  replication-broken:
    like: is-zero
    metric: redis_master_link_up
    for: 2m
    about: replica
    words: A replica has no link to its primary
    message: "{service} has lost its primary {labels.master_host}"
    why: Its clients read old data, and a failover would lose changes. Its log has the reason.
    fires: { 'redis_master_link_up{master_host="10.0.0.1"}': 0 }
    quiet: { 'redis_master_link_up{master_host="10.0.0.1"}': 0x3 1 }

  sync-repeats:
    # Each new replica needs one full copy.
    promql: changes(redis_replica_resyncs_full[5m]) - max_over_time(redis_connected_slaves[5m])
    threshold: 2
    recover: 0.5
    for: 1m
    words: Replicas have needed more than {n} further full copies in 5 min
    message: "{service} sends all its data to a replica again and again"
    why: The replica has old data or none, and each copy slows the primary. Raise client-output-buffer-limit for replicas, or repl-backlog-size.
    fires: { redis_replica_resyncs_full: 0+1x10, redis_connected_slaves: 1 }
    quiet: { redis_replica_resyncs_full: 0+1x4 4x5, redis_connected_slaves: 0+1x4 }

  replica-late:
    # A replica confirms its position each second, even if nobody writes.
    promql: redis_connected_slave_lag_seconds{slave_state="online"}
    unit: s
    threshold: 10
    recover: 5
    for: 30s
    means: behind
    words: A replica's last confirmation is more than {n} s old
    message: The replica {labels.slave_ip} of {service} is {value} behind
    why: Its clients read old data, and a failover would lose changes. Look for a slow network, or a slow command on the replica.
    fires: { 'redis_connected_slave_lag_seconds{slave_ip="10.0.0.3",slave_state="online"}': 25 }
    quiet: { 'redis_connected_slave_lag_seconds{slave_ip="10.0.0.3",slave_state="wait_bgsave"}': 25 }

  saving-fails:
    promql: redis_rdb_last_bgsave_status == 0 or redis_aof_last_write_status == 0
    for: 30s
    severity: critical
    needsDisk: true
    words: Redis cannot save its data
    message: "{service} cannot save its data"
    why: By default it now refuses writes, and a restart loses changes. Look for a full disk, or too little memory for a fork.
    note: The last snapshot, or write to the append-only file, has failed
    fires: { redis_rdb_last_bgsave_status: 0 }
    quiet: { redis_rdb_last_bgsave_status: 0 1 }

charts:
  Commands:
    unit: /s
    lines:
      commands: sum(rate(redis_commands_processed_total))
    rules: [down]
  Memory:
    unit: By
    lines:
      used: redis_memory_used_bytes
      resident: redis_memory_used_rss_bytes
      limit: redis_memory_max_bytes > 0
    rules: [memory-full]
  Clients:
    lines:
      connected: redis_connected_clients
      blocked: redis_blocked_clients
    rules: [connections-full]
  Lookups of keys:
    unit: /s
    lines:
      hits: sum(rate(redis_keyspace_hits_total))
      misses: sum(rate(redis_keyspace_misses_total))
  Keys:
    lines:
      all: sum(redis_db_keys)
      expiring: sum(redis_db_keys_expiring)
  Removed keys:
    unit: /s
    lines:
      expired: sum(rate(redis_expired_keys_total))
      evicted: sum(rate(redis_evicted_keys_total))
  Traffic:
    unit: By/s
    lines:
      received: sum(rate(redis_net_input_bytes_total))
      sent: sum(rate(redis_net_output_bytes_total))
  Changes since the last snapshot:
    lines:
      changes: redis_rdb_changes_since_last_save
    rules: [saving-fails]
  "Replication: time since the last contact":
    unit: s
    lines:
      replica {{slave_ip}}:{{slave_port}}: redis_connected_slave_lag_seconds
      primary {{master_host}}: redis_master_last_io_seconds_ago >= 0
    onAxis: [replica-late]
    rules: [replication-broken]
