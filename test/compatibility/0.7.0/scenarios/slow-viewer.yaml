# yaml-language-server: $schema=schema.json
# Viewers who hardly read subscribe to every row. They fall behind alone: nobody else waits for them, and they miss nothing.
name: slow viewers
workload: { hosts: 5, metrics: 2, every: 100ms }
for: 8s
steps:
  - { at: 1s, fault: subscriber, kind: slow, count: 5, for: 6s }
expect:
  - { no-gap: true }
  - { nothing-lost: true }
  - { available: 1, within: 1s }
