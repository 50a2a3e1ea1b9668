# yaml-language-server: $schema=schema.json
# One of the remaining brokers freezes in the middle of an election. The step waits for that moment instead of a time.
name: a broker freezes during an election
for: 20s
steps:
  - { at: 5s, fault: crash, target: leader, for: 4s }
  - {
      when: { machine: "broker-*/raft/control", state: candidate },
      fault: pause,
      target: random,
      for: 2s,
      required: true,
    }
expect:
  - { nothing-lost: true }
  - { one-leader-per-term: true }
