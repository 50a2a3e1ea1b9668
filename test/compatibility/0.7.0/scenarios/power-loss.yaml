# yaml-language-server: $schema=schema.json
# The power fails for all brokers at the same moment. What was acknowledged was on the disks of a quorum, so it is there afterwards.
name: the whole cluster loses power
for: 20s
steps:
  - { at: 7s, fault: power-off, target: [broker-1, broker-2, broker-3], for: 2s, as: the-power-loss }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { recovered-within: 5s, after: the-power-loss }
