# yaml-language-server: $schema=schema.json
# Two brokers are cut off from the other three. Only the majority takes writes; the minority refuses them, because it could lose them.
name: the cluster is split in two
cluster: { brokers: 5 }
for: 25s
steps:
  - { at: 5s, fault: partition, groups: [[broker-1, broker-2], [broker-3, broker-4, broker-5]], for: 8s, as: the-split }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { leader-within: 2s, after: the-split }
  - { recovered-within: 5s, after: the-split }
