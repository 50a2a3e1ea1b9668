# yaml-language-server: $schema=schema.json
# The brokers' clocks are a month ahead for a while, and then a month behind. They still take the agents' rows, and Redis keeps them.
name: clocks are a month off
cluster: { storage: redis }
for: 14s
steps:
  - { at: 3s, fault: clock, target: [broker-1, broker-2, broker-3], skew: 720h, for: 3s }
  - { at: 8s, fault: clock, target: [broker-1, broker-2, broker-3], skew: -720h, for: 3s }
expect:
  - { nothing-lost: true }
  - { redis-complete: true }
  - { available: 1, within: 2s }
