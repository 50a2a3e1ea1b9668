# yaml-language-server: $schema=../schema.json
# The exporter has ten series, and a host may have four. The limit does not apply to the rows of agents.
name: an exporter has too many series
cluster: { brokers: 1, shards: 1, replicas: 1, config: { series.perHostMax: 4 } }
workload: { hosts: 1, exporters: 1, metrics: 5, every: 5s }
for: 40s
expect:
  - { alert-once: too-many-series }
  - { only-alerts: [too-many-series] }
  - { nothing-lost: true }
