# yaml-language-server: $schema=schema.json
# A broker's clock is set forward by an hour, and another one runs too fast. No data is lost, and no host is taken for offline.
name: clocks go wrong
for: 20s
steps:
  - { at: 4s, fault: clock, target: leader, jump: 1h }
  - { at: 6s, fault: clock, target: follower, drift: 0.05, for: 10s }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { machine: "*/host/*", never: offline }
