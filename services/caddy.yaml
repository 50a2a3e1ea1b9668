title: Caddy
tried: Caddy 2.6 and 2.11
note: >-
  Caddy counts requests only with the global option `metrics`, and knows that an upstream is down only with health checks.
  Caddy 2.6 reports no failed reload, and reports a removed upstream until it restarts.
kind: proxy
programs: [caddy]
ports: [80, 443]
page: { ports: [2019] }
probes:
  # Caddy answers this itself, and does not log it.
  - send: "OPTIONS * HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    expect: '^HTTP/1\.1 '
prefix: caddy_
up: caddy_up

metrics:
  caddy_http_request_errors_total: failed requests
  caddy_http_requests_in_flight: open requests
  caddy_http_requests_total: requests
  caddy_reverse_proxy_upstreams_healthy: health of an upstream

define:
  GATEWAY_ERRORS: caddy_http_request_duration_seconds_count{code=~"50[234]"}
  NATIVE_ERRORS: caddy_http_request_duration_seconds{code=~"50[234]"}
  # Caddy 2.6 does not count its own errors by their status. The errors of other handlers include each 404.
  PROXY_ERRORS: caddy_http_request_errors_total{handler="reverse_proxy"}
  # A burst of errors shows in at most two scrapes.
  FAILING: >-
    sum without (code, method) (rate(${GATEWAY_ERRORS}[150s]) and changes(${GATEWAY_ERRORS}[5m]) > 2
    or histogram_count(rate(${NATIVE_ERRORS}[150s])) and changes(${NATIVE_ERRORS}[5m]) > 2)
    or rate(${PROXY_ERRORS}[150s]) and changes(${PROXY_ERRORS}[5m]) > 2

rules:
  down:
    why: It has stopped, or hangs. Look at its log, and check its configuration with `caddy validate`.

  upstream-down:
    like: refuses
    # No label says which site an upstream belongs to. So health checks prove an outage only if all of them fail.
    promql: >-
      max without (upstream) (caddy_reverse_proxy_upstreams_healthy) == 0
      or max without (handler, server, host) ((${FAILING}) / rate(caddy_http_requests_total[150s]) > 0.5)
    # An application needs longer to restart than a server.
    for: 30s
    means: down
    about: upstream
    holdsBack: [upstream-unhealthy, files-full]
    words: All upstreams are unhealthy, or most requests to a server of Caddy get 502, 503 or 504
    message: "{service} answers with errors: an application behind it is not available"
    why: Visitors get 502, 503 or 504. Start the application. The log of Caddy has its address.
    fires:
      - caddy_reverse_proxy_upstreams_healthy{upstream="127.0.0.1:3001"}: 1 0
      - caddy_http_request_duration_seconds_count{code="502",handler="subroute",method="GET",server="srv0"}: 1+15x8
        caddy_http_requests_total{handler="subroute",server="srv0"}: 90+15x8
      - caddy_http_request_errors_total{handler="reverse_proxy",server="srv0"}: 1+15x8
        caddy_http_requests_total{handler="reverse_proxy",server="srv0"}: 90+15x8
    quiet:
      # The application restarts.
      - caddy_reverse_proxy_upstreams_healthy{upstream="127.0.0.1:3001"}: 1 1 0 1
        caddy_http_request_errors_total{handler="reverse_proxy",server="srv0"}: 1 1 10 20
        caddy_http_requests_total{handler="reverse_proxy",server="srv0"}: 90+15x8
      # A crawler asks for files that do not exist.
      - caddy_http_request_errors_total{handler="file_server",server="srv0"}: 1+15x8
        caddy_http_requests_total{handler="file_server",server="srv0"}: 90+15x8

  upstream-unhealthy:
    promql: caddy_reverse_proxy_upstreams_healthy == 0
    for: 3m
    about: upstream
    words: An upstream fails its health check
    message: "{service} has lost its upstream {labels.upstream}"
    why: If its site has no other upstream, visitors get 503. Start it. If you have removed it, restart Caddy.
    fires:
      caddy_reverse_proxy_upstreams_healthy{upstream="127.0.0.1:3001"}: 0
    quiet:
      # The upstreams restart one after the other.
      caddy_reverse_proxy_upstreams_healthy{upstream="127.0.0.1:3001"}: 0x6 1
      caddy_reverse_proxy_upstreams_healthy{upstream="127.0.0.1:3002"}: 1x6 0x6 1

  reload-failed:
    promql: caddy_config_last_reload_successful == 0
    for: 3m
    means: behind
    words: Caddy has rejected its new configuration
    message: "{service} has rejected its new configuration, and runs with the old one"
    why: It may not come back after a restart. Its log has the error. Correct that, and run `caddy reload --force`.
    fires: { caddy_config_last_reload_successful: 1 0 }
    # Somebody corrects the mistake at once.
    quiet: { caddy_config_last_reload_successful: 1 0x6 1 }

  files-full:
    like: nearly-full
    # Many programs have the first two metrics.
    promql: process_open_fds / (process_max_fds > 0) and on (instance, job, port) caddy_admin_http_requests_total
    words: Caddy uses more than {share} of the files that it may open
    message: "{service} uses {value} of the files that it may open"
    why: Each connection needs a file, so at the limit it accepts no clients. Look for a slow application behind it, or raise LimitNOFILE.
    fires:
      process_open_fds: 950
      process_max_fds: 1024
      caddy_admin_http_requests_total{code="200",handler="metrics",method="GET",path="/metrics"}: 2
    quiet:
      # A burst of clients.
      process_open_fds: 40 950 900 60
      process_max_fds: 1024
      caddy_admin_http_requests_total{code="200",handler="metrics",method="GET",path="/metrics"}: 2

# Several handlers may count one request, so no chart adds them up.
charts:
  Responses:
    unit: /s
    lines:
      "{{code}}": >-
        max by (code) (sum by (code, handler) (rate(caddy_http_request_duration_seconds_count)
        or histogram_count(rate(caddy_http_request_duration_seconds))))
    rules: [down, upstream-down]
  Response time:
    unit: s
    lines:
      mean: >-
        sum(rate(caddy_http_request_duration_seconds_sum)) / sum(rate(caddy_http_request_duration_seconds_count))
        or histogram_avg(sum(rate(caddy_http_request_duration_seconds)))
  Open requests:
    lines:
      open: max(sum by (handler) (caddy_http_requests_in_flight))
    rules: [files-full]
  Upstreams:
    lines:
      healthy: sum(caddy_reverse_proxy_upstreams_healthy)
      all: count(caddy_reverse_proxy_upstreams_healthy)
    rules: [upstream-down, upstream-unhealthy]
