# After a restart, a configuration entry of which only a copy was left was not found, and the member used the previous configuration. It
# broke this rule:
#   commit on a durable quorum
version: 1
name: "seed 1396: commit on a durable quorum"
seed: "1396"
cluster: { brokers: 5, groups: 2, election: 384ms, drift-ppm: 30000 }
network: { delay-least: 1.32ms, queue: 20 }
disk: { segment: 4000, cache: 1000 }
workload: { reads: 0, timeout: 1152ms, bytes: 16 }
for: 7680ms
acknowledged: 250
steps:
  - { at: 313ms, fault: membership, kind: set, target: [broker-1, broker-2, broker-4, broker-5] }
  - { at: 2247ms, fault: partition, groups: [[broker-1, broker-3, broker-4], [broker-2, broker-5]], for: 90ms }
  - { at: 2328ms, fault: crash, target: broker-2, for: 5ms }
ending: { core: [broker-3, broker-4, broker-1, broker-5, broker-2], others: [well, well, well, well, well] }
