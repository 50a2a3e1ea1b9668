# Found by seed 26844. A late response made the leader doubt a member that it had already vouched for, and the entry that would have ended the
# doubt was compacted. The member installed the snapshot, but the leader waited for a higher index and sent the snapshot again, for ever.
version: 1
name: a doubt that came late, of a member that a snapshot brought up
seed: "26844"
cluster:
  {
    groups: 2,
    election-least: 200ms,
    election: 389ms,
    closed-connection-hint: false,
    snapshots: { every-bytes: 100, horizon: 3890ms, tail: 64, window: 1, patience: 194.5ms, partial: 3890ms },
  }
network:
  { loss: 0.2984, delay-least: 1.72ms, delay: 10ms, straggle: 0.0105, ordered: false, queue: 4, close-noticed: 0.5 }
disk: { cache: 50000 }
workload: { every: 50ms, reads: 0.5, timeout: 778ms, bytes: 4000, burst: 40 }
for: 7780ms
acknowledged: 250
steps:
  - { at: 1047ms, fault: wipe, target: broker-1, for: 82ms }
  - { at: 3778ms, fault: wipe, target: broker-3, for: 64ms }
  - { at: 4605ms, fault: stop, target: shard:0/leader, for: 11ms }
ending: { core: [broker-3, broker-1, broker-2], others: [well, well, well] }
