// Joins files into one, and keeps their sort order: by metric, labels and host, then by time.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { joinRuns } from '../../../../core/data/history/series-runs.ts';
import { KEYS } from './load.ts';
import { marksIn, packMarks, unpackMarks } from './marks.ts';
import { filesOf } from './database.ts';
import { storedRows } from './short-values.ts';
import { copyTo, makeRoomForLabels } from './write-files.ts';

/** Writes the samples and marks of some files and of a newer one, which may have some of the same. Each is written once, with the newer value. */
export async function joinFiles(
  connection: DuckDBConnection,
  earlier: readonly string[],
  newer: string,
  path: string,
): Promise<WrittenFile> {
  await makeRoomForLabels(connection, filesOf([...earlier, newer]));
  const packed = [...(await marksIn(connection, earlier)), ...(await marksIn(connection, [newer]))];
  const key = `${KEYS.join(', ')}, time`;
  // A sort takes nearly all memory. So the steps take turns, with tables between them that DuckDB can move to disk.
  await connection.run(
    `create temp table unsorted as from ${storedRows(earlier)} anti join ${filesOf([newer])} using (${key});
     insert into unsorted by name from ${storedRows([newer])};
     create temp table sorted as from unsorted order by ${key}; drop table unsorted`,
  );
  return copyTo(connection, 'from sorted', path, packMarks(joinRuns(packed.flatMap(unpackMarks))));
}
