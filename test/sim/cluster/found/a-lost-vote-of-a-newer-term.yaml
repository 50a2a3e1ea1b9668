# Found by seed 232. A disk loses a vote of term 3, and the leader of term 2 vouches for the member, which may then vote in term 3 again.
version: 1
name: "seed 232: one vote per term"
seed: "232"
cluster: { spares: 2, heartbeat: 100ms, election-least: 1s, election: 2481ms, drift-ppm: 30000 }
network: { loss: 0.238, duplicate: 0.0069, delay-least: 4.16ms, delay: 2ms, straggle: 0.0005 }
disk: { segment: 4000 }
workload: { clients: 1, every: 2ms, reads: 0.5, timeout: 7443ms, bytes: 16, burst: 40, polls: 100ms }
for: 49620ms
acknowledged: 250
steps:
  - { at: 3282ms, fault: crash, target: broker-1, moment: write, for: 3616ms }
  - { at: 3300ms, fault: disk, target: leader, kind: lost-end, for: 2056ms }
  - { at: 4628ms, fault: disk, target: leader, kind: lost-end, for: 2361ms }
  - { at: 11101ms, fault: pause, target: broker-1, for: 11047ms }
  - { at: 13787ms, fault: disk, target: broker-2, kind: lost-end, for: 13680ms }
  - {
      at: 14909ms,
      fault: partition,
      groups: [[broker-4], [broker-1, broker-2, broker-3]],
      direction: out,
      for: 11560ms,
    }
  - { at: 18536ms, fault: pause, target: broker-5, for: 7830ms }
  - { at: 19343ms, fault: partition, groups: [[broker-4], [broker-5]], for: 1ms }
ending: { core: [broker-3, broker-2, broker-4, broker-5, broker-1], others: [deaf, well, well, well, well] }
