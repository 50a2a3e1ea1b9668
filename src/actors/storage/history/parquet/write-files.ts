// Writes Parquet files. Equal samples give equal files.
import { closeSync, fsyncSync, openSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { limits } from '../../../../core/base/limits.ts';
import { checksumOf } from './check-files.ts';
import { ask, CHUNK_ROWS, quoted } from './database.ts';
import { marksMetadata, type PackedMarks } from './marks.ts';

/** A file is exported again after each merge, so time counts for more than size. */
const ZSTD_LEVEL = 3;

/**
 * A row group has at least one chunk of rows, and DuckDB may need two copies of their labels at once. With the longest labels that are
 * allowed, that exceeds its usual memory, and the file could never be written.
 */
export async function makeRoomForLabels(connection: DuckDBConnection, table: string): Promise<void> {
  const [longest = 0] = (
    await ask(connection, `select coalesce(max(strlen(labels)), 0)::double from ${table}`)
  ).numbers(0);
  await connection.run(`set memory_limit = '${limits.history.writeMemoryBytes + 2 * CHUNK_ROWS * longest}B'`);
}

/** Writes the result of a query, in its order. When this returns, the contents of the file are synced to disk. */
export async function copyTo(
  connection: DuckDBConnection,
  query: string,
  path: string,
  marks: readonly PackedMarks[],
): Promise<WrittenFile> {
  const pairs = Object.entries(marksMetadata(marks)).map(([key, value]) => `${quoted(key)}: ${quoted(value)}`);
  const options = [
    `format parquet, parquet_version v2, compression zstd, compression_level ${ZSTD_LEVEL}`,
    // DuckDB holds a row group in memory, with the labels of each row.
    "row_group_size 122880, row_group_size_bytes '16MB'",
    'dictionary_size_limit 1000, write_bloom_filter false',
    ...(pairs.length === 0 ? [] : [`kv_metadata {${pairs.join(', ')}}`]),
  ];
  // The limit in bytes needs this setting. A single thread keeps the order anyway.
  await connection.run(
    `set preserve_insertion_order = false; copy (${query}) to ${quoted(resolve(path))} (${options.join(', ')})`,
  );
  return synced(path);
}

export async function synced(path: string): Promise<WrittenFile> {
  // Windows syncs only a file that is open for writing.
  const descriptor = openSync(path, 'r+');
  fsyncSync(descriptor);
  closeSync(descriptor);
  return { checksum: await checksumOf(path), bytes: statSync(path).size };
}
