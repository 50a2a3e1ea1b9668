# The others had welcomed the broker before they removed it. It must end when they refuse it, and not wait for a cluster for ever.
name: a broker loses its disk while it is being removed
seed: 70213
cluster: { brokers: 4, shards: 1, replicas: 3 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, metrics: 1, past: 3h, past-every: 2m, untidy: [] }
for: 12s
steps:
  - { at: 1630ms, fault: membership, kind: remove, target: broker-3 }
  - { at: 3040ms, fault: wipe, target: broker-3, for: 260ms }
expect:
  - { matches-model: true }
  - { one-leader-per-term: true }
