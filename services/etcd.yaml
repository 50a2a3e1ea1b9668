title: etcd
tried: etcd 3.4.23
kind: database
programs: [etcd]
ports: [2379]
otherPorts: [2380, 2381]
page: { ports: [2381, 2379], setup: "--listen-metrics-urls http://127.0.0.1:2381" }
probes:
  # A plain port has the page, so only a port with TLS is probed. That logs each client without a certificate.
  - send: "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    expect: '^HTTP/1\.1 '
    logs: true
prefix: etcd_
up: etcd_up
metrics:
  etcd_mvcc_db_total_size_in_bytes: database size
  etcd_server_leader_changes_seen_total: elections
  etcd_server_proposals_committed_total: changes
  etcd_server_proposals_pending: waiting changes
define:
  # A negative quota means none.
  USED: etcd_mvcc_db_total_size_in_bytes / (etcd_server_quota_backend_bytes > 0)
  REFUSED: grpc_server_handled_total{grpc_service=~"etcdserverpb.(KV|Lease)", grpc_method!="Range", grpc_code=~"ResourceExhausted|DataLoss"}

rules:
  turns-clients-away: { tried: false }
  no-leader:
    like: refuses
    promql: etcd_server_has_leader == 0
    holdsBack: [writes-hang, member-late, disk-slow]
    words: A member of etcd has no leader
    message: "{service} refuses requests: it has no leader"
    why: It needs a majority of the members. Start those that have stopped, and look at the network between them.
    fires: { etcd_server_has_leader: 1 0 }
    # An election.
    quiet: { etcd_server_has_leader: 1 0 1 }
  refuses-writes:
    like: refuses
    # It refuses the write that would pass the quota, so the file may stay a little smaller. Its alarm outlasts a defragmentation, and then
    # only the errors show it. One burst of errors shows in at most two scrapes.
    promql: >-
      etcd_server_quota_backend_bytes and on (instance, job, port)
      (${USED} > 0.999 or changes(${REFUSED}[5m]) > 2 and ${REFUSED} > ${REFUSED} offset 70s)
    holdsBack: [database-full, member-late]
    words: etcd has reached its quota, or refuses writes again and again
    message: "{service} refuses writes"
    why: If `etcdctl alarm list` shows NOSPACE, run `etcdctl compact`, `etcdctl defrag` and `etcdctl alarm disarm`. Otherwise look at its log.
    fires:
      - { etcd_mvcc_db_total_size_in_bytes: 9486336, etcd_server_quota_backend_bytes: 8e6 }
      - etcd_server_quota_backend_bytes: 8e6
        'grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="ResourceExhausted"}': 0+8x10
    # It has no quota, and one request is too large.
    quiet:
      etcd_mvcc_db_total_size_in_bytes: 9486336
      etcd_server_quota_backend_bytes: -1
      'grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="ResourceExhausted"}': 0x5 1x5
  database-full:
    like: nearly-full
    # Like a disk, it does not empty by itself.
    for: 2m
    promql: ${USED}
    words: etcd uses more than {share} of its quota
    message: "The database of {service} uses {value} of its quota"
    why: At the quota, the whole cluster refuses writes. Run `etcdctl compact` and `etcdctl defrag`, and set --auto-compaction-retention.
    fires: { etcd_mvcc_db_total_size_in_bytes: 19e8, etcd_server_quota_backend_bytes: 2147483648 }
    quiet: { etcd_mvcc_db_total_size_in_bytes: 19e8, etcd_server_quota_backend_bytes: -1 }
  writes-hang:
    tried: false
    promql: etcd_server_proposals_pending > 0 and idelta(etcd_server_proposals_applied_total[3m]) == 0 and etcd_server_has_leader == 1
    for: 75s
    severity: critical
    means: stuck
    needsDisk: true
    holdsBack: [member-late, disk-slow]
    words: Writes wait in etcd, and none is applied
    message: "Writes hang in {service}"
    why: Its clients time out. Look for a disk that hangs, or a long defragmentation.
    fires: { etcd_server_proposals_pending: 12, etcd_server_proposals_applied_total: 500, etcd_server_has_leader: 1 }
    quiet:
      - { etcd_server_proposals_pending: 12, etcd_server_proposals_applied_total: 0+900x10, etcd_server_has_leader: 1 }
      - { etcd_server_proposals_pending: 0, etcd_server_proposals_applied_total: 500, etcd_server_has_leader: 1 }
  member-late:
    tried: false
    promql: etcd_server_proposals_committed_total - etcd_server_proposals_applied_total
    threshold: 1000
    recover: 500
    for: 2m
    means: behind
    holdsBack: [disk-slow]
    words: A member of etcd has more than {n} changes left to apply
    message: "{service} is {value} changes behind"
    why: Its clients wait, and at 5,000 it refuses writes. Look for a slow disk, or for large requests in its log.
    fires: { etcd_server_proposals_committed_total: 9000+900x12, etcd_server_proposals_applied_total: 7000+800x12 }
    # It catches up after a restart.
    quiet: { etcd_server_proposals_committed_total: 9000, etcd_server_proposals_applied_total: 0+3000x3 }
  disk-slow:
    tried: false
    promql: >-
      rate(etcd_disk_wal_fsync_duration_seconds_sum[3m]) / (rate(etcd_disk_wal_fsync_duration_seconds_count[3m]) > 0)
      or histogram_avg(rate(etcd_disk_wal_fsync_duration_seconds[3m])) >= 0
    unit: s
    # That is the usual interval of heartbeats.
    threshold: 0.1
    recover: 0.05
    for: 5m
    words: etcd needs more than {n} s to save a change
    message: "{service} waits {value} for its disk at each write"
    why: Writes are slow, and late heartbeats cause elections. Find out what else uses the disk, or give etcd its own.
    fires: { etcd_disk_wal_fsync_duration_seconds_sum: 0+12x26, etcd_disk_wal_fsync_duration_seconds_count: 0+40x26 }
    # An idle server has one slow write.
    quiet: { etcd_disk_wal_fsync_duration_seconds_sum: 0 2, etcd_disk_wal_fsync_duration_seconds_count: 6 7 }

charts:
  Requests:
    unit: /s
    lines:
      { reads: rate(etcd_mvcc_range_total), writes: rate(etcd_mvcc_put_total), deletions: rate(etcd_mvcc_delete_total) }
    rules: [down, refuses-writes]
  Database:
    unit: By
    lines:
      file: etcd_mvcc_db_total_size_in_bytes
      in use: etcd_mvcc_db_total_size_in_use_in_bytes
      quota: etcd_server_quota_backend_bytes > 0
    rules: [database-full]
  Waiting changes:
    lines:
      proposed: etcd_server_proposals_pending
      to apply: etcd_server_proposals_committed_total - etcd_server_proposals_applied_total
    rules: [writes-hang, member-late]
  Time to save:
    unit: s
    lines:
      mean: >-
        rate(etcd_disk_wal_fsync_duration_seconds_sum) / (rate(etcd_disk_wal_fsync_duration_seconds_count) > 0)
        or histogram_avg(rate(etcd_disk_wal_fsync_duration_seconds)) >= 0
    onAxis: [disk-slow]
  Leader:
    lines: { has one: etcd_server_has_leader, leads: etcd_server_is_leader }
    rules: [no-leader]
