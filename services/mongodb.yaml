title: MongoDB
tried: MongoDB 4.2.15 with Debian's exporter, and 8.3.7 without one
kind: database
family: [mongod, mongos]
programs: [mongod, mongos]
# 27018 and 27019 belong to further servers. An exporter is taken to read all servers on the usual ports, so they must not stand here.
ports: [27017]
exporter: { name: mongodb, port: 9216 }
probes:
  # The command isMaster as OP_QUERY. Old and new versions answer it without a login, and log each connection.
  - send: "\x3a\0\0\0\x01\0\0\0\0\0\0\0\xd4\x07\0\0\0\0\0\0admin.$cmd\0\0\0\0\0\x01\0\0\0\x13\0\0\0\x10isMaster\0\x01\0\0\0\0"
    expect: '^.{8}\x01\x00\x00\x00\x01\x00\x00\x00'
    logs: 55
prefix: mongodb_
up: mongodb_up
note: >-
  Percona's exporter needs `--collector.diagnosticdata`, and its names were only read about. Debian's exporter listens on port 9001. If the agent
  does not find it, give it `-web.listen-address=:9216`.
metrics:
  mongodb_connections: connections
  mongodb_ss_connections: connections
  mongodb_op_counters_total: operations
  mongodb_ss_opcounters: operations
hiddenLabels: [cl_id, cl_role, rs_state]
counters: [mongodb_ss_opcounters, "mongodb_ss_opLatencies_(ops|latency)", "mongodb_ss_network_bytes(In|Out)"]
# Each figure has the name in Percona's exporter, and those in older ones. With --compatible-mode a page has both, so `max` makes them one.
define:
  # rs_state changes at each election, and must not begin a new alert.
  DETAILS: cl_id, cl_role, rs_nm, rs_state, set, name, state, type, member_idx, member_state, conn_type, count_type, legacy_op_type
  ONE: max without (${DETAILS})
  OPEN: ${ONE} (mongodb_ss_connections{conn_type="current"} or mongodb_connections{state="current"})
  FREE: ${ONE} (mongodb_ss_connections{conn_type="available"} or mongodb_connections{state="available"})
  WAITING: >-
    ${ONE} (mongodb_ss_globalLock_currentQueue{count_type="writers"}
    or mongodb_mongod_global_lock_current_queue{type="writer"} or mongodb_global_lock_current_queue{type="writer"})
  STATES: (mongodb_rs_members_state or mongodb_mongod_replset_member_state or mongodb_replset_member_state)
  OWN_STATE: (mongodb_rs_myState or mongodb_mongod_replset_my_state or mongodb_replset_my_state)
  # The time of each member's last change. It is 0 for one that cannot be reached.
  APPLIED: >-
    ${ONE} (label_replace(mongodb_rs_members_optimeDate / 1000 > 0, "member", "$1", "member_idx", "(.*)")
    or label_replace((mongodb_mongod_replset_member_optime_date or mongodb_replset_member_optime_date) > 0, "member", "$1", "name", "(.*)"))
  LAG: (max without (member) (${APPLIED}) - ignoring (member) group_right () ${APPLIED})

rules:
  down:
    why: It has stopped or hangs, or no longer lets its exporter in.
  turns-clients-away:
    holdsBack: [refuses-connections, connections-full]
  refuses-connections:
    tried: false
    like: refuses
    promql: ${FREE} < 1
    holdsBack: [connections-full]
    words: MongoDB has no connections left
    message: "{service} refuses clients: it has reached its limit of connections"
    why: "`ss -tnp` shows who holds them. Make the pools of the clients smaller, or raise maxIncomingConnections and LimitNOFILE of its unit."
    fires: { 'mongodb_connections{state="available"}': 0 }
    quiet: { 'mongodb_ss_connections{conn_type="available",rs_state="1"}': 40 0 40 }
  connections-full:
    like: nearly-full
    promql: ${OPEN} / (${OPEN} + ${FREE})
    words: MongoDB uses more than {share} of its connections
    message: "{service} uses {value} of its connections"
    why: At the limit it refuses new clients. Make their pools smaller, or raise maxIncomingConnections and LimitNOFILE of its unit.
    fires:
      'mongodb_ss_connections{conn_type="current",rs_state="1"}': 740
      'mongodb_ss_connections{conn_type="available",rs_state="1"}': 79
    # Old and new workers overlap during a deployment.
    quiet:
      'mongodb_connections{state="current"}': 45 90x4 45
      'mongodb_connections{state="available"}': 55 10x4 55
  no-primary:
    like: refuses
    promql: ${ONE} (${STATES} == bool 1) == 0
    # Drivers wait this long for an election.
    for: 30s
    holdsBack: [writes-hang]
    words: A member of a replica set sees no primary
    message: "{service} takes no writes: it sees no primary in its replica set"
    why: An election needs a majority of the members. rs.status() shows which cannot be reached.
    fires:
      'mongodb_replset_member_state{name="db-1:27017",set="rs0"}': 1 2
      'mongodb_replset_member_state{name="db-2:27017",set="rs0"}': 2 8
    # An election.
    quiet:
      'mongodb_rs_members_state{member_idx="db-1:27017",member_state="SECONDARY",rs_state="2"}': 2
      'mongodb_rs_members_state{member_idx="db-2:27017",member_state="PRIMARY",rs_state="2"}': 1 stale
      'mongodb_rs_members_state{member_idx="db-3:27017",member_state="PRIMARY",rs_state="2"}': _ _ 1
  writes-hang:
    # A busy server has a queue, too, but works it off within a second. A secondary may be locked for a backup.
    promql: >-
      ${WAITING} > ${ONE} (irate(mongodb_ss_opcounters{legacy_op_type=~"insert|update|delete"}[3m])
      or irate(mongodb_op_counters_total{type=~"insert|update|delete"}[3m]))
      unless on (instance, job, port) ${OWN_STATE} == 2
    for: 75s
    severity: critical
    means: stuck
    needsDisk: true
    holdsBack: [connections-full]
    words: Writes wait for a lock in MongoDB, and hardly any pass
    message: "Writes hang in {service}"
    why: Their clients wait, or time out. db.currentOp() shows who has the lock. If a backup has left it behind, run db.fsyncUnlock().
    fires: { 'mongodb_global_lock_current_queue{type="writer"}': 2, 'mongodb_op_counters_total{type="insert"}': 2 }
    quiet:
      - 'mongodb_ss_globalLock_currentQueue{count_type="writers"}': 20
        'mongodb_ss_opcounters{legacy_op_type="insert"}': 0+9000x10
      - 'mongodb_global_lock_current_queue{type="writer"}': 1
        'mongodb_op_counters_total{type="insert"}': 2
        'mongodb_replset_my_state{set="rs0"}': 2
  replica-late:
    # All members see the lag, but only the primary tells it. A long and steady lag is a deliberate delay.
    promql: >-
      ${LAG} and on (instance, job, port) ${OWN_STATE} == 1
      unless (${LAG} > 590 and abs(delta(${LAG}[5m:1m])) < 30)
    unit: s
    threshold: 60
    recover: 20
    for: 150s
    means: behind
    words: A secondary is more than {n} s behind
    message: "The replica {labels.member} of {service} is {value} behind"
    why: Its clients read old data, and writes that need a majority may wait. Look for a slow disk, a slow network, or a lock on the replica.
    fires:
      'mongodb_rs_myState{rs_state="1"}': 1
      'mongodb_rs_members_optimeDate{member_idx="db-1:27017",member_state="PRIMARY",rs_state="1"}': 1798783690000+15000x14
      'mongodb_rs_members_optimeDate{member_idx="db-2:27017",member_state="SECONDARY",rs_state="1"}': 1798783600000
    # One member is delayed by an hour, and one is stopped, which has its own alert.
    quiet:
      'mongodb_replset_my_state{set="rs0"}': 1
      'mongodb_replset_member_optime_date{name="db-1:27017",set="rs0"}': 1798783600+15x14
      'mongodb_replset_member_optime_date{name="db-2:27017",set="rs0"}': 1798780000+15x14
      'mongodb_replset_member_optime_date{name="db-3:27017",set="rs0"}': 0

charts:
  Operations:
    unit: /s
    lines:
      "{{type}}": max by (type) (label_replace(rate(mongodb_ss_opcounters), "type", "$1", "legacy_op_type", "(.*)") or rate(mongodb_op_counters_total))
    rules: [down, no-primary]
  Connections:
    lines: { open: "${OPEN}" }
    rules: [connections-full, refuses-connections]
  Waiting for locks:
    lines: { writes: "${WAITING}" }
    rules: [writes-hang]
  Cache:
    unit: By
    lines:
      used: max(mongodb_ss_wt_cache_bytes_currently_in_the_cache or mongodb_mongod_wiredtiger_cache_bytes{type="total"} or mongodb_wiredtiger_cache_bytes{type="total"})
      limit: max(mongodb_ss_wt_cache_maximum_bytes_configured or mongodb_mongod_wiredtiger_cache_max_bytes or mongodb_wiredtiger_cache_max_bytes)
  Replication lag:
    unit: s
    lines: { "{{member}}": "${LAG}" }
    onAxis: [replica-late]
