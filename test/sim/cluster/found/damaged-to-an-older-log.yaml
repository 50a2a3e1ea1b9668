# Found by seed 9183 and reduced to 4 of 15 faults. It broke this rule:
#   synced writes survive: broker-1 in control restarts with term 5, vote null, 184 entries; durable were term 5, vote null, 136 entries, and 0 writes pending
version: 1
name: "seed 9183: synced writes survive"
seed: "9183"
cluster:
  {
    spares: 1,
    groups: 2,
    heartbeat: 20ms,
    election-least: 200ms,
    election: 474ms,
    closed-connection-hint: false,
    snapshots:
      { every-bytes: 1000, horizon: 47.400000000000006ms, tail: 64, window: 1, patience: 237ms, partial: 474ms },
  }
network: { loss: 0.2439, duplicate: 0.0645, delay-least: 2.29ms, delay: 33.33ms, straggle: 0.0054, close-noticed: 0.5 }
disk: { segment: 4000, sync: 0.2ms }
workload: { clients: 4, every: 2ms, timeout: 474ms, bytes: 16 }
for: 9480ms
acknowledged: 7
steps:
  - { at: 279ms, fault: crash, target: broker-4, for: 260ms }
  - { at: 4341ms, fault: disk, target: broker-1, kind: corrupt, for: 1ms }
  - { at: 7575ms, fault: disk, target: broker-1, kind: corrupt, for: 1ms }
  - { at: 9398ms, fault: crash, target: broker-1, for: 1ms }
ending: { core: [broker-4, broker-2, broker-1, broker-3], others: [well, well, well, well] }
