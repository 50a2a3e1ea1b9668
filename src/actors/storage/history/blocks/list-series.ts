// Lists the series in blocks, or the names or values of their labels. It reads only indexes.
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { FoundSeries, TooMany } from '../../../../core/data/history/found-series.ts';
import type { StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { keptFromMs } from '../../../../core/data/model/deletions.ts';
import { Texts } from '../../../../core/data/series/texts.ts';
import { each, mapped } from '../../../../core/base/work.ts';
import { runPaced } from '../../../../streams/run-work.ts';
import type { HistorySeries } from '../history-store.ts';
import { EVERYTHING } from './all-series.ts';
import { type BlockRead, type SeriesFilter, SeriesTable } from './block-read.ts';
import { addRecent, filterOf, promqlTests } from './filters.ts';
import { latest, type ShardBlocks, type TimedBlock } from './shard-blocks.ts';

export async function listSeries(
  read: BlockRead,
  shards: readonly ShardBlocks[],
  query: HistorySeries,
): Promise<FoundSeries | TooMany> {
  const { texts = null, seriesMax } = query;
  const filter = filterOf(promqlTests(query.selector), query.hosts, query.startMs, query.endMs);
  const table = new SeriesTable();
  await runPaced(addRecent(table, query.recent, filter), read.pace);
  if (texts !== null)
    await runPaced(
      each(table.all, 30, ({ host, definition }) => add(texts, host, definition.series)),
      read.pace,
    );
  const isFull = () => (texts?.found.size ?? table.all.length) > seriesMax;
  for (const shard of shards) {
    const blocks = texts === null ? shard.blocks : await withLackingMetrics(read, shard.blocks, filter, texts);
    const rest = texts === null || isFull() ? blocks : await addWholeBlocks({ read, filter, query }, blocks, texts);
    for (const block of rest) {
      if (isFull()) break;
      if (texts === null) await read.scan(block, filter, (host, definition) => table.add(host, definition));
      else await addTexts({ read, filter, query }, block, texts);
    }
  }
  if (isFull()) return { kind: 'tooMany', of: 'series' };
  const missingThroughMs = latest(...shards.map((shard) => shard.missingThroughMs()));
  if (texts !== null) return { kind: 'found', series: [], missingThroughMs };
  const series = await runPaced(
    mapped(table.all, 10, ({ host, definition }) => ({ host, definition: definition.series })),
    read.pace,
  );
  return { kind: 'found', series, missingThroughMs };
}

/** Memory usually has the names of all metrics, so the directories show that no page is needed. */
async function withLackingMetrics(
  read: BlockRead,
  blocks: readonly TimedBlock[],
  filter: SeriesFilter,
  texts: Texts,
): Promise<readonly TimedBlock[]> {
  if (texts.listed === 'instance') return blocks;
  const mayAdd = (metric: StoredMetric) => texts.lacksMetric(metric) && filter.metric(metric) !== false;
  const found: TimedBlock[] = [];
  for (const block of blocks) {
    const { metrics = [] } = (await read.directory(block)) ?? {};
    if (metrics.some(mayAdd)) found.push(block);
    await read.pace(20 + 3 * metrics.length);
  }
  return found;
}

/** The definitions that each list has got. Most come once for each host and block. */
const seen = new WeakMap<Texts, WeakSet<SeriesDefinition>>();

function add(texts: Texts, host: HostId, series: SeriesDefinition): void {
  texts.addHost(host);
  const added = cached(seen, texts, () => new WeakSet());
  if (!added.has(series)) texts.addSeries(series);
  added.add(series);
}

interface Listing {
  readonly read: BlockRead;
  readonly filter: SeriesFilter;
  readonly query: HistorySeries;
}

/** Most blocks add nothing to the hosts and metrics of those before them, so their pages are not read. */
async function addTexts({ read, filter }: Listing, block: TimedBlock, texts: Texts): Promise<void> {
  const scan = (narrowed: SeriesFilter) => read.scan(block, narrowed, (host, { series }) => add(texts, host, series));
  if (texts.listed !== 'instance')
    return scan({ ...filter, metric: (metric) => texts.lacksMetric(metric) && filter.metric(metric) });
  const isOpen = (host: HostId) => texts.lacksHost(host);
  const directory = await read.directory(block);
  const isDone = () => directory?.hosts.every((host) => !isOpen(host) || filter.sinceOf(host) === undefined) === true;
  if (isDone()) return;
  // The first metric usually has all hosts.
  await scan({ ...filter, metric: (metric) => metric === directory?.metrics[0] && filter.metric(metric) });
  return scan({ ...filter, sinceOf: (host) => (isOpen(host) ? filter.sinceOf(host) : undefined) });
}

/**
 * Adds the blocks of which all times and hosts are wanted. Their texts are kept.
 * @returns the other blocks, as far as they may add something.
 */
async function addWholeBlocks(listing: Listing, blocks: readonly TimedBlock[], texts: Texts): Promise<TimedBlock[]> {
  const { read, filter } = listing;
  const whole: TimedBlock[] = [];
  const cut: TimedBlock[] = [];
  const rest: TimedBlock[] = [];
  for (const block of blocks) {
    const hosts = (await read.directory(block))?.hosts;
    const isWithin = block.fromMs >= filter.startMs && block.toMs <= filter.endMs;
    const isWanted = (host: HostId) => filter.sinceOf(host) !== undefined && keptFromMs(block, host) <= block.fromMs;
    if (hosts?.every(isWanted) !== true) rest.push(block);
    else (isWithin ? whole : cut).push(block);
    await read.pace(20 + 5 * (hosts?.length ?? 0));
  }
  await addKept(listing, whole, texts);
  if (whole.length === 0) return [...cut, ...rest];
  const { sinceOf, startMs, endMs } = EVERYTHING;
  const allTimes = { ...listing, filter: { ...filter, sinceOf, startMs, endMs } };
  for (const block of cut) {
    const all = new Texts(texts.listed);
    await addKept(allTimes, [block], all);
    const isKnown = all.found.size <= texts.found.size && [...all.found].every((text) => texts.found.has(text));
    if (!isKnown) rest.push(block);
  }
  return rest;
}

/** A shard gets a new block every hour. So the texts of each single block are kept, too, if finding them takes all its pages. */
async function addKept(listing: Listing, blocks: readonly TimedBlock[], texts: Texts): Promise<void> {
  const { read, query } = listing;
  const { listed } = texts;
  const key = JSON.stringify([listed, query.selector.key]) + blocks.map(({ path }) => path).join();
  let kept = read.cache.texts.get(key);
  if (kept === undefined) {
    const own = new Texts(listed);
    const keepsEach = blocks.length > 1 && listed !== 'instance' && listed !== '__name__';
    const isFull = () => own.found.size > query.seriesMax;
    for (const block of blocks) {
      if (isFull()) break;
      await (keepsEach ? addKept(listing, [block], own) : addTexts(listing, block, own));
    }
    kept = [...own.found];
    const bytes = kept.reduce((sum, { length }) => sum + 32 + length, 0);
    if (!isFull() && !blocks.some((block) => read.isDamaged(block))) read.cache.texts.set(key, kept, bytes);
  }
  await runPaced(
    each(kept, 5, (text) => texts.found.add(text)),
    read.pace,
  );
}
