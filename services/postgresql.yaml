title: PostgreSQL
tried: PostgreSQL 15 with postgres_exporter 0.11
kind: database
family: [postgres, postmaster]
programs: [postgres, postmaster]
ports: [5432]
exporter: { name: postgres, port: 9187 }
probes:
  # Begins a login, and leaves when it is asked for a password. The server does not log that.
  - send: "\0\0\0\x2e\0\x03\0\0user\0vedette-probe\0database\0postgres\0\0"
    via: tcp
    expect: '^R\0\0\0.\0\0\0[\x05\x0a]'
    refuses:
      it has reached max_connections: '\0C53300\0'
      it cannot start more processes: '^E[^\0]'
    down:
      it is starting, stopping, or recovering from a crash: '\0C57P03\0'
    spare: 3
  # Any other login would be logged. This only asks whether it speaks TLS, and a Unix socket never does.
  - send: "\0\0\0\x08\x04\xd2\x16\x2f"
    expect: "^N"
    refuses:
      it cannot start more processes: '^E[^\0]'
  - {}
prefix: pg_
up: pg_up
counters:
  - pg_stat_database_.*
  - pg_.*(lsn_bytes|offset|offset_bytes)
gauges:
  - pg_stat_database_(numbackends|stats_reset|checksum_last).*
  - pg_(stat_activity|locks)_count
# These ages count transactions, although they are named after seconds.
clocks: [pg_database_wraparound_.*]
# `datname` names the database.
hiddenLabels: [datid, backend_type, wait_event_type]

metrics:
  pg_database_size_bytes: size
  pg_locks_count: locks
  pg_replication_lag_seconds: replication lag
  pg_stat_activity_count: sessions
  pg_stat_activity_max_tx_duration: longest transaction
  pg_stat_database_blks_hit: blocks from its cache
  pg_stat_database_blks_read: blocks read
  pg_stat_database_deadlocks: deadlocks
  pg_stat_database_numbackends: connections
  pg_stat_database_temp_bytes: temporary files
  pg_stat_database_tup_deleted: rows deleted
  pg_stat_database_tup_fetched: rows fetched
  pg_stat_database_tup_inserted: rows inserted
  pg_stat_database_tup_returned: rows scanned
  pg_stat_database_tup_updated: rows updated
  pg_stat_database_xact_commit: commits
  pg_stat_database_xact_rollback: rollbacks

define:
  CONNECTIONS: sum without (datid, datname) (pg_stat_database_numbackends)
  UNRESERVED: (pg_settings_max_connections - pg_settings_superuser_reserved_connections or pg_settings_max_connections)
  ARCHIVING_FAILS: increase(pg_stat_archiver_failed_count[5m]) > 0 unless increase(pg_stat_archiver_archived_count[5m]) > 0

rules:
  restarting:
    like: restarts
    promql: changes(pg_checkpointer_start_time_seconds[5m]) or changes(pg_postmaster_start_time_seconds[5m])
    words: PostgreSQL has restarted more than {n} times in 5 min
    message: "{service} restarts again and again"
    why: Each restart, also after the crash of one backend, ends all sessions. Its log names the query and the signal. Look for a lack of memory, or a faulty extension.
    fires: { pg_postmaster_start_time_seconds: 1+1x6 }
    quiet: { pg_postmaster_start_time_seconds: 1 2 }

  refuses-connections:
    like: refuses
    promql: pg_refusing_connections
    holdsBack: [connections-full]
    knowsCause: true
    words: PostgreSQL refuses connections
    message: "{service} refuses connections: {labels.cause}"
    why: "New clients get an error. At a limit, pg_stat_activity shows who holds the connections: end idle ones, use a pool, or raise the limit. If a database or a role is closed for good, drop it."
    note: The server or a database is at its limit, no process can start, or a database or role in use has been locked
    needsAgent: true
    fires: { 'pg_refusing_connections{cause="it is at max_connections"}': 1 }
    quiet: { 'pg_refusing_connections{cause="it is at max_connections"}': 1 stale }

  refuses-writes:
    like: refuses
    promql: pg_refusing_writes
    holdsBack: [queries-blocked, connections-full]
    knowsCause: true
    needsDisk: true
    words: PostgreSQL takes no writes
    message: "{service} takes no writes: {labels.cause}"
    why: Writes hang or fail. Compare synchronous_standby_names with pg_stat_replication, or look at default_transaction_read_only. If it is read-only on purpose, delete its file in the folder `services` of the agent.
    note: Commits wait for a synchronous standby, or a primary or database has become read-only
    needsAgent: true
    fires: { 'pg_refusing_writes{cause="it is read-only"}': 1 }
    quiet: { 'pg_refusing_writes{cause="it is read-only"}': 1 stale }

  queries-blocked:
    promql: pg_lock_wait_seconds
    window: 2m
    unit: s
    threshold: 30
    recover: 20
    means: stuck
    needsDisk: true
    words: Queries have waited more than {n} s for a lock
    message: "Queries hang in the database {labels.datname} of {service}: they wait for a lock"
    why: "Their clients wait, or time out. pg_blocking_pids() names the session that has the lock: often a migration, or a transaction that was left open."
    note: Advisory locks, `VACUUM` and `CREATE INDEX CONCURRENTLY` may wait
    needsAgent: true
    fires: { 'pg_lock_wait_seconds{datname="shop"}': 45 }
    quiet: { 'pg_lock_wait_seconds{datname="shop"}': 5 }

  transaction-forgotten:
    promql: pg_prepared_xact_age_seconds
    unit: s
    threshold: 120
    recover: 60
    for: 1m
    words: A prepared transaction is more than {n} s old
    message: A prepared transaction was left in the database {labels.datname} of {service}
    why: It keeps its locks, and VACUUM cannot clean up, even after a restart. Find it in pg_prepared_xacts, and commit it or roll it back.
    needsAgent: true
    fires: { 'pg_prepared_xact_age_seconds{datname="shop"}': 300 }
    quiet: { 'pg_prepared_xact_age_seconds{datname="shop"}': 2 }

  connections-full:
    like: nearly-full
    # Since version 0.13, postgres_exporter gives the label `server` only to the limit.
    promql: >-
      pg_connections_ratio or ${CONNECTIONS} / (${UNRESERVED} or min without (server) ${UNRESERVED} > 0)
      or label_replace(pg_stat_database_numbackends / ignoring (datid, server) group_left () (pg_database_connection_limit > 1), "limit", "the limit of the database $1", "datname", "(.*)")
    words: PostgreSQL uses more than {share} of its connections
    message: "{service} uses {value} of its connections: {labels.limit}"
    why: At the limit of the server, a database or a role, it refuses new clients. pg_stat_activity shows who holds them. Use a pool, or raise the limit.
    note: The limits of databases and roles count, too
    fires:
      - { 'pg_connections_ratio{limit="the limit of the role shop"}': 0.9 }
      - { 'pg_stat_database_numbackends{datname="shop"}': 90, pg_settings_max_connections: 100 }
    quiet: { 'pg_stat_database_numbackends{datname="shop"}': 50, pg_settings_max_connections: 100 }

  replication-broken:
    # A standby may have copies of its primary's slots, which are never active.
    promql: pg_replication_slots_active == 0 unless on (instance, job, port) pg_replication_is_replica == 1
    for: 5m
    words: A replication slot has no reader
    message: "{service} has lost the replica of its slot {labels.slot_name}"
    why: The replica gets no changes, and the slot keeps WAL until the disk is full. Start the replica, or drop the slot.
    fires: { pg_replication_is_replica: 0, 'pg_replication_slots_active{slot_name="db_2"}': 0 }
    quiet: { pg_replication_is_replica: 1, 'pg_replication_slots_active{slot_name="db_2"}': 0 }

  replication-stopped:
    promql: pg_replication_stopped
    for: 1m
    holdsBack: [replication-broken, replica-late]
    knowsCause: true
    about: replica
    words: A replay, a subscription or a slot has stopped
    message: "Replication has stopped at {service}: {labels.cause}"
    why: Clients of the copy read old data, and WAL piles up. The log has the reason. A replica whose slot has lost WAL needs a new base backup.
    note: A replay is paused, a subscription fails, or a slot has lost WAL or holds ten times `max_wal_size`
    needsAgent: true
    fires: { 'pg_replication_stopped{cause="its replay is paused"}': 1 }
    quiet: { 'pg_replication_stopped{cause="its replay is paused"}': 1 stale }

  replica-cut-off:
    like: is-zero
    metric: pg_replication_is_streaming
    for: 2m
    about: replica
    words: A replica does not stream from its primary
    message: "{service} has lost its primary"
    why: Its clients read old data, and a failover would lose changes. Its log has the reason.
    needsAgent: true
    fires: { pg_replication_is_streaming: 0 }
    quiet: { pg_replication_is_streaming: 0x3 1 }

  replica-late:
    # Before version 0.14, postgres_exporter gives the age of the last transaction, which also grows while nobody writes.
    promql: >-
      pg_replication_lag_seconds
      unless on (instance, job) postgres_exporter_build_info{version=~"0[.](.|1[0-3])[.].*"}
      unless on (instance, job, port) pg_settings_recovery_min_apply_delay_seconds > 0
    unit: s
    threshold: 300
    recover: 60
    for: 2m
    means: behind
    words: A replica is more than {n} s behind
    message: "{service} is {value} behind its primary"
    why: Its clients read old data, and a failover takes long. Look for a slow disk, or for long queries that hold up the replay.
    note: A deliberate delay does not count
    fires: { pg_settings_recovery_min_apply_delay_seconds: 0, pg_replication_lag_seconds: 900 }
    quiet: { pg_settings_recovery_min_apply_delay_seconds: 900, pg_replication_lag_seconds: 900 }

  replica-behind:
    promql: max without (slot_name, state, pid) (pg_stat_replication_pg_wal_lsn_diff{state!="backup"})
    unit: By
    threshold: 1 GiB
    recover: 256 MiB
    for: 5m
    means: behind
    words: A replica lacks more than {size} of WAL
    message: The replica {labels.client_addr} of {service} is {value} behind
    why: Its clients read old data, and a failover may lose changes. Look for a slow network, or a slow disk of the replica.
    fires: { 'pg_stat_replication_pg_wal_lsn_diff{client_addr="10.0.0.3",state="streaming"}': 3000000000 }
    quiet: { 'pg_stat_replication_pg_wal_lsn_diff{client_addr="10.0.0.3",state="backup"}': 3000000000 }

  archiving-fails:
    promql: pg_archiver_stalled_seconds > 30 or (${ARCHIVING_FAILS})
    for: 2m
    needsDisk: true
    words: PostgreSQL cannot archive its WAL
    message: "{service} cannot archive its WAL"
    why: Backups lack the latest changes, and WAL piles up until the disk is full. The log has the error of archive_command, unless it hangs.
    fires: { pg_stat_archiver_archived_count: 7, pg_stat_archiver_failed_count: 0+1x14 }
    quiet: { pg_stat_archiver_archived_count: 7+1x14, pg_stat_archiver_failed_count: 0+1x14 }

  ids-running-out:
    # Despite its name, the metric counts transactions.
    promql: max without (datname) (pg_database_wraparound_age_datfrozenxid_seconds) / 2^31
    unit: share
    threshold: 0.5
    recover: 0.45
    for: 2m
    severity: critical
    words: A database has used more than {share} of its transaction ids
    message: "{service} has used {value} of its transaction ids"
    why: Without ids it refuses writes. End old transactions, drop unused replication slots, and run `vacuumdb --all --freeze`.
    fires: { pg_database_wraparound_age_datfrozenxid_seconds: 1500000000 }
    quiet: { pg_database_wraparound_age_datfrozenxid_seconds: 200000000 }

charts:
  Connections:
    lines:
      active: sum(pg_stat_activity_count{state=~"active"})
      idle: sum(pg_stat_activity_count{state=~"idle"})
      idle in transaction: sum(pg_stat_activity_count{state=~"idle in transaction.*"})
      limit: pg_settings_max_connections
    rules: [down, connections-full]
  Transactions:
    unit: /s
    lines:
      commits: sum(rate(pg_stat_database_xact_commit))
      rollbacks: sum(rate(pg_stat_database_xact_rollback))
      deadlocks: sum(rate(pg_stat_database_deadlocks))
  Rows read:
    unit: /s
    lines:
      scanned: sum(rate(pg_stat_database_tup_returned))
      fetched: sum(rate(pg_stat_database_tup_fetched))
  Rows written:
    unit: /s
    lines:
      inserted: sum(rate(pg_stat_database_tup_inserted))
      updated: sum(rate(pg_stat_database_tup_updated))
      deleted: sum(rate(pg_stat_database_tup_deleted))
  Blocks found in the cache:
    unit: share
    lines:
      hits: sum(rate(pg_stat_database_blks_hit)) / (sum(rate(pg_stat_database_blks_hit)) + sum(rate(pg_stat_database_blks_read)) > 0)
  Longest transaction:
    unit: s
    lines:
      age: max(pg_stat_activity_max_tx_duration)
  Size of databases:
    unit: By
    lines:
      "{{datname}}": sum by (datname) (pg_database_size_bytes{datname!~"template[01]"})
  Transaction ids used:
    unit: share
    lines:
      used: round(max(pg_database_wraparound_age_datfrozenxid_seconds) / 2^31, 0.0001)
    onAxis: [ids-running-out]
  WAL that replicas lack:
    unit: By
    lines:
      replica {{client_addr}}: max by (client_addr) (pg_stat_replication_pg_wal_lsn_diff)
      slot {{slot_name}}: pg_replication_slots_pg_wal_lsn_diff
    onAxis: [replica-behind]
    rules: [replication-broken]
  Replication lag:
    unit: s
    lines:
      lag: pg_replication_lag_seconds
    onAxis: [replica-late]
    rules: [replica-cut-off]
