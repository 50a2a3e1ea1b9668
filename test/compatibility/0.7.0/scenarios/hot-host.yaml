# yaml-language-server: $schema=schema.json
# One host reports a hundred times as often as the others. Its shard works more; the other hosts do not wait.
name: one host is hot
for: 15s
steps:
  - { at: 3s, fault: load, kind: hot-host, rate: 100, for: 8s }
expect:
  - { nothing-lost: true }
  - { available: 1, within: 1s }
