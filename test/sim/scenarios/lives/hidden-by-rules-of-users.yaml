# One rule only mentions the metric of a built-in one. The other makes the same comparison, but is milder and older.
name: neither an unrelated warning nor an old one hides a critical alert
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 1s }
workload: { hosts: 1, metrics: 1, every: 30s }
rules:
  busy: { promql: "pg_up == 1 # pg_database_wraparound_age_datfrozenxid_seconds", for: 1d }
  aging: { promql: 'pg_database_wraparound_age_datfrozenxid_seconds{instance="db-2"} > 2e8' }
  postgresql-ids-running-out: { for: 0s }
for: 10m
steps:
  - { at: 0s, fault: series, metric: "pg_up{instance=db-1}", value: 1 }
  - { at: 0s, fault: series, metric: "pg_database_wraparound_age_datfrozenxid_seconds{instance=db-2}", value: 3e8 }
  - at: 235s
    fault: series
    metric: "pg_database_wraparound_age_datfrozenxid_seconds{instance=db-1}"
    value: 2.1e9
    raises: postgresql-ids-running-out/db-1
  - at: 235s
    fault: series
    metric: "pg_database_wraparound_age_datfrozenxid_seconds{instance=db-2}"
    value: 2.1e9
    raises: postgresql-ids-running-out/db-2
expect:
  - { alerts-told: true }
