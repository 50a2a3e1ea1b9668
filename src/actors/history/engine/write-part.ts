// Writes two Parquet files: one with all samples, and one with a rollup of each minute. Equal samples give equal files.
import { closeSync, fsyncSync, openSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { SeriesRun } from '../../../core/history/series-runs.ts';
import { MINUTE_MS } from '../../../core/units.ts';
import { crc32c } from '../../stores/native-functions.ts';
import type { WrittenFile, WrittenPart } from '../history-engine.ts';
import { quoted } from './database.ts';
import { KEYS, loadRollups, loadSamples } from './load.ts';
import { marksOptions, type PackedMarks, packMarks } from './marks.ts';
import { shortened } from './short-values.ts';

/**
 * When this returns, the contents of both files are synced to disk, but their directories are not.
 * @param rows sorted as `seriesRuns` sorts them. If there are none, there must be marks.
 */
export async function writeRuns(
  connection: DuckDBConnection,
  { rows, marks }: { readonly rows: readonly SeriesRun[]; readonly marks: readonly SeriesRun[] },
  paths: { readonly raw: string; readonly minute: string },
): Promise<WrittenPart> {
  await loadSamples(connection, 'raw', rows);
  const raw = await copyTo(connection, shortened('raw'), paths.raw, packMarks(marks));
  await connection.run('drop table raw');
  await loadRollups(connection, 'minute', rows, MINUTE_MS);
  const minute = await copyTo(connection, shortened('minute'), paths.minute);
  await connection.run('drop table minute');
  const runs = [...rows, ...marks];
  return {
    raw,
    minute,
    fromMs: runs.reduce((least, { times }) => Math.min(least, times[0] ?? least), Number.POSITIVE_INFINITY),
    toMs: runs.reduce((most, { times }) => Math.max(most, times.at(-1) ?? most), 0),
  };
}

/** Writes the result of a query, in its order. When this returns, the contents of the file are synced to disk. */
export async function copyTo(
  connection: DuckDBConnection,
  query: string,
  path: string,
  marks: readonly PackedMarks[] = [],
): Promise<WrittenFile> {
  // Enums are cast to text. Otherwise DuckDB 1.5 gives each row group the bounds of the whole dictionary, and queries cannot skip any group.
  const casts = KEYS.map((key) => `${key}::varchar as ${key}`).join(', ');
  await connection.run(
    `copy (select * replace (${casts}) from (${query})) to ${quoted(resolve(path))}
     (format parquet, parquet_version v2, compression zstd, compression_level 18, row_group_size 122880,
      dictionary_size_limit 1000, ${['write_bloom_filter false', ...marksOptions(marks)].join(', ')})`,
  );
  const bytes = readFileSync(path);
  const descriptor = openSync(path, 'r');
  fsyncSync(descriptor);
  closeSync(descriptor);
  return { checksum: crc32c(bytes), bytes: bytes.length };
}
