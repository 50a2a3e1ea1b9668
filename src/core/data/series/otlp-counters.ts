// The counters that have come by OTLP, by their job and metric. Their senders tell all their growth, so a time without samples is one without
// growth (compute/growth.ts, promql/windows/otlp-windows.ts). The samples alone do not show that, so each shard keeps this list in its log
// and its snapshots. It also serves the files, and outlasts the series.
import { hash32 } from '../../base/hash.ts';
import type { HostId } from '../../base/ids.ts';
import type { SeriesDefinition } from '../model/frame.ts';

/** A set of `deltaMetricOf` and `totalMetricOf`. Stored data depends on both. */
export type OtlpCounters = Pick<ReadonlySet<number>, 'has' | 'size'>;

export type Temporality = 'deltas' | 'totals';

export const isOfMachine = ({ metric }: SeriesDefinition): boolean =>
  /^(?:system|process|container|k8s)[._]/.test(metric);

export const deltaMetricOf = ({ metric, labels }: SeriesDefinition): number =>
  hash32(`${labels['job'] ?? ''}\n${metric}`);

/** Null for a gauge, and for what the Collector reads from its machine. That counts on while the Collector is silent, as for an agent. */
export function totalMetricOf(host: HostId, definition: SeriesDefinition): number | null {
  const { job } = definition.labels;
  if (definition.kind !== 'counter' || (job === undefined && isOfMachine(definition))) return null;
  return hash32(`${job ?? host}\n${definition.metric}\ntotals`);
}

/** Undefined unless the series is a counter of OTLP. */
export function temporalityOf(
  known: OtlpCounters | undefined,
  host: HostId,
  definition: SeriesDefinition,
): Temporality | undefined {
  if (known === undefined || known.size === 0 || definition.kind !== 'counter') return undefined;
  if (known.has(deltaMetricOf(definition))) return 'deltas';
  return known.has(totalMetricOf(host, definition) ?? -1) ? 'totals' : undefined;
}
