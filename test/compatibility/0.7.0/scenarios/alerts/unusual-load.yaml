# yaml-language-server: $schema=../schema.json
# These alerts compare the load with that of the hour before, so this scenario is long: it takes a minute or two.
name: the load is not as usual, and a disk fills up
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 30s }
for: 90m
steps:
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-1",
      metric: system.filesystem.utilization,
      value: 0.5,
      to: 0.7,
      for: 89m,
    }
  - { at: 1s, fault: load, kind: flood, rate: 60, for: 66m }
  - { at: 78m, fault: load, kind: flood, rate: 2000, for: 60s }
  - { at: 78m, fault: load, kind: queries, rate: 1000, for: 60s }
expect:
  - { alert-once: disk-full-soon }
  - { alert-once: fewer-rows }
  - { alert-once: more-rows }
  - { alert-once: more-queries }
