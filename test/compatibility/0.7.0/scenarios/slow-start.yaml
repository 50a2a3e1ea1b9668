# yaml-language-server: $schema=schema.json
# The brokers start while their links are slow and uneven, so they must connect and elect leaders before they have measured anything.
name: brokers start over slow links
cluster: { shards: 1 }
workload: { hosts: 3, metrics: 1 }
for: 20s
steps:
  - { at: 0s, fault: network, target: "broker-1<->broker-2", delay: 300ms, jitter: 300ms }
  - { at: 0s, fault: network, target: "broker-1<->broker-3", delay: 300ms, jitter: 300ms }
  - { at: 0s, fault: network, target: "broker-2<->broker-3", delay: 300ms, jitter: 300ms }
  - { at: 0s, fault: crash, target: [broker-1, broker-2, broker-3], for: 1s }
expect:
  - { available: 1, within: 12s }
  - { nothing-lost: true }
  - { one-leader-per-term: true }
