// Makes the Parquet files of earlier releases, which this version only reads. test/compatibility has files that they wrote themselves.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import {
  type Convert,
  type HistoryMigrationPorts,
  migrateHistory,
} from '../../src/actors/broker/migrations/history.ts';
import { convertParquet } from '../../src/actors/broker/migrations/parquet-to-block.ts';
import { listFiles, withSize } from '../../src/actors/storage/history/files/listed-files.ts';
import { createParquetEngine } from '../../src/actors/storage/history/parquet/parquet-engine.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import {
  type CopiedFile,
  HISTORY_LEVELS,
  type HistoryLevel,
  type HistoryStore,
} from '../../src/actors/storage/history/history-store.ts';
import { openDatabase } from '../../src/actors/storage/history/parquet/database.ts';
import { KEYS } from '../../src/actors/storage/history/parquet/load.ts';
import { marksIn } from '../../src/actors/storage/history/parquet/marks.ts';
import { storedRows } from '../../src/actors/storage/history/parquet/short-values.ts';
import { copyTo } from '../../src/actors/storage/history/parquet/write-files.ts';
import type { BlockFile } from '../../src/core/data/blocks/format.ts';
import { entriesOf, type HistoryFile, historyFile, parseHistoryFile } from '../../src/core/data/history/files.ts';
import { mergedTimes } from '../../src/core/data/history/merge-plan.ts';
import { engineHere, openStore } from './open-store.ts';
import { tempDirectory } from './temp.ts';

type Block = HistoryFile & BlockFile;

const exporter = createParquetEngine(tempDirectory('duckdb'));

/** Converts in this process. */
export const convert: Convert = (...call) => convertParquet(tempDirectory('duckdb'), ...call);

/** Does to a data directory what a broker does before it opens the history. */
export const migrate = (data: string, options: Partial<HistoryMigrationPorts> = {}): Promise<void> =>
  migrateHistory({
    disk: createNodeDisk(),
    data,
    convert,
    clock: createRealClock(),
    say() {},
    warn() {},
    ...options,
  });

export const openBlockWriter = (): HistoryStore =>
  openStore({ directory: tempDirectory('blocks'), engine: engineHere() });

/** Writes the Parquet file of a level for the two blocks of a part, and returns its path. */
async function writeParquet(folder: string, level: HistoryLevel, blocks: readonly Block[]): Promise<string> {
  mkdirSync(folder, { recursive: true });
  const { checksum } = await exporter.copy(level, blocks, `${folder}/draft`, []);
  const { name } = historyFile({ ...(blocks[0] as HistoryFile), checksum, format: 'parquet' });
  renameSync(`${folder}/draft`, `${folder}/${name}`);
  return `${folder}/${name}`;
}

/** Adds the files that release 0.6.0 could keep beside the blocks of shard 0. No block may be merged, or have expired. */
export async function addParquet(data: string): Promise<void> {
  const disk = createNodeDisk();
  for (const { raw, minute } of listFiles(disk, data).slice(0, 1))
    for (const [at, file] of raw.files.entries()) {
      const blocks = [file, minute.files[at] ?? file].map((block) => withSize(disk, block));
      for (const level of HISTORY_LEVELS) await writeParquet(`${data}/history/${level}/shard-0`, level, blocks);
    }
}

/** Replaces the blocks of shard 0 by the files of release 0.3.0. */
export async function turnIntoParquet(data: string): Promise<void> {
  await addParquet(data);
  rmSync(`${data}/history/blocks`, { recursive: true });
  const list = `${data}/history-lists/shard-0/files.json`;
  const [raw, minute] = HISTORY_LEVELS.map((level) => readdirSync(`${data}/history/${level}/shard-0`));
  if (existsSync(list)) writeFileSync(list, JSON.stringify({ through: 0, isCopying: false, raw, minute }));
}

async function converted(level: HistoryLevel, blocks: readonly Block[]): Promise<CopiedFile> {
  const folder = tempDirectory('parquet');
  const { checksum } = await convert(level, await writeParquet(folder, level, blocks), `${folder}/block`);
  const file = historyFile({ ...(blocks[0] as HistoryFile), checksum, format: 'converted.block' });
  return { file, contents: readFileSync(`${folder}/block`) };
}

/**
 * Returns the same store, but its new parts have been in Parquet, and were converted.
 * @param writer writes each part first. Once it lacks a part of the store, the store writes its own blocks.
 */
export function writingConverted(store: HistoryStore, writer = openBlockWriter()): HistoryStore {
  return {
    ...store,
    async store(shard, part, rows) {
      const before = store.storedThrough(shard);
      if (writer.storedThrough(shard) !== before) return store.store(shard, part, rows);
      await writer.store(shard, part, rows);
      if (writer.storedThrough(shard) === before) return;
      const blocks = HISTORY_LEVELS.flatMap((level) => writer.files(shard, level).slice(-1)) as Block[];
      const raw = await converted('raw', blocks);
      const minute = await converted('minute', blocks);
      await store.store(shard, part, rows, { raw, minute });
    },
  };
}

function filesIn(folder: string): HistoryFile[] {
  const files = readdirSync(folder).flatMap((name) => parseHistoryFile(name) ?? []);
  return files.sort((a, b) => a.first - b.first);
}

/** Merges all Parquet files of a level of shard 0. @param isKilled true leaves the small files, too. */
export async function mergeParquet(history: string, level: HistoryLevel, isKilled = false): Promise<void> {
  const folder = `${history}/${level}/shard-0`;
  const files = filesIn(folder);
  const paths = files.map(({ name }) => `${folder}/${name}`);
  const database = await openDatabase(1, 2e8, tempDirectory('merge'));
  const connection = await database.connect();
  const rows = `from ${storedRows(paths)} order by ${KEYS.join(', ')}, time`;
  const { checksum } = await copyTo(connection, rows, `${folder}/merged`, await marksIn(connection, paths));
  connection.closeSync();
  database.closeSync();
  const { name } = historyFile({ ...entriesOf(files), ...mergedTimes(files), checksum, format: 'parquet' });
  renameSync(`${folder}/merged`, `${folder}/${name}`);
  if (!isKilled) for (const path of paths) rmSync(path);
}

/** Adds the blocks that 0.4.0 and 0.5.0 kept beside the Parquet files of shard 0 while they held their formats. */
export async function addSidecars(history: string): Promise<void> {
  for (const level of HISTORY_LEVELS) {
    const folder = `${history}/${level}/shard-0`;
    const blocks = `${history}/blocks/${level}/shard-0`;
    mkdirSync(blocks, { recursive: true });
    for (const { name } of filesIn(folder)) await convert(level, `${folder}/${name}`, `${blocks}/${name}.block`);
  }
}
