# yaml-language-server: $schema=schema.json
# No broker can be reached for a while. The agents keep sampling, store the rows on disk, and send them when a broker answers again.
name: agents return after an outage
for: 30s
steps:
  - { at: 4s, fault: crash, target: [broker-1, broker-2, broker-3], for: 10s, as: the-outage }
expect:
  - { nothing-lost: true }
  - { no-gap: true }
  - { available: 1, within: 15s }
  - { recovered-within: 5s, after: the-outage }
