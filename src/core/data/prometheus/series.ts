// Series of hosts as sets of labels, and back. The host is the label `instance`, the metric is `__name__`.
import type { SeriesDefinition, SeriesKind } from '../model/frame.ts';
import { type HostMetric, hostMetrics } from '../model/host-metrics.ts';
import { instanceName, isInstance, NO_HOST } from '../../base/instances.ts';
import { isVerbatim, labelOf, VERBATIM } from '../model/names.ts';
import { PROGRAM_NAME } from '../model/program.ts';
import { prometheusName, promqlLabel, promqlName } from './names.ts';

export type PromqlLabels = Readonly<Record<string, string>>;

/**
 * A series that has a label `instance` or `__name__` of its own keeps it with the prefix `exported_`. If several labels get the same name,
 * such as `a.b` and `a_b`, their values are joined as Prometheus does for OTLP.
 */
export function toPromqlLabels(host: string, series: Omit<SeriesDefinition, 'labels'> & { labels: PromqlLabels }) {
  const isKept = isVerbatim(series.labels);
  const labels: Record<string, string> = { __name__: nameInPromql(series) };
  for (const [name, value] of Object.entries(series.labels)) {
    if (isKept && name === VERBATIM) continue;
    const text = isKept ? name : promqlLabel(name);
    const label = text === 'instance' || text === '__name__' ? `exported_${text}` : text;
    const other = labelOf(labels, label);
    labels[label] = other === undefined ? value : `${other};${value}`;
  }
  labels['instance'] = instanceName(host);
  return labels;
}

/** The label `__name__` of `toPromqlLabels`. */
export const nameInPromql = (series: SeriesDefinition): string =>
  isVerbatim(series.labels) ? series.metric : promqlName(series);

/** The other labels of `toPromqlLabels`, without the host. If no name changes, this is the series' own object. */
export function labelsInPromql(series: SeriesDefinition): PromqlLabels {
  const { labels } = series;
  if (Object.keys(labels).every(isUnchanged)) return labels;
  const { __name__: _, instance: __, ...own } = toPromqlLabels('', series);
  return own;
}

const isUnchanged = (name: string): boolean => isClassicLabel(name) && name !== 'instance' && name !== '__name__';

/** The label for the host; none for NO_HOST. */
export const instanceOf = (host: string): PromqlLabels => (host === NO_HOST ? {} : { instance: instanceName(host) });

/** The type of a metric, as Prometheus and OpenMetrics write it. */
export type PromqlType = 'counter' | 'gauge' | 'histogram' | 'summary' | 'unknown';

/**
 * The inverse of `toPromqlLabels`. Metrics of our own agents, and of OpenTelemetry's host metrics, get their original names again; others
 * keep those of Prometheus.
 * @returns the series and the name of its host, for `hostIdFrom`: the label `instance`, or '' if there is none. If no host can have that
 * name, the series keeps the label, so that `problemWithSeries` refuses it.
 */
export const fromPromqlLabels = (labels: PromqlLabels, type?: PromqlType): ReturnType<typeof fromLabelMap> =>
  fromLabelMap(new Map(Object.entries(labels)), type);

/** Like `fromPromqlLabels`. An object of labels is slow to make, so this makes only that of the series. */
export function fromLabelMap(
  labels: ReadonlyMap<string, string>,
  type: PromqlType = 'unknown',
): { readonly host: string; readonly series: SeriesDefinition } {
  const name = labels.get('__name__') ?? '';
  const instance = labels.get('instance') ?? '';
  const given = [...labels].filter(([label, value]) => value !== '' && label !== '__name__' && label !== 'instance');
  const isClassic = (name === '' || CLASSIC_METRIC.test(name)) && given.every(([label]) => isClassicLabel(label));
  if (!isClassic) given.push([VERBATIM, 'true']);
  if (!isInstance(instance)) given.push(['instance', instance]);
  // Micrometer has a `process_cpu_usage`, too, which is a share.
  const isForeign = name.startsWith('process_') && !labels.has(promqlLabel(PROGRAM_NAME));
  const ownMetric = isClassic && !isForeign ? OWN_METRICS.get(name) : undefined;
  const own = given
    .map(([label, value]) => [ownMetric === undefined ? label : (OWN_LABELS.get(label) ?? label), value] as const)
    .sort(([a], [b]) => (a === b ? 0 : a < b ? -1 : 1));
  const series = ownMetric === undefined ? foreignSeries(name, type) : { metric: ownMetric, ...hostMetrics[ownMetric] };
  const { metric, unit, kind } = series;
  return { host: instance, series: { metric, labels: Object.fromEntries(own), unit, kind } };
}

/** The names that any series may have, and that `toPromqlLabels` leaves as they are. */
const CLASSIC_METRIC = /^[A-Za-z_:][\w:]{0,199}$/;
const isClassicLabel = (name: string): boolean => /^[A-Za-z_]\w{0,199}$/.test(name) && name !== VERBATIM;

const OWN_METRICS: ReadonlyMap<string, HostMetric> = new Map(
  Object.entries(hostMetrics).map(([metric, { unit, kind }]) => [
    prometheusName({ metric, unit, kind }),
    metric as HostMetric,
  ]),
);

/** The labels of the metrics in core/data/model/host-metrics.ts. */
const OWN_LABELS: ReadonlyMap<string, string> = new Map(
  [
    ...['cpu.mode', 'cpu.logical_number', 'hw.id', 'container.name', 'process.state'],
    ...['system.device', 'system.memory.state', 'system.paging.state', 'disk.io.direction'],
    ...['system.filesystem.mountpoint', 'system.filesystem.state', 'system.filesystem.type'],
    ...['network.interface.name', 'network.io.direction', 'network.connection.state', 'network.transport'],
    ...['system.paging.direction', 'system.paging.fault.type', 'system.pressure.kind', 'system.pressure.resource'],
    ...['hw.state', 'hw.type', 'system.raid.disk.state', 'system.network.bond.port.state'],
    ...['systemd.unit.active_state', 'systemd.unit.name', 'systemd.unit', PROGRAM_NAME],
    ...['container.image.name', 'container.state', 'container.health', 'container.project', 'container.ports'],
    ...['container.problem', 'container.runtime', 'container.swarm.node', 'container.swarm.service', 'log.pattern'],
    ...['systemd.unit.problem', 'systemd.unit.dependency', 'process.limit.name', 'system.limit.name'],
    ...['k8s.namespace.name', 'k8s.workload.name'],
    ...['network.peer.address', 'network.peer.port', 'network.wait.reason', 'user.name'],
    'network.peer.container',
    'network.scope',
  ].map((label) => [promqlLabel(label), label]),
);

/** The unit that a name ends with, before `_total` or the part of a histogram. */
const UNIT_SUFFIXES: ReadonlyMap<string, string> = new Map([
  ['seconds', 's'],
  ['milliseconds', 'ms'],
  ['bytes', 'By'],
  ['ratio', '1'],
  ['percent', '%'],
  ['celsius', 'Cel'],
  ['volts', 'V'],
  ['amperes', 'A'],
  ['watts', 'W'],
  ['joules', 'J'],
  ['hertz', 'Hz'],
  ['meters', 'm'],
]);

function foreignSeries(metric: string, type: PromqlType): { metric: string; unit: string; kind: SeriesKind } {
  const [, base = metric, part = ''] = /^(.+?)(_total|_bucket|_sum|_count)?$/.exec(metric) ?? [];
  const isCount = part === '_bucket' || part === '_count';
  const unit = isCount ? '' : (UNIT_SUFFIXES.get(base.split('_').at(-1) ?? '') ?? '');
  const isDistribution = type === 'histogram' || type === 'summary';
  const isNamedSo = part === '_total' || part === '_bucket' || (isDistribution && part !== '');
  const isCounter = type === 'counter' || (type !== 'gauge' && isNamedSo);
  return { metric, unit, kind: isCounter ? 'counter' : 'gauge' };
}
