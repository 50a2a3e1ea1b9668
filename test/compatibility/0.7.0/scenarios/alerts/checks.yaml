# yaml-language-server: $schema=../schema.json
# One of three agents cannot reach the shop: nobody is told, not even when the leader dies. Then the shop stops, and that is one alert.
name: a service fails, first for one agent and then for all
cluster: { brokers: 3, shards: 1 }
workload: { hosts: 3, metrics: 1, every: 5s }
checks:
  shop: { url: "https://shop.example.com/health", every: 2s, timeout: 1s }
receivers:
  team: {}
for: 75s
steps:
  - { at: 0s, fault: service, check: shop, kind: unreachable, target: "agent:host-1", as: cut }
  - { at: 15s, fault: crash, target: leader, for: 5s }
  - { at: 45s, fault: service, check: shop, kind: down, as: stop }
  - { at: 60s, fault: crash, target: leader, for: 5s }
expect:
  - { told: team, of: [check-down/shop], after: cut, not-before: 45s }
  - { alert-once: check-down, after: stop, within: 10s }
  - { only-alerts: [check-down] }
