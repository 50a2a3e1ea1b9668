# An agent's rows have a series that never gets a value. The list of series may have it.
name: a series has no value
seed: 80003
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, exporters: 1, metrics: 2, past: 3h, past-every: 2m, untidy: [churn, resets, gaps, nan, labels] }
for: 12s
steps: []
expect:
  - { matches-model: true }
  - { one-leader-per-term: true }
