# yaml-language-server: $schema=schema.json
# Memory holds only a few rows, and the hour ends during the run, so most answers come from memory and files together.
name: untidy samples move to files, and the brokers restart
cluster: { brokers: 3, shards: 2, config: { memory.windowBytes: 8000 } }
simulation: { start: 2026-01-31T22:59:52Z, log-bytes: 2000 }
workload:
  hosts: 2
  exporters: 2
  metrics: 2
  past: 30m
  untidy: [churn, resets, gaps, nan, labels, markers, late, repeats, corrections, shared-host]
for: 12s
steps:
  - { at: 6s, fault: suspend, by: 2m }
  - { at: 7s, fault: snapshot }
  - { at: 8s, fault: crash, target: majority, for: 1s }
expect:
  - { matches-model: true }
