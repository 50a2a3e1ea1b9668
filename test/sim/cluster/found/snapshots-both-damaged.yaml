# Found by seed 82 and reduced to 5 of 14 faults. It broke this rule:
#   no member fails: broker-5: VedetteError: the log of control begins at entry 40, and no snapshot holds what was before. Nothing was changed. While all other brokers are up, the data directory can be moved away and this broker started anew: it fetches its data from them
version: 1
name: "seed 82: no member fails"
seed: "82"
cluster:
  {
    brokers: 5,
    spares: 1,
    heartbeat: 100ms,
    election-least: 300ms,
    election: 396ms,
    snapshots: { every-bytes: 10000, horizon: 792ms, tail: 20000, window: 1, patience: 198ms, partial: 3960ms },
  }
network: { loss: 0.032, duplicate: 0.1523, delay-least: 1.87ms, close-noticed: 0 }
disk: { cache: 1000, sync: 30ms }
workload: { clients: 1, every: 2ms, timeout: 792ms, bytes: 4000 }
for: 7920ms
acknowledged: 62
steps:
  - { at: 168ms, fault: crash, target: broker-2, for: 1ms }
  - { at: 1241ms, fault: crash, target: leader, for: 1228ms }
  - { at: 5304ms, fault: disk, target: broker-5, kind: corrupt, files: snapshots, for: 1ms }
  - { at: 5834ms, fault: crash, target: broker-5, for: 591ms }
  - { at: 6346ms, fault: disk, target: broker-5, kind: corrupt, files: snapshots, for: 1ms }
ending:
  { core: [broker-5, broker-6, broker-2, broker-3, broker-1, broker-4], others: [well, well, well, well, well, well] }
