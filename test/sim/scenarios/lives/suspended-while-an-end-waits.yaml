# The time of a suspend does not count toward the wait after which an alert ends without its series.
name: a machine is suspended while its clock is a month ahead
seed: 910067
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, metrics: 1, untidy: [] }
rules:
  {
    rule-1:
      { promql: vector((time() + 1) % 100) < 30, for: 0s, severity: warning, prometheus: { name: rule-1, labels: {} } },
    rule-2:
      {
        promql: vector((time() + 15) % 100) < 30,
        for: 0s,
        severity: warning,
        prometheus: { name: rule-2, labels: {} },
      },
    rule-3:
      {
        promql: vector((time() + 59) % 100) < 30,
        for: 0s,
        severity: info,
        prometheus: { name: rule-3, labels: { site: a } },
      },
  }
checks: { job-1: { heartbeat: 2s, dependsOn: [job-1] }, job-2: { heartbeat: 40s, dependsOn: [] } }
inhibitions: { row-1: { source: [severity="info"], target: [site="b"], equal: [site] } }
silences:
  {
    silence-1: { matchers: [severity="critical"], from: 30s, for: 20s },
    silence-2: { matchers: [severity!="info"], from: 30s, for: 20s },
  }
receivers:
  {
    critical: { match: { severity: [critical] } },
    warning: { match: { severity: [warning] } },
    info: { match: { severity: [info] } },
  }
for: 12s
steps:
  - { at: 2620ms, fault: clock, target: broker-1, jump: 30d, for: 3360ms }
  - { at: 4320ms, fault: suspend, by: 61s }
  - { at: 4560ms, fault: suspend, by: 80m }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
  # Apart from alerts-match-model, so that it watches the time after that, as in the run that found the bug.
  - { alerts-told: true }
