// Lists the series in blocks, or the names or values of their labels. It reads only indexes.
import type { Work } from '../../../core/work.ts';
import type { SeriesDefinition } from '../../../core/frame.ts';
import type { FoundSeries, TooMany } from '../../../core/history/found-series.ts';
import type { HostId } from '../../../core/ids.ts';
import { labelsOf, labelTexts } from '../../../core/prometheus/selector.ts';
import { instanceOf } from '../../../core/prometheus/series.ts';
import { each, mapped } from '../../../core/work.ts';
import { runPaced } from '../../../streams/run-work.ts';
import type { HistorySeries } from '../history-store.ts';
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
  for (const block of shards.flatMap(({ blocks }) => blocks)) {
    if (isFull()) break;
    if (texts === null) await read.scan(block, filter, (host, definition) => table.add(host, definition, 0));
    else await addTexts(read, block, filter, texts, query);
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

/** Most blocks add nothing to the hosts and metrics of those before them, so their pages are not read. Other labels are kept for each block. */
async function addTexts(
  read: BlockRead,
  block: TimedBlock,
  filter: SeriesFilter,
  texts: Texts,
  query: HistorySeries,
): Promise<void> {
  const { label, found } = texts;
  const scan = (narrowed: SeriesFilter, into: Texts) =>
    read.scan(block, narrowed, (host, { series }) => into.add(host, series));
  if (label === 'instance') {
    const isOpen = (host: HostId) => !texts.hosts.has(host);
    const directory = await read.directory(block);
    const isDone = () => directory?.hosts.every((host) => !isOpen(host) || filter.sinceOf(host) === undefined) === true;
    // The first metric usually has all hosts.
    await scan(
      { ...filter, metric: (metric) => metric === directory?.metrics[0] && !isDone() && filter.metric(metric) },
      texts,
    );
    return scan({ ...filter, sinceOf: (host) => (isOpen(host) ? filter.sinceOf(host) : undefined) }, texts);
  }
  if (label === '__name__')
    return scan({ ...filter, metric: (metric) => !found.has(metric.name) && filter.metric(metric) }, texts);
  const isWithin = block.fromMs >= filter.startMs && block.toMs <= filter.endMs;
  const hasAllHosts = (await read.directory(block))?.hosts.every(
    (host) => (filter.sinceOf(host) ?? block.toMs + 1) <= block.fromMs,
  );
  if (!isWithin || hasAllHosts !== true) return scan(filter, texts);
  const key = `${block.path} ${JSON.stringify([label, query.selector.matchers])}`;
  let own = read.cache.texts.get(key);
  if (own === undefined) {
    const ofBlock = new Texts(label);
    await scan(filter, ofBlock);
    own = [...ofBlock.found];
    if (!read.isDamaged(block))
      read.cache.texts.set(
        key,
        own,
        own.reduce((sum, { length }) => sum + 32 + length, 0),
      );
  }
  await runPaced(addAll(found, own), read.pace);
}

const addAll = (into: Set<string>, texts: readonly string[]): Work<void> => each(texts, 5, (text) => into.add(text));
