# yaml-language-server: $schema=../schema.json
# All disks fill up at once. Nothing can be stored then, not even an alert, so the brokers notify people without recording it.
name: no broker has room on its disk
cluster: { shards: 1 }
workload: { hosts: 2, metrics: 1, every: 5s }
for: 60s
steps:
  - { at: 1s, fault: disk, kind: full, target: [broker-1, broker-2, broker-3], as: full-disks }
expect:
  - { alert-once: no-writes, within: 55s, after: full-disks }
  - { nothing-lost: true }
