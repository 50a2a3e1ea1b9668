# yaml-language-server: $schema=../schema.json
# The other system refuses one request, as it may after an election. Nobody is told.
name: remote write is refused once
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 10s }
simulation: { remote-write-refusals: 1 }
for: 6m
expect:
  - { only-alerts: [] }
