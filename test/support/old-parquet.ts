// Makes the Parquet files of earlier releases, which this version only reads. test/compatibility has files that they wrote themselves.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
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

const engine = engineHere();

export const openBlockWriter = (): HistoryStore => openStore({ directory: tempDirectory('blocks'), engine });

async function asParquet(level: HistoryLevel, blocks: readonly Block[]): Promise<CopiedFile> {
  const path = `${tempDirectory('parquet')}/file`;
  const { checksum } = await engine.copy(level, blocks, path);
  const file = historyFile({ ...(blocks[0] as HistoryFile), checksum, format: 'parquet' });
  return { file, contents: readFileSync(path) };
}

/**
 * Returns the same store, but it keeps new parts in Parquet. It gets them as it would from a broker of an earlier release.
 * @param writer writes each part first. Once it lacks a part of the store, the store writes blocks.
 */
export function writingParquet(store: HistoryStore, writer = openBlockWriter()): HistoryStore {
  return {
    ...store,
    async store(shard, part, rows) {
      const before = store.storedThrough(shard);
      if (writer.storedThrough(shard) !== before) return store.store(shard, part, rows);
      await writer.store(shard, part, rows);
      if (writer.storedThrough(shard) === before) return;
      const blocks = HISTORY_LEVELS.flatMap((level) => writer.files(shard, level).slice(-1)) as Block[];
      const raw = await asParquet('raw', blocks);
      const minute = await asParquet('minute', blocks);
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
    for (const { name } of filesIn(folder)) await engine.convert(level, `${folder}/${name}`, `${blocks}/${name}.block`);
  }
}
