# Found by seed 11419 and reduced to 16 of 44 faults. It broke this rule:
#   liveness: the core broker-3 broker-2 did not write, read and agree in group 1 within 40 election timeouts
version: 1
name: "seed 11419: liveness"
seed: "11419"
cluster:
  {
    spares: 1,
    groups: 3,
    heartbeat: 20ms,
    election-least: 60ms,
    election: 94ms,
    snapshots: { every-bytes: 100, horizon: 940ms, tail: 1000, window: 2, patience: 47ms, partial: 94ms },
  }
network: { loss: 0.2795, duplicate: 0.1016, delay-least: 0.09ms, delay: 10ms }
disk: { segment: 100000, cache: 1000, sync: 5ms }
workload: { clients: 4, every: 2ms, reads: 0.5, timeout: 282ms, burst: 4 }
for: 1880ms
acknowledged: 1
steps:
  - { at: 59ms, fault: crash-at, target: broker-1, nth: 24, times: 3, for: 7ms }
  - { at: 290ms, fault: partition, groups: [[broker-4], [broker-1]], for: 72ms }
  - { at: 340ms, fault: membership, kind: remove, group: shard-0, target: broker-3 }
  - { at: 399ms, fault: disk, target: broker-1, kind: slow, factor: 27, for: 267ms }
  - { at: 471ms, fault: crash-at, target: broker-3, for: 118ms }
  - { at: 482ms, fault: disk, target: broker-2, kind: slow, factor: 58, for: 127ms }
  - { at: 513ms, fault: disk, target: broker-1, kind: torn-write, for: 392ms }
  - { at: 516ms, fault: crash-at, target: broker-4, nth: 11, times: 3, restart: true, for: 183ms }
  - { at: 595ms, fault: disk, target: broker-3, kind: full, for: 19ms }
  - { at: 651ms, fault: isolate, target: broker-4, for: 53ms }
  - { at: 785ms, fault: network, target: broker-2->broker-3, hold: true, for: 6ms }
  - { at: 1100ms, fault: network, target: broker-2->broker-3, hold: true, for: 112ms }
  - { at: 1396ms, fault: partition, groups: [[broker-4], [broker-3]], for: 41ms }
  - { at: 1682ms, fault: disk, target: broker-2, kind: slow, factor: 42, for: 32ms }
  - { at: 1858ms, fault: network, target: broker-4<->broker-1, reset: true }
  - { at: 1860ms, fault: crash, target: broker-2, moment: write, for: 12ms }
ending: { core: [broker-3, broker-2, broker-4, broker-1], others: [deaf, well, well, well] }
