# The leader's clock is 90 seconds ahead for a moment. An alert that reads a recording rule must not end.
name: recording rules go on after the clock is set back
seed: 870055
cluster: { brokers: 3, shards: 2, replicas: 3, config: { memory.windowBytes: 30000 } }
simulation: { start: 2026-01-31T22:59:35.000Z, heartbeat: 150ms, retention: 7d, log-bytes: 2000 }
workload:
  {
    hosts: 1,
    exporters: 1,
    metrics: 1,
    past: 3h,
    past-every: 2m,
    untidy: [churn, resets, gaps, nan, labels, late, repeats],
  }
for: 12s
steps:
  - { at: 890ms, fault: suspend, by: 61s }
  - { at: 1520ms, fault: crash, target: broker-3, for: 1840ms }
  - { at: 2250ms, fault: clock, target: leader, skew: 90s, for: 4530ms }
  - { at: 2330ms, fault: membership, kind: add, target: broker-4 }
  - { at: 10630ms, fault: subscriber, kind: slow, for: 1910ms }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
