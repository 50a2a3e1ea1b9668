# The leader dies of a write, and the next one takes the row again within 25 ms. The row has left the tiny window by then, so it may come twice.
name: a failover within one write
seed: 890241
cluster: { brokers: 3, shards: 2, replicas: 3, config: { memory.windowBytes: 2000 } }
simulation: { start: 2026-01-31T22:59:55.000Z, heartbeat: 150ms, retention: 7d, log-bytes: 2000 }
workload:
  {
    hosts: 2,
    exporters: 2,
    metrics: 1,
    past: 3m,
    past-every: 5s,
    untidy: [churn, resets, gaps, nan, markers, repeats, corrections],
  }
rules:
  {
    rule-1:
      {
        promql: vector((time() + 24) % 100) < 30,
        for: 25s,
        severity: warning,
        prometheus: { name: rule-1, labels: {} },
      },
    rule-2:
      { promql: vector((time() + 21) % 100) < 30, for: 6s, severity: info, prometheus: { name: rule-2, labels: {} } },
    rule-3:
      {
        promql: vector((time() + 29) % 100) < 30,
        for: 25s,
        severity: warning,
        prometheus: { name: rule-3, labels: {} },
      },
    rule-4: { promql: vector(1), for: 0s, severity: warning, prometheus: { name: rule-4, labels: { site: a } } },
    rule-5: { promql: vector(1), for: 25s, severity: critical, prometheus: { name: rule-5, labels: { site: a } } },
  }
checks:
  {
    job-1: { heartbeat: 2s, dependsOn: [job-2, job-3] },
    job-2: { heartbeat: 15s, dependsOn: [] },
    job-3: { heartbeat: 2s, dependsOn: [job-2] },
    job-4: { heartbeat: 2s, dependsOn: [job-3, job-1] },
  }
inhibitions:
  {
    row-1: { source: [alertname="rule-3"], target: [site="b"], equal: [] },
    row-2: { source: [severity!="critical"], target: [alertname=~"rule-5|rule-3"], equal: [] },
    row-3: { source: [alertname="rule-2"], target: [alertname=~"rule-1|rule-5"], equal: [] },
    row-4: { source: [severity!="info"], target: [alertname="rule-4"], equal: [] },
  }
silences:
  {
    silence-1: { matchers: [alertname=~"rule-4|rule-5"], from: 10s, for: 20s },
    silence-2: { matchers: [site="a"], from: 30s, for: 20s },
  }
receivers:
  {
    critical: { match: { severity: [critical] } },
    warning: { match: { severity: [warning] } },
    info: { match: { severity: [info] } },
    team-1:
      {
        match: { severity: [critical, info] },
        during: [{ days: [mon-sun], from: 22:00, to: 23:00, zone: UTC }],
        after: 10s,
      },
    team-2:
      {
        match: { severity: [warning, info] },
        during: [{ days: [mon-sun], from: 00:00, to: 22:45, zone: UTC }],
        after: 10s,
      },
    ana: {},
    ben: {},
    pager: { rotation: { receivers: [ana, ben], start: 2026-01-31T22:00, shift: 1h } },
    hook-1: { alertmanager: { receiver: hook-1, type: webhook } },
    hook-2: { alertmanager: { receiver: hook-2, type: webhook } },
  }
routes:
  {
    alertmanager:
      {
        route:
          {
            receiver: hook-1,
            group_wait: 10s,
            group_interval: 15s,
            routes:
              [
                {
                  receiver: hook-1,
                  matchers: [severity="warning"],
                  continue: false,
                  group_by: [...],
                  mute_time_intervals: [],
                },
              ],
          },
        time_intervals: [{ name: quiet, time_intervals: [{ times: [{ start_time: 22:00, end_time: 23:00 }] }] }],
      },
  }
for: 12s
steps:
  - { at: 3730ms, fault: disk, target: leader, kind: fsync-error, for: 4620ms }
expect:
  - { matches-model: true }
  - { alerts-told: true }
  - { one-leader-per-term: true }
