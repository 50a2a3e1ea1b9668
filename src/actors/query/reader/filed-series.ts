// The part of a PromQL selector that the files answer.
//
//   start ────────── files, and the log ──────────┤ floors ── a minute or two ──┤
//                                                                               ├───── memory ───── end
//
// The files are asked only for the hosts of which memory lacks something.
import { cached } from '../../../core/base/cached.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { FoundSeries } from '../../../core/data/history/found-series.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { identityOf } from '../../../core/data/prometheus/selector.ts';
import { each, type Work } from '../../../core/base/work.ts';
import type { HistorySeries } from '../../storage/history/history-store.ts';
import type { ReadableShard, SeriesQuery, TimeRange } from './reader.ts';
import { cutAfter, storedHosts } from './sources.ts';

/** For each host, its series by identity. */
export type FiledByHost = ReadonlyMap<HostId, ReadonlyMap<string, SeriesDefinition>>;

export function* selectFiles(
  shards: readonly ReadableShard[],
  { selector, startMs, endMs }: SeriesQuery,
  evictedMs: Millis,
): Work<Omit<HistorySeries, 'recent'>> {
  const all = shards.flatMap((shard) => storedHosts([shard], []).filter(({ host }) => mayLack(shard, host, startMs)));
  const matching = new Set(yield* selector.learnHosts(all.map(({ host }) => host)));
  return {
    shards: shards.map(({ id }) => id),
    hosts: all.filter(({ host }) => matching.has(host) && selector.hosts(host)),
    selector,
    startMs,
    // Samples go on leaving memory while the files are read, so both sides overlap.
    endMs: Math.min(endMs, cutAfter(cutAfter(evictedMs)) - 1),
    seriesMax: limits.promql.seriesMax,
  };
}

/** False if memory has all samples of the host from this time on, and is not about to lose them. */
function mayLack({ window, series, gone }: ReadableShard, host: HostId, startMs: Millis): boolean {
  if (gone?.has(host) === true) return true;
  const places = [window.hosts.get(host), series.hosts.get(host)].filter((place) => place !== undefined);
  return places.length === 0 || places.some(({ floor }) => floor !== null && cutAfter(cutAfter(floor)) > startMs);
}

/** The times after those of the files. If there are none, the range begins after all floors. */
export const leftForMemory = ({ endMs }: TimeRange, filed: TimeRange): TimeRange => ({
  startMs: filed.endMs < endMs ? filed.endMs + 1 : Number.POSITIVE_INFINITY,
  endMs,
});

export function* byHostAndIdentity(series: FoundSeries['series']): Work<FiledByHost> {
  const found = new Map<HostId, Map<string, SeriesDefinition>>();
  yield* each(series, 50, ({ host, definition }) =>
    cached(found, host, () => new Map()).set(identityOf(definition), definition),
  );
  return found;
}
