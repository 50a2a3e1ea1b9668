# yaml-language-server: $schema=schema.json
# The link between two brokers fails and comes back again and again. No term has two leaders, and no sample is lost.
name: a link flaps
for: 25s
steps:
  - { at: 4s, fault: partition, groups: [[broker-1], [broker-2]], for: 800ms }
  - { at: 6s, fault: partition, groups: [[broker-1], [broker-2]], for: 800ms }
  - { at: 8s, fault: partition, groups: [[broker-1], [broker-2]], for: 800ms }
  - { at: 10s, fault: partition, groups: [[broker-1], [broker-2]], for: 800ms }
  - {
      at: 12s,
      fault: network,
      target: "broker-1<->broker-2",
      loss: 0.2,
      delay: 20ms,
      jitter: 30ms,
      for: 5s,
      as: the-last,
    }
expect:
  - { nothing-lost: true }
  - { one-leader-per-term: true }
  - { no-gap: true }
  - { recovered-within: 3s, after: the-last }
