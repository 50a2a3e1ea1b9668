// Lists the series that a PromQL selector matches, or the names or values of their labels. No samples are read from memory: the schemas of
// the window and the index of the store answer.
import { VedetteError } from '../../core/errors.ts';
import type { Schema } from '../../core/frame.ts';
import type { Millis } from '../../core/ids.ts';
import { identityOf, labelsOf, labelTexts } from '../../core/prometheus/selector.ts';
import { instanceOf } from '../../core/prometheus/series.ts';
import type { Labels } from '../../core/promql/samples.ts';
import { each, mapped, SLICE, type Work } from '../../core/work.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import type { StoredSeries } from '../shard/series/series-store.ts';
import { byHostAndIdentity, type FiledByHost, leftForMemory, selectFiles } from './filed-series.ts';
import { candidatesOf, findSelected, type FoundHost, later, missingAt, overlaps, selectHosts } from './find-series.ts';
import { fromMemory } from './read-series.ts';
import type { HostSeries, ReadableShard, SeriesQuery, SeriesSet } from './reader.ts';
import { evictedThrough, filesOrMemory, type Sources } from './sources.ts';

interface Listed {
  /** The series in files. */
  readonly filed: FiledByHost;
  readonly missingThroughMs: Millis | null;
  /** The part of the query that is left for memory. It may be empty. */
  readonly rest: SeriesQuery;
}

/** @param label as in `SeriesSelection`. */
async function listFiles(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
  pace: Pace,
  label?: string | null,
): Promise<Listed> {
  const nothing: Listed = { filed: new Map(), missingThroughMs: null, rest: query };
  return filesOrMemory(
    sources.files,
    evictedThrough(shards, query.selector.hosts, query),
    async (files, evictedMs) => {
      const selection = await runPaced(selectFiles(shards, query, evictedMs), pace);
      // Pages fill their menus from these lists, so a part is better than an error.
      try {
        sources.admit(query);
        const found = await files.series({ ...selection, label }, query.signal);
        if (found.kind === 'tooMany') return nothing;
        const filed = await runPaced(byHostAndIdentity(found.series), pace);
        return {
          filed,
          missingThroughMs: found.missingThroughMs,
          rest: { ...query, ...leftForMemory(query, selection) },
        };
      } catch (error) {
        if (error instanceof VedetteError && error.code === 'RESOURCE_EXHAUSTED') return nothing;
        throw error;
      }
    },
    () => nothing,
  );
}

export async function listSeries(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
  pace: Pace,
): Promise<SeriesSet<HostSeries>> {
  const { filed, missingThroughMs, rest } = await listFiles(sources, shards, query, pace);
  function* seriesAt({ id, shard, stored }: FoundHost): Iterable<HostSeries> {
    const listed = new Set(filed.get(id)?.keys());
    for (const schema of shard.window.schemas(id, rest.startMs, rest.endMs))
      for (const column of query.selector.columnsOf(schema)) {
        const series = schema.series[column];
        if (series === undefined || listed.has(identityOf(series))) continue;
        listed.add(identityOf(series));
        yield { host: id, labels: labelsOf(series) };
      }
    for (const { indexed } of stored)
      if (listed.size === 0 || !listed.has(identityOf(indexed.definition))) yield { host: id, labels: indexed.labels };
  }
  const hosts = rest.startMs > rest.endMs ? [] : await runPaced(findSelected(shards, rest), pace);
  const newer = fromMemory(hosts, rest, pace, seriesAt);
  async function* batches(): AsyncIterable<readonly HostSeries[]> {
    for (const [host, series] of filed)
      yield await runPaced(
        mapped(series.values(), 20, ({ definition }) => ({ host, labels: labelsOf(definition) })),
        pace,
      );
    yield* newer.batches;
  }
  return { batches: batches(), missingThroughMs: () => newer.missingThroughMs() ?? missingThroughMs };
}

/** @param name null for the names of the labels. */
export async function listLabels(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
  name: string | null,
  pace: Pace,
): Promise<SeriesSet<string>> {
  const { filed, rest, ...stored } = await listFiles(sources, shards, query, pace, name);
  const texts = createTexts(name);
  let missing = stored.missingThroughMs;
  function* collect(): Work<void> {
    for (const [host, series] of filed) {
      texts.add(instanceOf(host));
      yield* each(series.values(), 30, ({ definition }) => texts.add(labelsOf(definition)));
    }
    for (const shard of rest.startMs > rest.endMs ? [] : shards) {
      const hosts = yield* selectHosts(shard, rest);
      yield* addWindowLabels(hosts, rest, texts);
      yield* addStoreLabels(hosts, rest, texts);
      for (const host of hosts) missing = later(missing, missingAt(host, rest));
    }
  }
  await runPaced(collect(), pace);
  return { batches: [[...texts.found]], missingThroughMs: () => missing };
}

type Texts = ReturnType<typeof createTexts>;

function createTexts(name: string | null) {
  const found = new Set<string>();
  return {
    found,
    add(labels: Labels): void {
      for (const text of labelTexts(labels, name)) found.add(text);
    },
    /** True if `add` would change the list. */
    lacks: (labels: Labels): boolean => labelTexts(labels, name).some((text) => !found.has(text)),
  };
}

function* addWindowLabels(
  hosts: readonly FoundHost[],
  { selector, startMs, endMs }: SeriesQuery,
  texts: Texts,
): Work<void> {
  const seen = new Set<Schema>();
  for (const { id, shard } of hosts) {
    for (const schema of shard.window.schemas(id, startMs, endMs)) {
      const columns = selector.columnsOf(schema);
      if (columns.length > 0) texts.add(instanceOf(id));
      if (seen.has(schema)) continue;
      seen.add(schema);
      yield* each(columns, 30, (column) => {
        const series = schema.series[column];
        if (series !== undefined) texts.add(labelsOf(series));
      });
    }
    yield 100;
  }
}

/** Tests only the definitions that could add something to the list. */
function* addStoreLabels(hosts: readonly FoundHost[], query: SeriesQuery, texts: Texts): Work<void> {
  const wanted = new Set(hosts.flatMap(({ inStore }) => inStore ?? []));
  const unlisted = new Set([...wanted].filter(({ id }) => texts.lacks(instanceOf(id))));
  const isWanted = (series: StoredSeries) => wanted.has(series.host) && overlaps(series, query);
  const isUnlisted = (series: StoredSeries) => unlisted.has(series.host) && overlaps(series, query);
  let done = 0;
  for (const { labels, series } of candidatesOf(hosts, query.selector)) {
    const mayAdd = (texts.lacks(labels) && series.some(isWanted)) || (unlisted.size > 0 && series.some(isUnlisted));
    if (mayAdd && (yield* query.selector.series(labels))) {
      texts.add(labels);
      for (const { host } of unlisted.size === 0 ? [] : series.filter(isUnlisted)) {
        texts.add(instanceOf(host.id));
        unlisted.delete(host);
      }
    }
    done += 20 + series.length;
    if (done < SLICE) continue;
    yield done;
    done = 0;
  }
}
