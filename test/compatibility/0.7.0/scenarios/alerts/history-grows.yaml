# yaml-language-server: $schema=../schema.json
# The history has no limit, and grows by about 1 MB a day. The broker refuses rows below 256 MiB, so it has room for only two days.
name: the history will fill the disk
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 10, every: 5s, past: 2h }
simulation: { start: 2026-12-17T11:59:45Z, free-bytes: 270500000 }
for: 130s
expect:
  - { alert-once: history-fills-disk }
  - { nothing-lost: true }
