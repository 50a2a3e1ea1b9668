# Needs only a crash. Entries 23 and 25 were in the oldest segment, 24 was not. They were copied as consecutive entries, and read as 23 and 24.
version: 1
name: entries with a gap between them are copied to the end of the log
seed: "599"
cluster:
  {
    brokers: 5,
    spares: 2,
    groups: 3,
    heartbeat: 100ms,
    election-least: 500ms,
    election: 975ms,
    snapshots: { every-bytes: 10000, horizon: 97.5ms, tail: 64, window: 4, patience: 1950ms, partial: 975ms },
  }
network: { loss: 0.0809, delay-least: 4.16ms, delay: 10ms, ordered: false, close-noticed: 0.5 }
disk: { segment: 4000 }
workload: { clients: 1, every: 50ms, timeout: 1950ms, bytes: 40000 }
for: 19500ms
acknowledged: 31
steps:
  - { at: 9828ms, fault: crash, target: broker-4, for: 1ms }
ending:
  {
    core: [broker-4, broker-7, broker-1, broker-5, broker-3, broker-6, broker-2],
    others: [well, well, well, well, well, well, well],
  }
