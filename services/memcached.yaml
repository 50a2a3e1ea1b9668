title: Memcached
tried: Memcached 1.6.18, without its exporter
kind: database
programs: [memcached]
ports: [11211]
sockets: 'memcached[^/]*\.sock(et)?$'
exporter: { name: memcached, port: 9150 }
probes:
  # With a password, the answer is an error.
  - send: "version\r\n"
    expect: "^(VERSION|CLIENT_ERROR) "
    refuses: { it has reached its limit of connections: "^ERROR Too many open connections" }
  # With SASL, it speaks only the binary protocol.
  - send: "\x80\x0b\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
    expect: '^\x81\x0b'
    refuses: { it has reached its limit of connections: "^ERROR Too many open connections" }
prefix: memcached_
up: memcached_up
note: A cache is full by design, so no rule watches its memory or its evictions.
metrics:
  memcached_current_connections: connections
  memcached_commands_total: commands
  memcached_current_bytes: memory
  memcached_items_evicted_total: evictions

rules:
  down:
    why: It has stopped or hangs, or it has no connection left for its exporter.
  turns-clients-away:
    holdsBack: [refuses-connections, connections-full]
    why: New clients get an error. `ss -tnp` shows who holds the connections. Raise the limit with -c.
  refuses-connections:
    tried: false
    like: refuses
    # One burst shows in at most two scrapes.
    promql: increase(memcached_connections_rejected_total[150s]) > 10 and changes(memcached_connections_rejected_total[5m]) > 2
    holdsBack: [connections-full]
    words: Memcached refuses connections again and again
    message: "{service} refuses some clients: it keeps reaching its limit of connections"
    why: They get an error. `ss -tnp` shows who holds the connections. Raise the limit with -c.
    fires: { memcached_connections_rejected_total: 0+20x8 }
    quiet: { memcached_connections_rejected_total: 0 0 300 450x6 }
  connections-full:
    tried: false
    like: nearly-full
    promql: memcached_current_connections / (memcached_max_connections > 0)
    words: Memcached uses more than {share} of its connections
    message: "{service} uses {value} of its connections"
    why: At the limit it refuses new clients. `ss -tnp` shows who holds them. Raise the limit with -c.
    fires: { memcached_current_connections: 920, memcached_max_connections: 1024 }
    # Old and new workers overlap during a deployment.
    quiet: { memcached_current_connections: 460 920x4 460, memcached_max_connections: 1024 }
  refuses-writes:
    tried: false
    like: refuses
    promql: >-
      sum without (slab) (increase(memcached_slab_items_outofmemory_total[150s])
      and changes(memcached_slab_items_outofmemory_total[5m]) > 2) > 10
    words: Memcached finds no memory for new items
    message: "{service} refuses writes: it is out of memory"
    why: It cannot evict old items to make room. Raise -m, or remove -M, which forbids evictions.
    fires: { 'memcached_slab_items_outofmemory_total{slab="12"}': 0+50x8 }
    # A full cache evicts, and fails once while it moves a page to another slab.
    quiet:
      'memcached_slab_items_outofmemory_total{slab="12"}': 0 0 40
      memcached_items_evicted_total: 0+5000x8
  restarting:
    tried: false
    like: restarts
    promql: resets(memcached_uptime_seconds[5m])
    words: Memcached has restarted more than {n} times in 5 min
    message: "{service} restarts again and again"
    why: Each restart empties the cache. Look at its log, and for a lack of memory.
    fires: { memcached_uptime_seconds: 900 5 20 5 20 5 20 5+15x4 }
    quiet: { memcached_uptime_seconds: 900 5+15x4 }

charts:
  Commands:
    unit: /s
    lines: { "{{command}}": 'sum by (command) (rate(memcached_commands_total{command=~"get|set|delete"}))' }
    rules: [down, restarting]
  Cache hits:
    unit: share
    lines:
      hits: sum(rate(memcached_commands_total{command="get",status="hit"})) / (sum(rate(memcached_commands_total{command="get"})) > 0)
  Connections:
    lines: { open: memcached_current_connections, limit: memcached_max_connections }
    rules: [connections-full, refuses-connections, turns-clients-away]
  Memory:
    unit: By
    lines: { used: memcached_current_bytes, limit: memcached_limit_bytes }
    rules: [refuses-writes]
  Evictions:
    unit: /s
    lines: { items: rate(memcached_items_evicted_total) }
