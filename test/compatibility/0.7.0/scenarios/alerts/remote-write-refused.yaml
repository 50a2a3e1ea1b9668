# yaml-language-server: $schema=../schema.json
# The other system refuses every request as invalid, so it gets no rows.
name: remote write is refused
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 10s }
simulation: { remote-write-refusals: 100000 }
for: 6m
expect:
  - { alert-once: remote-write-failing }
