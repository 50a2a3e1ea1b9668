title: Apache
tried: Apache 2.4 with apache_exporter 0.12
note: >-
  The exporter needs `mod_status`. An Apache without a free worker answers nobody, so it counts as down.
  With the event MPM, the exporter may hang before all workers are busy. Then the alert is `target-down`.
kind: proxy
family: [httpd]
programs: [apache2, httpd, httpd-prefork, httpd-worker, httpd-event]
ports: [80, 443]
probes:
  # Each request would be a line in the access log. An empty connection is none, and it also needs a free worker.
  - {}
exporter: { name: apache, port: 9117 }
prefix: apache_
up: apache_up
clocks: [apache_uptime_seconds_total]

metrics:
  apache_accesses_total: requests
  apache_connections: connections
  apache_scoreboard: slots for workers
  apache_workers: workers

define:
  # Apache starts workers on demand, so few are idle at any load. The scoreboard also has the slots of those that it may still start.
  USED: sum without (state) (apache_scoreboard{state!~"idle|open_slot"}) / sum without (state) (apache_scoreboard)

rules:
  down:
    why: It has stopped, hangs, or has no free worker. Look at its error log. If that names MaxRequestWorkers, look for a slow application or slow clients.

  workers-full:
    like: nearly-full
    promql: ${USED}
    words: Apache uses more than {share} of its workers
    message: "{service} uses {value} of its workers"
    why: At MaxRequestWorkers new clients wait. Its page server-status shows what the workers do. Look for a slow application or slow clients.
    fires:
      apache_scoreboard{state="reply"}: 136
      apache_scoreboard{state="idle"}: 14
      apache_scoreboard{state="open_slot"}: 0
    quiet:
      # Nearly all workers are busy, but it may start many more.
      apache_scoreboard{state="reply"}: 45
      apache_scoreboard{state="idle"}: 5
      apache_scoreboard{state="open_slot"}: 100

charts:
  Requests:
    unit: /s
    lines:
      requests: rate(apache_accesses_total)
    rules: [down]
  Workers in use:
    unit: share
    lines:
      used: ${USED}
    onAxis: [workers-full]
  Workers:
    lines:
      "{{state}}": apache_scoreboard{state=~"idle|read|reply|keepalive|closing|logging|graceful_stop"}
  Response time:
    unit: s
    lines:
      mean: rate(apache_duration_ms_total) / rate(apache_accesses_total) / 1000
  Traffic:
    unit: By/s
    lines:
      sent: rate(apache_sent_kilobytes_total) * 1024
