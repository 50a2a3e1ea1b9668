# yaml-language-server: $schema=../schema.json
# The disk of a broker is full. Later, two brokers cannot reach each other, though both reach the third. The cluster works on.
name: a disk is full, then a link fails
cluster: { shards: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 110s
steps:
  - { at: 1s, fault: disk, kind: full, target: broker-3, for: 15s }
  - { at: 20s, fault: partition, groups: [[broker-1], [broker-2]] }
expect:
  - { alert-once: broker-cut-off }
  - { alert-once: broker-disk-full }
  - { nothing-lost: true }
