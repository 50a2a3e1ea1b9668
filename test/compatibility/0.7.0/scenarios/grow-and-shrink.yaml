# yaml-language-server: $schema=schema.json
# A fourth broker joins under load and takes over shards. Then one of the founders leaves for good.
name: a broker joins, and another one leaves
cluster: { shards: 8 }
for: 40s
steps:
  - { at: 4s, fault: membership, kind: add, target: broker-4, as: the-growth }
  - { at: 18s, fault: membership, kind: remove, target: broker-1, as: the-departure }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { no-gap: true }
  - { available: 1, within: 2s }
  - { replicas-restored-within: 20s, after: the-departure }
