# A new broker begins with the count of the others. The times in the log are those of wrong clocks, by which its history would expire.
name: a wiped broker returns while all clocks are a month ahead
seed: 840020
cluster: { brokers: 3, shards: 1, replicas: 3 }
simulation: { heartbeat: 150ms, retention: 7d }
workload: { hosts: 1, metrics: 1, past: 25m, past-every: 15s, untidy: [] }
for: 12s
steps:
  - { at: 5510ms, fault: disk, target: broker-2, kind: hang, for: 3160ms }
  - { at: 6210ms, fault: wipe, target: broker-2, for: 1200ms }
  - { at: 8070ms, fault: clock, target: [broker-1, broker-2, broker-3], jump: 30d, for: 2670ms }
  - { at: 10570ms, fault: suspend, by: 80m }
expect:
  - { matches-model: true }
  - { alerts-match-model: true }
  - { one-leader-per-term: true }
