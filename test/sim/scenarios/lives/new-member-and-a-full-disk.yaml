# The broker cannot store the new list of members. It ends with a message, not with an exception, and returns when there is room.
name: a broker joins while the disk of another one is full
cluster: { brokers: 3, shards: 1 }
simulation: { heartbeat: 150ms }
workload: { hosts: 1, metrics: 1 }
for: 5s
steps:
  - { at: 1s, fault: disk, target: broker-3, kind: full, for: 3s }
  - { at: 2s, fault: membership, kind: add, target: broker-4 }
expect:
  - { matches-model: true }
