# yaml-language-server: $schema=../schema.json
# Each symptom raises its alert once. The blog is slow only while its cache is cold, which raises none.
# The logs of one host are no longer read. On another, their reader only restarts.
name: requests fail or are refused, a site and a check are slow, and a unit logs failures
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 5, metrics: 1, every: 5s }
checks:
  shop: { url: "https://shop.example.com/health", every: 5s, timeout: 4s }
  blog: { url: "https://blog.example.com/health", every: 5s, timeout: 4s }
for: 170s
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "site.problem{site=api,site.problem=failing}", value: 0.3 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: "site.problem{site=shop,site.problem=slow}", value: 0.3 }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-5",
      metric: "site.problem{site=wiki,site.problem=refused}",
      value: 0.2,
    }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: "log.failing{systemd.unit.name=mail.service}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-4", metric: log.counts.stopped, value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: log.counts.stopped, value: 1, for: 30s }
  - { at: 30s, fault: service, check: shop, kind: slow }
  - { at: 30s, fault: service, check: blog, kind: slow, for: 45s }
  - { at: 32s, fault: metric, target: "agent:host-1", metric: log.counts.stopped, value: 0 }
expect:
  - { alert-once: requests-failing }
  - { alert-once: requests-refused }
  - { alert-once: requests-slow }
  - { alert-once: logs-failures }
  - { alert-once: check-slow }
  - { alert-once: logs-not-read }
  - { only-alerts: [requests-failing, requests-refused, requests-slow, logs-failures, check-slow, logs-not-read] }
