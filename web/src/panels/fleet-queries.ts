// The queries that draw in Explore what the heat map, Top, Compare and the cards of alerts show.
import { hostName } from '../store/host.ts';
import type { Metric } from '../store/metrics.ts';
import type { PanelSpec } from './panel-spec.ts';
import { isAgents } from './promql-names.ts';
import { type HostValues, hostValuesQuery, oneOf, selector } from './write-query.ts';

/** Exporters are scraped about once a minute at worst, and a rate needs two samples. */
const SCRAPE_SECONDS = 60;

type Values = Omit<HostValues, 'hasDerived'>;

/** Always asks for the derived figures: a past range may have hosts without an agent, even if the cluster has none now. */
function queryOf(values: Values): string {
  const isDerivable = values.metric.startsWith('system.');
  const isScraped = isDerivable || !isAgents(values.metric.split('{')[0] ?? '');
  const least = isScraped ? SCRAPE_SECONDS * (/rate|increase/.test(values.fn) ? 2 : 1) : 0;
  return hostValuesQuery({ ...values, seconds: Math.max(least, values.seconds), hasDerived: isDerivable });
}

/** A read-only file system is often full, and does not count. The empty `mountpoint` leaves out the Collector's own series. */
function fullestDisk(values: Omit<Values, 'each'>): string {
  const disks = queryOf({ ...values, metric: `${values.metric}{mountpoint=}`, each: 'series' });
  const readOnly = queryOf({ ...values, metric: 'system.filesystem.readonly', fn: '', each: 'series' });
  return `max by (instance) (${disks} unless on (instance, system_filesystem_mountpoint) ${readOnly} == 1)`;
}

export const hostValues = (values: Values): PanelSpec => ({
  queries: [{ promql: queryOf(values), name: values.each === 'host' ? '{{instance}}' : undefined }],
});

/** A line for each host. @param hostIds empty for all hosts. */
export function metricLines(
  metric: Metric,
  hostIds: readonly string[],
  { fn, seconds = 0, measure }: Pick<Values, 'fn'> & Partial<Pick<Values, 'seconds' | 'measure'>>,
): PanelSpec {
  const hosts = oneOf('instance', hostIds.map(hostName).sort());
  const values = { metric: metric.selector, measure, hosts, fn, seconds };
  if (metric.id === 'disk') return { queries: [{ promql: fullestDisk(values), name: '{{instance}}' }] };
  return hostValues({ ...values, each: 'host' });
}

const programMetric = (resource: 'cpu' | 'memory') =>
  resource === 'cpu' ? 'process_cpu_usage' : 'process_memory_usage_bytes';

export function workloadValues(resource: 'cpu' | 'memory', workloads: readonly string[]): PanelSpec {
  const series = selector(programMetric(resource), oneOf('k8s_workload_name', workloads));
  const promql = `sum by (k8s_namespace_name, k8s_workload_name) (${series})`;
  return { queries: [{ promql, name: '{{k8s_namespace_name}}/{{k8s_workload_name}}' }] };
}

/** @param hosts empty to add up each program over all hosts. */
export function programValues(
  resource: 'cpu' | 'memory',
  names: readonly string[],
  hosts: readonly string[],
): PanelSpec {
  const series = selector(programMetric(resource), oneOf('process_executable_name', names), oneOf('instance', hosts));
  return { queries: [{ promql: hosts.length === 0 ? `sum by (process_executable_name) (${series})` : series }] };
}
