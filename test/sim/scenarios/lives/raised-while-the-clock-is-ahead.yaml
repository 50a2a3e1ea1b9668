# The time of a receiver's `after` must not count from a moment that lies a month ahead.
name: an alert that is raised while the clock is ahead still escalates
seed: 890052
cluster: { brokers: 1, shards: 2, replicas: 1, config: { memory.windowBytes: 30000 } }
simulation: { start: 2026-01-31T22:59:36.000Z, heartbeat: 150ms, retention: 7d, log-bytes: 2000 }
workload:
  {
    hosts: 1,
    exporters: 0,
    metrics: 1,
    past: 3h,
    past-every: 2m,
    untidy: [churn, resets, gaps, labels, markers, late, corrections, shared-host],
  }
rules:
  {
    rule-1:
      {
        promql: vector((time() + 15) % 100) < 30,
        for: 0s,
        severity: warning,
        prometheus: { name: rule-1, labels: { site: a } },
      },
    rule-2: { promql: vector(1), for: 6s, severity: info, prometheus: { name: rule-2, labels: { site: b } } },
    rule-3:
      {
        promql: vector((time() + 74) % 100) < 30,
        for: 25s,
        severity: info,
        prometheus: { name: rule-3, labels: { site: a } },
      },
    rule-4: { promql: vector(1), for: 25s, severity: critical, prometheus: { name: rule-4, labels: { site: b } } },
    rule-5:
      {
        promql: vector((time() + 71) % 100) < 30,
        for: 0s,
        severity: warning,
        prometheus: { name: rule-5, labels: { site: a } },
      },
  }
checks:
  {
    job-1: { heartbeat: 2s, dependsOn: [job-3, job-3] },
    job-2: { heartbeat: 15s, dependsOn: [] },
    job-3: { heartbeat: 2s, dependsOn: [job-2, job-3] },
    job-4: { heartbeat: 40s, dependsOn: [] },
  }
inhibitions: { row-1: { source: [severity!="warning"], target: [check="job-4"], equal: [site] } }
silences: {}
receivers:
  {
    critical: { match: { severity: [critical] } },
    warning: { match: { severity: [warning] } },
    info: { match: { severity: [info] } },
    team-1: { after: 1m },
    team-2: {},
    ana: {},
    ben: {},
    pager:
      {
        during: [{ days: [mon-sun], from: 23:00, to: 24:00, zone: UTC }],
        rotation: { receivers: [ana, ben], start: 2026-01-31T22:00, shift: 5m },
      },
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
            group_wait: 1s,
            group_interval: 15s,
            routes:
              [
                { receiver: hook-2, matchers: [site="a"], continue: false, group_by: [], mute_time_intervals: [] },
                {
                  receiver: hook-1,
                  matchers: [severity!="info"],
                  continue: false,
                  group_by: [...],
                  mute_time_intervals: [],
                },
                {
                  receiver: hook-2,
                  matchers: [alertname=~"rule-5|rule-1"],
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
  - { at: 3970ms, fault: clock, target: [broker-1], jump: 30d, for: 4310ms }
  - { at: 6670ms, fault: suspend, by: 61s }
  - { at: 7700ms, fault: suspend, by: 61s }
  - { at: 8510ms, fault: crash, target: majority, for: 4580ms }
  - { at: 9650ms, fault: suspend, by: 61s }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
  # Apart from alerts-match-model, so that it watches the time after that, as in the run that found the bug.
  - { alerts-told: true }
