# yaml-language-server: $schema=schema.json
# The leader's disk becomes slow. The followers' disks make up a quorum, so samples do not wait for it.
name: the leader's disk is slow
for: 10s
steps:
  - { at: 3s, fault: disk, kind: slow, target: leader, delay: 400ms, for: 4s }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { available: 1, within: 300ms }
