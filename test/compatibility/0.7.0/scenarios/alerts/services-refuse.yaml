# yaml-language-server: $schema=../schema.json
# PostgreSQL, Redis and nginx answer on host-1, but do not do their work. On host-2 they restart again and again.
name: services refuse work, hang and restart
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 10s }
for: 2m30s
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_up, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_up, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: nginx_up, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_refusing_connections, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_refusing_writes, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_lock_wait_seconds, value: 45 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_prepared_xact_age_seconds, value: 600 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: pg_replication_stopped, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_refusing_clients, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_refusing_writes, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_cluster_state, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_cluster_slots_assigned, value: 16000 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: redis_cluster_slots_fail, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: nginx_refusing_connections, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: nginx_workers_stopped, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: nginx_upstream_down, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: redis_connected_slaves, value: 1 }
  - {
      at: 1s,
      for: 2m,
      fault: metric,
      target: "agent:host-2",
      metric: pg_checkpointer_start_time_seconds,
      value: 0,
      to: 12,
    }
  - { at: 1s, for: 2m, fault: metric, target: "agent:host-2", metric: redis_restarts_total, value: 0, to: 12 }
  - { at: 1s, for: 2m, fault: metric, target: "agent:host-2", metric: redis_replica_resyncs_full, value: 0, to: 12 }
  - { at: 1s, for: 2m, fault: metric, target: "agent:host-2", metric: nginx_worker_crashes_total, value: 0, to: 12 }
expect:
  - { alert-once: postgresql-restarting }
  - { alert-once: postgresql-refuses-connections }
  - { alert-once: postgresql-refuses-writes }
  - { alert-once: postgresql-queries-blocked }
  - { alert-once: postgresql-transaction-forgotten }
  - { alert-once: postgresql-replication-stopped }
  - { alert-once: redis-restarting }
  - { alert-once: redis-refuses-clients }
  - { alert-once: redis-refuses-writes }
  - { alert-once: redis-cluster-down }
  - { alert-once: redis-sync-repeats }
  - { alert-once: nginx-workers-crashing }
  - { alert-once: nginx-worker-frozen }
  - { alert-once: nginx-upstream-down }
  - { alert-once: nginx-refuses-connections }
