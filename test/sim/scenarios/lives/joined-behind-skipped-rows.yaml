# The dashboard's shared stream skips the old entries that the broker applies. The viewer's own stream must not end before them.
name: a viewer continues with a stream that began at a restarting broker
seed: 29
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, exporters: 1, metrics: 1, untidy: [] }
for: 12s
steps:
  - { at: 6240ms, fault: crash, target: dashboard, for: 4180ms }
  - { at: 9410ms, fault: snapshot }
  - { at: 10050ms, fault: disk, target: broker-1, kind: torn-write, for: 2040ms }
  - { at: 10160ms, fault: suspend, by: 61s }
expect:
  - { matches-model: true }
