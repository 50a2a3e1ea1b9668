# yaml-language-server: $schema=schema.json
# A leader's disk is full. Samples of the hosts whose shards it leads wait; the others are taken. When there is room again it catches up by itself.
name: a disk fills up
for: 25s
steps:
  - { at: 4s, fault: disk, kind: full, target: leader, for: 8s, as: the-full-disk }
expect:
  - { nothing-lost: true }
  - { available: 0.9 }
  - { recovered-within: 5s, after: the-full-disk }
