# yaml-language-server: $schema=schema.json
# Whoever leads the cluster dies soon. It goes on, but somebody must look at it, and is told once.
name: the leader changes again and again
for: 45s
steps:
  - { at: 4s, fault: crash, target: leader, for: 3s, as: the-first }
  - { at: 12s, fault: crash, target: leader, for: 3s }
  - { at: 20s, fault: crash, target: leader, for: 3s }
  - { at: 28s, fault: crash, target: leader, for: 3s }
expect:
  - { alert-once: frequent-elections, within: 40s, after: the-first }
  - { nothing-lost: true }
