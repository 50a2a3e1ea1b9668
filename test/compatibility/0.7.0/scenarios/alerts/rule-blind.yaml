# yaml-language-server: $schema=../schema.json
# A host stops reporting the metric of one rule. The metric of the other one exists only while something is wrong.
name: a rule loses its metric
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 5s }
rules:
  long-queue: { metric: queue_length, threshold: 100 }
  backup-failed: { metric: failed_backups, threshold: 0 }
for: 13m
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: queue_length, value: 5, for: 1m }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: failed_backups, value: 1, for: 1m }
expect:
  - { alert-once: backup-failed }
  - { alert-once: rule-blind }
