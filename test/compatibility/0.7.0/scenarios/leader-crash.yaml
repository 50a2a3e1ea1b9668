# yaml-language-server: $schema=schema.json
# The broker that leads the control group dies under load. The others elect a new leader within two seconds; no acknowledged sample is lost.
name: the leader crashes
for: 12s
steps:
  - { at: 3s, fault: crash, target: leader, for: 4s, as: the-crash }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { no-gap: true }
  - { topk-exact: true }
  - { leader-within: 2s, after: the-crash }
  - { recovered-within: 10s, after: the-crash }
  - { available: 0.99 }
