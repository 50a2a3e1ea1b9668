# A kill replaces the starving of a broker. If that went on after the restart, the overload would put off the end of alerts.
name: a broker is killed while it starves
seed: 18
cluster: { brokers: 3, shards: 2, replicas: 3, config: { memory.windowBytes: 8000 } }
simulation: { start: 2026-01-31T22:59:34.000Z, heartbeat: 150ms, retention: 7d, log-bytes: 300 }
workload:
  {
    hosts: 1,
    exporters: 0,
    metrics: 2,
    past: 40m,
    past-every: 25s,
    untidy: [churn, resets, gaps, labels, late, repeats, corrections, shared-host],
  }
for: 12s
steps:
  - { at: 5300ms, fault: starve, target: broker-1, stall: 500ms, for: 4380ms }
  - { at: 6220ms, fault: crash, target: broker-1, for: 4280ms }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
