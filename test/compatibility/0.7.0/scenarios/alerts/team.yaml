# yaml-language-server: $schema=../schema.json
# Three hosts get hot. Each team hears of its own, and somebody acknowledges one alert. Then the leading broker dies. The next leader
# escalates only the critical alert that nobody has acknowledged, and goes on reminding, without telling anybody twice.
name: routing, escalation and acknowledgement outlive the leader
cluster: { shards: 1 }
workload: { hosts: 3, metrics: 1, every: 2s }
rules:
  hot: { metric: test.heat, fn: last, window: 10s, threshold: 80, hosts: [host-1, host-2], severity: critical }
  warm: { metric: test.heat, fn: last, window: 10s, threshold: 80, hosts: [host-3], severity: info }
receivers:
  web: { match: { hosts: [host-1, host-3] } }
  on-call: { match: { severity: [critical] }, repeat: 20s }
  manager: { match: { severity: [critical] }, after: 35s }
for: 60s
steps:
  - {
      at: 1s,
      fault: metric,
      target: ["agent:host-1", "agent:host-2", "agent:host-3"],
      metric: test.heat,
      value: 95,
      as: the-heat,
    }
  - { at: 16s, fault: acknowledge, target: "agent:host-1", rule: hot }
  - { at: 19s, fault: crash, target: leader, for: 25s, as: the-crash }
expect:
  - { told: web, of: [hot/host-1, warm/host-3] }
  - { told: on-call, of: [hot/host-1, hot/host-2] }
  - { told: on-call, of: [hot/host-2], times: 2, after: the-crash }
  - { told: manager, of: [hot/host-2], not-before: 35s, after: the-heat }
  - { machine: "*/alert/hot/host-1*", is-or-reaches: acknowledged }
