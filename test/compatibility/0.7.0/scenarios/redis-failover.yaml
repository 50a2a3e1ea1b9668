# yaml-language-server: $schema=schema.json
# Sentinel promotes a replica that lacks the last seconds of writes. The brokers notice at the next write, and write them again.
name: a Redis failover loses writes
cluster: { storage: redis }
for: 20s
steps:
  - { at: 8s, fault: redis, kind: failover }
expect:
  - { nothing-lost: true }
  - { redis-complete: true }
  - { available: 1, within: 1s }
