# yaml-language-server: $schema=../schema.json
# A host's clock is ahead for a moment. That is too short for `rows-rejected`, but its rows of that time are lost.
name: a few rows of a host are rejected
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 5s }
for: 110s
steps:
  - { at: 1s, fault: clock, target: "agent:host-1", skew: 10m, for: 7s }
expect:
  - { alert-once: samples-refused }
  - { only-alerts: [samples-refused] }
