# yaml-language-server: $schema=../schema.json
# What refuses work now is told within a minute. What is only near a limit waits, and a unit that SIGTERM has ended is quiet.
name: units and programs crash, hang and fill up
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 2, metrics: 1, every: 1s }
for: 55s
steps:
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.name=shop.service,systemd.unit.problem=restarting}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.name=repaired.service,systemd.unit.problem=restarting}"
    value: 0
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.name=db.service,systemd.unit.problem=stuck}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.name=mail.service,systemd.unit.problem=crashed}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.name=queue.service,systemd.unit.problem=exited}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.name=api.service,systemd.unit.problem=errors}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.problem{systemd.unit.dependency=a.mount,systemd.unit.name=blog.service,systemd.unit.problem=blocked}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.failed"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.state{systemd.unit.name=java.service}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.terminated{systemd.unit.name=java.service}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "systemd.unit.memory.utilization{systemd.unit.name=cache.service}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "process.limit.utilization{process.executable.name=a,process.limit.name=RLIMIT_NOFILE}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "process.limit.utilization{process.executable.name=near,process.limit.name=RLIMIT_NOFILE}"
    value: 0.93
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "process.limit.utilization{process.executable.name=b,process.limit.name=pids.max}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "process.stuck{process.executable.name=c,process.state=stopped}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "process.stuck{process.executable.name=d,process.state=blocked}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.limit.utilization{system.limit.name=kernel.pid_max}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.limit.utilization{system.limit.name=net.ipv4.ip_local_port_range}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.limit.utilization{system.limit.name=net.ipv4.tcp_mem}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.utilization{system.filesystem.mountpoint=/full}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.utilization{system.filesystem.mountpoint=/near}"
    value: 0.97
  - at: 1s
    fault: metric
    target: "agent:host-1"
    metric: "system.filesystem.inodes.utilization{system.filesystem.mountpoint=/mail}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-2"
    metric: "system.network.listen.wait{port=8080}"
    value: 25
  - at: 1s
    fault: metric
    target: "agent:host-2"
    metric: "system.network.listen.gone{port=3000}"
    value: 1
  - at: 1s
    fault: metric
    target: "agent:host-2"
    metric: "tls.certificate.expiry{site=shop.example.com}"
    value: 2
  - at: 1s
    fault: metric
    target: "agent:host-2"
    metric: "tls.certificate.expiry{site=blog.example.com}"
    value: 1
expect:
  - { alert-once: unit-restarting }
  - { alert-once: unit-stuck }
  - { alert-once: unit-crashed }
  - { alert-once: unit-exited }
  - { alert-once: unit-logs-errors }
  - { alert-once: unit-not-started }
  - { alert-once: unit-memory-full }
  - { alert-once: program-files-full }
  - { alert-once: program-tasks-full }
  - { alert-once: program-stopped }
  - { alert-once: program-hangs }
  - { alert-once: port-not-accepting }
  - { alert-once: host-tasks-full }
  - { alert-once: local-ports-full }
  - { alert-once: kernel-table-full }
  - { alert-once: disk-full }
  - { alert-once: inodes-full }
  - { alert-once: listener-gone }
  - { alert-once: served-certificate-expires }
  - { alert-once: served-certificate-expired }
  - only-alerts:
      - listener-gone
      - served-certificate-expires
      - served-certificate-expired
      - unit-restarting
      - unit-stuck
      - unit-crashed
      - unit-exited
      - unit-logs-errors
      - unit-not-started
      - unit-memory-full
      - program-files-full
      - program-tasks-full
      - program-stopped
      - program-hangs
      - port-not-accepting
      - host-tasks-full
      - local-ports-full
      - kernel-table-full
      - disk-full
      - inodes-full
