# The check fails under a cause that ends before its update is due. The message about that end names the check, and its own comes 49 s later.
name: an alert is not hidden while the end of its cause has just named it
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { start: 2026-01-31T22:30:00.000Z }
workload: { hosts: 1, metrics: 1 }
rules: { cause: { promql: vector(time() % 1800) < 98, for: 0s, severity: info, prometheus: { name: cause } } }
checks: { job: { heartbeat: 40s } }
inhibitions: { row: { source: [severity="info"], target: [severity="critical"], equal: [] } }
for: 12s
steps:
  # The cause is old by the time of its first message, so that does not foresee the check.
  - { at: 1500ms, fault: suspend, by: 90m }
expect:
  - { alerts-told: true }
