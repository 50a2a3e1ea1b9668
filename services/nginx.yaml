title: nginx
tried: nginx 1.22 with nginx-prometheus-exporter 0.11
kind: proxy
family: [openresty]
programs: [nginx, openresty]
ports: [80, 443]
exporter: { name: nginx, port: 9113 }
# A connection without a request reaches no upstream and no log.
probes: [{}]
prefix: nginx_
up: nginx_up
counters:
  - nginx_connections_(accepted|handled)

metrics:
  nginx_connections_accepted: accepted connections
  nginx_connections_active: open connections
  nginx_connections_handled: handled connections
  nginx_connections_reading: reading connections
  nginx_connections_waiting: idle connections
  nginx_connections_writing: writing connections
  nginx_http_requests_total: requests

define:
  DROPS: rate(nginx_connections_accepted[3m]) - rate(nginx_connections_handled[3m])

rules:
  down:
    why: It has stopped, hangs, or no longer serves its stub_status. Its error log has the reason.

  workers-crashing:
    like: restarts
    promql: changes(nginx_worker_crashes_total[5m])
    threshold: 2
    recover: 0.5
    words: Workers of nginx have crashed more than {n} times in 5 min
    message: The workers of {service} crash again and again
    why: Each crash breaks the requests of a worker. The error log has the signal. Look for a lack of memory, or a faulty module.
    needsAgent: true
    fires: { nginx_worker_crashes_total: 1+1x6 }
    quiet: { nginx_worker_crashes_total: 1 2 }

  worker-frozen:
    like: refuses
    promql: nginx_workers_stopped > 0
    means: stuck
    words: A worker of nginx is stopped
    message: "Some requests to {service} hang: a worker is frozen"
    why: A signal or a debugger has stopped the worker, and its clients wait. `ps` shows it in the state T. Send it SIGCONT.
    needsAgent: true
    fires: { nginx_workers_stopped: 1 }
    quiet: { nginx_workers_stopped: 1 0 }

  refuses-connections:
    like: refuses
    promql: nginx_refusing_connections
    knowsCause: true
    stopsWork: true
    words: nginx is full
    message: "{service} is full, and refuses connections: {labels.cause}"
    why: Visitors get errors, or wait. Raise worker_connections and worker_rlimit_nofile, or look for a slow upstream or slow clients.
    note: Its workers are out of connections or files
    needsAgent: true
    fires: { 'nginx_refusing_connections{cause="it is at worker_connections"}': 1 }
    quiet: { 'nginx_refusing_connections{cause="it is at worker_connections"}': 1 stale }

  upstream-down:
    like: refuses
    promql: nginx_upstream_down
    # An application needs longer to restart than a server.
    for: 30s
    needsWatching: false
    means: down
    about: upstream
    words: An upstream on the host of nginx has stopped
    message: "{service} answers with errors: its upstream {labels.upstream} has stopped"
    why: Nothing listens at that address any more, so its visitors get 502. Start the application, or remove it from the configuration.
    note: It must be on loopback or a socket. Other upstreams need a [check](../checks.md)
    needsAgent: true
    fires: { 'nginx_upstream_down{upstream="127.0.0.1:3000"}': 1 }
    quiet: { 'nginx_upstream_down{upstream="127.0.0.1:3000"}': 1 stale }

  connections-full:
    # nginx reads the two counters one after the other, so they may differ by a few. They cannot be read while it is full, so they show an
    # outage only after its end.
    promql: ${DROPS} unless on (instance, job, port) last_over_time(nginx_refusing_connections[4m])
    threshold: 0.1
    recover: 0.05
    for: 1m
    means: full
    words: nginx drops connections
    message: "{service} drops connections"
    why: Its workers have no connections left. Raise worker_connections and worker_rlimit_nofile, or look for a slow upstream.
    fires: { nginx_connections_handled: 0+400x8, nginx_connections_accepted: 0+500x8 }
    quiet: { nginx_connections_handled: 0 498+500x7, nginx_connections_accepted: 0+500x8 }

charts:
  Requests:
    unit: /s
    lines:
      requests: sum(rate(nginx_http_requests_total))
    rules: [down]
  Open connections:
    lines:
      open: nginx_connections_active
      idle: nginx_connections_waiting
  Requests in progress:
    lines:
      being read: nginx_connections_reading
      being answered: nginx_connections_writing
  New connections:
    unit: /s
    lines:
      accepted: sum(rate(nginx_connections_accepted))
  Dropped connections:
    unit: /s
    lines:
      dropped: clamp_min(sum(rate(nginx_connections_accepted)) - sum(rate(nginx_connections_handled)), 0)
    onAxis: [connections-full]
  Requests per connection:
    lines:
      requests: sum(rate(nginx_http_requests_total)) / (sum(rate(nginx_connections_handled)) > 0)
