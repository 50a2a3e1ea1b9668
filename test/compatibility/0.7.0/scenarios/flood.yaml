# yaml-language-server: $schema=schema.json
# Fifty new hosts send far more than usual, and expensive queries arrive at the same time. The other hosts are not delayed, and nothing is lost.
name: a flood of samples and queries
for: 15s
steps:
  - { at: 3s, fault: load, kind: flood, rate: 3000, for: 6s }
  - { at: 3s, fault: load, kind: queries, rate: 20, for: 6s }
expect:
  - { nothing-lost: true }
  - { no-gap: true }
  - { topk-exact: true }
  - { available: 1, within: 2s }
