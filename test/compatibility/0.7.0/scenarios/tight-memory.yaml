# yaml-language-server: $schema=schema.json
# Memory becomes tight at a broker. It first drops its oldest rows from memory, and still answers long queries. The rows can be read from disk.
name: memory becomes tight
cluster: { brokers: 1, shards: 1, replicas: 1, config: { memory.windowBytes: 100000 } }
workload: { hosts: 2, every: 50ms }
for: 12s
steps:
  - { at: 6s, fault: memory, target: broker-1, bytes: 150000000, as: the-shortage }
  - { at: 8s, fault: load, kind: queries, range: 1h, for: 3s, as: long }
expect:
  - { memory-freed-within: 5s, after: the-shortage }
  - { queries-answered: 1, during: long }
  - { nothing-lost: true }
  - { available: 1, within: 1s }
