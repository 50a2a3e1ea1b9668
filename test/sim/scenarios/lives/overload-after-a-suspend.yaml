# Found by seed 74 and reduced to 5 of 11 faults:
#   early alert: lasting-for fired after 9 s of its 18 s were observed
name: "seed 74: early alert"
seed: 74
cluster: { brokers: 3, shards: 4, replicas: 3, config: { memory.windowBytes: 2000 } }
simulation: { start: 2026-01-31T22:30:00.000Z, heartbeat: 150ms, retention: 7d }
workload:
  {
    hosts: 2,
    exporters: 0,
    metrics: 2,
    past: 40m,
    past-every: 25s,
    untidy: [churn, resets, gaps, labels, markers, late, repeats, shared-host],
  }
for: 12s
steps:
  - { at: 3290ms, fault: suspend, by: 3h }
  - { at: 3820ms, fault: starve, target: broker-2, stall: 500ms, for: 3600ms }
  - { at: 4690ms, fault: suspend, by: 61s }
  - { at: 10310ms, fault: snapshot }
  - { at: 11000ms, fault: suspend, by: 3h }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
