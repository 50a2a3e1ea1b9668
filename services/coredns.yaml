title: CoreDNS
tried: CoreDNS 1.8
programs: [coredns]
ports: [53]
# The plugins health and ready.
otherPorts: [8080, 8181]
page: { ports: [9153], setup: "prometheus 127.0.0.1:9153" }
probes:
  # A DNS header with the opcode STATUS and no question. The server answers "not implemented", asks no other server, and logs nothing.
  - send: "\x00\x0cvd\x10\x00\x00\x00\x00\x00\x00\x00\x00\x00"
    expect: "^..vd"
prefix: coredns_
up: coredns_up

metrics:
  coredns_cache_hits_total: answers from the cache
  coredns_dns_requests_total: queries
  coredns_dns_responses_total: answers
  coredns_forward_healthcheck_broken_total: queries without a healthy upstream

rules:
  down:
    why: It has stopped, or hangs, so it resolves no names. Look at its log. A wrong Corefile or a forwarding loop ends it at the start.

  upstreams-down:
    like: refuses
    # CoreDNS 1.8 counts these failures as NOERROR, so the codes of its answers do not show them. Four scrapes must see new ones.
    promql: rate(coredns_forward_healthcheck_broken_total[150s]) > 0 and changes(coredns_forward_healthcheck_broken_total[6m]) > 3
    about: upstream
    words: Queries keep finding no healthy upstream
    message: "{service} cannot resolve names: the servers that it forwards them to do not answer"
    why: Its clients get SERVFAIL for names that are not in its cache. Check the servers after `forward` in the Corefile, and the network to them.
    fires: { coredns_forward_healthcheck_broken_total: 0+15x8 }
    # The upstream restarts.
    quiet: { coredns_forward_healthcheck_broken_total: 0 0 40 55x5 }

charts:
  Answers:
    unit: /s
    lines:
      "{{rcode}}": sum by (rcode) (rate(coredns_dns_responses_total))
    rules: [down, upstreams-down]
  Response time:
    unit: s
    lines:
      mean: >-
        sum(rate(coredns_dns_request_duration_seconds_sum)) / sum(rate(coredns_dns_request_duration_seconds_count))
        or histogram_avg(sum(rate(coredns_dns_request_duration_seconds)))
  Answers from the cache:
    unit: share
    lines:
      hits: sum(rate(coredns_cache_hits_total)) / sum(rate(coredns_dns_requests_total))
