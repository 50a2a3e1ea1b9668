# yaml-language-server: $schema=../schema.json
# The broker is short of memory, and refuses long queries. Nothing else fails, but a page that asks for an hour gets only errors.
name: queries keep failing
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 5s }
for: 2m
steps:
  - { at: 1s, fault: memory, target: broker-1, bytes: 50000000 }
  - { at: 2s, fault: load, kind: queries, target: broker-1, rate: 0.2, range: 1h, as: long }
expect:
  - { queries-refused: 1, during: long }
  - { alert-once: timeouts }
