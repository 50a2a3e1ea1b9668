# Found by seed 3559 and reduced to 14 of 41 faults. It broke this rule:
#   committed entries stay on a quorum: broker-5 in control cuts entry 52, which is committed; it stays durable on broker-1 broker-2 broker-4 only
version: 1
name: "seed 3559: committed entries stay on a quorum"
seed: "3559"
cluster:
  {
    brokers: 5,
    election: 559ms,
    snapshots:
      { every-bytes: 100, horizon: 55.900000000000006ms, tail: 1000, window: 1, patience: 1118ms, partial: 559ms },
  }
network: { duplicate: 0.0709, delay-least: 3.62ms, delay: 2ms, queue: 4, close-noticed: 0 }
disk: { segment: 4000, cache: 50000, sync: 30ms }
workload: { every: 2ms, timeout: 559ms, bytes: 4000, burst: 4 }
for: 5590ms
acknowledged: 31
steps:
  - { at: 161ms, fault: partition, groups: [[broker-4], [broker-1, broker-2]], direction: out, for: 447ms }
  - { at: 164ms, fault: network, target: broker-2<->broker-3, reset: true }
  - { at: 349ms, fault: wipe, target: broker-1, for: 442ms }
  - { at: 497ms, fault: isolate, target: leader, for: 1064ms }
  - { at: 625ms, fault: crash, target: broker-2, moment: write, for: 294ms }
  - { at: 1172ms, fault: crash, target: leader, for: 368ms }
  - { at: 1354ms, fault: isolate, target: leader, for: 1526ms }
  - { at: 1490ms, fault: wipe, target: broker-5, for: 1ms }
  - { at: 2460ms, fault: crash, target: leader, for: 70ms }
  - { at: 2790ms, fault: wipe, target: broker-5, for: 692ms }
  - { at: 3301ms, fault: membership, kind: remove, target: leader }
  - { at: 3449ms, fault: partition, groups: [[broker-2], [broker-5]], for: 13ms }
  - { at: 3534ms, fault: crash, target: leader, for: 1ms }
  - { at: 4133ms, fault: membership, kind: set, target: broker-4 }
ending: { core: [broker-4, broker-5, broker-1, broker-3, broker-2], others: [well, well, well, well, well] }
