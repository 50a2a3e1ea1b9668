# yaml-language-server: $schema=../schema.json
# The checks fail before the hosts are missed. So the check of host-2 still waits for its host when the message about the router leaves.
name: a router is told before its hosts are missed
cluster: { brokers: 1, shards: 1, replicas: 1, config: { agents.heartbeatMs: 10000 } }
workload: { hosts: 3, metrics: 1, every: 10s }
inhibitions:
  behind-router:
    source: ['alertname="check-down"', 'check="router"']
    target: ['alertname="host-offline"', 'instance!="host-1"']
checks:
  router: { url: "https://router.example.com/", every: 5s, from: { host.name: host-1 } }
  site: { url: "https://site.example.com", every: 5s, host: host-2, from: { host.name: host-1 } }
receivers: { team: {} }
for: 160s
steps:
  - { at: 40s, fault: crash, target: ["agent:host-2", "agent:host-3"] }
  - { at: 45s, fault: service, check: router, kind: down }
  - { at: 40s, fault: service, check: site, kind: down }
expect:
  - { told: team, of: [check-down/router], messages: 1 }
