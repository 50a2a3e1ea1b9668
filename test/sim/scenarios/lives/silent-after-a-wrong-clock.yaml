# The clock is wrong for a moment, and then the target falls silent. That is no recovery.
name: an alert stays if its source falls silent after a wrong clock
seed: 46
cluster: { brokers: 4, shards: 1, replicas: 3, config: {} }
simulation: { start: 2026-01-31T22:59:38.000Z, heartbeat: 150ms, retention: 7d }
workload:
  {
    hosts: 2,
    exporters: 0,
    metrics: 2,
    past: 40m,
    past-every: 25s,
    untidy: [churn, resets, gaps, nan, markers, late, repeats, corrections, shared-host],
  }
for: 12s
steps:
  - { at: 2410ms, fault: clock, target: broker-1, skew: 30d, for: 3100ms }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
