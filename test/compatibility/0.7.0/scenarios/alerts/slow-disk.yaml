# yaml-language-server: $schema=../schema.json
# Each operation of the disk takes a second, so agents wait for two until their rows are acknowledged.
name: writes become slow
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 165s
steps:
  - { at: 1s, fault: disk, kind: slow, target: broker-1, delay: 900ms }
expect:
  - { alert-once: slow-writes }
  - { nothing-lost: true }
