# yaml-language-server: $schema=../schema.json
# Other programs take the processors of all brokers. People are told of that, and no host is blamed for it. The host that dies meanwhile is
# reported afterwards.
name: the brokers are overloaded
cluster: { shards: 2 }
workload: { hosts: 3, metrics: 1, every: 5s }
for: 110s
steps:
  - { at: 12s, fault: starve, target: [broker-1, broker-2, broker-3], stall: 1s, for: 50s, as: the-overload }
  - { at: 30s, fault: crash, target: "agent:host-3" }
expect:
  - { alert-once: brokers-overloaded, within: 50s, after: the-overload }
  - { alert-once: host-offline }
  - { only-alerts: [brokers-overloaded, host-offline] }
  - { machine: "*/host/host-1", never: suspect }
  - { machine: "*/host/host-2", never: suspect }
  - { nothing-lost: true }
