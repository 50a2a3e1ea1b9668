# yaml-language-server: $schema=../schema.json
# PostgreSQL, Redis and nginx are down on one host, and in trouble on another. The counters rise for the time in their `for`.
name: services stop, fill up and fall behind
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 10s }
for: 7m30s
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_up, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_up, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: nginx_up, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: pg_stat_database_numbackends, value: 98 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: pg_settings_max_connections, value: 100 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: "pg_replication_slots_active{slot_name=db2}", value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: pg_replication_lag_seconds, value: 900 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: pg_stat_replication_pg_wal_lsn_diff, value: 2000000000 }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-2",
      metric: pg_database_wraparound_age_datfrozenxid_seconds,
      value: 1500000000,
    }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_connected_clients, value: 9800 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_config_maxclients, value: 10000 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_memory_used_bytes, value: 990000000 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_memory_max_bytes, value: 1000000000 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_master_link_up, value: 0 }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-2",
      metric: "redis_connected_slave_lag_seconds{slave_state=online}",
      value: 40,
    }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_rdb_last_bgsave_status, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: nginx_connections_handled, value: 1000 }
  - { at: 1s, for: 7m, fault: metric, target: "agent:host-2", metric: pg_stat_archiver_failed_count, value: 0, to: 20 }
  - {
      at: 1s,
      for: 7m,
      fault: metric,
      target: "agent:host-2",
      metric: nginx_connections_accepted,
      value: 1000,
      to: 9000,
    }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: pg_replication_is_streaming, value: 0 }
expect:
  - { alert-once: postgresql-down }
  - { alert-once: postgresql-connections-full }
  - { alert-once: postgresql-replication-broken }
  - { alert-once: postgresql-replica-cut-off }
  - { alert-once: postgresql-replica-late }
  - { alert-once: postgresql-replica-behind }
  - { alert-once: postgresql-archiving-fails }
  - { alert-once: postgresql-ids-running-out }
  - { alert-once: redis-down }
  - { alert-once: redis-connections-full }
  - { alert-once: redis-memory-full }
  - { alert-once: redis-replication-broken }
  - { alert-once: redis-replica-late }
  - { alert-once: redis-saving-fails }
  - { alert-once: nginx-down }
  - { alert-once: nginx-connections-full }
