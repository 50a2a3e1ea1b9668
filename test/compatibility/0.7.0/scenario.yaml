name: the leader crashes
cluster: { brokers: 3, shards: 1 }
for: 4s
steps:
  - { at: 1s, fault: crash, target: leader, for: 1s }
expect:
  - { nothing-lost: true }
