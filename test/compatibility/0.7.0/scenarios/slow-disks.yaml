# yaml-language-server: $schema=schema.json
# Every disk needs three seconds to write and sync, which is longer than a leader and an agent wait at first. Both learn to wait longer.
name: all disks are very slow
cluster: { shards: 1 }
workload: { hosts: 3, metrics: 1, every: 2s }
for: 60s
steps:
  - { at: 1s, fault: disk, kind: slow, target: [broker-1, broker-2, broker-3], delay: 1500ms }
expect:
  - { available: 1, within: 40s }
  - { nothing-lost: true }
  - { one-leader-per-term: true }
