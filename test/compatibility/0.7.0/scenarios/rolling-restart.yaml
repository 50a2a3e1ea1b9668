# yaml-language-server: $schema=schema.json
# How to update a cluster: one broker after another is shut down cleanly. Each hands over its leadership first, so no sample waits.
name: every broker is restarted, one after another
for: 25s
steps:
  - { at: 3s, fault: restart, target: broker-1, for: 2s }
  - { at: 10s, fault: restart, target: broker-2, for: 2s }
  - { at: 17s, fault: restart, target: broker-3, for: 2s, as: the-last }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { no-gap: true }
  - { available: 1, within: 1s }
  - { recovered-within: 3s, after: the-last }
