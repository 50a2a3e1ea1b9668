# A crash delays the query of a rule, and the clocks jump meanwhile. At the new time, the alert has no source that could keep it.
name: an alert stays if the clock jumps during its query
seed: 651003
cluster: { brokers: 3, shards: 4, replicas: 1, config: { memory.windowBytes: 8000, members.replaceAfterMs: 2000 } }
simulation: { start: 2026-01-31T22:59:39.000Z, heartbeat: 150ms, retention: 7d }
workload:
  { hosts: 1, exporters: 2, metrics: 1, past: 3h, past-every: 2m, untidy: [gaps, markers, late, repeats, corrections] }
for: 12s
steps:
  - { at: 1980ms, fault: disk, target: broker-2, kind: full, for: 420ms }
  - { at: 4940ms, fault: clock, target: broker-1, skew: 2h, for: 2620ms }
  - { at: 5750ms, fault: load, kind: cardinality, rate: 5, for: 4940ms }
  - { at: 7350ms, fault: crash, target: broker-3, for: 1910ms }
  - { at: 8970ms, fault: clock, target: [broker-1, broker-2, broker-3], jump: 30d, for: 1880ms }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
