# yaml-language-server: $schema=schema.json
# The disk of a shard's leader is full. It hands over to a broker that has space, so samples hardly wait. When there is room again it
# catches up by itself.
name: a disk fills up
for: 25s
steps:
  - { at: 4s, fault: disk, kind: full, target: "shard:0/leader", for: 8s, as: the-full-disk }
expect:
  - { nothing-lost: true }
  - { available: 1, within: 2s }
  - { recovered-within: 5s, after: the-full-disk }
