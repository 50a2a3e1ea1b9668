title: MySQL
forks: [MariaDB]
tried: MariaDB 10.11 with mysqld_exporter 0.14; MySQL 8.4
kind: database
speaksFirst: true
family: [mysqld, mariadb, mariadbd, percona, galera]
programs: [mysqld, mariadbd]
ports: [3306]
exporter: { name: mysqld, port: 9104 }
probes:
  # From other addresses, a login that is not finished counts towards max_connect_errors.
  - via: local
    expect: '^...\0\x0a'
    refuses:
      it has reached max_connections: '^....\xff\x10\x04'
      it cannot start more threads: '^....\xff\x6f\x04'
    # MariaDB logs a client that leaves without a name, and each login that it denies. This has a name, and then breaks off before any account is tried.
    goodbye: "\x37\0\0\x01\x01\x82\x18\0\0\0\0\0\x2d\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0vedette-probe\0\0none\0\xfc\xff\xff"
    spare: 1
prefix: mysql_
up: mysql_up
# The exporter gives them no type.
counters:
  - mysql_global_status_(aborted_(clients|connects|connects_preauth)|access_denied_errors|bytes_(received|sent)|connections|threads_created)
  - mysql_global_status_(created_tmp_(disk_tables|files|tables)|opened_(files|tables)|table_locks_(immediate|waited)|table_open_cache_(hits|misses))
  - mysql_global_status_(queries|questions|select_(full_join|range|scan)|slow_queries|sort_(merge_passes|rows))
  - mysql_global_status_innodb_(buffer_pool_(read_requests|reads)|data_(fsyncs|read|reads|writes|written))
  - mysql_global_status_innodb_(deadlocks|log_waits|os_log_written|row_lock_(time|waits))
  - mysql_global_status_rpl_semi_sync_(master|source)_yes_tx
  - mysql_slave_status_.*_log_pos
gauges: [mysql_.*_stmt_count]
hiddenLabels: [master_uuid]

metrics:
  mysql_global_status_aborted_connects: failed connections
  mysql_global_status_bytes_received: traffic received
  mysql_global_status_bytes_sent: traffic sent
  mysql_global_status_commands_total: commands
  mysql_global_status_connections: new connections
  mysql_global_status_created_tmp_disk_tables: temporary tables on disk
  mysql_global_status_handlers_total: row operations
  mysql_global_status_innodb_buffer_pool_read_requests: pages asked for
  mysql_global_status_innodb_buffer_pool_reads: pages read from disk
  mysql_global_status_innodb_data_read: data read
  mysql_global_status_innodb_data_written: data written
  mysql_global_status_innodb_deadlocks: deadlocks
  mysql_global_status_innodb_row_lock_time: time in waits for rows
  mysql_global_status_innodb_row_lock_waits: waits for rows
  mysql_global_status_prepared_stmt_count: prepared statements
  mysql_global_status_questions: queries
  mysql_global_status_select_full_join: joins without index
  mysql_global_status_select_scan: table scans
  mysql_global_status_slow_queries: slow queries
  mysql_global_status_threads_connected: connections
  mysql_global_status_threads_running: running queries
  mysql_slave_status_seconds_behind_master: replication lag
  mysql_waiting_queries: waiting queries

define:
  # A reading of the agent has the cause. The exporter gets in only with the last connection, or with the one for administrators.
  REFUSING: >-
    (mysql_refusing_connections or (mysql_global_status_threads_connected >= mysql_global_variables_max_connections
    unless mysql_restarts_total))
  # For MySQL 8.4, mysqld_exporter has the words `replica` and `source` in its names.
  IO: (mysql_slave_status_slave_io_running or mysql_slave_status_replica_io_running)
  SQL: (mysql_slave_status_slave_sql_running or mysql_slave_status_replica_sql_running)
  WAS_RUNNING: (max_over_time(mysql_slave_status_slave_sql_running[15m]) or max_over_time(mysql_slave_status_replica_sql_running[15m]))
  # The primary is unreachable, stopping or full. The replica tries again, by default once a minute.
  CONNECTING: >-
    (mysql_slave_status_last_io_errno >= 2000 < 3000 or mysql_slave_status_last_io_errno >= 1158 <= 1161
    or mysql_slave_status_last_io_errno == 1053 or mysql_slave_status_last_io_errno == 1040)
  STOPPED: (${SQL} == 0 or (${IO} == 0 unless ${CONNECTING}))
  # The exporter has only the number of waits. They are long if there always are some, and few begin or end.
  ROW_WAITS: >-
    5 * min_over_time(mysql_global_status_innodb_row_lock_current_waits[45s]) > increase(mysql_global_status_innodb_row_lock_waits[45s])
  REPLICA_WAITS: >-
    (5 * min_over_time(mysql_global_status_rpl_semi_sync_master_wait_sessions[45s]) > increase(mysql_global_status_rpl_semi_sync_master_yes_tx[45s])
    or 5 * min_over_time(mysql_global_status_rpl_semi_sync_source_wait_sessions[45s]) > increase(mysql_global_status_rpl_semi_sync_source_yes_tx[45s]))
  TABLE_WAITS: >-
    max without (command, state) (min_over_time(mysql_info_schema_processlist_seconds{state=~"(?i)waiting.for.(table.flush|(.*metadata|table.level|global.read|backup|commit).lock)"}[45s])) > 2

rules:
  down:
    # Some exporters could never log in, and the upgrade that brings this rule must page nobody.
    needsSeenUp: true
    note: It must have been up in the last 30 days

  restarting:
    like: restarts
    promql: changes(mysql_restarts_total[5m]) or resets(mysql_global_status_uptime[5m])
    words: MySQL has restarted more than {n} times in 5 min
    message: "{service} restarts again and again"
    why: Each restart ends all sessions, and empties its cache. Look at its log, and for a lack of memory.
    fires: { mysql_restarts_total: 1+1x6 }
    quiet: { mysql_restarts_total: 1 2 }

  refuses-connections:
    like: refuses
    promql: ${REFUSING}
    knowsCause: true
    words: MySQL refuses connections
    message: "{service} refuses connections: {labels.cause}"
    why: New clients get an error, which says why. At a limit, SHOW PROCESSLIST shows who holds the connections. End idle ones, or use a pool.
    note: It lacks connections, files or threads, or refuses an account despite the right password
    fires: { 'mysql_refusing_connections{cause="it is at max_connections"}': 1 }
    quiet: { 'mysql_refusing_connections{cause="it is at max_connections"}': 1 stale }

  connections-full:
    like: nearly-full
    promql: >-
      (mysql_global_status_threads_connected / mysql_global_variables_max_connections
      or mysql_account_connections_ratio) unless on (instance, job, port) ${REFUSING}
    words: MySQL uses more than {share} of its connections
    message: "{service} uses {value} of its connections: {labels.limit}"
    why: At the limit of the server or of an account, it refuses new clients. SHOW PROCESSLIST shows who holds them. Use a pool, or raise the limit.
    note: The limits of accounts count, too
    fires:
      - { 'mysql_account_connections_ratio{limit="the limit of the account shop"}': 0.9 }
      - { mysql_global_status_threads_connected: 90, mysql_global_variables_max_connections: 100 }
    quiet: { mysql_global_status_threads_connected: 50, mysql_global_variables_max_connections: 100 }

  refuses-statements:
    like: refuses
    promql: mysql_global_status_prepared_stmt_count / (mysql_global_variables_max_prepared_stmt_count > 0)
    unit: share
    threshold: 0.98
    recover: 0.9
    words: MySQL holds more than {share} of the prepared statements that it allows
    message: "{service} refuses to prepare statements"
    why: "At max_prepared_stmt_count, queries with parameters fail. A client does not close its statements: restart it, or raise the limit."
    fires: { mysql_global_status_prepared_stmt_count: 1000, mysql_global_variables_max_prepared_stmt_count: 1000 }
    quiet: { mysql_global_status_prepared_stmt_count: 500, mysql_global_variables_max_prepared_stmt_count: 1000 }

  files-full:
    like: nearly-full
    # The cache of tables may fill most of the limit by design.
    promql: >-
      (mysql_global_status_open_files + mysql_global_status_innodb_num_open_files + mysql_global_status_threads_connected) / mysql_global_variables_open_files_limit
      unless on (instance, job, port) mysql_refusing_connections
    threshold: 0.95
    recover: 0.9
    words: MySQL uses more than {share} of its open files
    message: "{service} runs out of open files"
    why: At the limit it cannot open tables, or accept clients. Raise open_files_limit, and LimitNOFILE of its unit.
    fires:
      mysql_global_status_open_files: 900
      mysql_global_status_innodb_num_open_files: 50
      mysql_global_status_threads_connected: 30
      mysql_global_variables_open_files_limit: 1000
    quiet:
      mysql_global_status_open_files: 700
      mysql_global_status_innodb_num_open_files: 50
      mysql_global_status_threads_connected: 30
      mysql_global_variables_open_files_limit: 1000

  refuses-writes:
    like: refuses
    promql: mysql_refusing_writes
    holdsBack: [queries-blocked, connections-full]
    knowsCause: true
    needsDisk: true
    words: MySQL takes no writes
    message: "{service} takes no writes: {labels.cause}"
    why: Writes hang or fail. Free its disk, for example with PURGE BINARY LOGS. If it is read-only on purpose, delete its file in the folder `services` of the agent.
    note: Its disk is full, or InnoDB or all transactions have become read-only
    needsAgent: true
    fires: { 'mysql_refusing_writes{cause="its disk is full"}': 1 }
    quiet: { 'mysql_refusing_writes{cause="its disk is full"}': 1 stale }

  read-only:
    like: refuses
    # A member of a group becomes read-only when another one is elected.
    # ALERTS keeps an alert whose beginning has left the range of the query.
    promql: >-
      mysql_global_variables_read_only == 1
      and on (instance, job, port) (min_over_time(mysql_global_variables_read_only[15m]) == 0
      or last_over_time(ALERTS{alertname="mysql-read-only", alertstate="firing"}[15m]))
      unless on (instance, job, port) (${IO} or mysql_global_variables_group_replication_single_primary_mode == 1)
    words: MySQL has become read-only, and is no replica
    message: "{service} refuses writes: it has become read-only"
    why: Its clients can store nothing. If it is still the primary, run SET GLOBAL read_only = 0. Otherwise make it a replica.
    fires: { mysql_global_variables_read_only: 0 1 }
    quiet:
      - { mysql_global_variables_read_only: 1 }
      - { mysql_global_variables_read_only: 0 1, mysql_slave_status_slave_io_running: 1 }

  galera-not-ready:
    like: refuses
    # MariaDB also has the first metric without Galera.
    promql: mysql_global_status_wsrep_ready == 0 and mysql_global_variables_wsrep_on == 1
    words: A node of Galera is not ready
    message: "{service} refuses queries: it is out of step with its Galera cluster"
    why: It has lost the majority of the nodes, or is still joining. Look at wsrep_cluster_status, and at the network between the nodes.
    fires: { mysql_global_variables_wsrep_on: 1, mysql_global_status_wsrep_ready: 0 }
    quiet: { mysql_global_variables_wsrep_on: 0, mysql_global_status_wsrep_ready: 0 }

  queries-blocked:
    promql: mysql_lock_wait_seconds > 20 or ((${ROW_WAITS} or ${REPLICA_WAITS} or ${TABLE_WAITS}) unless mysql_waiting_queries)
    for: 8s
    holdsBack: [connections-full]
    knowsCause: true
    means: stuck
    needsDisk: true
    words: Queries have been waiting for a lock or a replica for more than 20 s
    message: "Queries hang in {service}: {labels.cause}"
    why: "Their clients wait, or time out. SHOW PROCESSLIST and information_schema.innodb_trx show who has the lock: often a migration, a backup, or a transaction that was left open."
    fires: { 'mysql_lock_wait_seconds{cause="they wait for a row"}': 40 }
    quiet: { mysql_global_status_innodb_row_lock_current_waits: 2, mysql_global_status_innodb_row_lock_waits: 0+100x8 }

  replication-stopped:
    # A promoted replica may keep its stopped channel for years.
    # ALERTS keeps an alert whose beginning has left the range of the query.
    promql: >-
      ${STOPPED} and (mysql_slave_status_last_io_errno + mysql_slave_status_last_sql_errno > 0
      or ${WAS_RUNNING} == 1) or ${STOPPED} and on (instance, job, port) (mysql_global_variables_read_only == 1
      or last_over_time(ALERTS{alertname="mysql-replication-stopped", alertstate="firing"}[15m]))
    for: 30s
    about: replica
    words: A thread of a replica has stopped
    message: "{service} has stopped replicating from its primary {labels.master_host}: {labels.connection_name}: {labels.channel_name}"
    why: Its clients read old data, and a failover would lose changes. SHOW REPLICA STATUS has the error. If it is no replica any more, run RESET REPLICA ALL.
    fires:
      - { 'mysql_slave_status_slave_sql_running{master_host="db-1",connection_name="shop"}': 1 0 }
      - { 'mysql_slave_status_replica_sql_running{master_host="db-1",channel_name="shop"}': 1 0 }
    quiet: { mysql_slave_status_slave_sql_running: 0 }

  replica-cut-off:
    # With the port as a label, the alert of a primary that is down holds this one back.
    promql: >-
      count_values without () ("master_port", (mysql_slave_status_master_port or mysql_slave_status_source_port)
      and ${IO} == 0 and ${CONNECTING} and ${SQL} == 1)
    for: 90s
    holdsBack: [replica-late]
    about: replica
    words: A replica cannot reach its primary
    message: "{service} has lost its primary {labels.master_host}: {labels.connection_name}: {labels.channel_name}"
    why: Its clients read old data, and a failover would lose changes. Last_IO_Error in SHOW REPLICA STATUS has the reason.
    fires:
      - mysql_slave_status_master_port{master_host="db-1",connection_name="shop"}: 3306
        mysql_slave_status_slave_io_running{master_host="db-1",connection_name="shop"}: 0
        mysql_slave_status_slave_sql_running{master_host="db-1",connection_name="shop"}: 1
        mysql_slave_status_last_io_errno{master_host="db-1",connection_name="shop"}: 2003
      - mysql_slave_status_source_port{master_host="db-1",channel_name="shop"}: 3306
        mysql_slave_status_replica_io_running{master_host="db-1",channel_name="shop"}: 0
        mysql_slave_status_replica_sql_running{master_host="db-1",channel_name="shop"}: 1
        mysql_slave_status_last_io_errno{master_host="db-1",channel_name="shop"}: 2003
    quiet:
      mysql_slave_status_master_port: 3306
      mysql_slave_status_slave_io_running: 0x3 1
      mysql_slave_status_slave_sql_running: 1
      mysql_slave_status_last_io_errno: 2003x3 0

  replica-late:
    promql: (mysql_slave_status_seconds_behind_master or mysql_slave_status_seconds_behind_source) - mysql_slave_status_sql_delay
    unit: s
    threshold: 60
    recover: 20
    for: 1m
    means: behind
    about: replica
    words: A replica is more than {n} s behind, beyond its deliberate delay
    message: "{service} is {value} behind its primary {labels.master_host}: {labels.connection_name}: {labels.channel_name}"
    why: Its clients read old data, and a failover takes long. Look for a slow disk, a large transaction, a lock, or a table without a primary key.
    fires:
      - mysql_slave_status_seconds_behind_master{master_host="db-1",connection_name="shop"}: 300
        mysql_slave_status_sql_delay{master_host="db-1",connection_name="shop"}: 0
      - mysql_slave_status_seconds_behind_source{master_host="db-1",channel_name="shop"}: 300
        mysql_slave_status_sql_delay{master_host="db-1",channel_name="shop"}: 0
    quiet: { mysql_slave_status_seconds_behind_master: 3600, mysql_slave_status_sql_delay: 3600 }

charts:
  Connections:
    lines:
      open: mysql_global_status_threads_connected
      running: mysql_global_status_threads_running
      limit: mysql_global_variables_max_connections
    rules: [down, restarting, refuses-connections, connections-full]
  New connections:
    unit: /s
    lines:
      all: sum(rate(mysql_global_status_connections))
      failed: sum(rate(mysql_global_status_aborted_connects))
  Queries:
    unit: /s
    lines:
      all: sum(rate(mysql_global_status_questions))
      slow: sum(rate(mysql_global_status_slow_queries))
  Reads and writes:
    unit: /s
    lines:
      select: sum(rate(mysql_global_status_commands_total{command=~"select"}))
      insert: sum(rate(mysql_global_status_commands_total{command=~"(insert|replace).*"}))
      update: sum(rate(mysql_global_status_commands_total{command=~"update.*"}))
      delete: sum(rate(mysql_global_status_commands_total{command=~"delete.*"}))
    rules: [read-only, refuses-writes]
  Waiting queries:
    lines:
      all: mysql_waiting_queries
      for a row: mysql_global_status_innodb_row_lock_current_waits
    rules: [queries-blocked]
  Pages found in the buffer pool:
    unit: share
    lines:
      hits: clamp_min(1 - sum(rate(mysql_global_status_innodb_buffer_pool_reads)) / (sum(rate(mysql_global_status_innodb_buffer_pool_read_requests)) > 0), 0)
  Buffer pool:
    unit: By
    lines:
      data: mysql_global_status_innodb_buffer_pool_bytes_data
      unsaved: mysql_global_status_innodb_buffer_pool_bytes_dirty
      size: mysql_global_variables_innodb_buffer_pool_size
  Costly work:
    unit: /s
    lines:
      table scans: sum(rate(mysql_global_status_select_scan))
      joins without index: sum(rate(mysql_global_status_select_full_join))
      tables on disk: sum(rate(mysql_global_status_created_tmp_disk_tables))
  Traffic:
    unit: By/s
    lines:
      received: sum(rate(mysql_global_status_bytes_received))
      sent: sum(rate(mysql_global_status_bytes_sent))
  Prepared statements:
    lines:
      open: mysql_global_status_prepared_stmt_count
    rules: [refuses-statements]
  Replication lag:
    unit: s
    lines:
      primary {{master_host}} {{connection_name}}{{channel_name}}: mysql_slave_status_seconds_behind_master
      source {{master_host}} {{connection_name}}{{channel_name}}: mysql_slave_status_seconds_behind_source
    rules: [replica-late, replication-stopped, replica-cut-off]
