# yaml-language-server: $schema=../schema.json
# Two brokers have a slow connection, and each has shards that the other one must ask for. Nothing fails, but every query takes more than a second.
name: queries become slow
cluster: { shards: 4, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 170s
steps:
  - { at: 1s, fault: network, target: "broker-1<->broker-2", delay: 400ms }
  - { at: 2s, fault: load, kind: queries, target: broker-1, rate: 0.5, range: 10m }
expect:
  - { alert-once: slow-queries }
  - { nothing-lost: true }
