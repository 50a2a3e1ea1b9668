# yaml-language-server: $schema=schema.json
# Redis, which gets a copy of the rows, is down. Brokers acknowledge and answer without it, and write what it missed when it is back.
name: Redis is down
cluster: { storage: redis }
for: 20s
steps:
  - { at: 4s, fault: redis, kind: down, for: 8s }
expect:
  - { nothing-lost: true }
  - { redis-complete: true }
  - { available: 1, within: 1s }
