# yaml-language-server: $schema=../schema.json
# Busy processors, little memory, a failed service, a wrong clock and a cloned host: somebody is told of each, once.
name: five hosts have a problem each
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 5, metrics: 1, every: 5s }
for: 16m
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: system.cpu.utilization, value: 0.95 }
  - { at: 1s, fault: metric, target: "agent:host-2", metric: system.memory.utilization, value: 0.97 }
  - { at: 1s, fault: metric, target: "agent:host-3", metric: systemd.unit.failed, value: 1 }
  - { at: 1s, fault: clock, target: "agent:host-4", skew: -7s }
  - { at: 1s, fault: load, kind: cloned-host, target: "agent:host-5" }
expect:
  - { alert-once: cpu-high }
  - { alert-once: memory-high }
  - { alert-once: unit-failed }
  - { alert-once: clock-skew }
  - { alert-once: duplicate-host }
