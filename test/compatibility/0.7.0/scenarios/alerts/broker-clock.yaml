# yaml-language-server: $schema=../schema.json
# The clock of a broker is a month ahead for a while. People are told of that, and no host is blamed for it.
name: the clock of a broker is wrong
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 130s
steps:
  - { at: 5s, fault: clock, target: broker-1, skew: 30d, for: 115s }
expect:
  - { alert-once: broker-clock-in-doubt }
  - { only-alerts: [broker-clock-in-doubt] }
  - { nothing-lost: true }
