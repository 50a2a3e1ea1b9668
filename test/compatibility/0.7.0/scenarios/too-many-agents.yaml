# yaml-language-server: $schema=schema.json
# The brokers get too little processor time for their agents. They tell the agents to send less often, and take that back afterwards. Then
# all brokers restart, and admit the agents in turns. No host is blamed for either. `vedette bench overload` does this with real processes.
# The steps name all brokers. In a larger cluster, the others would take over.
name: the brokers slow their agents, and catch up
cluster: { brokers: 3, shards: 2 }
workload: { hosts: 90, metrics: 1 }
for: 105s
steps:
  - { at: 8s, fault: starve, target: [broker-1, broker-2, broker-3], stall: 400ms, run: 10ms, for: 20s, as: overload }
  - { at: 70s, fault: load, kind: queries, rate: 1, for: 5s, as: the-calm }
  - { at: 78s, fault: crash, target: [broker-1, broker-2, broker-3], for: 10s, as: the-restart }
expect:
  - { machine: "*/pace", is-or-reaches: slowing }
  - { machine: "*/host/host-*", never: suspect }
  - { machine: "*/host/host-*", never: stale }
  - { available: 1, within: 25s }
  - { available: 1, within: 1s, during: the-calm }
  - { recovered-within: 5s, after: the-restart }
  - { nothing-lost: true }
