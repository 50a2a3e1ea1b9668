# yaml-language-server: $schema=../schema.json
# Redis has used all of its memory, and refuses rows. The brokers keep them.
name: the memory of Redis is full
cluster: { brokers: 1, shards: 1, replicas: 1, storage: redis }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 2m
steps:
  - { at: 1s, fault: redis, kind: full }
expect:
  - { alert-once: redis-full }
  - { alert-once: redis-away }
