title: Traefik
tried: Traefik 3.7
note: >-
  No metric shows a rejected configuration, or a service that has vanished with its container.
  The series of Traefik 2 were only read about.
kind: proxy
programs: [traefik]
# It has no probes, because a port may pass each connection on to a database. The agent watches the queue of its port.
ports: [80, 443]
page:
  ports: [8082]
  # Without an entry point of their own, the metrics are on the one called `traefik`.
  sharedPorts: [8080]
  setup: |-
    entryPoints:
      metrics:
        address: 127.0.0.1:8082
    metrics:
      prometheus:
        entryPoint: metrics
prefix: traefik_
up: traefik_up

metrics:
  traefik_config_reloads_total: reloads
  traefik_entrypoint_open_connections: open connections
  traefik_entrypoint_requests_total: requests
  traefik_open_connections: open connections
  traefik_service_requests_total: requests to a service
  traefik_service_server_up: health of a server

define:
  # A 503 in this metric is the application's own answer.
  ERRORS: traefik_service_requests_total{code=~"50[24]"}
  # A burst of errors shows in at most two scrapes.
  FAILING: >-
    sum without (code, method, protocol) (rate(${ERRORS}[150s]) and changes(${ERRORS}[5m]) > 2)
    / sum without (code, method, protocol) (rate(traefik_service_requests_total[150s]))
  # A ServiceMonitor has its own label `service`, and renames that of Traefik.
  OWN_NAME: '"service", "$1", "exported_service", "(.+)"'

rules:
  down:
    why: It has stopped, or hangs. Look at its log.

  service-down:
    like: refuses
    # Only a service with a health check has the first metric.
    promql: label_replace(max without (url) (traefik_service_server_up) == 0 or ${FAILING} > 0.5, ${OWN_NAME})
    # An application needs longer to restart than a server.
    for: 30s
    means: down
    about: upstream
    holdsBack: [server-down, files-full]
    words: A service has no healthy server, or most requests to it get 502 or 504
    message: "{service} answers with errors: its service {labels.service} is not available"
    why: Visitors get 502, 503 or 504. Start the application, and see that Traefik has its port and shares a network with it.
    fires:
      - traefik_service_server_up{service="shop@file",url="http://127.0.0.1:3001"}: 1 0
      - traefik_service_requests_total{code="200",method="GET",protocol="http",service="traefik",exported_service="shop@file"}: 90
        traefik_service_requests_total{code="502",method="GET",protocol="http",service="traefik",exported_service="shop@file"}: 1+15x8
    quiet:
      # One of two servers stops. Some requests fail before the health check sees it.
      traefik_service_server_up{service="shop@file",url="http://127.0.0.1:3001"}: 1 1 0
      traefik_service_server_up{service="shop@file",url="http://127.0.0.1:3002"}: 1
      traefik_service_requests_total{code="200",method="GET",protocol="http",service="shop@file"}: 90+15x8
      traefik_service_requests_total{code="502",method="GET",protocol="http",service="shop@file"}: 1 8 15

  server-down:
    promql: label_replace(traefik_service_server_up == 0, ${OWN_NAME})
    for: 3m
    about: upstream
    words: A server fails its health check
    message: "{service} has lost the server {labels.url} of its service {labels.service}"
    why: The other servers carry its load. Start it, or remove it from the service.
    fires:
      traefik_service_server_up{service="shop@file",url="http://127.0.0.1:3001"}: 0
    quiet:
      # A deployment stops the server, and then removes it.
      traefik_service_server_up{service="shop@file",url="http://127.0.0.1:3001"}: 1 0x4 stale

  files-full:
    like: nearly-full
    # Many programs have the first two metrics.
    promql: process_open_fds / (process_max_fds > 0) and on (instance, job, port) traefik_config_reloads_total
    words: Traefik uses more than {share} of the files that it may open
    message: "{service} uses {value} of the files that it may open"
    why: Each connection needs a file, so at the limit it accepts no clients. Look for a slow application behind it, or raise LimitNOFILE.
    fires:
      process_open_fds: 950
      process_max_fds: 1024
      traefik_config_reloads_total: 2
    quiet:
      # A burst of clients.
      process_open_fds: 40 950 900 60
      process_max_fds: 1024
      traefik_config_reloads_total: 2

charts:
  Responses:
    unit: /s
    lines:
      "{{code}}": sum by (code) (rate(traefik_entrypoint_requests_total))
    rules: [down, service-down]
  Response time:
    unit: s
    lines:
      "{{service}}": >-
        sum by (service) (rate(traefik_service_request_duration_seconds_sum{protocol="http"}))
        / sum by (service) (rate(traefik_service_request_duration_seconds_count{protocol="http"}))
        or histogram_avg(sum by (service) (rate(traefik_service_request_duration_seconds{protocol="http"})))
  Connections:
    lines:
      "{{entrypoint}}": sum by (entrypoint) (traefik_open_connections)
      # Traefik 2 has this name.
      open: sum(traefik_entrypoint_open_connections)
    rules: [files-full]
  Healthy servers:
    lines:
      "{{service}}": sum by (service) (traefik_service_server_up)
    rules: [service-down, server-down]
