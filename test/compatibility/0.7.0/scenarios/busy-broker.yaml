# yaml-language-server: $schema=schema.json
# Hosts whose shards have the same leader begin to send a lot. That broker gives the leadership of its busiest shards to other replicas, one after
# another, and they stay there. With seven brokers, the flood is in so few shards that one of them exceeds a fair share.
name: a busy broker gives leadership away
cluster: { brokers: 3, shards: 16 }
workload: { hosts: 5, metrics: 1 }
for: 40s
steps:
  - { at: 1s, fault: load, kind: flood, target: leader, rate: 50, metrics: 400, as: the-flood }
expect:
  - { balanced-within: 38s, after: the-flood }
  - { nothing-lost: true }
  - { available: 1, within: 1s }
