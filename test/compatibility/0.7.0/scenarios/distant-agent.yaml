# yaml-language-server: $schema=schema.json
# An agent is far from all brokers, so an acknowledgement takes a second and a half. It must not take its broker for dead.
name: an agent has a slow link
cluster: { shards: 1, zones: [here, here, here] }
workload: { hosts: 1, metrics: 1 }
for: 15s
steps:
  - { at: 1s, fault: network, target: "agent:host-1<->zone:here", delay: 700ms, jitter: 100ms }
expect:
  - { machine: "agent/*", never: backingOff }
  - { available: 1, within: 2s }
