# Found by seed 18100 and reduced to 8 of 42 faults. It broke this rule:
#   one leader per term: broker-1 and broker-2 both lead control in term 7
version: 1
name: "seed 18100: one leader per term"
seed: "18100"
cluster: { groups: 2, election-least: 500ms, election: 1120ms, closed-connection-hint: false }
network: { loss: 0.0036, delay-least: 3.76ms, close-noticed: 0.5 }
disk: { segment: 100000 }
workload: { clients: 1, every: 50ms, reads: 0, timeout: 2240ms }
for: 22400ms
acknowledged: 125
steps:
  - { at: 3209ms, fault: membership, kind: set, group: shard-0, target: [broker-2, broker-3] }
  - { at: 5849ms, fault: crash, target: broker-3, for: 1173ms }
  - { at: 9790ms, fault: disk, target: broker-3, kind: fsync-error, for: 25ms }
  - { at: 11366ms, fault: membership, kind: set, target: broker-1 }
  - { at: 12511ms, fault: crash, target: [broker-1, broker-2, broker-3], for: 27ms }
  - { at: 13333ms, fault: disk, target: broker-1, kind: hang, for: 281ms }
  - { at: 14835ms, fault: crash, target: [broker-1, broker-3], for: 33ms }
  - { at: 15760ms, fault: crash, target: broker-1, moment: write, for: 12ms }
ending: { core: [broker-1, broker-2, broker-3], others: [well, well, well] }
