# yaml-language-server: $schema=../schema.json
# The only broker has lost two history files, so nobody can send it copies.
name: history files are lost
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 20s }
simulation: { lost-files: 2 }
for: 6m
expect:
  - { alert-once: history-missing }
