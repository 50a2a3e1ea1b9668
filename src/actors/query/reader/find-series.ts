// Finds the hosts and series of a query in memory. A host may be in the window of its shard, in its series store, or in both, and so may a
// series: its older samples came as rows.
import { cached } from '../../../core/base/cached.ts';
import type { Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { isGlob, matchNames, matchSeries, parseSelector } from '../../../core/data/model/names.ts';
import { identityOf, type SeriesSelector } from '../../../core/data/prometheus/selector.ts';
import type { Indexed } from '../../../core/data/series/series-index.ts';
import { each, SLICE, type Work } from '../../../core/base/work.ts';
import type { TimesAndValues } from '../../cluster/shard/series/series-memory.ts';
import type { SeriesHost, SeriesStore, StoredSeries } from '../../cluster/shard/series/series-store.ts';
import type { HotWindow } from '../../cluster/shard/shard.ts';
import type { SampledSeries } from '../../cluster/shard/window/read-series.ts';
import type { ReadableShard, SeriesQuery, TimeRange } from './reader.ts';
import { storedFloor } from './sources.ts';

/** Series in one batch, which is read without a pause. With an hour of samples each, that takes about 10 ms. */
export const BATCH_SERIES = 256;

export type Definition = Indexed<StoredSeries>;
export type ColumnsOf = (schema: Schema) => readonly number[];

export interface FoundHost {
  readonly id: HostId;
  readonly shard: ReadableShard;
  /** True if the host was in the window when it was found. */
  readonly isWindowed: boolean;
  /** A snapshot may replace the store of the shard during a read. The floors of this one then rise. */
  readonly store: SeriesStore;
  readonly inStore: SeriesHost | undefined;
  /** The matching series of the store that may have samples in the range. */
  readonly stored: StoredSeries[];
}

export const foundHost = (shard: ReadableShard, id: HostId): FoundHost => ({
  id,
  shard,
  isWindowed: shard.window.hosts.has(id),
  store: shard.series,
  inStore: shard.series.hosts.get(id),
  stored: [],
});

export const overlaps = ({ oldest, newest }: StoredSeries, { startMs, endMs }: TimeRange): boolean =>
  newest >= startMs && oldest <= endMs;

/** The hosts of a shard that a selector matches, without their stored series. Also matches their schemas, because a read of rows cannot pause. */
export function* selectHosts(shard: ReadableShard, { selector, startMs, endMs }: SeriesQuery): Work<FoundHost[]> {
  const { window, series } = shard;
  const onlyStored = [...series.hosts.keys()].filter((id) => !window.hosts.has(id));
  // The hosts are noted before the first pause, so that one that leaves meanwhile is reported as missing.
  const all = [...window.hosts.keys(), ...onlyStored].map((id) => foundHost(shard, id));
  const ids = yield* selector.learnHosts(all.map(({ id }) => id));
  const learned = ids.length === all.length ? null : new Set(ids);
  const hosts = all.filter(({ id }) => learned?.has(id) !== false && selector.hosts(id));
  const schemas = new Set<Schema>();
  yield* each(hosts, 100, ({ id }) => {
    for (const schema of window.schemas(id, startMs, endMs)) schemas.add(schema);
  });
  for (const schema of schemas) yield* selector.learnSchema(schema);
  return hosts;
}

/** The hosts that a selector matches, with their stored series. */
export function* findSelected(shards: readonly ReadableShard[], query: SeriesQuery): Work<FoundHost[]> {
  const found: FoundHost[][] = [];
  for (const shard of shards) {
    const hosts = yield* selectHosts(shard, query);
    const matches = ({ labels, name }: Definition) => query.selector.series(labels, name);
    yield* addStored(hosts, candidatesOf(hosts, query.selector), matches, query);
    found.push(hosts);
  }
  return found.flat();
}

/** The definitions that the selector may match at these hosts of one shard. */
export function candidatesOf(hosts: readonly FoundHost[], { matchers }: SeriesSelector): Iterable<Definition> {
  const [first, second] = hosts.filter(({ inStore }) => inStore !== undefined);
  if (first?.inStore === undefined) return [];
  const { index } = first.store;
  const candidates = index.candidates(matchers);
  return second === undefined && first.inStore.series.size < candidates.length
    ? first.inStore.series.keys()
    : candidates;
}

/** Adds their stored series to hosts of one shard. @param metrics series selectors (core/data/model/names.ts). */
export function* addMetrics(
  hosts: readonly FoundHost[],
  metrics: readonly string[],
  range: TimeRange,
  isAllowed: (candidate: Definition) => boolean = () => true,
): Work<void> {
  const [first] = hosts;
  if (first === undefined) return;
  const byMetric = first.store.index.metrics;
  const names = metrics.map((selector) => parseSelector(selector).name);
  const isNamed = matchNames(names);
  const units = 10 + 5 * metrics.join().length;
  const lists: (readonly Definition[])[] = [];
  const tried = names.length === 0 || names.some(isGlob) ? byMetric.keys() : new Set(names);
  yield* each(tried, units, (name) => isNamed(name) && lists.push(byMetric.get(name) ?? []));
  const count = lists.reduce((sum, { length }) => sum + length, 0);
  if (count === 0) return;
  const own = hosts.length === 1 ? first.inStore?.series : undefined;
  const candidates = own !== undefined && own.size < count ? own.keys() : joined(lists);
  const isWanted = matchSeries(metrics);
  yield* addStored(hosts, candidates, (one) => isAllowed(one) && isWanted(one.definition), range, units);
}

function* joined(lists: readonly (readonly Definition[])[]): Iterable<Definition> {
  for (const list of lists) yield* list;
}

/** @param units the work for a test that answers at once. */
function* addStored(
  hosts: readonly FoundHost[],
  candidates: Iterable<Definition>,
  matches: (candidate: Definition) => boolean | Work<boolean>,
  range: TimeRange,
  units = 10,
): Work<void> {
  const lists = new Map<SeriesHost, StoredSeries[]>();
  for (const { inStore, stored } of hosts) if (inStore !== undefined) lists.set(inStore, stored);
  let done = 0;
  for (const candidate of candidates) {
    const answer = matches(candidate);
    if (typeof answer === 'boolean' ? answer : yield* answer) {
      for (const series of candidate.series) if (overlaps(series, range)) lists.get(series.host)?.push(series);
      done += 3 * candidate.series.length;
    }
    done += units;
    if (done < SLICE) continue;
    yield done;
    done = 0;
  }
  yield done;
}

export function storedSeriesOf({ store, inStore }: FoundHost, definition: SeriesDefinition): StoredSeries | undefined {
  const indexed = inStore === undefined ? undefined : store.index.find(definition);
  return indexed === undefined ? undefined : inStore?.series.get(indexed);
}

/** The time up to which memory may lack samples of the host in the range; null if it has all. Call it after reading them. */
export function missingAt({ id, shard, isWindowed, inStore }: FoundHost, range: TimeRange): Millis | null {
  if (shard.hosts.get(id)?.state === 'retired') return null;
  const windowed = shard.window.hosts.get(id);
  // The shard has moved to another broker.
  if (isWindowed && windowed === undefined) return range.endMs;
  const floor = later(windowed?.floor ?? null, inStore === undefined ? storedFloor(shard, id) : inStore.floor);
  return floor === null || floor < range.startMs ? null : Math.min(floor, range.endMs);
}

export const later = (a: Millis | null, b: Millis | null): Millis | null =>
  a === null || b === null ? (a ?? b) : Math.max(a, b);

/** The samples of one series in memory. */
export interface SeriesParts {
  readonly definition: SeriesDefinition;
  readonly rows: TimesAndValues | null;
  /** Includes NaN and stale markers. The arrays are valid only until the next series is read, or the caller pauses. */
  readonly stored: TimesAndValues | null;
}

/** Reads the series of a host one by one. The caller may pause between them, and may shorten the range. */
export function* partsOf(host: FoundHost, range: TimeRange, columnsOf: ColumnsOf): Iterable<SeriesParts> {
  const read = (series: StoredSeries) => host.store.samples(series, range.startMs, range.endMs);
  const joined = new Set<StoredSeries>();
  for (const batch of host.isWindowed ? rowsInBatches(host.shard.window, host.id, range, columnsOf) : [])
    for (const rows of batch) {
      const series = storedSeriesOf(host, rows.series);
      if (series !== undefined) joined.add(series);
      yield { definition: rows.series, rows, stored: series === undefined ? null : read(series) };
    }
  for (const series of host.stored)
    if (!joined.has(series)) yield { definition: series.indexed.definition, rows: null, stored: read(series) };
}

function* rowsInBatches(
  window: HotWindow,
  host: HostId,
  range: TimeRange,
  columnsOf: ColumnsOf,
): Iterable<readonly SampledSeries[]> {
  const read = (some: ColumnsOf) => window.series(host, range.startMs, range.endMs, some, identityOf);
  const schemas = window.schemas(host, range.startMs, range.endMs);
  let columns = 0;
  for (const schema of schemas) columns += columnsOf(schema).length;
  if (columns === 0) return;
  if (columns <= BATCH_SERIES) return yield read(columnsOf);
  const batchOf = new Map<string, number>();
  const batches: Map<Schema, number[]>[] = [];
  for (const schema of schemas)
    for (const column of columnsOf(schema)) {
      const series = schema.series[column];
      if (series === undefined) continue;
      const batch = cached(batchOf, identityOf(series), () => Math.floor(batchOf.size / BATCH_SERIES));
      cached((batches[batch] ??= new Map()), schema, () => []).push(column);
    }
  for (const batch of batches) yield read((schema) => batch.get(schema) ?? []);
}

/** @param metrics series selectors (core/data/model/names.ts). */
export function columnsOfMetrics(metrics: readonly string[]): ColumnsOf {
  const isWanted = matchSeries(metrics);
  const known = new WeakMap<Schema, readonly number[]>();
  return (schema) => cached(known, schema, () => schema.series.flatMap((series, at) => (isWanted(series) ? at : [])));
}
