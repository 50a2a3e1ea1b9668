# The messages about the router and the host name the check and the job. Minutes later, both fail for reasons of their own.
name: an old cause does not hide a new outage
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 1s }
workload: { hosts: 2, metrics: 1, every: 30s }
checks:
  router: { url: http://router.example.com, from: { host.name: host-1 } }
  shop: { url: http://shop.example.com, from: { host.name: host-1 }, dependsOn: [router] }
  backup: { heartbeat: 25h, host: host-2 }
for: 12m
steps:
  - { at: 0s, fault: crash, target: agent:host-2 }
  - { at: 0s, fault: service, check: router, kind: down }
  - { at: 0s, fault: service, check: shop, kind: down, for: 1m, raises: check-down/shop }
  - { at: 330s, fault: service, check: shop, kind: down, raises: check-down/shop }
  - { at: 330s, fault: job, check: backup, raises: check-down/backup }
expect:
  - { alerts-told: true }
