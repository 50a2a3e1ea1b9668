# Found by seed 249 and reduced to 3 of 12 faults. It broke this rule:
#   liveness: the core broker-1 broker-2 did not read, write and agree in group 1 within 40 election timeouts
version: 1
name: "seed 249: liveness"
seed: "249"
cluster: { groups: 2, heartbeat: 20ms, election-least: 100ms, election: 170ms }
network: { loss: 0.1316, delay-least: 2.4ms, close-noticed: 0.5 }
disk: { store: memory, segment: 100000, cache: 50000 }
workload: { clients: 1, every: 50ms, timeout: 680ms, bytes: 16, polls: 40ms }
for: 1700ms
acknowledged: 7
steps:
  - { at: 704ms, fault: clock, target: broker-2, leap: 26ms, for: 1ms }
  - { at: 799ms, fault: clock, target: broker-2, leap: 3866ms, for: 1ms }
  - { at: 1067ms, fault: clock, target: broker-2, leap: 2428ms, for: 1ms }
ending: { core: [broker-1, broker-2, broker-3], others: [well, well, well] }
