# yaml-language-server: $schema=schema.json
# A whole zone loses power: a rack, or a data centre. Its brokers close no connection, so the others and the agents notice only the silence.
# Every shard has a replica in each of the three zones, so each keeps two. The agents leave for a broker of another zone.
name: a zone fails
cluster: { brokers: 6, shards: 8, zones: [north, north, south, south, west, west] }
for: 12s
steps:
  - { at: 3s, fault: power-off, target: each:zone, for: 6s, as: the-outage }
expect:
  - { nothing-lost: true }
  - { available: 1, within: 3s }
  - { leader-within: 2s, after: the-outage }
  - { recovered-within: 10s, after: the-outage }
