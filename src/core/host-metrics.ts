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
import type { Decimals } from './decimals.ts';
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

export const hostMetrics = {
  'system.cpu.utilization': gauge('1', 4),
  'system.cpu.core.utilization': gauge('1', 3),
  'system.cpu.time': counter('s', 2),
  'system.cpu.logical.count': gauge('{cpu}', 0),
  'system.cpu.load_average.1m': gauge('1', 2),
  'system.cpu.load_average.5m': gauge('1', 2),
  'system.cpu.load_average.15m': gauge('1', 2),
  'system.memory.utilization': gauge('1', 4),
  'system.memory.usage': gauge('By', 0),
  'system.memory.limit': gauge('By', 0),
  'system.memory.linux.available': gauge('By', 0),
  'system.memory.zfs.arc': gauge('By', 0),
  'system.memory.oom_kills': counter('{process}'),
  'system.paging.usage': gauge('By', 0),
  'system.paging.utilization': gauge('1', 4),
  'system.paging.operations': counter('{operation}'),
  'system.paging.faults': counter('{fault}'),
  'system.pressure.time': counter('s', 3),
  'system.filesystem.usage': gauge('By', 0),
  'system.filesystem.utilization': gauge('1', 4),
  'system.filesystem.limit': gauge('By', 0),
  'system.filesystem.inodes.usage': gauge('{inode}', 0),
  'system.filesystem.inodes.utilization': gauge('1', 4),
  'system.filesystem.readonly': flag,
  'system.filesystem.forced_readonly': flag,
  'system.filesystem.unreadable': flag,
  'system.disk.io': counter('By'),
  'system.disk.operations': counter('{operation}'),
  'system.disk.io_time': counter('s', 2),
  'system.disk.operation_time': counter('s', 3),
  'system.disk.weighted_io_time': counter('s', 3),
  'system.disk.host.io': counter('By'),
  'system.raid.disks': gauge('{disk}', 0),
  'system.raid.sync.progress': gauge('1', 3),
  'system.network.io': counter('By'),
  'system.network.packet.count': counter('{packet}'),
  'system.network.packet.dropped': counter('{packet}'),
  'system.network.errors': counter('{error}'),
  'system.network.host.io': counter('By'),
  'system.network.bond.ports': gauge('{port}', 0),
  'system.network.connection.count': gauge('{connection}', 0),
  'system.network.tcp.segments': counter('{segment}'),
  'system.network.tcp.retransmits': counter('{segment}'),
  'system.network.conntrack.count': gauge('{entry}', 0),
  'system.network.conntrack.max': gauge('{entry}', 0),
  'system.network.conntrack.utilization': gauge('1', 4),
  'system.file_handle.count': gauge('{handle}', 0),
  'system.file_handle.limit': gauge('{handle}', 0),
  'system.file_handle.utilization': gauge('1', 4),
  'system.process.count': gauge('{process}', 0),
  'system.process.created': counter('{process}'),
  'system.uptime': gauge('s', 0),
  'system.clock.synchronized': flag,
  'systemd.unit.failed': gauge('{unit}', 0),
  'systemd.unit.state': flag,
  'hw.status': flag,
  'hw.network.up': flag,
  'hw.temperature': gauge('Cel', 1),
  'container.cpu.usage': gauge('{cpu}', 3),
  'container.memory.usage': gauge('By', 0),
  'container.disk.io': counter('By'),
  'systemd.unit.disk.io': counter('By'),
  'process.cpu.usage': gauge('{cpu}', 3),
  'process.memory.usage': gauge('By', 0),
  'vedette.agent.series.omitted': gauge('{series}', 0),
} as const satisfies Record<string, MetricDefinition>;

export type HostMetric = keyof typeof hostMetrics;
