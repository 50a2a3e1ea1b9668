# yaml-language-server: $schema=../schema.json
# The query of a rule is valid, but cannot be evaluated: one side has two series for one match. Its own alerts can never begin.
name: a rule fails
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1 }
rules:
  ratio:
    promql: 'label_replace(vector(1), "a", "1", "", "") / on () (label_replace(vector(1), "a", "1", "", "") or label_replace(vector(1), "a", "2", "", ""))'
    threshold: 5
for: 90s
expect:
  - { alert-once: rule-failing }
