# yaml-language-server: $schema=../schema.json
# Each shard has one replica. A broker dies, and nobody can read its shards until it is back.
name: a broker stays down
cluster: { shards: 2, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 80s
steps:
  - { at: 1s, fault: crash, target: follower }
expect:
  - { alert-once: shards-without-leader, within: 45s }
  - { alert-once: broker-down }
