# yaml-language-server: $schema=../schema.json
# One of two receivers takes no messages. The other is told, so that somebody repairs it.
name: alerts do not arrive
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1 }
for: 75s
steps:
  - { at: 1s, fault: crash, target: receiver }
  - { at: 2s, fault: crash, target: "agent:host-1" }
expect:
  - { alert-once: host-offline }
  - { alert-once: receiver-failing }
