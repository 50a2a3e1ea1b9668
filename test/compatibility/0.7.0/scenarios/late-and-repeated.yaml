# yaml-language-server: $schema=schema.json
# Samples come ten minutes late, twice, and malformed. Viewers get no sample twice, and the other hosts are not disturbed.
name: late, repeated and malformed data
for: 15s
steps:
  - { at: 3s, fault: load, kind: late, rate: 20, for: 6s }
  - { at: 3s, fault: load, kind: duplicate, rate: 20, for: 6s }
  - { at: 3s, fault: load, kind: malformed, rate: 20, for: 6s }
expect:
  - { nothing-lost: true }
  - { no-gap: true }
  - { topk-exact: true }
  - { available: 1, within: 1s }
