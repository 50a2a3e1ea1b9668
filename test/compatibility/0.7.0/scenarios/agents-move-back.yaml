# yaml-language-server: $schema=schema.json
# While a broker is away its agents report to the others, and they would stay there. When it has returned, the others send it some of their agents.
name: agents move to a broker that returns
workload: { hosts: 12, metrics: 1 }
for: 25s
steps:
  - { at: 2s, fault: crash, target: broker-1, for: 5s, as: the-absence }
expect:
  - { agents-spread-within: 15s, after: the-absence }
  - { nothing-lost: true }
  - { no-gap: true }
  - { available: 1, within: 1s }
