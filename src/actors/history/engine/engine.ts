// The history engine over DuckDB.
import type { DuckDBConnection, DuckDBInstance } from '@duckdb/node-api';
import { unavailable } from '../../../core/errors.ts';
import { limits } from '../../../core/limits.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import type { HistoryEngine } from '../history-engine.ts';
import { blocksOf, type PartChunk } from '../part-chunks.ts';
import { checkFile } from './check-files.ts';
import { openDatabase } from './database.ts';
import { listHosts } from './hosts.ts';
import { mergeFiles } from './merge.ts';
import { readFiles } from './read.ts';
import { reduceFiles } from './reduce.ts';
import { listSeries, selectSamples } from './select.ts';
import { writePart } from './write-part.ts';

const { writeMemoryBytes, readMemoryBytes, readThreads } = limits.history;

/**
 * Our queries join files with small tables, and have conditions of their own. Left to itself, DuckDB may hash the rows of the files, and
 * compares the texts of each row once more. That takes two to four times as long.
 */
async function openReader(temporary: string): Promise<DuckDBInstance> {
  const database = await openDatabase(readThreads, readMemoryBytes, temporary);
  const connection = await database.connect();
  await connection.run(
    `set global disabled_optimizers = 'join_filter_pushdown, join_order, build_side_probe_side'; set global parquet_metadata_cache = true`,
  );
  connection.closeSync();
  return database;
}

/** @param temporary see `openDatabase`. */
export function createEngine(temporary: string): HistoryEngine {
  const parts = new Map<string, PartChunk[]>();
  let writer: Promise<DuckDBInstance> | null = null;
  let reader: Promise<DuckDBInstance> | null = null;

  async function withConnection<T>(
    database: Promise<DuckDBInstance>,
    act: (connection: DuckDBConnection) => Promise<T>,
    signal?: AbortSignal,
  ) {
    const connection = await (await database).connect();
    const stopListening = whenAborted(signal, () => connection.interrupt());
    try {
      return await act(connection);
    } finally {
      stopListening();
      connection.closeSync();
    }
  }
  // The writer has one thread. With several, the order of rows in a file could differ between brokers.
  const withWriter = <T>(act: (connection: DuckDBConnection) => Promise<T>) =>
    withConnection((writer ??= openDatabase(1, writeMemoryBytes, temporary)), act);
  const withReader = <T>(act: (connection: DuckDBConnection) => Promise<T>, signal?: AbortSignal) =>
    withConnection((reader ??= openReader(temporary)), act, signal);

  return {
    async add(part, chunk, rows) {
      if (chunk === 0) parts.set(part, []);
      parts.get(part)?.push(rows);
    },
    async write({ name, chunks }, paths, stored) {
      const added = parts.get(name) ?? [];
      parts.delete(name);
      if (added.length !== chunks) throw unavailable('the history process has ended while it received the rows');
      return withWriter((connection) => writePart(connection, blocksOf(added.splice(0)), paths, stored));
    },
    async forget(part) {
      parts.delete(part);
    },
    async merge(paths, path) {
      // Earlier checks do not count: the merged file would give damaged rows a valid checksum.
      for (const source of paths) await checkFile(source);
      return withWriter((connection) => mergeFiles(connection, paths, path));
    },
    reduce: (query) => withReader((connection) => reduceFiles(connection, query)),
    read: (query) => withReader((connection) => readFiles(connection, query)),
    hosts: (groups) => withReader((connection) => listHosts(connection, groups)),
    samples: (query, signal) => withReader((connection) => selectSamples(connection, query, signal), signal),
    series: (query, signal) => withReader((connection) => listSeries(connection, query, signal), signal),
  };
}
