# yaml-language-server: $schema=schema.json
# One of five brokers does not come back for long. Its replicas are rebuilt on the others, so that another failure can be survived. When it returns
# it takes its shards again. By default this happens after ten minutes; here after five seconds.
name: a broker stays away
cluster: { brokers: 5, shards: 8, config: { members.replaceAfterMs: 5000 } }
for: 40s
steps:
  - { at: 3s, fault: crash, target: follower, for: 20s, as: the-absence }
expect:
  - { nothing-lost: true }
  - { no-gap: true }
  - { available: 1, within: 2s }
  - { replicas-restored-within: 15s, after: the-absence }
  - { replicas-spread-within: 15s, after: the-absence }
  - { recovered-within: 10s, after: the-absence }
