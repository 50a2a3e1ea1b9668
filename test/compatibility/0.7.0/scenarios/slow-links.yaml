# yaml-language-server: $schema=schema.json
# Every message between brokers takes a second, four times the shortest election timeout. The brokers measure that, and wait longer. They
# also replace a leader that dies meanwhile. When the links are quick again, so is an election.
name: all links between brokers are slow
cluster: { shards: 1 }
workload: { hosts: 3, metrics: 1 }
for: 70s
steps:
  - { at: 1s, fault: network, target: "broker-1<->broker-2", delay: 1s, for: 45s }
  - { at: 1s, fault: network, target: "broker-1<->broker-3", delay: 1s, for: 45s }
  - { at: 1s, fault: network, target: "broker-2<->broker-3", delay: 1s, for: 45s }
  - { at: 25s, fault: crash, target: "shard:0/leader", for: 18s }
  - { at: 66s, fault: pause, target: leader, for: 2s, as: the-freeze }
expect:
  - { available: 0.99, within: 15s }
  - { leader-within: 1s, after: the-freeze }
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
