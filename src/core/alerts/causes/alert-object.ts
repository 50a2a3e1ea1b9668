// Says what on its host an alert is about: a server, a unit, a container, a program, a mount point or a device. Explanations name only this
// object, and what has a known tie to it.
import type { Named } from '../../features/explain/topics.ts';
import { splitValues } from '../../data/model/labels.ts';
import { isGlob, labelsOfSelectors } from '../../data/model/names.ts';
import { promqlLabel } from '../../data/prometheus/names.ts';
import type { HostService, PortUnits } from '../../data/model/host-service.ts';
import type { Alert } from '../alert-log.ts';
import { serviceOf } from '../inhibitions/ties.ts';
import { matchersOf, metricsInQuery } from '../rules/parsed-query.ts';
import type { Rule } from '../rules/rule.ts';

/** What the agent has found on a host. */
export interface HostParts {
  readonly services?: readonly HostService[];
  readonly portUnits?: PortUnits;
}

/** The values of each label, by its short name. A label without values is narrowed down by the rule, but nobody knows to what. */
export type ObjectLabels = ReadonlyMap<string, readonly string[]>;

/** The agent, the Collector and the exporters have different names for one label. */
const SHORT_NAMES: ReadonlyMap<string, string> = new Map([
  ['system_filesystem_mountpoint', 'mountpoint'],
  ['system_device', 'device'],
  ['network_interface_name', 'device'],
  ['interface', 'device'],
  ['container_name', 'container'],
  ['systemd_unit', 'unit'],
  ['systemd_unit_name', 'unit'],
  ['process_executable_name', 'program'],
  ['k8s_namespace_name', 'namespace'],
]);
const NAMING = ['job', 'port', 'server', 'datname', 'mountpoint', 'device', 'container', 'unit', 'program', 'pod'];

/** cAdvisor and node_exporter call both containers and units `name`. */
function shortName(label: string, metrics: string): string {
  if (label === 'name' && /\bcontainer_/.test(metrics)) return 'container';
  if (label === 'name' && /systemd_/.test(metrics)) return 'unit';
  return SHORT_NAMES.get(promqlLabel(label)) ?? promqlLabel(label);
}

export const shortLabels = ({ metric, labels }: Named): ReadonlyMap<string, string> =>
  new Map(Object.entries(labels).map(([name, value]) => [shortName(name, metric), value]));

/** A sum has lost the labels of its series, so those in the rule's selectors count, too. */
export function objectLabels(rule: Rule, alert: Pick<Alert, 'labels' | 'seriesLabels'>): ObjectLabels {
  const labels = new Map<string, readonly string[]>();
  const metrics = metricsInQuery(rule).join() || rule.metric;
  const shorten = (name: string) => shortName(name, metrics);
  const select = (name: string, value: string, isExact: boolean) => {
    if (NAMING.includes(shorten(name))) labels.set(shorten(name), isExact && value !== '' ? [value] : []);
  };
  for (const { label, op, value } of matchersOf(rule)) select(label, value, op === '=');
  for (const [name, value] of labelsOfSelectors(rule.metric)) select(name, value, !isGlob(value));
  for (const [name, text] of Object.entries({ ...alert.seriesLabels, ...alert.labels }))
    if (name !== 'instance' && text !== '') labels.set(shorten(name), splitValues(text));
  return labels;
}

/** True if a label of the series names another object than that of the alert. */
export const isOfAnother = (own: ObjectLabels, series: Named): boolean =>
  [...shortLabels(series)].some(([name, value]) => own.get(name)?.includes(value) === false);

/** The server that an alert is about, if the agent knows it. */
export function serverOf(rule: Rule, own: ObjectLabels, { services = [] }: HostParts): HostService | undefined {
  const only = (name: string) => (own.get(name)?.length === 1 ? (own.get(name)?.[0] ?? '') : '');
  return serviceOf({ labels: { job: only('job'), port: only('port') } }, rule, services);
}
