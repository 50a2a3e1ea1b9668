# yaml-language-server: $schema=schema.json
# Three agents share 30 targets. One dies, and the others take over within two intervals and ten seconds. It returns, and gets its share
# again. Later a second one dies together with the leader. No series ends, and no receiver hears of a target.
name: an agent dies, and its group takes over its targets
cluster: { brokers: 3, shards: 1 }
workload: { hosts: 3, metrics: 1, scraped: 30, every: 2s }
receivers:
  team: {}
for: 65s
steps:
  - { at: 8s, fault: crash, target: "agent:host-1", for: 20s }
  - { at: 40s, fault: crash, target: "agent:host-2", for: 20s }
  - { at: 40s, fault: crash, target: leader, for: 10s }
expect:
  - { scraped-within: 14s, twice: 0.1 }
  - { only-alerts: [host-offline, broker-down] }
