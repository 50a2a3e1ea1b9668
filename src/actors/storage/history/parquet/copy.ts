// Writes a Parquet file with the contents of blocks. It has the columns, the order and the marks of the files of release 0.3.0.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import type { BlockFile } from '../../../../core/data/blocks/format.ts';
import { compareTexts } from '../../../../core/data/history/definitions.ts';
import type { SeriesRun } from '../../../../core/data/history/series-runs.ts';
import { allSeries, type SeriesOrder } from '../blocks/all-series.ts';
import { BlockCache } from '../blocks/block-cache.ts';
import type { BlockPorts } from '../engine/write-block.ts';
import type { HistoryLevel } from '../history-store.ts';
import type { TimedBlock } from '../blocks/shard-blocks.ts';
import { openPages } from './block-pages.ts';
import { Corrections } from './corrections.ts';
import { type LoadedRun, loadRuns } from './load.ts';
import { type PackedMarks, packMarks } from './marks.ts';
import { minutesOf } from './rollup-rows.ts';
import { shortened } from './short-values.ts';
import { copyTo, makeRoomForLabels } from './write-files.ts';

const BATCH_ROWS = 100_000;
/** A series counts as this many rows more. */
const SERIES_ROWS = 20;

const asInParquet: SeriesOrder = (a, b) =>
  compareTexts(a.definition.labels, b.definition.labels) ||
  compareTexts(a.definition.series.unit, b.definition.series.unit) ||
  compareTexts(a.definition.series.kind, b.definition.series.kind) ||
  compareTexts(a.host, b.host);

/** See `ExportEngine.copy`. */
export async function copyBlocks(
  { disk, tools }: BlockPorts,
  connection: DuckDBConnection,
  level: HistoryLevel,
  blocks: readonly BlockFile[],
  path: string,
  near: readonly TimedBlock[],
): Promise<WrittenFile> {
  const corrections = new Corrections(await openPages({ disk, tools }, near));
  const sources = level === 'raw' ? blocks : blocks.filter(({ isLasting }) => isLasting);
  const marks: PackedMarks[] = [];
  async function* batches(): AsyncIterable<readonly LoadedRun[]> {
    let batch: LoadedRun[] = [];
    let marked: SeriesRun[] = [];
    let rows = 0;
    const end = () => {
      for (const packed of packMarks(marked)) marks.push(packed);
      const ended = batch;
      batch = [];
      marked = [];
      rows = 0;
      return ended;
    };
    for await (const one of allSeries(new BlockCache(disk, tools), sources, asInParquet)) {
      const name = { host: one.host, series: one.definition.series, labels: one.definition.labels };
      const series = { host: one.host, metric: name.series.metric, definition: () => one.definition };
      const samples = corrections.samples(series, one.samples());
      const own = level === 'raw' ? one.marks() : null;
      if (own !== null && own.times.length > 0) marked.push({ ...name, times: own.times, values: own.values.slice() });
      const run =
        level === 'raw'
          ? { ...name, times: samples.times, values: samples.values.slice() }
          : { ...name, ...minutesOf(corrections.rollups(series, one.rollups()), samples) };
      if (run.times.length > 0) batch.push(run);
      rows += SERIES_ROWS + run.times.length + (own?.times.length ?? 0);
      if (rows >= BATCH_ROWS) yield end();
    }
    yield end();
  }
  await loadRuns(connection, level, batches());
  await makeRoomForLabels(connection, `${level}_runs`);
  return copyTo(connection, shortened(level), path, marks);
}
