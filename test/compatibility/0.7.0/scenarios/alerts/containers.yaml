# yaml-language-server: $schema=../schema.json
# Each container has its own alert. A problem that is over raises none.
name: containers crash, hang and fill up
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 10s }
for: 16m
steps:
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=shop,container.problem=failed}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=blog,container.problem=failed}"
    value: 0
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=worker,container.problem=restarting}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=api,container.problem=unhealthy}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=db,container.problem=paused}"
    value: 1
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "container.pids.utilization{container.name=ci}", value: 1 }
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.memory.utilization{container.name=search}"
    value: 0.98
  - { at: 1s, fault: metric, target: "agent:host-2", metric: "container.engine.ok{container.runtime=docker}", value: 0 }
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=mail,container.problem=lacking}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "container.problem{container.name=chat.1,container.problem=unreplaced}"
    value: 1
expect:
  - { alert-once: swarm-task-down }
  - { alert-once: swarm-service-down }
  - { alert-once: container-failed }
  - { alert-once: container-restarting }
  - { alert-once: container-unhealthy }
  - { alert-once: container-paused }
  - { alert-once: container-pids-full }
  - { alert-once: container-memory-full }
  - { alert-once: container-engine-down }
