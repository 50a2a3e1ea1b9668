# yaml-language-server: $schema=schema.json
# A whole zone loses power: a rack, or a data centre. Every shard has a replica in each of the three zones, so each keeps two, and no
# sample waits for long.
name: a zone fails
cluster: { brokers: 6, shards: 8, zones: [north, north, south, south, west, west] }
for: 14s
steps:
  - { at: 4s, fault: crash, target: [broker-1, broker-2], for: 6s, as: the-outage }
expect:
  - { nothing-lost: true }
  - { available: 1, within: 2s }
  - { leader-within: 2s, after: the-outage }
  - { recovered-within: 10s, after: the-outage }
