# yaml-language-server: $schema=../schema.json
# Two of three brokers die. No alert can be recorded without a quorum, so the broker that is left notifies people by itself.
name: the quorum is lost
cluster: { shards: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 55s
steps:
  - { at: 3s, fault: crash, target: majority, for: 45s, as: the-crash }
expect:
  - { alert-once: no-quorum, within: 45s, after: the-crash }
  - { nothing-lost: true }
