title: BIND
tried: BIND 9.18 with bind_exporter 0.6
note: The exporter needs `statistics-channels { inet 127.0.0.1 port 8053; };` in the configuration of BIND.
family: [named]
programs: [named]
ports: [53]
# For rndc, and for the statistics.
otherPorts: [953, 8053]
probes:
  # A DNS header with the opcode STATUS and no question. The server answers "not implemented", asks no other server, and logs nothing.
  - send: "\x00\x0cvd\x10\x00\x00\x00\x00\x00\x00\x00\x00\x00"
    expect: "^..vd"
exporter: { name: bind, port: 9119 }
prefix: bind_
up: bind_up

metrics:
  bind_incoming_queries_total: queries
  bind_recursive_clients: waiting clients
  bind_responses_total: answers
  bind_zone_transfer_failure_total: failed zone transfers

define:
  FAILURES: bind_responses_total{result="SERVFAIL"}

rules:
  down:
    why: It has stopped, or hangs, so it resolves no names. Look at its log, and check its configuration with `named-checkconf -z`.

  queries-fail:
    like: refuses
    # One client that keeps asking for a broken domain can cause many failures. So nearly all queries must fail, in four scrapes.
    promql: >-
      sum without (result) (rate(${FAILURES}[150s]) > 0.2 and changes(${FAILURES}[6m]) > 3)
      / sum without (result) (rate(bind_responses_total[150s]))
    unit: share
    threshold: 0.8
    recover: 0.5
    words: BIND answers more than {share} of its queries with SERVFAIL
    message: "{service} fails {value} of its queries"
    why: Its clients get SERVFAIL. Look in its log for servers that it cannot reach, an expired zone, or DNSSEC errors from a wrong clock.
    fires:
      bind_responses_total{result="SERVFAIL"}: 0+95x8
      bind_responses_total{result="Success"}: 900+5x8
    quiet:
      # An idle server is asked for one broken domain.
      bind_responses_total{result="SERVFAIL"}: 0+1x8
      bind_responses_total{result="Success"}: 900

charts:
  Answers:
    unit: /s
    lines:
      "{{result}}": rate(bind_responses_total)
    rules: [down, queries-fail]
  Waiting clients:
    lines:
      recursive: bind_recursive_clients
  Zone transfers:
    unit: /s
    lines:
      done: rate(bind_zone_transfer_success_total)
      failed: rate(bind_zone_transfer_failure_total)
