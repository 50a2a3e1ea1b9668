// The metrics of an agent: names, units and kinds as in OpenTelemetry's semantic conventions for systems, hardware and containers
// (https://opentelemetry.io/docs/specs/semconv/system/), and the digits worth keeping. Some, such as `system.cpu.core.utilization`, are not
// in these conventions.
//
// `system.cpu.utilization`, `system.memory.utilization` and `system.paging.utilization` stand for the whole host, without
// labels, so that one number per host can be compared across a fleet; the series with labels have the details.
//
// Stacked devices, such as a bond and its ports, see the same bytes. `system.network.host.io` and `system.disk.host.io` count each byte
// once. They are metrics of their own, so that a sum over the devices does not include them. Their names cannot have the word `total`:
// PromQL would move it to the end, and give them the names of the devices' metrics.
import type { Decimals } from '../../base/text/decimals.ts';
import type { SeriesKind } from './frame.ts';

export interface MetricDefinition {
  readonly unit: string;
  readonly kind: SeriesKind;
  readonly decimals: Decimals;
}

const gauge = (unit: string, decimals: Decimals): MetricDefinition => ({ unit, kind: 'gauge', decimals });
const counter = (unit: string, decimals: Decimals = 0): MetricDefinition => ({ unit, kind: 'counter', decimals });
/** 1 or 0. With the unit `1`, PromQL would call it a ratio. */
const flag = gauge('', 0);

/** The comments become docs/reference/metrics.md. */
export const hostMetrics = {
  /** The busy share of all CPUs. */
  'system.cpu.utilization': gauge('1', 4),
  /** The busy share of one CPU. Label: `cpu.logical_number`. */
  'system.cpu.core.utilization': gauge('1', 3),
  /** The time of all CPUs. Label: `cpu.mode` (`user` `nice` `system` `idle` `iowait` `interrupt` `softirq` `steal`). */
  'system.cpu.time': counter('s', 2),
  /** The number of CPUs. */
  'system.cpu.logical.count': gauge('{cpu}', 0),
  /** The load average over one minute. */
  'system.cpu.load_average.1m': gauge('1', 2),
  /** The load average over five minutes. */
  'system.cpu.load_average.5m': gauge('1', 2),
  /** The load average over 15 minutes. */
  'system.cpu.load_average.15m': gauge('1', 2),
  /** The share of memory that is not available. */
  'system.memory.utilization': gauge('1', 4),
  /** Memory by its use. Label: `system.memory.state` (`used` `buffers` `cached` `free`). */
  'system.memory.usage': gauge('By', 0),
  /** All memory. */
  'system.memory.limit': gauge('By', 0),
  /** The memory that programs can get without swapping. */
  'system.memory.linux.available': gauge('By', 0),
  /** The size of ZFS's cache. */
  'system.memory.zfs.arc': gauge('By', 0),
  /** Processes that the kernel ended for lack of memory. */
  'system.memory.oom_kills': counter('{process}'),
  /** Swap space. Label: `system.paging.state` (`used` `free`). */
  'system.paging.usage': gauge('By', 0),
  /** The used share of swap space. */
  'system.paging.utilization': gauge('1', 4),
  /** Pages read from and written to swap. Label: `system.paging.direction` (`in` `out`). */
  'system.paging.operations': counter('{operation}'),
  /** Page faults. Label: `system.paging.fault.type` (`major` `minor`). */
  'system.paging.faults': counter('{fault}'),
  /**
   * The time in which some or all tasks waited for a resource. Labels: `system.pressure.resource` (`cpu` `memory` `io`),
   * `system.pressure.kind` (`some` `full`).
   */
  'system.pressure.time': counter('s', 3),
  /**
   * The space of a file system. Labels as for `system.filesystem.utilization`, and `system.filesystem.state` (`used` `free` `reserved`).
   */
  'system.filesystem.usage': gauge('By', 0),
  /** The used share of a file system. Labels: `system.device`, `system.filesystem.mountpoint`, `system.filesystem.type`. */
  'system.filesystem.utilization': gauge('1', 4),
  /** The size of a file system. Labels as for `system.filesystem.utilization`. */
  'system.filesystem.limit': gauge('By', 0),
  /**
   * Inodes, if the file system has a fixed number of them. Labels as for `system.filesystem.utilization`, and `system.filesystem.state`
   * (`used` `free`).
   */
  'system.filesystem.inodes.usage': gauge('{inode}', 0),
  /** The used share of inodes. Labels as for `system.filesystem.utilization`. */
  'system.filesystem.inodes.utilization': gauge('1', 4),
  /** 1 if a file system is read-only. Labels as for `system.filesystem.utilization`. */
  'system.filesystem.readonly': flag,
  /** 1 if a file system on a disk refuses writes, though it was mounted for them. Labels as for `system.filesystem.utilization`. */
  'system.filesystem.forced_readonly': flag,
  /** 1 if an ext4 has had an error since the boot, and still takes writes. Only for one that has ever had an error. Labels as for `system.filesystem.utilization`. */
  'system.filesystem.damaged': flag,
  /** 1 if a file system hangs or answers with an error. Its space is then unknown. Labels as for `system.filesystem.utilization`. */
  'system.filesystem.unreadable': flag,
  /** The bytes of a disk. Labels: `system.device`, `disk.io.direction` (`read` `write`). */
  'system.disk.io': counter('By'),
  /** Reads and writes. Labels as for `system.disk.io`. */
  'system.disk.operations': counter('{operation}'),
  /** The time in which a disk was busy. Label: `system.device`. */
  'system.disk.io_time': counter('s', 2),
  /** Divided by the operations, this is their latency. Labels as for `system.disk.io`. */
  'system.disk.operation_time': counter('s', 3),
  /** Its rate is the length of a disk's queue. Label: `system.device`. */
  'system.disk.weighted_io_time': counter('s', 3),
  /** The bytes of all disks, each counted once. Label: `disk.io.direction`. */
  'system.disk.host.io': counter('By'),
  /** The disks of a software RAID. Labels: `system.device`, `system.raid.disk.state` (`active` `failed` `spare` `missing`). */
  'system.raid.disks': gauge('{disk}', 0),
  /** 1 unless the array is being rebuilt or checked. Label: `system.device`. */
  'system.raid.sync.progress': gauge('1', 3),
  /** The bytes of an interface. Labels: `network.interface.name`, `network.io.direction` (`receive` `transmit`). */
  'system.network.io': counter('By'),
  /** Packets. Labels as for `system.network.io`. */
  'system.network.packet.count': counter('{packet}'),
  /** Dropped packets. Labels as for `system.network.io`. */
  'system.network.packet.dropped': counter('{packet}'),
  /** Errors of an interface. Labels as for `system.network.io`. */
  'system.network.errors': counter('{error}'),
  /** The bytes of all interfaces, each counted once. Label: `network.io.direction`. */
  'system.network.host.io': counter('By'),
  /** The ports of a bond. Labels: `network.interface.name`, `system.network.bond.port.state` (`up` `down`). */
  'system.network.bond.ports': gauge('{port}', 0),
  /** Connections. Labels: `network.connection.state` (`established` `time_wait`), `network.transport` (`tcp`). */
  'system.network.connection.count': gauge('{connection}', 0),
  /** TCP segments. Label: `network.io.direction`. */
  'system.network.tcp.segments': counter('{segment}'),
  /** TCP segments that were sent again. */
  'system.network.tcp.retransmits': counter('{segment}'),
  /** Entries in the table of tracked connections. */
  'system.network.conntrack.count': gauge('{entry}', 0),
  /** The size of the table of tracked connections. */
  'system.network.conntrack.max': gauge('{entry}', 0),
  /** The used share of the table of tracked connections. */
  'system.network.conntrack.utilization': gauge('1', 4),
  /** Open files of the whole host. */
  'system.file_handle.count': gauge('{handle}', 0),
  /** The kernel's limit on open files. */
  'system.file_handle.limit': gauge('{handle}', 0),
  /** The used share of the limit on open files. */
  'system.file_handle.utilization': gauge('1', 4),
  /** Processes. Label: `process.state` (`running` `blocked` `sleeping`). */
  'system.process.count': gauge('{process}', 0),
  /** Processes and threads that were started. */
  'system.process.created': counter('{process}'),
  /** The time since the boot. */
  'system.uptime': gauge('s', 0),
  /** 1 if NTP or PTP keeps the clock right. */
  'system.clock.synchronized': flag,
  /** The number of units that have failed. */
  'systemd.unit.failed': gauge('{unit}', 0),
  /**
   * 1 for each unit that has failed. After a repair it is 0 for ten minutes. Labels: `systemd.unit.name`, `systemd.unit.active_state`
   * (`failed`).
   */
  'systemd.unit.state': flag,
  /**
   * 1 for the way in which a job has failed: a oneshot unit, or one that a timer starts. It has the labels of `systemd.unit.state`, an id in
   * `part`, and `what`, such as `exit code 1`.
   */
  'systemd.unit.state.part': flag,
  /** 1 if such a unit has answered `systemctl stop` with an error, or has ended with status 143, as Java does. Label: `systemd.unit.name`. */
  'systemd.unit.terminated': flag,
  /** 1 for the way in which a unit has lately failed. Labels: `systemd.unit.name`, and `reason`, such as `exit code 1`. */
  'systemd.unit.failure': flag,
  /**
   * 1 while a unit has a problem, and then 0 for ten minutes. Labels: `systemd.unit.name`, `systemd.unit.problem` (`restarting` `stuck`
   * `crashed` `exited` `errors` `blocked` `retried`), and with `blocked`, `systemd.unit.dependency`.
   */
  'systemd.unit.problem': flag,
  /** The automatic restarts of a unit that has had some lately. Label: `systemd.unit.name`. */
  'systemd.unit.restarts': counter('{restart}'),
  /** With `--journal` or `--count-logs`: the error lines of a service that has had one within an hour. Label: `systemd.unit.name`. */
  'systemd.unit.log.errors': counter('{line}'),
  /** 1 while a unit or a container keeps logging a new kind of failure. Label: `systemd.unit.name` or `container.name`. */
  'log.failing': flag,
  /** The lines a minute of each such kind. Further labels: `part`, `what`. */
  'log.failing.part': gauge('', 1),
  /** With `--log-patterns`: the lines that match a pattern. Label: `log.pattern`. */
  'log.matches': counter('{line}'),
  /** With `--log-patterns`: 0 while the agent cannot read or count all lines. */
  'log.patterns.ok': flag,
  /** With `--count-logs`: 0 while a log cannot be read, or the process that reads them has stopped. */
  'log.counts.ok': flag,
  /** With `--count-logs`: 1 while that process has stopped, hangs or keeps crashing. Label, if it is installed: `systemd.unit.name`. */
  'log.counts.stopped': flag,
  /** With `--count-logs`: the lines that were read. */
  'log.lines.read': counter('{line}'),
  /** With `--count-logs`: an estimate of the lines that were left out, because a flood was sampled. */
  'log.lines.skipped': counter('{line}'),
  /** The used share of MemoryHigh or MemoryMax, without the cache of files. Only near the limit. Label: `systemd.unit.name`. */
  'systemd.unit.memory.utilization': gauge('1', 3),
  /**
   * The used share of a program's limit. Only near it, and 0 far below. Labels: `process.limit.name` (`RLIMIT_NOFILE` `RLIMIT_NPROC` `pids.max`),
   * `process.executable.name`, and `systemd.unit.name` or `container.name` if there is one.
   */
  'process.limit.utilization': gauge('1', 3),
  /** 1 while a process of a program stands still. Labels: `process.state` (`stopped` `blocked`), and the program as above. */
  'process.stuck': flag,
  /** The time for which a connection has waited to be accepted. Only from 10 s on. Labels: `port`, and the program as above if it is known. */
  'system.network.listen.wait': gauge('s', 0),
  /** With `--connections`: 1 while a listener is gone, and connections fail. Labels as above, and `network.scope` for a port in a container. */
  'system.network.listen.gone': flag,
  /** With `--certificates`: 1 if a served certificate expires soon, and 2 if it has expired. Labels: `site`, `until`, `port`, and its server. */
  'tls.certificate.expiry': gauge('{level}', 0),
  /** With `--connections`: the TCP sockets that the last scan found. */
  'vedette.agent.sockets': gauge('{socket}', 0),
  /**
   * With `--connections`: the connections that a program has opened to a peer. Labels: `network.peer.address`, `network.peer.port`, and one of
   * `systemd.unit`, `container.name`, `process.executable.name` and `user.name` if it is known. `network.peer.container` names a container of this host.
   */
  'system.network.peer.connections': gauge('{connection}', 0),
  /** Those of them that have waited for a second or longer. Further label: `network.wait.reason` (`answer` `greeting` `delivery`). */
  'system.network.peer.waiting': gauge('{connection}', 0),
  /** The clients that have waited that long at a port of this host. Labels: `port`, its program, and `network.wait.reason` (`answer` `unread`). */
  'system.network.port.waiting': gauge('{connection}', 0),
  /** The used share of a limit of the kernel. Only near it. Label: `system.limit.name`, such as `kernel.pid_max`. */
  'system.limit.utilization': gauge('1', 3),
  /**
   * The state of a software RAID or a ZFS pool. Labels: `hw.id` (such as `md0` or `zfs/tank`), `hw.type` (`logical_disk`), `hw.state`
   * (`ok` `degraded` `failed`).
   */
  'hw.status': flag,
  /** 1 if an interface has a link. Label: `network.interface.name`. */
  'hw.network.up': flag,
  /** The value of a sensor. Label: `hw.id` (chip and sensor, such as `coretemp/Package id 0`). */
  'hw.temperature': gauge('Cel', 1),
  /** The number of CPUs that a container keeps busy. Label: `container.name`. */
  'container.cpu.usage': gauge('{cpu}', 3),
  /** A container's memory without the files that can be dropped from it, as `docker stats` shows it. Label: `container.name`. */
  'container.memory.usage': gauge('By', 0),
  /** Replaces `container.memory.usage` while the agent scrapes cAdvisor's series of that name from its own host. Label: `container.name`. */
  'container.memory.in_use': gauge('By', 0),
  /** The used share of a container's memory limit, without the cache of files. Only with a limit, and not in a pod. Label: `container.name`. */
  'container.memory.utilization': gauge('1', 3),
  /** The used share of its limit on processes and threads; 1 if the kernel has just refused one. Only with a limit, and not in a pod. Label: `container.name`. */
  'container.pids.utilization': gauge('1', 3),
  /**
   * 1 for each container of Docker or Podman. Labels: `container.name`, `container.image.name`, `container.state` (`created` `running`
   * `paused` `restarting` `exited`), and if it has them, `container.health` (`starting` `healthy` `unhealthy`) and `container.project`.
   */
  'container.info': flag,
  /** The restarts by its restart policy, as the engine counts them. Label: `container.name`. */
  'container.restarts': gauge('{restart}', 0),
  /** The exit code of a container that does not run. Label: `container.name`. */
  'container.exit_code': gauge('', 0),
  /**
   * 1 while a container has a problem, and then 0 for five minutes. Labels: `container.name`, `container.problem` (`failed` `restarting`
   * `unhealthy` `paused`, Swarm's `lacking` `unreplaced`), and perhaps `container.project`, `container.ports`, `container.swarm.node`,
   * `container.swarm.service`, `systemd.unit.name` and `reason`.
   */
  'container.problem': flag,
  /** 1 for each node of a Swarm whose tasks this manager sees. Label: `container.swarm.node`. */
  'container.swarm.watched': flag,
  /** 1 if Docker or Podman answers, or has been stopped on purpose. Label: `container.runtime` (`docker` `podman`). */
  'container.engine.ok': flag,
  /** The bytes of the busiest containers, counted from their first report. Labels: `disk.io.direction`, and those of the container in `process.cpu.usage`. */
  'container.disk.io': counter('By'),
  /** The bytes of the busiest units, counted from their first report. Labels: `systemd.unit`, `disk.io.direction`. */
  'systemd.unit.disk.io': counter('By'),
  /**
   * The CPUs of each of the busiest programs, and of `other`. Labels: `process.executable.name`, and `systemd.unit` or `container.name` if
   * there is one. In a pod, also `k8s.namespace.name` and `k8s.workload.name`.
   */
  'process.cpu.usage': gauge('{cpu}', 3),
  /** The memory of the same programs. Labels as for `process.cpu.usage`. */
  'process.memory.usage': gauge('By', 0),
  /** The time since the agent started. */
  'vedette.agent.uptime': gauge('s', 0),
  /** Series that the agent leaves out of its rows. Its log says why. */
  'vedette.agent.series.omitted': gauge('{series}', 0),
  /** 1 while the agent drops samples, and for five minutes after a queue has lost some. Label: `reason`. It exists only around a loss. */
  'vedette.agent.dropping': flag,
  /** The requests in a site's access log. Labels: `site`, and `systemd.unit.name` or `container.name` if there is one. */
  'site.requests': counter('{request}'),
  /** The requests that got a 5xx, or were refused on a route that has worked. */
  'site.errors': counter('{request}'),
  /** The mean time of the last successful requests, without long polls and WebSockets. Only if the log has durations. */
  'site.duration': gauge('s', 4),
  /** 1 while only a part of the log is read, so that the counts are estimates. */
  'site.sampled': flag,
  /** The share of requests that suffer, while it is far above the usual one. Then 0 for ten minutes. It is 1 if the log has only errors. Further label: `site.problem` (`failing` `refused` `slow`). */
  'site.problem': gauge('1', 2),
  /** 1 for the current text of such a problem. Further labels: `reason`, and `value=unknown` if the log has only errors. */
  'site.problem.reason': flag,
  /** The time since the first bad request of such a problem. */
  'site.problem.age': gauge('s', 0),
  /** The time since its last bad request. */
  'site.problem.calm': gauge('s', 0),
  /** The level of each path of such a problem: the odds that it fails, or its seconds. Further labels: `part`, `what`. */
  'site.problem.part': gauge('', 2),
  /** With `--run-checks`: the result of each run of a check. Label: `check`. */
  'check.up': flag,
  /** The time of a run, also of a failed one. Label: `check`. */
  'check.duration': gauge('s', 4),
  /** Labels: `check`, and `phase`: `dns`, `connect`, `tls`, `wait` or `transfer`. */
  'check.phase.duration': gauge('s', 4),
  /** The time until the certificate expires, also an invalid one. Label: `check`. */
  'check.certificate.remaining': gauge('s', 0),
  /** The result of the agents' vote. The brokers store it, and it belongs to no host. Label: `check`. */
  'check.available': flag,
} as const satisfies Record<string, MetricDefinition>;

export type HostMetric = keyof typeof hostMetrics;
