title: HAProxy
tried: HAProxy 2.6 with its own page, and with haproxy_exporter 0.14
note: >-
  At the global `maxconn` its page hangs too, so it counts as down.
  The series of HAProxy 2.0 to 2.3 were only read about.
kind: proxy
programs: [haproxy]
# It has no probes, because a port may pass each connection on to a database. The agent watches the queue of its port.
ports: [80, 443]
page:
  ports: [8405]
  setup: |-
    frontend metrics
      mode http
      bind 127.0.0.1:8405
      no log
      http-request use-service prometheus-exporter if { path /metrics }
exporter: { name: haproxy, port: 9101 }
prefix: haproxy_
up: haproxy_up
clocks:
  - haproxy_.*_(uptime|last_change|last_session)_seconds

metrics:
  haproxy_backend_active_servers: working servers
  haproxy_backend_connection_errors_total: failed connections to servers
  haproxy_backend_current_queue: waiting requests
  haproxy_backend_response_time_average_seconds: response time
  haproxy_frontend_current_sessions: open connections
  haproxy_frontend_http_requests_total: requests
  haproxy_frontend_http_responses_total: responses

# Its own page has the label `proxy`, where the exporter has `frontend` or `backend`. Messages name both, and show the one that exists.
# From 2.4 on, each state has a series. Older versions have one series, in which 0 is down, 1 is up, and more is maintenance.
define:
  BACKEND_DOWN: max without (state) (haproxy_backend_status{state=~"UP|"} or haproxy_backend_up) == 0
  # For the exporter, a server in maintenance is down, too.
  SERVER_DOWN: >-
    haproxy_server_status{state="DOWN"} == 1 or haproxy_server_status{state=""} == 0
    or haproxy_server_up == 0 and haproxy_server_check_failures_total > 0
  FRONTEND_USED: haproxy_frontend_current_sessions / (haproxy_frontend_limit_sessions > 0)
  PROCESS_USED: haproxy_process_current_connections / (haproxy_process_max_connections > 0)

rules:
  down:
    why: It has stopped, hangs, or is at its global maxconn. Look at its log, and check its configuration with `haproxy -c`.

  backend-down:
    like: refuses
    # Servers without a check always count as up, so the second half looks at the clients. A burst of errors shows in at most two scrapes.
    promql: >-
      ${BACKEND_DOWN} and haproxy_backend_sessions_total > 0 and ignoring (server, state) (${SERVER_DOWN})
      or rate(haproxy_backend_connection_errors_total[150s]) / rate(haproxy_backend_sessions_total[150s]) > 0.5
      and changes(haproxy_backend_connection_errors_total[5m]) > 2
    # An application needs longer to restart than a server.
    for: 30s
    means: down
    about: upstream
    holdsBack: [server-down, refuses-connections, connections-full, requests-wait]
    words: A backend that has clients has no working server, or most connections to it fail
    message: "{service} cannot reach its backend {labels.proxy} {labels.backend}"
    why: Its clients get 503, or lose their connection. Start the servers of the backend. The log of HAProxy says how they fail.
    fires:
      - haproxy_backend_status{proxy="shop",state="UP"}: 1 0
        haproxy_backend_sessions_total{proxy="shop"}: 40
        haproxy_server_status{proxy="shop",server="app1",state="DOWN"}: 0 1
      - haproxy_backend_status{proxy="shop"}: 1 0
        haproxy_backend_sessions_total{proxy="shop"}: 40
        haproxy_server_status{proxy="shop",server="app1"}: 1 0
      - haproxy_backend_up{backend="shop"}: 1
        haproxy_backend_sessions_total{backend="shop"}: 0+15x8
        haproxy_backend_connection_errors_total{backend="shop"}: 0+15x8
    quiet:
      # The application restarts.
      - haproxy_backend_status{proxy="shop",state="UP"}: 1 1 0 1
        haproxy_backend_sessions_total{proxy="shop"}: 0+15x8
        haproxy_backend_connection_errors_total{proxy="shop"}: 0 0 10 20
        haproxy_server_status{proxy="shop",server="app1",state="DOWN"}: 0 0 1 0
      # The clients have moved to another backend, and this one is in maintenance.
      - haproxy_backend_status{proxy="blue",state="UP"}: 0
        haproxy_backend_sessions_total{proxy="blue"}: 40
        haproxy_server_status{proxy="blue",server="app1",state="DOWN"}: 0
        haproxy_server_status{proxy="blue",server="app1",state="MAINT"}: 1

  server-down:
    # Some servers fail their check by design, and get no clients: the standbys in a backend that looks for the primary.
    promql: (${SERVER_DOWN}) and ignoring (state) haproxy_server_sessions_total > 0
    for: 3m
    about: upstream
    words: A server that has had clients since the last reload fails its health check
    message: "{service} has lost the server {labels.server} of its backend {labels.proxy} {labels.backend}"
    why: The other servers carry its load. Start it, or put it in maintenance. The log of HAProxy says how its check fails.
    fires:
      - haproxy_server_status{proxy="shop",server="app1",state="DOWN"}: 1
        haproxy_server_sessions_total{proxy="shop",server="app1"}: 40
      - haproxy_server_up{backend="shop",server="app1"}: 0
        haproxy_server_check_failures_total{backend="shop",server="app1"}: 3
        haproxy_server_sessions_total{backend="shop",server="app1"}: 40
    quiet:
      # One server is in maintenance, and one is a standby.
      haproxy_server_status{proxy="shop",server="app1",state="DOWN"}: 0
      haproxy_server_status{proxy="shop",server="app1",state="MAINT"}: 1
      haproxy_server_sessions_total{proxy="shop",server="app1"}: 40
      haproxy_server_status{proxy="primary",server="db2",state="DOWN"}: 1
      haproxy_server_sessions_total{proxy="primary",server="db2"}: 0

  refuses-connections:
    like: refuses
    # A frontend without a limit has that of the process, so both would tell the same.
    promql: ${FRONTEND_USED} > 0.9 or ignoring (proxy) ${PROCESS_USED}
    unit: share
    threshold: 0.98
    recover: 0.9
    # Two scrapes must show it, even if they are a minute apart.
    for: 70s
    holdsBack: [connections-full, requests-wait]
    words: HAProxy or one of its frontends uses more than {share} of maxconn
    message: "{service} is full, and new clients wait at its frontend {labels.proxy} {labels.frontend}"
    why: At maxconn it accepts no connections. Look for a slow backend or slow clients, or raise maxconn.
    fires:
      - haproxy_frontend_current_sessions{proxy="web"}: 2000
        haproxy_frontend_limit_sessions{proxy="web"}: 2000
      - haproxy_frontend_current_sessions{frontend="web"}: 2000
        haproxy_frontend_limit_sessions{frontend="web"}: 2000
    quiet:
      # One scrape a minute meets a burst.
      haproxy_frontend_current_sessions{proxy="web"}: 2000 _x3 300
      haproxy_frontend_limit_sessions{proxy="web"}: 2000

  connections-full:
    like: nearly-full
    promql: max without (proxy, frontend) (${FRONTEND_USED} or ${PROCESS_USED})
    words: HAProxy or one of its frontends uses more than {share} of maxconn
    message: "{service} uses {value} of its connections"
    why: At maxconn new clients wait. Look for a slow backend or slow clients, or raise maxconn.
    fires:
      - haproxy_frontend_current_sessions{proxy="web"}: 1800
        haproxy_frontend_limit_sessions{proxy="web"}: 2000
      - { haproxy_process_current_connections: 1800, haproxy_process_max_connections: 2000 }
    quiet:
      # No limit is set.
      haproxy_frontend_current_sessions{proxy="web"}: 1800
      haproxy_frontend_limit_sessions{proxy="web"}: 0

  requests-wait:
    promql: haproxy_backend_current_queue > 0
    for: 3m
    means: behind
    words: Requests wait in the queue of a backend
    message: "Requests to {service} wait for its backend {labels.proxy} {labels.backend}"
    why: All its servers are at their maxconn. After `timeout queue` a client gets 503. Find out why they are slow, or add a server.
    fires:
      - haproxy_backend_current_queue{proxy="shop"}: 14
      - haproxy_backend_current_queue{backend="shop"}: 14
    quiet:
      # The queue takes a burst.
      haproxy_backend_current_queue{proxy="shop"}: 0 80 35 4 0

charts:
  Responses:
    unit: /s
    lines:
      "{{code}}": sum by (code) (rate(haproxy_frontend_http_responses_total))
    rules: [down, backend-down]
  Connections:
    lines:
      "{{proxy}}{{frontend}}": haproxy_frontend_current_sessions
    rules: [refuses-connections, connections-full]
  Working servers:
    lines:
      "{{proxy}}": haproxy_backend_active_servers
      "{{backend}}": haproxy_backend_current_server
    rules: [backend-down, server-down]
  Waiting requests:
    lines:
      "{{proxy}}{{backend}}": haproxy_backend_current_queue
    rules: [requests-wait]
  Response time:
    unit: s
    lines:
      "{{proxy}}": haproxy_backend_response_time_average_seconds
      "{{backend}}": haproxy_backend_http_response_time_average_seconds
  Traffic:
    unit: By/s
    lines:
      received: sum(rate(haproxy_frontend_bytes_in_total))
      sent: sum(rate(haproxy_frontend_bytes_out_total))
