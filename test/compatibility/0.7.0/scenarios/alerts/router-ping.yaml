# yaml-language-server: $schema=../schema.json
# host-1 pings a router, and all other hosts are behind it. They go offline long before the ping has failed twice, and wait for its result.
# Meanwhile the leader dies. The team gets one message, and none when all come back.
name: a router that answers no ping is one message
cluster: { brokers: 3, shards: 2 }
simulation: { heartbeat: 500ms }
workload: { hosts: 21, metrics: 1, every: 10s }
inhibitions:
  behind-router:
    source: ['alertname="check-down"', 'check="router"']
    target: ['alertname="host-offline"', 'instance!="host-1"']
checks:
  router: { url: "ping://192.0.2.1", from: { host.name: host-1 } }
  site-1: { url: "https://host-3/", from: { host.name: host-1 } }
  site-2: { url: "https://host-4/", from: { host.name: host-1 } }
  site-3: { url: "https://host-5/", from: { host.name: host-1 } }
  site-4: { url: "https://host-6/", from: { host.name: host-1 } }
  site-5: { url: "https://host-7/", from: { host.name: host-1 } }
  site-6: { url: "https://site-6.example.com", dependsOn: [router], from: { host.name: host-1 } }
  site-7: { url: "https://site-7.example.com", dependsOn: [router], from: { host.name: host-1 } }
  site-8: { url: "https://site-8.example.com", dependsOn: [router], from: { host.name: host-1 } }
  site-9: { url: "https://site-9.example.com", dependsOn: [router], from: { host.name: host-1 } }
  site-10: { url: "https://site-10.example.com", dependsOn: [router], from: { host.name: host-1 } }
receivers:
  team: {}
  owner: { match: { hosts: [host-9] } }
for: 280s
steps:
  - {
      at: 40s,
      fault: crash,
      target:
        [
          "agent:host-2",
          "agent:host-3",
          "agent:host-4",
          "agent:host-5",
          "agent:host-6",
          "agent:host-7",
          "agent:host-8",
          "agent:host-9",
          "agent:host-10",
          "agent:host-11",
          "agent:host-12",
          "agent:host-13",
          "agent:host-14",
          "agent:host-15",
          "agent:host-16",
          "agent:host-17",
          "agent:host-18",
          "agent:host-19",
          "agent:host-20",
          "agent:host-21",
        ],
      for: 150s,
    }
  - { at: 40s, fault: service, check: router, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-1, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-2, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-3, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-4, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-5, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-6, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-7, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-8, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-9, kind: unreachable, for: 150s }
  - { at: 40s, fault: service, check: site-10, kind: unreachable, for: 150s }
  - { at: 60s, fault: crash, target: leader, for: 20s }
expect:
  - { told: team, of: [check-down/router], messages: 1 }
  - { told: owner, of: [check-down/router], messages: 1 }
