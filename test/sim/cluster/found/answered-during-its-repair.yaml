# A repaired member answers a heartbeat before the record of its repair is durable. The check of reads must not replace that answer by
# an older one.
version: 1
name: "seed 40362: a quorum confirms each read"
seed: "40362"
cluster: { groups: 3, election-least: 200ms, election: 368ms, drift-ppm: 30000 }
network: { loss: 0.0213, delay-least: 0.44ms, delay: 2ms, ordered: false, queue: 4, close-noticed: 0.5 }
disk: { cache: 50000, sync: 5ms }
workload: { reads: 0.5, timeout: 368ms, bytes: 16 }
for: 1300ms
acknowledged: 250
steps:
  - { at: 256ms, fault: partition, groups: [[broker-1, broker-3], [broker-2]], for: 111ms }
  - { at: 792ms, fault: isolate, target: broker-3, for: 12ms }
  - { at: 964ms, fault: wipe, target: broker-1, for: 193ms }
ending: { core: [broker-1, broker-2, broker-3], others: [down, down, paused] }
