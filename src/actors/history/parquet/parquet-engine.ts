// All that the history does with Parquet. It needs DuckDB.
import type { DuckDBConnection, DuckDBInstance } from '@duckdb/node-api';
import { limits } from '../../../core/limits.ts';
import type { ParquetEngine } from '../engine/engine.ts';
import { checkFile } from './check-files.ts';
import { openDatabase } from './database.ts';
import { mergeFiles } from './merge.ts';
import { writeFiles } from './write-files.ts';

/** @param temporary see `openDatabase`. */
export function createParquetEngine(temporary: string): ParquetEngine {
  // With several threads, the order of rows in a file could differ between brokers.
  const database: Promise<DuckDBInstance> = openDatabase(1, limits.history.writeMemoryBytes, temporary);

  async function connected<T>(act: (connection: DuckDBConnection) => Promise<T>): Promise<T> {
    const connection = await (await database).connect();
    return act(connection).finally(() => connection.closeSync());
  }

  return {
    write: (batches, paths) => connected((connection) => writeFiles(connection, batches, paths)),
    async merge(paths, path) {
      // Otherwise the merged file would give damaged rows a valid checksum.
      for (const source of paths) await checkFile(source);
      return connected((connection) => mergeFiles(connection, paths, path));
    },
    convert: () => Promise.reject(new Error('not written yet')),
    copy: () => Promise.reject(new Error('not written yet')),
  };
}
