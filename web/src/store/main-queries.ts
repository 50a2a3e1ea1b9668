// The main metrics in PromQL, with a series for each host. They lead from the views of the fleet to Explore.
import type { PanelSpec } from '../panels/panel-spec.ts';
import { hostName } from './host.ts';
import type { Metric } from './metrics.ts';

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Undefined for other metrics. @param hostIds null for all hosts. */
export function mainQuery({ id }: Metric, hostIds: readonly string[] | null): PanelSpec | undefined {
  const hosts =
    hostIds === null ? [] : [`instance=~${JSON.stringify(hostIds.map((one) => escaped(hostName(one))).join('|'))}`];
  // PromQL has the figures of exporters only if a selector names their label.
  const of = (name: string, ...labels: string[]) =>
    `system_${name}{${[...hosts, 'vedette_derived_from=~".*"', ...labels].join(', ')}}`;
  const traffic = (kind: string, direction: string) =>
    `sum by (instance) (rate(${of(`${kind}_host_io_bytes_total`, `${kind}_io_direction="${direction}"`)}[2m]))`;
  const writable = `${of('filesystem_utilization_ratio', 'mountpoint=""')} unless on (instance, system_filesystem_mountpoint) ${of('filesystem_readonly')} == 1`;
  const found = new Map<string, readonly [promql: string, unit: string]>([
    ['cpu', [`max by (instance) (${of('cpu_utilization_ratio', 'state=""')})`, '1']],
    ['memory', [`max by (instance) (${of('memory_utilization_ratio', 'state=""')})`, '1']],
    ['disk', [`max by (instance) (${writable})`, '1']],
    ['load', [`max by (instance) (${of('cpu_load_average_1m_ratio')})`, 'none']],
    ['in', [traffic('network', 'receive'), 'By/s']],
    ['out', [traffic('network', 'transmit'), 'By/s']],
    ['read', [traffic('disk', 'read'), 'By/s']],
    ['write', [traffic('disk', 'write'), 'By/s']],
  ]).get(id);
  return found && { queries: [{ promql: found[0] }], unit: found[1] };
}
