// The queries that draw in Explore what Top and the cards of alerts show.
import { hasDerived } from './derived.ts';
import type { PanelSpec } from './panel-spec.ts';
import { isAgents } from './promql-names.ts';
import { type HostValues, hostValuesQuery, like, selector } from './write-query.ts';

/** Exporters are scraped about once a minute at worst, and a rate needs two samples. */
const SCRAPE_SECONDS = 60;

export function hostValues(values: Omit<HostValues, 'hasDerived'>): PanelSpec {
  const isDerivable = values.metric.startsWith('system.') && hasDerived();
  const isScraped = isDerivable || !isAgents(values.metric.split('{')[0] ?? '');
  const least = isScraped ? SCRAPE_SECONDS * (/rate|increase/.test(values.fn) ? 2 : 1) : 0;
  const promql = hostValuesQuery({ ...values, seconds: Math.max(least, values.seconds), hasDerived: isDerivable });
  return { queries: [{ promql, name: values.each === 'host' ? '{{instance}}' : undefined }] };
}

/** @param hosts empty to add up each program over all hosts. */
export function programValues(
  resource: 'cpu' | 'memory',
  names: readonly string[],
  hosts: readonly string[],
): PanelSpec {
  const metric = resource === 'cpu' ? 'process_cpu_usage' : 'process_memory_usage_bytes';
  const among = (label: string, values: readonly string[]) =>
    values.length === 0 ? '' : like(label, [...new Set(values)]);
  const series = selector(metric, among('process_executable_name', names), among('instance', hosts));
  return { queries: [{ promql: hosts.length === 0 ? `sum by (process_executable_name) (${series})` : series }] };
}
