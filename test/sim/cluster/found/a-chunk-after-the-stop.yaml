# Found by seed 14287 and reduced to 3 of 40 faults. It broke this rule:
#   no member fails: broker-2: AssertionError: one chunk at a time, and none behind the end
version: 1
name: "seed 14287: no member fails"
seed: "14287"
cluster:
  {
    election-least: 500ms,
    election: 765ms,
    snapshots: { every-bytes: 100, horizon: 7650ms, tail: 64, window: 2, patience: 382.5ms, partial: 765ms },
  }
network: { delay-least: 3.3ms, delay: 83.33ms, close-noticed: 0 }
disk: { store: memory, segment: 4000, cache: 50000, sync: 5ms }
workload: { clients: 1, every: 2ms, reads: 0, timeout: 1530ms }
for: 15300ms
acknowledged: 31
steps:
  - { at: 97ms, fault: network, target: broker-1<->broker-3, reset: true }
  - { at: 2685ms, fault: pause, target: broker-2, for: 3629ms }
  - { at: 6246ms, fault: stop, target: broker-2, for: 1ms }
ending: { core: [broker-1, broker-2, broker-3], others: [well, well, well] }
