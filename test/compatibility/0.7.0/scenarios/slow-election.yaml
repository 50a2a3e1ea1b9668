# yaml-language-server: $schema=schema.json
# All disks are so slow that a vote takes longer than an election timeout, as on an overloaded machine. Candidates wait longer and longer, until the
# votes arrive in time.
name: votes come late
for: 15s
steps:
  - { at: 2s, fault: disk, kind: slow, target: [broker-1, broker-2, broker-3], delay: 250ms, for: 12s }
  - { at: 4s, fault: crash, target: leader, for: 8s, as: the-crash }
expect:
  - { leader-within: 7s, after: the-crash }
  - { nothing-lost: true }
  - { one-leader-per-term: true }
