# yaml-language-server: $schema=../schema.json
# A host's clock is so far ahead that the brokers reject its rows. It still sends heartbeats, so it is not offline.
name: the rows of a host are rejected
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 70s
steps:
  - { at: 1s, fault: clock, target: "agent:host-1", skew: 10m }
expect:
  - { alert-once: rows-rejected }
