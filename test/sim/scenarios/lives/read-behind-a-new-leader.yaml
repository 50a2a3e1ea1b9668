# After a restart of all brokers, the commit index of a new leader is old. A follower that has reached it still lacks rows.
name: a follower answers before its new leader knows what is committed
seed: 11
cluster: { brokers: 3, shards: 2, replicas: 3 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 2, metrics: 1, untidy: [] }
for: 12s
steps:
  - { at: 560ms, fault: stop, target: leader, for: 1360ms }
  - { at: 4500ms, fault: crash, target: [broker-1, broker-2, broker-3], for: 870ms }
expect:
  - { matches-model: true }
