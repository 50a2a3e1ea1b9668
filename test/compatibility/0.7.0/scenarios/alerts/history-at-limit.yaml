# yaml-language-server: $schema=../schema.json
# The rows take more than the size limit of the history. So the broker removes samples long before their time.
name: the size limit removes samples early
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 10, every: 5s, past: 2h }
simulation: { start: 2026-12-17T11:59:45Z, retention-bytes: 1000 }
for: 130s
expect:
  - { alert-once: history-removed-early }
