title: PHP-FPM
tried: PHP-FPM 8.2 with its own status page
note: >-
  Figures need `pm.status_path`. Also set `pm.status_listen`, or a full pool cannot report them.
  php-fpm_exporter was only read about. The status page has the same metrics with `?openmetrics`.
family: [php]
# Debian adds the version: php-fpm8.2.
programs: [php-fpm*]
ports: [9000]
sockets: "^(/var)?/run/php[^/]*/[^/]+$"
probes:
  # Only a free worker closes the connection. It runs no script, and logs nothing.
  - {}
exporter: { name: php-fpm, port: 9253 }
prefix: phpfpm_
up: phpfpm_up
counters:
  - phpfpm_(accepted_connections|max_children_reached|slow_requests|scrape_failures|process_requests)
clocks: [phpfpm_start_since]
hiddenLabels: [scrape_uri]

metrics:
  phpfpm_accepted_connections: requests
  phpfpm_active_processes: busy workers
  phpfpm_idle_processes: idle workers
  phpfpm_listen_queue: waiting requests
  phpfpm_slow_requests: slow requests

rules:
  down:
    why: It has stopped, hangs, or has no free worker, so visitors get errors. Look at its log. If that names max_children, look for slow scripts.

  turns-clients-away:
    holdsBack: [workers-full, workers-stuck]
    why: Visitors wait, or get 504. Look at its log. If that names max_children, look for a slow database or script, or raise pm.max_children.

  workers-full:
    like: refuses
    # The queue of a Unix socket is always 0, and no metric has pm.max_children. But once a pool has reached that limit, it equals the peak.
    # The request for the status may itself take one worker.
    promql: >-
      phpfpm_listen_queue > 0
      or phpfpm_active_processes >= (phpfpm_max_active_processes > 1) and phpfpm_idle_processes == 0 and phpfpm_max_children_reached > 0
    # Two scrapes must show it, even if they are a minute apart.
    for: 70s
    means: full
    holdsBack: [workers-stuck]
    words: A pool has no free worker, and can start none
    message: "{service} has no free worker in its pool {labels.pool}"
    why: Visitors wait, or get 504. Look for a slow database or script; request_slowlog_timeout finds them. If memory allows, raise pm.max_children.
    fires:
      - phpfpm_listen_queue{pool="www",scrape_uri="tcp://127.0.0.1:9000/status"}: 30
      - {
          phpfpm_active_processes: 5,
          phpfpm_max_active_processes: 5,
          phpfpm_idle_processes: 0,
          phpfpm_max_children_reached: 1,
        }
    quiet:
      # One scrape a minute meets a burst.
      - phpfpm_listen_queue{pool="www",scrape_uri="tcp://127.0.0.1:9000/status"}: 30 _x3 0
      # A pool with pm = ondemand keeps no idle workers. It was full some time ago.
      - {
          phpfpm_active_processes: 2,
          phpfpm_max_active_processes: 5,
          phpfpm_idle_processes: 0,
          phpfpm_max_children_reached: 1,
        }

  workers-stuck:
    # A pool with pm = static never reports its limit, so on a Unix socket only this rule sees it.
    promql: >-
      phpfpm_active_processes >= (phpfpm_max_active_processes > 2) and phpfpm_idle_processes == 0
      and irate(phpfpm_accepted_connections[3m]) == 0
    for: 2m
    severity: critical
    means: stuck
    words: All workers of a pool are busy, and it takes no new request
    message: "{service} is stuck: no request ends in its pool {labels.pool}"
    why: Its scripts wait, or loop. The status page names them with `?full`, and request_terminate_timeout ends them.
    fires:
      phpfpm_active_processes{pool="www"}: 5
      phpfpm_max_active_processes{pool="www"}: 5
      phpfpm_idle_processes{pool="www"}: 0
      phpfpm_accepted_connections{pool="www"}: 900
    quiet:
      # A pool with pm = ondemand runs one long job at night.
      phpfpm_active_processes{pool="www"}: 1
      phpfpm_max_active_processes{pool="www"}: 5
      phpfpm_idle_processes{pool="www"}: 0
      phpfpm_accepted_connections{pool="www"}: 900

charts:
  Requests:
    unit: /s
    lines:
      "all {{pool}}": rate(phpfpm_accepted_connections)
      "slow {{pool}}": rate(phpfpm_slow_requests)
    rules: [down, workers-stuck]
  Workers:
    lines:
      "busy {{pool}}": phpfpm_active_processes
      "idle {{pool}}": phpfpm_idle_processes
    rules: [workers-full]
  Waiting requests:
    lines:
      "waiting {{pool}}": phpfpm_listen_queue
    rules: [workers-full]
