# yaml-language-server: $schema=schema.json
# An agent dies. Its host is offline after three missed heartbeats: not after two, which may be the network, and not after four.
name: a host goes offline
for: 35s
steps:
  - { at: 3s, fault: crash, target: "agent:host-3", for: 25s, as: the-death }
expect:
  - { host-offline-after: 3, after: the-death }
  - { machine: "*/host/host-1", never: suspect }
  - { nothing-lost: true }
