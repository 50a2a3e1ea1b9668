// All that the history does with Parquet. It needs DuckDB.
import { mkdirSync, rmSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { limits } from '../../../../core/base/limits.ts';
import { createNodeDisk } from '../../../base/stores/disk/node-disk.ts';
import { blockTools } from '../blocks/node-tools.ts';
import type { ParquetEngine } from '../engine/engine.ts';
import { checkFile } from './check-files.ts';
import { convertFile } from './convert.ts';
import { copyBlocks } from './copy.ts';
import { openDatabase } from './database.ts';
import { joinFiles } from './join-files.ts';

export interface ExportEngine extends ParquetEngine {
  /** See `joinFiles`. */
  join(earlier: readonly string[], newer: string, path: string): Promise<WrittenFile>;
}

/** @param temporary see `openDatabase`. */
export function createParquetEngine(temporary: string): ExportEngine {
  const ports = { disk: createNodeDisk(), tools: blockTools };
  let calls = 0;

  /** A database has one limit of memory. Calls run side by side, and must not make each other fail. */
  async function apart<T>(act: (one: DuckDBConnection, other: DuckDBConnection) => Promise<T>): Promise<T> {
    const directory = `${temporary}/${calls++}`;
    mkdirSync(temporary, { recursive: true });
    // With several threads, the order of rows in a file could differ between brokers.
    const database = await openDatabase(1, limits.history.writeMemoryBytes, directory);
    const one = await database.connect();
    const other = await database.connect();
    return act(one, other).finally(() => {
      for (const opened of [one, other, database]) opened.closeSync();
      rmSync(directory, { recursive: true, force: true });
    });
  }

  return {
    async convert(level, source, path) {
      await checkFile(source);
      return apart((...connections) => convertFile(ports, connections, level, source, path));
    },
    async join(earlier, newer, path) {
      for (const source of earlier) await checkFile(source);
      return apart((connection) => joinFiles(connection, earlier, newer, path));
    },
    copy: (level, blocks, path) => apart((connection) => copyBlocks(ports, connection, level, blocks, path)),
  };
}
