# yaml-language-server: $schema=schema.json
# A virtual machine was cloned with its agent, so two agents report as one host. The cluster notices, warns both agents, and keeps taking samples.
name: two agents report as one host
workload: { hosts: 5 }
for: 20s
steps:
  - { at: 2s, fault: load, kind: cloned-host, target: "agent:host-1", as: the-clone }
expect:
  - { clones-warned-within: 15s, after: the-clone }
  - { nothing-lost: true }
  - { available: 1, within: 1s }
