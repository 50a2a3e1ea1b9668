// Lists the series that a selector matches, or texts about them, such as the names of their metrics. No sample is read: the indexes of the
// stores answer.
import { hasCode } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { groupBy } from '../../../core/base/collections.ts';
import { mapped, type Work } from '../../../core/base/work.ts';
import type { FoundSeries as FiledSeries } from '../../../core/data/history/found-series.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { labelsOf } from '../../../core/data/prometheus/selector.ts';
import { type Listed, Texts } from '../../../core/data/series/texts.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { FileStore, queryForFiles } from './file-store.ts';
import { BATCH_SERIES, findHosts, later, matchingHosts, missingNow, seriesOf } from './find-series.ts';
import { mergeWith } from './merge-series.ts';
import type { HostSeries, ReadableShard, SeriesQuery, SeriesSet, TimeRange } from './reader.ts';
import { evictedThrough, filesOrMemory, hostsInMemory, type Sources } from './sources.ts';

type Filed = Pick<FiledSeries, 'series' | 'missingThroughMs'>;

/**
 * Call it after memory was listed, because the history leaves out what memory has had until then.
 * @param texts gets what the series contribute. The result then has no series.
 */
async function listFiles(
  { files, admit }: Sources,
  shard: ReadableShard,
  query: SeriesQuery,
  pace: Pace,
  texts?: Texts,
): Promise<Filed> {
  const { selector, endMs, signal } = query;
  const evictedMs = evictedThrough([shard], selector.hosts, query);
  if (evictedMs === null) return { series: [], missingThroughMs: null };
  const missingIn = (range: TimeRange) =>
    [...hostsInMemory(shard), ...(shard.gone ?? [])]
      .filter(selector.hosts)
      .reduce<Millis | null>((last, host) => later(last, missingNow(shard, host, range)), null);
  const nothing = (): Filed => ({ series: [], missingThroughMs: missingIn(query) });
  async function ask(store: FileStore, throughMs: Millis): Promise<Filed> {
    const asked = await runPaced(queryForFiles(shard, selector, query, throughMs), pace);
    // Pages fill their menus from these lists, so a part is better than an error.
    try {
      admit(query);
      return (await store.list({ ...asked, endMs: Math.min(endMs, throughMs) }, texts)) ?? nothing();
    } catch (error) {
      if (hasCode(error, 'RESOURCE_EXHAUSTED')) return nothing();
      throw error;
    }
  }
  return filesOrMemory(
    files,
    evictedMs,
    (own, throughMs) => ask(new FileStore(own, shard, signal), throughMs),
    nothing,
  );
}

interface Defined {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
}

function* listMemory(
  shard: ReadableShard,
  query: SeriesQuery,
): Work<Map<HostId, readonly Pick<Defined, 'definition'>[]>> {
  const found = new Map<HostId, readonly Pick<Defined, 'definition'>[]>();
  for (const host of yield* findHosts(shard, yield* matchingHosts(shard, query.selector), query.selector, query))
    found.set(host.id, yield* seriesOf(host));
  return found;
}

export async function listSeries(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
  pace: Pace,
): Promise<SeriesSet<HostSeries>> {
  let missingThroughMs: Millis | null = null;
  async function* batches(): AsyncIterable<readonly HostSeries[]> {
    for (const shard of shards) {
      const inMemory = await runPaced(listMemory(shard, query), pace);
      const filed = await listFiles(sources, shard, query, pace);
      missingThroughMs = later(missingThroughMs, filed.missingThroughMs);
      const inFiles = groupBy(filed.series, ({ host }) => host);
      for (const host of new Set([...inFiles.keys(), ...inMemory.keys()])) {
        const all = await runPaced(merged(host, inFiles.get(host) ?? [], inMemory.get(host) ?? []), pace);
        for (let at = 0; at < all.length; at += BATCH_SERIES) yield all.slice(at, at + BATCH_SERIES);
      }
    }
  }
  return { batches: batches(), missingThroughMs: () => missingThroughMs };
}

function* merged(
  host: HostId,
  inFiles: readonly Defined[],
  inMemory: readonly Pick<Defined, 'definition'>[],
): Work<HostSeries[]> {
  const labelled = ({ definition }: Pick<Defined, 'definition'>): HostSeries => ({
    host,
    labels: labelsOf(definition),
  });
  if (inFiles.length === 0) return yield* mapped(inMemory, 50, labelled);
  const merge = yield* mergeWith(inMemory);
  const older = yield* mapped(inFiles, 100, (series) => labelled(merge.take(series) ?? series));
  return older.concat(yield* mapped(merge.rest(), 50, labelled));
}

export async function listTexts(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
  listed: Listed,
  pace: Pace,
): Promise<SeriesSet<string>> {
  const { selector: wanted, startMs, endMs } = query;
  const texts = new Texts(listed);
  for (const shard of shards) {
    const hosts = await runPaced(matchingHosts(shard, wanted), pace);
    if (hosts.length > 0)
      for (const store of [shard.window, shard.series])
        await runPaced(store.list({ hosts, wanted, startMs, endMs }, texts), pace);
  }
  let missingThroughMs: Millis | null = null;
  for (const shard of shards)
    missingThroughMs = later(missingThroughMs, (await listFiles(sources, shard, query, pace, texts)).missingThroughMs);
  return { batches: [[...texts.found]], missingThroughMs: () => missingThroughMs };
}
