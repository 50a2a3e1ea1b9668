# yaml-language-server: $schema=schema.json
# A host dies, and then the broker that would tell people of it. They are told all the same, soon, and once.
name: the leader dies before it can raise an alert
for: 45s
steps:
  - { at: 3s, fault: crash, target: "agent:host-2", for: 40s }
  - { at: 9s, fault: crash, target: leader, for: 10s, as: the-crash }
expect:
  - { alert-once: host-offline, within: 25s, after: the-crash }
  - { nothing-lost: true }
