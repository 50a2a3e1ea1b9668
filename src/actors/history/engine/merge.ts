// Merges files into one, and keeps their sort order: by metric, labels and host, then by time.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { WrittenFile } from '../history-engine.ts';
import { ask, quoted } from './database.ts';
import { KEYS } from './load.ts';
import { marksIn } from './marks.ts';
import { filesOf } from './selection.ts';
import { storedRows } from './short-values.ts';
import { copyTo } from './write-part.ts';

/** When this returns, the contents of the file are synced to disk, but its directory is not. */
export async function mergeFiles(
  connection: DuckDBConnection,
  paths: readonly string[],
  path: string,
): Promise<WrittenFile> {
  // Sorting by numbers takes less than half the time of sorting by text.
  const casts: string[] = [];
  for (const key of KEYS) {
    const words = (await ask(connection, `select distinct ${key} from ${filesOf(paths)} order by 1`)).texts(0);
    casts.push(`${key}::enum (${[...new Set(['', ...words])].map(quoted).join(', ')}) as ${key}`);
  }
  const rows = `select * replace (${casts.join(', ')}) from ${storedRows(paths)} order by ${KEYS.join(', ')}, time`;
  return copyTo(connection, rows, path, await marksIn(connection, paths));
}
