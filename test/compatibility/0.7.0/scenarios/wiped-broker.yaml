# yaml-language-server: $schema=schema.json
# A broker loses its disk, and starts with an empty one. It has forgotten its votes and the entries that it acknowledged, so it may not
# vote until it has copied its data from the others.
name: a broker loses its disk
for: 14s
steps:
  - { at: 5s, fault: wipe, target: leader, for: 2s, as: the-loss }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { recovered-within: 15s, after: the-loss }
