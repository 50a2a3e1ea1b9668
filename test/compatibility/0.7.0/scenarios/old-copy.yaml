# yaml-language-server: $schema=schema.json
# The virtual machine of broker-3 is restored from a snapshot. Only broker-1 has the samples that broker-3 has acknowledged since
# broker-2 went down. broker-2 remembers that broker-3 had come further than the snapshot, so the two wait for broker-1.
name: a broker starts from an old copy of its disk
for: 24s
steps:
  - { at: 3s, fault: old-copy, target: broker-3, for: 11s }
  - { at: 7s, fault: crash, target: broker-2, for: 8s }
  - { at: 12s, fault: crash, target: broker-3, for: 3s }
  - { at: 12s, fault: crash, target: broker-1, for: 9s, as: the-last }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { machine: broker-3/raft/control, is-or-reaches: storageUncertain, after: the-last, within: 9s }
  - { recovered-within: 15s, after: the-last }
