// The series store as a store for queries (core/data/series/store.ts).
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import type { Work } from '../../../../core/base/work.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { Indexed } from '../../../../core/data/series/series-index.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import type { MemorySeries, SelectedInMemory, StoreQuery, TimeRange } from '../../../../core/data/series/store.ts';
import { listIndexed, type Texts } from '../../../../core/data/series/texts.ts';
import type { SeriesHost, SeriesStore, StoredSeries } from './series-store.ts';

const overlaps = ({ oldest, newest }: StoredSeries, { startMs, endMs }: TimeRange): boolean =>
  newest >= startMs && oldest <= endMs;

/** A snapshot may replace the store during a query. The floors of these hosts then rise. */
function hostsOf(store: SeriesStore, query: StoreQuery): Map<HostId, SeriesHost> {
  const hosts = new Map<HostId, SeriesHost>();
  for (const id of query.hosts) {
    const host = store.hosts.get(id);
    if (host !== undefined) hosts.set(id, host);
  }
  return hosts;
}

export function* selectFromStore(store: SeriesStore, query: StoreQuery): Work<SelectedInMemory> {
  const hosts = hostsOf(store, query);
  const found = new Map<HostId, MemorySeries[]>();
  const [only] = hosts.size === 1 ? hosts.values() : [];
  function add(indexed: Indexed<StoredSeries>): number {
    const all = only === undefined ? indexed.series : [only.series.get(indexed)];
    for (const series of all)
      if (series !== undefined && overlaps(series, query) && hosts.get(series.host.id) === series.host)
        cached(found, series.host.id, () => []).push(new RecordSeries(store, series));
    return 5 * all.length;
  }
  if (hosts.size > 0) yield* store.index.visit(query.wanted, add, only?.series);
  return {
    seriesOf: (host) => found.get(host) ?? [],
    floorOf: (host) => hosts.get(host)?.floor ?? null,
  };
}

export function* listFromStore(store: SeriesStore, query: StoreQuery, texts: Texts): Work<void> {
  const hosts = hostsOf(store, query);
  if (hosts.size === 0) return;
  const unlisted = new Set([...hosts.keys()].filter((host) => texts.lacksHost(host)));
  function* someHost({ series }: Indexed<StoredSeries>, visit: (host: HostId) => boolean): Work<void> {
    const isEnough = (one: StoredSeries) =>
      hosts.get(one.host.id) === one.host && overlaps(one, query) && visit(one.host.id);
    if (!series.some(isEnough)) yield 3 * series.length;
  }
  yield* listIndexed({ index: store.index, unlisted, someHost }, query.wanted, texts);
}

class RecordSeries implements MemorySeries {
  readonly #store: SeriesStore;
  readonly #series: StoredSeries;

  constructor(store: SeriesStore, series: StoredSeries) {
    this.#store = store;
    this.#series = series;
  }

  get definition(): SeriesDefinition {
    return this.#series.indexed.definition;
  }

  get newestMs(): Millis {
    return this.#series.newest;
  }

  read({ startMs, endMs }: TimeRange): TimesAndValues {
    return this.#store.samples(this.#series, startMs, endMs);
  }
}
