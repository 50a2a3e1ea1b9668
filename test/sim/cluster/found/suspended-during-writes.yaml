# A member was suspended while several writes were in progress. That is one slow write, not a slow disk: its election timer must stay
# short, because only this member can be elected.
version: 1
name: "seed 40979: liveness"
seed: "40979"
cluster: { groups: 3, election-least: 150ms, election: 235ms, drift-ppm: 30000 }
network: { delay-least: 1.4ms, delay: 25ms, queue: 20, close-noticed: 0 }
disk: { sync: 30ms }
workload: { clients: 1, every: 2ms, reads: 0, timeout: 235ms, bytes: 40000 }
for: 4700ms
acknowledged: 250
steps:
  - { at: 10ms, fault: clock, target: broker-3, leap: 95ms, for: 44ms }
  - { at: 190ms, fault: membership, kind: add, target: outsider }
  - { at: 323ms, fault: partition, groups: [[broker-3], [broker-1]], direction: in, for: 129ms }
  - { at: 441ms, fault: disk, target: broker-2, kind: full, files: all, for: 90ms }
  - { at: 552ms, fault: clock, target: broker-3, leap: 2991753ms, for: 31ms }
  - { at: 681ms, fault: clock, target: broker-1, leap: 240ms, for: 58ms }
  - { at: 712ms, fault: membership, kind: add, group: shard-0, target: outsider }
  - { at: 747ms, fault: disk, target: broker-1, kind: corrupt, group: control, for: 0ms }
  - { at: 825ms, fault: partition, groups: [[broker-1], [broker-2, broker-3]], direction: out, for: 102ms }
  - { at: 888ms, fault: disk, target: broker-1, kind: slow, factor: 28, for: 157ms }
  - { at: 1158ms, fault: membership, kind: remove, group: shard-1, target: broker-1 }
  - { at: 1206ms, fault: disk, target: broker-2, kind: torn-write, for: 10ms }
  - { at: 1406ms, fault: disk, target: broker-2, kind: full, files: all, for: 12ms }
  - { at: 1459ms, fault: crash-at, target: broker-2, await: unlink, nth: 3, times: 2, restart: true, for: 142ms }
  - { at: 1528ms, fault: disk, target: broker-3, kind: corrupt, group: control, for: 0ms }
  - { at: 1539ms, fault: wipe, target: broker-2, for: 120ms }
  - { at: 1675ms, fault: membership, kind: add, group: shard-0, target: outsider }
  - { at: 1957ms, fault: membership, kind: add, group: shard-1, target: outsider }
  - { at: 1998ms, fault: disk, target: broker-3, kind: corrupt, group: shard-1, for: 0ms }
  - { at: 2142ms, fault: membership, kind: remove, target: broker-2 }
  - { at: 2446ms, fault: disk, target: broker-2, kind: slow, factor: 16, for: 154ms }
  - { at: 2596ms, fault: stop, target: broker-2, for: 103ms }
  - { at: 2638ms, fault: disk, target: broker-2, kind: torn-write, for: 45ms }
  - { at: 2962ms, fault: disk, target: broker-2, kind: full, files: all, for: 3ms }
  - { at: 3030ms, fault: disk, target: broker-1, kind: corrupt, group: shard-1, for: 0ms }
  - { at: 3176ms, fault: disk, target: broker-2, kind: full, files: all, for: 206ms }
  - { at: 3190ms, fault: disk, target: broker-3, kind: corrupt, group: control, for: 0ms }
  - { at: 3225ms, fault: clock, target: broker-3, leap: 590ms, for: 23ms }
  - { at: 3311ms, fault: membership, kind: remove, group: shard-0, target: broker-2 }
  - { at: 3468ms, fault: membership, kind: add, group: shard-0, target: outsider }
  - { at: 3578ms, fault: membership, kind: remove, group: shard-1, target: broker-2 }
  - { at: 3611ms, fault: stop, target: broker-3, for: 24ms }
  - { at: 3638ms, fault: crash-at, target: broker-3, await: read, nth: 2, times: 3, restart: true, for: 2ms }
  - { at: 3639ms, fault: clock, target: broker-2, drift-ppm: -94000, for: 43ms }
  - { at: 3655ms, fault: membership, kind: remove, target: broker-3 }
  - { at: 3745ms, fault: clock, target: broker-2, leap: 8027ms, for: 7ms }
  - { at: 3775ms, fault: partition, groups: [[broker-2], [broker-1]], direction: out, for: 33ms }
  - { at: 4129ms, fault: crash-at, target: broker-1, nth: 7, restart: true, for: 50ms }
  - { at: 4266ms, fault: isolate, target: broker-2, for: 31ms }
  - { at: 4312ms, fault: clock, target: broker-1, drift-ppm: -91000, for: 15ms }
  - { at: 4391ms, fault: network, target: broker-1<->broker-3, reset: true }
  - { at: 4491ms, fault: disk, target: broker-2, kind: corrupt, group: control, for: 0ms }
  - { at: 4576ms, fault: membership, kind: remove, target: broker-2 }
  - { at: 4603ms, fault: clock, target: broker-1, leap: 7644ms, for: 22ms }
ending: { core: [broker-3, broker-1, broker-2], others: [deaf, down, mute] }
