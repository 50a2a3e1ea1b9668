# Found by seed 1559. Responses of a doubtful member do not count. A late response made the leader doubt a sound member, so it believed that
# the member was silent, and sent it no snapshot any more.
version: 1
name: a doubt that came late, of a member that needs a snapshot
seed: "1559"
cluster:
  {
    brokers: 5,
    groups: 3,
    heartbeat: 100ms,
    election-least: 500ms,
    election: 1170ms,
    snapshots: { every-bytes: 1000, horizon: 117ms, tail: 1000, window: 1, patience: 2340ms, partial: 11700ms },
  }
network:
  {
    loss: 0.0358,
    duplicate: 0.0671,
    delay-least: 1.06ms,
    delay: 83.33ms,
    ordered: false,
    queue: 20,
    close-noticed: 0.5,
  }
disk: { store: memory, cache: 1000, sync: 0.2ms }
workload: { clients: 3, every: 2ms, reads: 0, timeout: 1170ms, bytes: 4000 }
for: 23400ms
acknowledged: 250
steps:
  - { at: 7769ms, fault: wipe, target: broker-1, for: 6072ms }
  - { at: 8816ms, fault: wipe, target: broker-3, for: 1646ms }
ending: { core: [broker-4, broker-1, broker-3, broker-5, broker-2], others: [well, well, well, well, well] }
