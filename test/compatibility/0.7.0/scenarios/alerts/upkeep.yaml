# yaml-language-server: $schema=../schema.json
# The parts around the brokers fail. A dashboard reports once that it has no certificate, and then falls silent.
name: a backup fails, and the dashboard gets no certificate and dies
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 5s }
rules:
  backup-failing: { for: 10s }
  dashboard-down: { for: 10s }
for: 95s
steps:
  - { at: 5s, fault: upkeep, kind: backup }
  - { at: 5s, fault: upkeep, kind: certificate }
expect:
  - { alert-once: backup-failing }
  - { alert-once: dashboard-certificate }
  - { alert-once: dashboard-down }
  - { only-alerts: [backup-failing, dashboard-certificate, dashboard-down] }
