# yaml-language-server: $schema=schema.json
# A bit flips in a broker's log while it is down. Checksums find it at the start, and the broker neither votes nor answers with what it has lost
# until the leader has repaired it.
name: a log is damaged
for: 20s
steps:
  - { at: 6s, fault: disk, kind: corrupt, target: follower, as: the-damage }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { recovered-within: 8s, after: the-damage }
