# yaml-language-server: $schema=../schema.json
# Each script and each disk has its own alert. A short problem, an old count of errors and a pool with room raise none.
name: scripts fail, a disk dies, and a thin pool fills up
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 10s }
for: 7m30s
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "script_problem{script=mail,level=critical}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "script_problem{script=updates,level=warning}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "script_problem{script=ups,level=critical}", value: 0 }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-1",
      metric: "smartctl_device_problem{model_name=HD1,serial_number=A1}",
      value: 1,
    }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-1",
      metric: "smartctl_device_problem{model_name=HD1,serial_number=A2}",
      value: 0,
    }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-1",
      metric: "smartctl_device_errors{device=sdb,kind=pending}",
      value: 8,
    }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-1",
      metric: "lvm_thin_pool_used_ratio{pool=pve/data,part=data}",
      value: 0.95,
    }
  - {
      at: 1s,
      fault: metric,
      target: "agent:host-1",
      metric: "lvm_thin_pool_used_ratio{pool=pve/data,part=metadata}",
      value: 0.8,
    }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "disks_problem", value: 1 }
  - { at: 1s, for: 5m, fault: metric, target: "agent:host-2", metric: "disks_problem", value: 1 }
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "script_problem_reason{script=mail,reason=QUEUE CRITICAL}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "script_problem_reason{script=updates,reason=7 updates wait}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "smartctl_device_problem_reason{model_name=HD1,serial_number=A1,reason=sda fails its own assessment}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "disks_problem_reason{reason=sdc cannot be read}"
    value: 1
expect:
  - { alert-once: script-critical }
  - { alert-once: script-warning }
  - { alert-once: disk-failing }
  - { alert-once: thin-pool-full }
  - { alert-once: disks-not-read }
