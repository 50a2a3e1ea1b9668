// Tells whether Prometheus has removed a target, such as a pod that has ended. It then ends `up` with a stale marker. If it cannot reach a
// target, `up` is 0; if it stops itself, it sends nothing.
import type { SampleRecord } from '../../../../core/data/model/frame.ts';
import { isDerived } from '../../../../core/data/host-figures/derived.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isResultOfRule } from '../../../../core/data/prometheus/host-label.ts';
import { STALE } from '../../../../core/data/series/sample-record.ts';
import type { SeriesStore, StoredSeries } from '../series/series-store.ts';

const isUp = ({ indexed }: StoredSeries): boolean => indexed.definition.metric === 'up';

/** Rules go on for as long as their ranges reach back to the target. */
export const isComputed = ({ indexed: { definition } }: StoredSeries): boolean =>
  isResultOfRule(definition.metric) || isDerived(definition);

export const endsUp = ({ schema, columns, values }: Pick<SampleRecord, 'schema' | 'columns' | 'values'>): boolean =>
  values.includes(STALE) &&
  values.some((value, at) => value === STALE && schema.series[columns[at] ?? 0]?.metric === 'up');

/** The hosts with an `up` that has ended. */
export const hostsWithEndedUp = ({ index }: SeriesStore): ReadonlySet<HostId> =>
  new Set(
    (index.metrics.get('up') ?? []).flatMap(({ series }) =>
      series.flatMap(({ isActive, host }) => (isActive ? [] : host.id)),
    ),
  );

/** `removed` if all jobs have removed the host, and nothing else has reported for it since. `silent` if memory has no sign of either. */
export function targetState(store: SeriesStore, id: HostId): 'reports' | 'removed' | 'silent' {
  const all = [...(store.hosts.get(id)?.series.values() ?? [])];
  let markerMs = Number.NEGATIVE_INFINITY;
  for (const series of all.filter(isUp))
    if (store.samples(series, series.newest, series.newest).values[0] === STALE)
      markerMs = Math.max(markerMs, series.newest);
  // Another job has its own times. It counts until it has been silent for as long as a host may be.
  const reports = (series: StoredSeries) =>
    series.isActive &&
    !isComputed(series) &&
    series.newest > markerMs - (isUp(series) ? limits.protocols.blockIdleMs : 0);
  if (all.some(reports)) return 'reports';
  return markerMs === Number.NEGATIVE_INFINITY ? 'silent' : 'removed';
}

/** The last value of each current `up` of the host. A recording rule may have made one of them. */
export function lastUps(store: SeriesStore, id: HostId, now: Millis): (number | undefined)[] {
  const host = store.hosts.get(id);
  const sinceMs = now - limits.protocols.blockIdleMs;
  if (host === undefined || host.newest < sinceMs) return [];
  const ups = [...host.series.values()].filter((series) => isUp(series) && series.isActive && series.newest >= sinceMs);
  return ups.map((series) => store.samples(series, series.newest, series.newest).values[0]);
}
