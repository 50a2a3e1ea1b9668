# yaml-language-server: $schema=../schema.json
# The only server loses power for six minutes. Nobody can be told meanwhile, so one message says afterwards for how long.
name: nothing is watched
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 10s }
for: 7m30s
steps:
  - { at: 40s, fault: crash, target: broker-1, for: 6m }
expect:
  - { alert-once: nothing-watched }
  - { only-alerts: [nothing-watched] }
  - { nothing-lost: true }
