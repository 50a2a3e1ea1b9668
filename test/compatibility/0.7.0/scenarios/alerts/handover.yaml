# yaml-language-server: $schema=../schema.json
# Ana hands over to Ben at 09:00 in Berlin, on the morning when summer time begins. The leading broker dies just before. Ben gets the alert
# that nobody has acknowledged, and its reminders. Cleo has no shift, and gets nothing.
name: a handover keeps its hour in summer time, and outlives the leader
cluster: { shards: 1 }
simulation: { start: 2027-03-28T06:59:20Z }
workload: { hosts: 2, metrics: 1, every: 2s }
rules:
  hot: { metric: test.heat, fn: last, window: 10s, threshold: 80, severity: critical, to: [pager] }
receivers:
  ana: {}
  ben: {}
  cleo: {}
  pager:
    rotation: { receivers: [ana, ben, cleo], start: 2027-03-21T09:00, shift: 7d, zone: Europe/Berlin }
    repeat: 20s
for: 80s
steps:
  - { at: 1s, fault: metric, target: ["agent:host-1", "agent:host-2"], metric: test.heat, value: 95, as: the-heat }
  - { at: 16s, fault: acknowledge, target: "agent:host-1", rule: hot }
  - { at: 33s, fault: crash, target: leader, for: 25s, as: the-crash }
expect:
  - { told: ana, of: [hot/host-1, hot/host-2] }
  - { told: ben, of: [hot/host-2], times: 2, not-before: 30s, after: the-heat }
  - { told: cleo, of: [] }
