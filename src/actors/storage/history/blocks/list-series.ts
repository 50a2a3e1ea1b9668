// Lists the series in blocks, or the names or values of their labels. It reads only indexes.
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { FoundSeries, TooMany } from '../../../../core/data/history/found-series.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { labelsOf, labelTexts } from '../../../../core/data/prometheus/selector.ts';
import { instanceOf } from '../../../../core/data/prometheus/series.ts';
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
  const { label, seriesMax } = query;
  const filter = filterOf(promqlTests(query.selector), query.hosts, query.startMs, query.endMs);
  const table = new SeriesTable();
  const texts = label === undefined ? null : new Texts(label);
  await runPaced(addRecent(table, query.recent, filter), read.pace);
  if (texts !== null)
    await runPaced(
      each(table.all, 30, ({ host, definition }) => texts.add(host, definition.series)),
      read.pace,
    );
  const isFull = () => (texts?.found.size ?? table.all.length) > seriesMax;
  for (const { blocks } of shards) {
    const rest = texts === null || isFull() ? blocks : await addWholeBlocks({ read, filter, query }, blocks, texts);
    for (const block of rest) {
      if (isFull()) break;
      if (texts === null) await read.scan(block, filter, (host, definition) => table.add(host, definition, 0));
      else await addTexts({ read, filter, query }, block, texts);
    }
  }
  if (isFull()) return { kind: 'tooMany', of: 'series' };
  const missingThroughMs = latest(...shards.map((shard) => shard.missingThroughMs()));
  if (texts !== null) return { kind: 'found', series: [], texts: [...texts.found], missingThroughMs };
  const series = await runPaced(
    mapped(table.all, 10, ({ host, definition }) => ({ host, definition: definition.series })),
    read.pace,
  );
  return { kind: 'found', series, missingThroughMs };
}

class Texts {
  readonly label: string | null;
  readonly found = new Set<string>();
  readonly hosts = new Set<HostId>();
  readonly #seen = new WeakSet<SeriesDefinition>();

  constructor(label: string | null) {
    this.label = label;
  }

  add(host: HostId, series: SeriesDefinition): void {
    if (!this.hosts.has(host)) for (const text of labelTexts(instanceOf(host), this.label)) this.found.add(text);
    this.hosts.add(host);
    if (this.#seen.has(series)) return;
    this.#seen.add(series);
    for (const text of labelTexts(labelsOf(series), this.label)) this.found.add(text);
  }
}

interface Listing {
  readonly read: BlockRead;
  readonly filter: SeriesFilter;
  readonly query: HistorySeries;
}

/** Most blocks add nothing to the hosts and metrics of those before them, so their pages are not read. */
async function addTexts({ read, filter }: Listing, block: TimedBlock, texts: Texts): Promise<void> {
  const { label, found } = texts;
  const scan = (narrowed: SeriesFilter) => read.scan(block, narrowed, (host, { series }) => texts.add(host, series));
  if (label === '__name__')
    return scan({ ...filter, metric: (metric) => !found.has(metric.name) && filter.metric(metric) });
  if (label !== 'instance') return scan(filter);
  const isOpen = (host: HostId) => !texts.hosts.has(host);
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
    const hasAllSince = (ms: Millis) => hosts?.every((host) => (filter.sinceOf(host) ?? ms + 1) <= ms) === true;
    if (isWithin && hasAllSince(block.fromMs)) whole.push(block);
    else (hasAllSince(block.toMs) ? cut : rest).push(block);
    await read.pace(20 + 5 * (hosts?.length ?? 0));
  }
  await addKept(listing, whole, texts);
  if (whole.length === 0) return [...cut, ...rest];
  const { sinceOf, startMs, endMs } = EVERYTHING;
  const allTimes = { ...listing, filter: { ...filter, sinceOf, startMs, endMs } };
  for (const block of cut) {
    const all = new Texts(texts.label);
    await addKept(allTimes, [block], all);
    const isKnown = all.found.size <= texts.found.size && [...all.found].every((text) => texts.found.has(text));
    if (!isKnown) rest.push(block);
  }
  return rest;
}

/** A shard gets a new block every hour. So the texts of each single block are kept, too, if finding them takes all its pages. */
async function addKept(listing: Listing, blocks: readonly TimedBlock[], texts: Texts): Promise<void> {
  const { read, query } = listing;
  const { label } = texts;
  const key = JSON.stringify([label, query.selector.matchers]) + blocks.map(({ path }) => path).join();
  let kept = read.cache.texts.get(key);
  if (kept === undefined) {
    const own = new Texts(label);
    const keepsEach = blocks.length > 1 && label !== 'instance' && label !== '__name__';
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
