# The problem seems to be over while the leader's clock is set back. When it is right again, old samples must not count as evidence.
name: an alert stays if the clock is right again after its problem seemed to be over
seed: 930099
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, metrics: 1, untidy: [] }
for: 12s
steps:
  - { at: 5570ms, fault: clock, target: leader, skew: -10m, for: 4690ms }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
