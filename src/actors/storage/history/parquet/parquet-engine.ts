// Writes the Parquet files of an export. It needs DuckDB, so no broker loads it.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import type { BlockFile } from '../../../../core/data/blocks/format.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { createNodeDisk } from '../../../base/stores/disk/node-disk.ts';
import { blockTools } from '../blocks/node-tools.ts';
import type { TimedBlock } from '../blocks/shard-blocks.ts';
import type { HistoryLevel } from '../history-store.ts';
import { checkFile } from './check-files.ts';
import { copyBlocks } from './copy.ts';
import { openDatabase } from './database.ts';
import { copyWithout, joinFiles } from './join-files.ts';

export interface ExportEngine {
  /**
   * Writes a Parquet file with the samples and marks of these blocks, or with their rollups and those of their lasting samples.
   * @param near the shard's blocks of their time, as in `ShardBlocks`. Their marks are applied.
   */
  copy(
    level: HistoryLevel,
    blocks: readonly BlockFile[],
    path: string,
    near: readonly TimedBlock[],
  ): Promise<WrittenFile>;
  /** See `joinFiles`. */
  join(earlier: readonly string[], newer: string, path: string): Promise<WrittenFile>;
  /** See `copyWithout`. */
  copyWithout(source: string, hosts: readonly HostId[], path: string): Promise<WrittenFile | null>;
}

/** Runs `act` with a database of its own, and so with its own limit of memory. @param temporary see `openDatabase`. */
export async function withDatabase<T>(
  temporary: string,
  act: (one: DuckDBConnection, other: DuckDBConnection) => Promise<T>,
): Promise<T> {
  mkdirSync(temporary, { recursive: true });
  const directory = mkdtempSync(`${temporary}/`);
  // With several threads, the order of rows in a file could differ between brokers.
  const database = await openDatabase(1, limits.history.writeMemoryBytes, directory);
  const one = await database.connect();
  const other = await database.connect();
  return act(one, other).finally(() => {
    for (const opened of [one, other, database]) opened.closeSync();
    rmSync(directory, { recursive: true, force: true });
  });
}

export function createParquetEngine(temporary: string): ExportEngine {
  const ports = { disk: createNodeDisk(), tools: blockTools };
  return {
    async join(earlier, newer, path) {
      for (const source of earlier) await checkFile(source);
      return withDatabase(temporary, (connection) => joinFiles(connection, earlier, newer, path));
    },
    async copyWithout(source, hosts, path) {
      await checkFile(source);
      return withDatabase(temporary, (connection) => copyWithout(connection, source, hosts, path));
    },
    copy: (level, blocks, path, near) =>
      withDatabase(temporary, (connection) => copyBlocks(ports, connection, level, blocks, path, near)),
  };
}
