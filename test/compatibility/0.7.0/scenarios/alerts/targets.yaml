# yaml-language-server: $schema=../schema.json
# First one target cannot be scraped. Then Prometheus dies, and its job is silent for more than five minutes.
name: a scrape fails, and then its sender stops
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, exporters: 3, metrics: 1, every: 10s, scrape-fails: 15s, sender-stops: 35s }
for: 6m30s
expect:
  - { alert-once: target-down }
  - { alert-once: job-silent }
  - { only-alerts: [target-down, job-silent] }
