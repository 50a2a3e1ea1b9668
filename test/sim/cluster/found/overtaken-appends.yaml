# Found by seed 2986 and reduced to 7 of 40 faults. It broke this rule:
#   liveness: the core broker-2 broker-3 did not write, read and agree in group 0 within 40 election timeouts
version: 1
name: "seed 2986: liveness"
seed: "2986"
cluster: { groups: 2, election-least: 500ms, election: 822ms }
network:
  { duplicate: 0.0331, delay-least: 0.08ms, delay: 2ms, straggle: 0.005, ordered: false, queue: 20, close-noticed: 0.5 }
disk: { segment: 100000, cache: 1000 }
workload: { clients: 4, reads: 0, timeout: 1644ms, bytes: 16 }
for: 8220ms
acknowledged: 250
steps:
  - { at: 806ms, fault: partition, groups: [[broker-3], [broker-1, broker-2]], for: 157ms }
  - { at: 1030ms, fault: membership, kind: transfer, group: shard-0, target: broker-2 }
  - { at: 1308ms, fault: crash, target: broker-2, moment: synced, for: 319ms }
  - { at: 1766ms, fault: crash, target: broker-1, for: 39ms }
  - { at: 2171ms, fault: network, target: broker-2<->broker-3, reset: true }
  - { at: 2598ms, fault: membership, kind: transfer, group: shard-0, target: broker-2 }
  - { at: 3968ms, fault: crash, target: broker-2, moment: synced, for: 335ms }
ending: { core: [broker-2, broker-3, broker-1], others: [mute, well, well] }
