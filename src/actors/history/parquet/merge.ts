// Merges files into one, and keeps their sort order: by metric, labels and host, then by time.
import type { DuckDBConnection } from '@duckdb/node-api';
import { describeError } from '../../../core/errors.ts';
import type { WrittenFile } from '../../../core/blocks/block-writer.ts';
import { joinRuns } from '../../../core/history/series-runs.ts';
import { KEYS } from './load.ts';
import { marksIn, metadataIn, packMarks, unpackMarks } from './marks.ts';
import { filesOf } from './database.ts';
import { storedRows } from './short-values.ts';
import { copyTo, makeRoomForLabels, QUICK_KEY } from './write-files.ts';

/** When this returns, the contents of the file are synced to disk, but its directory is not. */
export async function mergeFiles(
  connection: DuckDBConnection,
  paths: readonly string[],
  path: string,
): Promise<WrittenFile> {
  await makeRoomForLabels(connection, filesOf(paths));
  // Sorting by numbers takes less than half the time of sorting by text.
  for (const key of KEYS)
    await connection.run(
      `create or replace temp type ${key}_words as enum (select ${key} from ${filesOf(paths)} union select '' order by 1)`,
    );
  const cast = (type: (key: string) => string) => KEYS.map((key) => `${key}::${type(key)} as ${key}`).join(', ');
  const rows = `(select * replace (${cast((key) => `${key}_words`)}) from ${storedRows(paths)})`;
  const sorted = (table: string) => `(from ${table} order by ${KEYS.join(', ')}, time)`;
  const isQuick = 2 * (await metadataIn(connection, paths, QUICK_KEY)).length > paths.length;
  const marks = await marksIn(connection, paths);
  // Enums are cast to text. Otherwise DuckDB 1.5 gives each row group the bounds of the whole dictionary, and queries cannot skip any group.
  const copy = (table: string) =>
    copyTo(connection, `select * replace (${cast(() => 'varchar')}) from ${table}`, path, { isQuick, marks });
  try {
    return await copy(sorted(rows));
  } catch (error) {
    if (!describeError(error).includes('Out of Memory')) throw error;
  }
  // A sort takes nearly all memory. The rest is not enough to read and write the large pages of many series with few samples each. So
  // the three steps take turns, with tables between them that DuckDB can move to disk.
  await connection.run(`create temp table unsorted as ${rows}`);
  await connection.run(`create temp table sorted as ${sorted('unsorted')}; drop table unsorted`);
  return copy('sorted');
}

/** Writes the samples and marks of some files and of a newer one, which may have some of the same. Each is written once. */
export async function joinFiles(
  connection: DuckDBConnection,
  earlier: readonly string[],
  newer: string,
  path: string,
): Promise<WrittenFile> {
  await makeRoomForLabels(connection, filesOf([...earlier, newer]));
  const packed = [...(await marksIn(connection, earlier)), ...(await marksIn(connection, [newer]))];
  const key = `${KEYS.join(', ')}, time`;
  // As in a merge, the steps take turns, so that each has all the memory.
  await connection.run(
    `create temp table unsorted as from ${storedRows([newer])} anti join ${filesOf(earlier)} using (${key});
     insert into unsorted by name from ${storedRows(earlier)};
     create temp table sorted as from unsorted order by ${key}; drop table unsorted`,
  );
  return copyTo(connection, 'from sorted', path, {
    isQuick: true,
    marks: packMarks(joinRuns(packed.flatMap(unpackMarks))),
  });
}
