title: PgBouncer
tried: PgBouncer 1.18.0, without its exporter
kind: database
programs: [pgbouncer]
ports: [6432]
sockets: '/\.s\.PGSQL\.6432$'
exporter: { name: pgbouncer, port: 9127 }
probes:
  # Only a login shows max_client_conn. PgBouncer refuses a name of 128 bytes right after that check, so the probe never reaches PostgreSQL.
  - send: "\0\0\0\xa0\0\x03\0\0database\0vedette\0user\0\
      vedette-vedette-vedette-vedette-vedette-vedette-vedette-vedette-\
      vedette-vedette-vedette-vedette-vedette-vedette-vedette-vedette-\0\0"
    expect: '^(R\x00|E.{4}S.*\x00\x00)'
    refuses: { it has reached max_client_conn: "max_client_conn" }
    logs: 55
prefix: pgbouncer_
up: pgbouncer_up
note: >-
  The rules read the exporter of prometheus-community. The package of that name in Debian 12 is another program, which cannot read PgBouncer 1.18.
  The agent's probe shows in the log as `username too long`.
metrics:
  pgbouncer_used_clients: clients
  pgbouncer_pools_client_waiting_connections: waiting clients
  pgbouncer_pools_server_active_connections: busy connections to servers
define:
  USED: pgbouncer_used_clients / (pgbouncer_config_max_client_connections > 0)

rules:
  turns-clients-away:
    holdsBack: [refuses-connections, connections-full]
    why: &full New clients get an error. SHOW CLIENTS in the database pgbouncer shows who holds the connections. Raise max_client_conn, and reload.
  refuses-connections:
    tried: false
    like: refuses
    # The limit does not apply to the exporter.
    promql: ${USED} >= 1
    holdsBack: [connections-full]
    words: PgBouncer has no connections left
    message: "{service} refuses clients: it has reached max_client_conn"
    why: *full
    fires: { pgbouncer_used_clients: 101, pgbouncer_config_max_client_connections: 100 }
    quiet: { pgbouncer_used_clients: 60 100 60, pgbouncer_config_max_client_connections: 100 }
  connections-full:
    tried: false
    like: nearly-full
    promql: ${USED}
    words: PgBouncer uses more than {share} of its connections for clients
    message: "{service} uses {value} of its connections for clients"
    why: At max_client_conn it refuses new clients. SHOW CLIENTS in the database pgbouncer shows who holds them.
    fires: { pgbouncer_used_clients: 90, pgbouncer_config_max_client_connections: 100 }
    # Old and new workers overlap during a deployment.
    quiet: { pgbouncer_used_clients: 45 90x4 45, pgbouncer_config_max_client_connections: 100 }
  clients-wait:
    tried: false
    promql: max without (user) (pgbouncer_pools_client_maxwait_seconds)
    unit: s
    threshold: 5
    recover: 1
    for: 45s
    severity: critical
    means: stuck
    holdsBack: [connections-full, refuses-connections]
    words: Clients of PgBouncer wait more than {n} s for a server
    message: "Clients of {service} wait {value} for the database {labels.database}"
    why: The pool is used up or paused, or PostgreSQL cannot be reached. Look at SHOW POOLS, and for long transactions. Raise pool_size if there are none.
    fires: { 'pgbouncer_pools_client_maxwait_seconds{database="shop",user="app"}': 0+15x7 }
    quiet:
      # A busy pool has a queue by design.
      - 'pgbouncer_pools_client_maxwait_seconds{database="shop",user="app"}': 1
        'pgbouncer_pools_client_waiting_connections{database="shop",user="app"}': 40
      # PAUSE hides a restart of PostgreSQL.
      - 'pgbouncer_pools_client_maxwait_seconds{database="shop",user="app"}': 0 8 23 0

charts:
  Queries:
    unit: /s
    # Newer exporters have `totals` in the name.
    lines:
      "{{database}}": sum by (database) (rate(pgbouncer_stats_totals_queries_pooled_total) or rate(pgbouncer_stats_queries_pooled_total))
    rules: [down]
  Clients:
    lines:
      connected: pgbouncer_used_clients
      waiting: sum(pgbouncer_pools_client_waiting_connections)
      limit: pgbouncer_config_max_client_connections
    rules: [connections-full, refuses-connections, turns-clients-away]
  Connections to servers:
    lines:
      busy: sum(pgbouncer_pools_server_active_connections)
      idle: sum(pgbouncer_pools_server_idle_connections + pgbouncer_pools_server_used_connections)
  Longest wait:
    unit: s
    lines: { "{{database}}": max by (database) (pgbouncer_pools_client_maxwait_seconds) }
    onAxis: [clients-wait]
