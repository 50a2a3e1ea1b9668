# yaml-language-server: $schema=schema.json
# The leader hears everybody, but nobody hears the leader: a broken switch port or firewall rule does this. It must not stay leader.
name: nobody hears the leader
for: 14s
steps:
  - { at: 3s, fault: isolate, target: leader, direction: out, for: 6s, as: the-silence }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { leader-within: 3s, after: the-silence }
