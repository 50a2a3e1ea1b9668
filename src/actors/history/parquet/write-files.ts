// Writes two Parquet files: one with all samples, and one with a rollup of each minute. Equal samples give equal files.
import { closeSync, fsyncSync, openSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../core/blocks/block-writer.ts';
import type { SeriesRun } from '../../../core/history/series-runs.ts';
import { limits } from '../../../core/limits.ts';
import { MINUTE_MS } from '../../../core/units.ts';
import type { FreshRun } from '../engine/fresh-runs.ts';
import type { HistoryLevel } from '../history-store.ts';
import { checksumOf } from './check-files.ts';
import { ask, CHUNK_ROWS, quoted } from './database.ts';
import { loadRuns } from './load.ts';
import { marksMetadata, type PackedMarks, packMarks } from './marks.ts';
import { shortened } from './short-values.ts';

/**
 * The levels of Zstandard. Agents have few series with many samples, and the high level makes their files a tenth smaller. The files of other
 * programs have much more text and rollups for each sample, and level 9 makes them only 1 % smaller than level 3.
 */
const ZSTD = { small: 18, quick: 3 } as const;
/** The key in the metadata of files with the quick level. Merging keeps that level. */
export const QUICK_KEY = 'vedette.quick';

export async function writeFiles(
  connection: DuckDBConnection,
  batches: AsyncIterable<readonly FreshRun[]>,
  paths: Readonly<Record<HistoryLevel, string>>,
): Promise<Record<HistoryLevel, WrittenFile>> {
  const marks: PackedMarks[] = [];
  let denseLead = 0;
  async function* rows(): AsyncIterable<readonly SeriesRun[]> {
    for await (const batch of batches) {
      const runsOf = (kind: 'rows' | 'marks') =>
        batch.flatMap((fresh) =>
          fresh[kind].times.length === 0 ? [] : { ...fresh.run, times: fresh[kind].times, values: fresh[kind].values },
        );
      for (const packed of packMarks(runsOf('marks'))) marks.push(packed);
      for (const { isDense, run } of batch) denseLead += (isDense ? 1 : -1) * run.times.length;
      yield runsOf('rows');
    }
  }
  await loadRuns(connection, { raw: null, minute: MINUTE_MS }, rows());
  const isQuick = denseLead < 0;
  await makeRoomForLabels(connection, 'raw_runs');
  const raw = await copyTo(connection, shortened('raw'), paths.raw, { isQuick, marks });
  await connection.run('drop table raw_rows');
  const minute = await copyTo(connection, shortened('minute'), paths.minute, { isQuick, marks: [] });
  return { raw, minute };
}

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
  { isQuick, marks }: { readonly isQuick: boolean; readonly marks: readonly PackedMarks[] },
): Promise<WrittenFile> {
  const metadata = Object.entries({ ...marksMetadata(marks), ...(isQuick ? { [QUICK_KEY]: '1' } : {}) });
  const pairs = metadata.map(([key, value]) => `${quoted(key)}: ${quoted(value)}`);
  const options = [
    `format parquet, parquet_version v2, compression zstd, compression_level ${isQuick ? ZSTD.quick : ZSTD.small}`,
    // DuckDB holds a row group in memory, with the labels of each row.
    `row_group_size 122880, row_group_size_bytes '${isQuick ? 16 : 32}MB'`,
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
  const descriptor = openSync(path, 'r');
  fsyncSync(descriptor);
  closeSync(descriptor);
  return { checksum: await checksumOf(path), bytes: statSync(path).size };
}
