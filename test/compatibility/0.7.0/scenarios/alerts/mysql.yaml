# yaml-language-server: $schema=../schema.json
# MySQL is down on one host, and in trouble on three others. The counter of restarts rises for the time in its `for`.
name: MySQL stops, fills up, refuses, waits and falls behind
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 4, metrics: 1, every: 10s }
for: 3m30s
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: mysql_up, value: 1, for: 20s }
  - { at: 22s, fault: metric, target: "agent:host-1", metric: mysql_up, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: mysql_refusing_connections, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: mysql_refusing_writes, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: mysql_lock_wait_seconds, value: 60 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: mysql_global_status_prepared_stmt_count, value: 100 }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-2",
      metric: mysql_global_variables_max_prepared_stmt_count,
      value: 100,
    }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: mysql_global_status_wsrep_ready, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: mysql_global_variables_wsrep_on, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_global_status_threads_connected, value: 98 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_global_variables_max_connections, value: 100 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_global_status_open_files, value: 900 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_global_status_innodb_num_open_files, value: 10 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_global_variables_open_files_limit, value: 1024 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_slave_status_slave_sql_running, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_global_variables_read_only, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: mysql_slave_status_slave_io_running, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: mysql_slave_status_slave_sql_running, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: mysql_slave_status_slave_io_running, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: mysql_slave_status_last_io_errno, value: 2003 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: mysql_slave_status_seconds_behind_master, value: 900 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: mysql_slave_status_sql_delay, value: 0 }
  - { at: 1s, for: 59s, fault: metric, target: "agent:host-2", metric: mysql_global_variables_read_only, value: 0 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: mysql_slave_status_master_port, value: 3306 }
  - { at: 1s, for: 3m, fault: metric, target: "agent:host-2", metric: mysql_restarts_total, value: 0, to: 18 }
  - { at: 1m, fault: metric, target: "agent:host-2", metric: mysql_global_variables_read_only, value: 1 }
expect:
  - { alert-once: mysql-down }
  - { alert-once: mysql-restarting }
  - { alert-once: mysql-refuses-connections }
  - { alert-once: mysql-connections-full }
  - { alert-once: mysql-refuses-statements }
  - { alert-once: mysql-files-full }
  - { alert-once: mysql-refuses-writes }
  - { alert-once: mysql-read-only }
  - { alert-once: mysql-galera-not-ready }
  - { alert-once: mysql-queries-blocked }
  - { alert-once: mysql-replication-stopped }
  - { alert-once: mysql-replica-cut-off }
  - { alert-once: mysql-replica-late }
