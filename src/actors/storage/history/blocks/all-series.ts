// Reads everything in some blocks, a few metrics at a time: for merging, for Parquet and for SQL. Any damage ends the read.
import { type BlockFile, type Chunk, MARKS, ROLLUPS, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { ROLLUP_COLUMNS, type Rollups } from '../../../../core/data/blocks/rollup-chunk.ts';
import { byFirstTime, type LoadedChunks, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import { compareTexts } from '../../../../core/data/history/definitions.ts';
import type { SeriesChunks } from '../../../../core/data/history/found-series.ts';
import type { RunDefinition } from '../../../../core/data/history/series-runs.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { finish } from '../../../../core/base/work.ts';
import type { BlockCache } from './block-cache.ts';
import { BlockRead, type SeriesFilter, SeriesTable } from './block-read.ts';

/** A series with one unit and kind. Call the functions before the next series is asked for. Their results are valid until then. */
export interface WholeSeries {
  readonly host: HostId;
  readonly definition: RunDefinition;
  samples(): TimesAndValues;
  /** Of marks with one time, that of the later block. */
  marks(): TimesAndValues;
  rollups(): Rollups;
  /** The same series with only some of its chunks. */
  only(chunks: readonly Chunk[]): WholeSeries;
  readonly chunks: readonly Chunk[];
  readonly loaded: LoadedChunks;
}

export type SeriesOrder = (a: SeriesChunks, b: SeriesChunks) => number;

/** The metrics that are found together have about this many pages in all blocks. */
const PAGES_AT_ONCE = 32;

export const EVERYTHING: SeriesFilter = {
  sinceOf: () => Number.NEGATIVE_INFINITY,
  startMs: Number.NEGATIVE_INFINITY,
  endMs: Number.POSITIVE_INFINITY,
  metric: () => true,
  series: () => true,
};

const byHostThenLabels: SeriesOrder = (a, b) =>
  compareTexts(a.host, b.host) || compareTexts(a.definition.labels, b.definition.labels);

/** A read that does not pause, and throws VedetteError DATA_LOSS at any damage that is not known yet. */
export const strictRead = (cache: BlockCache): BlockRead =>
  new BlockRead(
    cache,
    () => null,
    (error, block) => {
      if (block.isDamaged !== true) throw error;
    },
  );

const exactKey = ({ series, labels }: RunDefinition): string =>
  JSON.stringify([series.metric, series.unit, series.kind]) + labels;

/** @param blocks in the order of the log. @param order within a metric; the metrics ascend by their names. */
export async function* allSeries(
  cache: BlockCache,
  blocks: readonly BlockFile[],
  order = byHostThenLabels,
  filter = EVERYTHING,
): AsyncIterable<WholeSeries> {
  const read = strictRead(cache);
  const samples = new Unpacker();
  const others = new Unpacker();
  function wholeOf(series: SeriesChunks, chunks: readonly Chunk[], loaded: LoadedChunks): WholeSeries {
    const ofKind = (wanted: number) => chunks.filter(({ kind }) => kind === wanted);
    return {
      host: series.host,
      definition: series.definition,
      chunks,
      loaded,
      samples: () => finish(samples.samples(loaded, ofKind(SAMPLES).sort(byFirstTime))),
      marks: () => finish(others.samples(loaded, ofKind(MARKS))),
      rollups: () => finish(others.rollups(loaded, ofKind(ROLLUPS), ROLLUP_COLUMNS)),
      only: (some) => wholeOf(series, some, loaded),
    };
  }
  for (const names of await metricGroups(read, blocks)) {
    const metric: SeriesFilter['metric'] = (one) => names.has(one.metric) && filter.metric(one);
    const { all } = await read.find(blocks, { ...filter, metric }, new SeriesTable(exactKey));
    all.sort((a, b) => compareTexts(a.definition.series.metric, b.definition.series.metric) || order(a, b));
    gatherMarks(all, blocks);
    for await (const [some, loaded] of read.load(all))
      for (const series of some) {
        samples.reuse();
        others.reuse();
        yield wholeOf(series, series.chunks, loaded);
      }
  }
}

/** A series whose unit or kind has changed is found once for each. Its later marks must still win, so one of these gets all of them. */
function gatherMarks(all: readonly SeriesChunks[], blocks: readonly BlockFile[]): void {
  const isMarks = ({ kind }: Chunk) => kind === MARKS;
  const owners = new SeriesTable();
  const firsts = new Map<SeriesChunks, Chunk[]>();
  const changed = new Set<Chunk[]>();
  for (const { host, definition, chunks } of all.filter((series) => series.chunks.some(isMarks))) {
    const owner = cached(firsts, owners.add(host, definition), () => chunks);
    if (owner === chunks) continue;
    const own = chunks.splice(0);
    for (const chunk of own) (isMarks(chunk) ? owner : chunks).push(chunk);
    changed.add(owner);
  }
  for (const chunks of changed) chunks.sort((a, b) => blocks.indexOf(a.block) - blocks.indexOf(b.block));
}

async function metricGroups(read: BlockRead, blocks: readonly BlockFile[]): Promise<Set<string>[]> {
  const pagesOf = new Map<string, number>();
  for (const block of blocks) {
    const { pages = [], metrics = [] } = (await read.directory(block)) ?? {};
    for (const { firstMetric, lastMetric } of pages)
      for (const { metric } of metrics.slice(firstMetric, lastMetric + 1))
        pagesOf.set(metric, (pagesOf.get(metric) ?? 0) + 1 / (lastMetric - firstMetric + 1));
  }
  const groups: Set<string>[] = [];
  let pages = Number.POSITIVE_INFINITY;
  for (const name of [...pagesOf.keys()].sort()) {
    if (pages >= PAGES_AT_ONCE) {
      groups.push(new Set());
      pages = 0;
    }
    groups.at(-1)?.add(name);
    pages += pagesOf.get(name) ?? 0;
  }
  return groups;
}
