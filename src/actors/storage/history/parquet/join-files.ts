// Joins files into one, or takes hosts out of one. Both keep the sort order: by metric, labels and host, then by time.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { joinRuns } from '../../../../core/data/history/series-runs.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { KEYS } from './load.ts';
import { marksIn, packMarks, unpackMarks } from './marks.ts';
import { ask, filesOf, quoted } from './database.ts';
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

/** Writes a file without the rows and marks of these hosts. Returns null, and writes nothing, if it has none. */
export async function copyWithout(
  connection: DuckDBConnection,
  source: string,
  hosts: readonly HostId[],
  path: string,
): Promise<WrittenFile | null> {
  const rows = filesOf([source]);
  const isOfHosts = `host in (${hosts.map(quoted).join(', ')})`;
  const marks = (await marksIn(connection, [source])).flatMap(unpackMarks);
  const keptMarks = marks.filter(({ host }) => !hosts.includes(host));
  const [count] = (await ask(connection, `select count(*)::double from ${rows} where ${isOfHosts}`)).numbers(0);
  if (count === 0 && keptMarks.length === marks.length) return null;
  await makeRoomForLabels(connection, rows);
  return copyTo(connection, `from ${rows} where not ${isOfHosts}`, path, packMarks(keptMarks));
}
