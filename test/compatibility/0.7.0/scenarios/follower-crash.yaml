# yaml-language-server: $schema=schema.json
# A follower dies and comes back. Its agents switch to another broker. A majority is left, so every sample is acknowledged.
name: a follower crashes
for: 10s
steps:
  - { at: 3s, fault: crash, target: follower, for: 3s, as: the-crash }
expect:
  - { nothing-lost: true }
  - { no-gap: true }
  - { available: 1 }
  - { recovered-within: 10s, after: the-crash }
