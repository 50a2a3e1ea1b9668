# yaml-language-server: $schema=../schema.json
# These alerts wait for a quarter of an hour, or need an hour of data, so this scenario is long.
name: a host is under strain for long
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 20s }
for: 72m
steps:
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.inodes.utilization{system.filesystem.mountpoint=/var}"
    value: 0.5
    to: 0.7
    for: 71m
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.disk.weighted_io_time{system.device=sda}"
    value: 0
    to: 24000
    for: 20m
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.paging.faults{system.paging.fault.type=major}"
    value: 0
    to: 1200000
    for: 20m
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.network.errors{network.interface.name=eth0,network.io.direction=receive}"
    value: 0
    to: 6000
    for: 20m
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "system.clock.synchronized", value: 0 }
expect:
  - { alert-once: inodes-full-soon }
  - { alert-once: disk-saturated }
  - { alert-once: major-faults }
  - { alert-once: network-errors }
  - { alert-once: clock-not-synchronized }
