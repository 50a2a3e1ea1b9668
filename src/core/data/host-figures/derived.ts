// A host without an agent gets the agent's main metrics from the series of its exporter (sources.ts). These derived series have a label that
// tells them from what was sent:
//
//   PromQL        sees them only if a selector names the label, so its answers are those of Prometheus
//   remote write  leaves them out
//   aggregates    never count a derived series together with its source (requests.ts)
import type { SeriesDefinition } from '../model/frame.ts';

/** Its value is a `Source`. Stored data depends on both. */
export const DERIVED_FROM = 'vedette.derived_from';
export const DERIVED_FROM_IN_PROMQL = 'vedette_derived_from';

/** Matches the names in PromQL of the derived counters, and of their inputs. */
export const COUNTER_NAMES = '(node|windows|system)_(cpu|.*disk|net).*(seconds|time|bytes).*_total';

/** A page with this series describes a host that has an agent, whose id is in the label `host`. So nothing is derived from it. */
export const AGENT_INFO = 'vedette_agent_info';
/** The kernel computes the time of the boot from its clock, which may be corrected between two readings. */
export const BOOT_SLACK_SECONDS = 2;

export type Source = 'node_exporter' | 'windows_exporter' | 'collector' | 'telegraf';

export const isDerived = ({ labels }: Pick<SeriesDefinition, 'labels'>): boolean => Object.hasOwn(labels, DERIVED_FROM);

/** The Collector uses the agent's names of metrics, but with these labels. */
export const COLLECTOR_LABELS: readonly string[] = ['state', 'cpu', 'device', 'direction', 'mountpoint'];

/** An agent has one series of these for the whole host. The Collector and OpenTelemetry's SDKs have one for each state, idle included. */
export const SHARES: readonly string[] = [
  'system.cpu.utilization',
  'system.memory.utilization',
  'system.paging.utilization',
];
export const STATE_LABELS: readonly string[] = [
  'state',
  'cpu.mode',
  'system.cpu.state',
  'system.memory.state',
  'system.paging.state',
];

/** For a series with the name of an agent's metric: true if it also has the agent's meaning. */
export function isLikeAgents({ metric, labels }: SeriesDefinition): boolean {
  const foreign = SHARES.includes(metric) ? STATE_LABELS : COLLECTOR_LABELS;
  return !foreign.some((label) => Object.hasOwn(labels, label));
}
