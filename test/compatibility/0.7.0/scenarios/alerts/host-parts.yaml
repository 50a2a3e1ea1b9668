# yaml-language-server: $schema=../schema.json
# Each disk, array and unit has its own alert, which names it. A read-only mount is not full, and a host that names its failed units is not
# reported for their number as well.
name: parts of hosts fill up and fail
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 10s }
for: 110s
steps:
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.utilization{system.filesystem.mountpoint=/data}"
    value: 0.97
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.usage{system.filesystem.mountpoint=/data,system.filesystem.state=free}"
    value: 3221225472
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.inodes.utilization{system.filesystem.mountpoint=/var}"
    value: 0.99
  - at: 1s
    fault: metric
    target: "agent:host-2"
    metric: "system.filesystem.utilization{system.filesystem.mountpoint=/image}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-2"
    metric: "system.filesystem.readonly{system.filesystem.mountpoint=/image}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.forced_readonly{system.filesystem.mountpoint=/home}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.damaged{system.filesystem.mountpoint=/srv}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.unreadable{system.filesystem.mountpoint=/nas}"
    value: 1
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "hw.status{hw.id=md0,hw.state=degraded}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "hw.status{hw.id=md1,hw.state=ok}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "hw.status{hw.id=zfs/tank,hw.state=failed}", value: 1 }
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.raid.disks{system.device=md0,system.raid.disk.state=failed}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.network.bond.ports{network.interface.name=bond0,system.network.bond.port.state=down}"
    value: 1
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "system.network.conntrack.utilization", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "system.file_handle.utilization", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "node_textfile_scrape_error", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "vedette_scrape_config_error{error=unreadable}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "vedette.agent.dropping{reason=full}", value: 1 }
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "systemd.unit.failed", value: 1 }
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.state{systemd.unit.name=nginx.service}"
    value: 1
  - { at: 1s, fault: metric, target: "agent:host-1", metric: "system.memory.oom_kills", value: 0, to: 3, for: 100s }
expect:
  - { alert-once: disk-full }
  - { alert-once: inodes-full }
  - { alert-once: disk-read-only }
  - { alert-once: disk-damaged }
  - { alert-once: disk-unreadable }
  - { alert-once: raid-degraded }
  - { alert-once: raid-disk-failed }
  - { alert-once: zfs-pool-degraded }
  - { alert-once: bond-degraded }
  - { alert-once: conntrack-full }
  - { alert-once: file-handles-full }
  - { alert-once: textfile-failing }
  - { alert-once: scrape-config-failing }
  - { alert-once: samples-dropped }
  - { alert-once: unit-failed }
  - { alert-once: oom-kill }
