# Two suspends and a crash leave single samples between long gaps. The median of their distances is no rhythm.
name: an alert stays after several outages in a row
seed: 931012
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, metrics: 1, untidy: [] }
for: 12s
steps:
  - { at: 880ms, fault: suspend, by: 3h }
  - { at: 1570ms, fault: suspend, by: 61s }
  - { at: 8820ms, fault: crash, target: majority, for: 4350ms }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
