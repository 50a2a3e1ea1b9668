// The charts below the main ones: every further metric of an agent (docs/protocol.md), with a plain title and unit.
import {
  byteRateScale,
  byteScale,
  countScale,
  decimal,
  shareScale,
  type ValueScale,
} from '../../charts/value-scale.ts';
import { shortNumber } from '../../parts/format.ts';
import type { Column } from '../../store/host-rows.ts';
import type { Series } from '../../stream/rows.ts';
import type { WriteQuery } from './host-queries.ts';
import { mean, type NameOf } from './metric-lines.ts';
import type { StepFunction } from './past.ts';

export interface DetailChart {
  readonly title: string;
  /** The chart is shown if the host has the first one, and a rule for the chart watches it. */
  readonly metrics: readonly [string, ...string[]];
  readonly fn: StepFunction;
  readonly scale: ValueScale;
  readonly top?: number;
  readonly nameOf: NameOf;
  /** Computes the columns to draw. Then no rule can be made from the chart. */
  readonly compute?: (columns: readonly Column[]) => readonly Column[];
  /** The query that draws the same in Explore, unless that is `fn` of the first metric. */
  readonly query?: (write: WriteQuery) => string;
  /** Chooses the lines if there are too many. By default, the highest values win. */
  readonly weightOf?: (column: Column) => number;
  /** The metric with the limit of the values, for the title. */
  readonly limit?: string;
}

const withUnit = (unit: string, factor = 1, least = 1): ValueScale => ({
  format: (value) => (value === null || value === undefined ? '–' : `${shortNumber(value * factor)}${unit}`),
  roundUp: decimal,
  least,
});
/** The clocks of the kernel and of the agent differ a little, so a rate can exceed 100 %. */
const shareOfTime: ValueScale = { ...shareScale, roundUp: (value) => Math.min(1, decimal(value)) };
const perSecond = withUnit('/s');
const milliseconds = withUnit(' ms', 1000, 0.001);
const yesOrNo: ValueScale = {
  format: (value) => (value === null || value === undefined ? '–' : value === 0 ? 'no' : value === 1 ? 'yes' : ''),
  roundUp: () => 1,
  least: 1,
};

const WORDS = new Map(
  Object.entries({ receive: 'in', transmit: 'out', time_wait: 'closing', io: 'disks', cpu: 'CPU' }),
);
/** Names a line by the values of these labels. */
const by =
  (...names: string[]): NameOf =>
  ({ labels }) =>
    names.map((name) => WORDS.get(labels[name] ?? '') ?? labels[name] ?? '').join(' ');
const called = (name: string) => () => name;
const DISK = 'system.device';
const INTERFACE = 'network.interface.name';
const ofDisk = by(DISK, 'disk.io.direction');
const ofInterface = by(INTERFACE, 'network.io.direction');

const where = (label: string, isWanted: (value: string) => boolean) => (columns: readonly Column[]) =>
  columns.filter(({ series }) => isWanted(series.labels[label] ?? ''));

/** Puts the states that mean trouble first, if they have occurred. */
const troubleFirst = (label: string) => (column: Column) =>
  mean(column) * (/^(?:failed|missing|down)$/.test(column.series.labels[label] ?? '') ? 1e9 : 1);

function latencies(columns: readonly Column[]): Column[] {
  const isCount = ({ series }: Column) => series.metric === 'system.disk.operations';
  const counts = new Map(columns.filter(isCount).map(({ series, values }) => [ofDisk(series), values]));
  return columns
    .filter((column) => !isCount(column))
    .map(({ series, values }) => {
      const operations = counts.get(ofDisk(series)) ?? [];
      return { series, values: values.map((seconds, at) => (operations[at] ? seconds / operations[at] : 0 * seconds)) };
    });
}

const rates = (title: string, metrics: DetailChart['metrics'], nameOf: NameOf, scale = perSecond): DetailChart => ({
  ...{ title, metrics, nameOf, scale },
  fn: 'rate',
});
const levels = (title: string, metric: string, nameOf: NameOf, scale = countScale): DetailChart => ({
  ...{ title, nameOf, scale },
  metrics: [metric],
  fn: 'avg',
});
/** A step shows a problem if it had one at any moment. */
const problems = (title: string, metric: string, nameOf: NameOf, scale = yesOrNo): DetailChart => ({
  ...levels(title, metric, nameOf, scale),
  fn: 'max',
});

export const detailCharts: readonly DetailChart[] = [
  rates(
    'Time in which tasks wait (pressure)',
    ['system.pressure.time'],
    (series: Series) =>
      by('system.pressure.resource')(series) + (series.labels['system.pressure.kind'] === 'full' ? ', all tasks' : ''),
    shareOfTime,
  ),
  rates('Time in which disks are busy', ['system.disk.io_time'], by(DISK), shareOfTime),
  {
    ...rates('Disk latency', ['system.disk.operation_time', 'system.disk.operations'], ofDisk, milliseconds),
    compute: latencies,
    query: (write) =>
      `${write('rate', 'system.disk.operation_time')} / clamp_min(${write('rate', 'system.disk.operations')}, 1e-9)`,
  },
  rates('Requests at each disk', ['system.disk.weighted_io_time'], by(DISK), countScale),
  rates('Disk operations', ['system.disk.operations'], ofDisk),
  rates('Traffic of each disk', ['system.disk.io'], ofDisk, byteRateScale),
  {
    ...levels('Inodes in use', 'system.filesystem.inodes.utilization', by('system.filesystem.mountpoint'), shareScale),
    top: 1,
  },
  {
    ...problems('Degraded or failed arrays and pools', 'hw.status', by('hw.id', 'hw.state')),
    compute: where('hw.state', (state) => state !== 'ok'),
    query: (write) => write('max', 'hw.status', 'hw_state!="ok"'),
  },
  {
    ...levels('Disks in RAID', 'system.raid.disks', by(DISK, 'system.raid.disk.state')),
    weightOf: troubleFirst('system.raid.disk.state'),
  },
  {
    ...levels('Progress of a RAID rebuild or check', 'system.raid.sync.progress', by(DISK), shareScale),
    top: 1,
    weightOf: (column) => -mean(column),
  },
  rates('Traffic of each interface', ['system.network.io'], ofInterface, byteRateScale),
  rates('Packets', ['system.network.packet.count'], ofInterface),
  rates('Network errors', ['system.network.errors'], ofInterface),
  rates('Dropped packets', ['system.network.packet.dropped'], ofInterface),
  {
    ...levels('Links that are down', 'hw.network.up', by(INTERFACE), yesOrNo),
    fn: 'min',
    compute: (columns) => columns.map(({ series, values }) => ({ series, values: values.map((up) => 1 - up) })),
    query: (write) => `1 - ${write('min', 'hw.network.up')}`,
  },
  {
    ...problems(
      'Ports of bonds',
      'system.network.bond.ports',
      by(INTERFACE, 'system.network.bond.port.state'),
      countScale,
    ),
    weightOf: troubleFirst('system.network.bond.port.state'),
  },
  levels('TCP connections', 'system.network.connection.count', by('network.connection.state')),
  rates('TCP segments', ['system.network.tcp.segments'], by('network.io.direction')),
  rates('TCP retransmissions', ['system.network.tcp.retransmits'], called('segments')),
  {
    ...levels('Tracked connections', 'system.network.conntrack.count', called('entries')),
    limit: 'system.network.conntrack.max',
  },
  { ...levels('File handles', 'system.file_handle.count', called('open')), limit: 'system.file_handle.limit' },
  levels('Available memory', 'system.memory.linux.available', called('available'), byteScale),
  levels('Cache of ZFS', 'system.memory.zfs.arc', called('size'), byteScale),
  rates('Swapped pages', ['system.paging.operations'], by('system.paging.direction')),
  rates('Major page faults', ['system.paging.faults{system.paging.fault.type=major}'], called('read from disk')),
  { ...levels('Processes ended for lack of memory', 'system.memory.oom_kills', called('ended')), fn: 'increase' },
  levels('Processes', 'system.process.count', by('process.state')),
  rates('New processes', ['system.process.created'], called('started')),
  {
    ...problems(
      'Failed systemd units',
      'systemd.unit.failed',
      ({ labels }) => labels['systemd.unit.name'] ?? 'all',
      countScale,
    ),
    metrics: ['systemd.unit.failed', 'systemd.unit.state'],
    query: (write) => `${write('max', 'systemd.unit.failed')} or ${write('max', 'systemd.unit.state')}`,
  },
  { ...levels('Clock is synchronized', 'system.clock.synchronized', called('by NTP or PTP'), yesOrNo), fn: 'min' },
  problems('Series that the agent leaves out', 'vedette.agent.series.omitted', called('see its log'), countScale),
  {
    title: 'Disk I/O of units',
    metrics: ['systemd.unit.disk.io'],
    fn: 'rate',
    scale: byteRateScale,
    nameOf: by('systemd.unit', 'disk.io.direction'),
  },
  {
    title: 'Disk I/O of containers',
    metrics: ['container.disk.io'],
    fn: 'rate',
    scale: byteRateScale,
    nameOf: (series) => by('k8s.namespace.name', 'container.name', 'disk.io.direction')(series).trimStart(),
  },
];

export const metricIn = (selector: string): string => selector.split('{')[0] ?? '';
