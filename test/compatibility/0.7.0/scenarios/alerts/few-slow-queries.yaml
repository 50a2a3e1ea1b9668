# yaml-language-server: $schema=../schema.json
# A few queries take more than a second, and then nobody asks the broker anything. They remain its only queries, but no alert fires.
name: a few slow queries tell nobody
cluster: { shards: 4, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 170s
steps:
  - { at: 1s, fault: network, target: "broker-1<->broker-2", delay: 400ms, for: 20s }
  - { at: 2s, fault: load, kind: queries, target: broker-1, rate: 0.5, range: 10m, for: 15s }
expect:
  - { only-alerts: [] }
  - { nothing-lost: true }
