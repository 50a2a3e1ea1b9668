# yaml-language-server: $schema=schema.json
# Another program takes nearly all memory of a broker's server. The broker refuses long queries, but still answers short ones and takes samples.
# The other brokers answer all queries, because each has every shard. In a larger cluster, they pass on the refusal of a broker that they must
# ask. tight-memory.yaml shows the stage before this one.
name: memory runs short
cluster: { brokers: 3 }
for: 10s
steps:
  - { at: 2s, fault: memory, target: broker-1, bytes: 50000000, for: 6s, as: the-shortage }
  - { at: 4s, fault: load, kind: queries, target: broker-1, range: 1h, for: 3s, as: long }
  - { at: 4s, fault: load, kind: queries, target: broker-1, range: 1m, for: 3s, as: short }
  - { at: 4s, fault: load, kind: queries, target: broker-2, range: 1h, for: 3s, as: elsewhere }
expect:
  - { machine: broker-1/memory, is-or-reaches: short, within: 2s, after: the-shortage }
  - { queries-refused: 1, during: long }
  - { queries-answered: 1, during: short }
  - { queries-answered: 1, during: elsewhere }
  - { nothing-lost: true }
  - { no-gap: true }
  - { available: 1, within: 1s }
