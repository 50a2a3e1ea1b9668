# yaml-language-server: $schema=schema.json
# The leader's process freezes, like a suspended virtual machine. Its connections stay open, so the others notice only its silence. When it
# wakes up it still believes that it leads, and must not answer as if it did.
name: the leader freezes
for: 12s
steps:
  - { at: 3s, fault: pause, target: leader, for: 5s, as: the-freeze }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { leader-within: 3s, after: the-freeze }
