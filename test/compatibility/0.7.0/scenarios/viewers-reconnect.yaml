# yaml-language-server: $schema=schema.json
# A thousand viewers reconnect again and again, and the dashboard restarts under them. All of them get rows again soon, and a viewer that
# continues from its cursor misses none.
name: a thousand viewers reconnect
workload: { hosts: 5, metrics: 2 }
for: 10s
steps:
  - { at: 1s, fault: subscriber, kind: herd, count: 1000, for: 8s }
  - { at: 4s, fault: crash, target: dashboard, for: 1s, as: the-restart }
expect:
  - { viewers-served-within: 3s, after: the-restart }
  - { no-gap: true }
  - { nothing-lost: true }
  - { available: 1, within: 1s }
