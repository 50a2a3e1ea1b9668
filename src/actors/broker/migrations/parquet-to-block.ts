// Writes a block with the contents of a Parquet file, reads it again, and compares the two. Equal files give equal blocks.
import type { DuckDBConnection } from '@duckdb/node-api';
import { groupBy } from '../../../core/base/collections.ts';
import type { BlockWriter, WrittenFile } from '../../../core/data/blocks/block-writer.ts';
import { type ChunkKind, MARKS, ROLLUPS, SAMPLES } from '../../../core/data/blocks/format.ts';
import { ROLLUP_COLUMNS, type Rollups } from '../../../core/data/blocks/rollup-chunk.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import { compareTexts } from '../../../core/data/history/definitions.ts';
import { ascending, joinRuns } from '../../../core/data/history/series-runs.ts';
import { createNodeDisk } from '../../base/stores/disk/node-disk.ts';
import { blockTools } from '../../storage/history/blocks/node-tools.ts';
import { checkFile } from '../../storage/history/parquet/check-files.ts';
import { withDatabase } from '../../storage/history/parquet/parquet-engine.ts';
import { allSeries } from '../../storage/history/blocks/all-series.ts';
import { BlockCache } from '../../storage/history/blocks/block-cache.ts';
import { type BlockPorts, writeBlock } from '../../storage/history/engine/write-block.ts';
import type { HistoryLevel } from '../../storage/history/history-store.ts';
import { marksIn, type PackedMarks, unpackMarks } from '../../storage/history/parquet/marks.ts';
import { readSeries, type StoredSeries } from './parquet-series.ts';
import { byFirstTimes } from '../../storage/history/parquet/rollup-rows.ts';

interface Item extends StoredSeries {
  readonly kind: ChunkKind;
}

/** A block has the series of a metric by their hosts, and Parquet by their labels. So they are sorted in batches of this size. */
const BATCH_BYTES = 32e6;
/** What a series takes beside its labels and numbers. */
const SERIES_BYTES = 1_000;

const NONE = new Float64Array(0);

const byMetricThenHost = (a: Item, b: Item): number =>
  compareTexts(a.definition.series.metric, b.definition.series.metric) || compareTexts(a.host, b.host);

/** @param temporary see `openDatabase`. @throws VedetteError DATA_LOSS if the file is damaged. */
export async function convertParquet(
  temporary: string,
  level: HistoryLevel,
  source: string,
  path: string,
): Promise<WrittenFile> {
  await checkFile(source);
  const ports = { disk: createNodeDisk(), tools: blockTools };
  return withDatabase(temporary, (...connections) => convertFile(ports, connections, level, source, path));
}

/** @param connections two, of one database. After an error there is no block. */
export async function convertFile(
  ports: BlockPorts,
  connections: readonly [DuckDBConnection, DuckDBConnection],
  level: HistoryLevel,
  source: string,
  path: string,
): Promise<WrittenFile> {
  const marks = level === 'raw' ? await marksIn(connections[0], [source]) : [];
  const digests: string[] = [];
  const written = await writeBlock(ports, path, async (writer) => {
    for await (const batch of batchesOf(readSeries(...connections, level, source), level, marks))
      for (const item of batch.sort(byMetricThenHost)) {
        digests.push(digestOf(ports, item));
        add(writer, item);
      }
  });
  try {
    await compare(ports, path, written.bytes, digests);
  } catch (error) {
    ports.disk.remove(path);
    throw new VedetteError('INTERNAL', `the block that was made of ${source} differs from it: ${describeError(error)}`);
  }
  return written;
}

/** The marks of a metric come with its first rows, so that queries find both in the same pages. */
async function* batchesOf(
  all: AsyncIterable<StoredSeries>,
  level: HistoryLevel,
  marks: readonly PackedMarks[],
): AsyncIterable<Item[]> {
  const marksOf = groupBy(marks, (packed) => packed[0]);
  let batch: Item[] = [];
  let bytes = 0;
  const push = (item: Item) => {
    batch.push(item);
    bytes += SERIES_BYTES + item.definition.labels.length + item.columns.length * (item.columns[0]?.byteLength ?? 0);
  };
  const pushMarks = (metric: string) => {
    for (const run of joinRuns(marksOf.get(metric)?.flatMap(unpackMarks) ?? []))
      push({ kind: MARKS, host: run.host, definition: run, columns: [run.times, run.values] });
    marksOf.delete(metric);
  };
  for await (const series of all) {
    if (marksOf.has(series.definition.series.metric)) pushMarks(series.definition.series.metric);
    push(inOrder(series, level));
    if (bytes < BATCH_BYTES) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  yield batch;
  for (const metric of marksOf.keys()) {
    batch = [];
    pushMarks(metric);
    yield batch;
  }
}

/** Of two samples with one time, queries have always seen only the later one. */
function inOrder(series: StoredSeries, level: HistoryLevel): Item {
  if (level === 'minute') return { ...series, kind: ROLLUPS, columns: byFirstTimes(series.columns) };
  const { times, values } = ascending({ times: series.columns[0] ?? NONE, values: series.columns[1] ?? NONE });
  return { ...series, kind: SAMPLES, columns: [times, values] };
}

function add(writer: BlockWriter, { kind, host, definition, columns }: Item): void {
  if (kind === ROLLUPS) {
    const rollups = Object.fromEntries(ROLLUP_COLUMNS.map((field, at) => [field, columns[at]]));
    writer.addRollups(host, definition, rollups as Rollups);
  } else writer.addSamples(host, definition, kind, { times: columns[0] ?? NONE, values: columns[1] ?? NONE });
}

function digestOf({ tools }: BlockPorts, { kind, host, definition, columns }: Item): string {
  const { metric, unit, kind: type } = definition.series;
  const name = tools.crc32c(Buffer.from(JSON.stringify([metric, unit, type, host]) + definition.labels), 0);
  let numbers = 0;
  for (const column of columns) {
    // NaN has many forms, which mean the same.
    const plain = column.includes(Number.NaN)
      ? column.map((value) => (Number.isNaN(value) ? Number.NaN : value))
      : column;
    numbers = tools.crc32c(new Uint8Array(plain.buffer, plain.byteOffset, plain.byteLength), numbers);
  }
  return [kind, name, columns[0]?.length, numbers].join();
}

async function compare(ports: BlockPorts, path: string, bytes: number, digests: readonly string[]): Promise<void> {
  const expected = new Set(digests);
  let found = 0;
  for await (const series of allSeries(new BlockCache(ports.disk, ports.tools), [{ path, bytes, isLasting: false }])) {
    const { host, definition } = series;
    const check = (kind: ChunkKind, columns: readonly Float64Array[]) => {
      if (columns[0]?.length === 0) return;
      found++;
      if (!expected.has(digestOf(ports, { kind, host, definition, columns })))
        throw new Error(`${definition.series.metric}${definition.labels} of ${host} has other values`);
    };
    const samples = series.samples();
    check(SAMPLES, [samples.times, samples.values]);
    const marks = series.marks();
    check(MARKS, [marks.times, marks.values]);
    const rollups = series.rollups();
    check(
      ROLLUPS,
      ROLLUP_COLUMNS.map((field) => rollups[field]),
    );
  }
  if (found !== digests.length) throw new Error(`it has ${found} of ${digests.length} series`);
}
