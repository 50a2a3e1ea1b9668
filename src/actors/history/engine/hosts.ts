// Lists the hosts in files. A shard keeps nothing of a target that is gone, so only these lists have it (reader/gone-targets.ts).
import { statSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { HostId } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import type { HostsInFiles } from '../history-engine.ts';
import { SERIES_BYTES } from './catalog.ts';
import { checkedFiles } from './check-files.ts';
import { ask } from './database.ts';
import { Kept } from './kept.ts';
import { marksIn, unpackMarks } from './marks.ts';
import { filesOf } from './selection.ts';

const lists = new Kept<readonly HostId[]>(() => limits.history.catalogBytes / 8);

/** @returns the hosts of each group of files. */
export async function listHosts(connection: DuckDBConnection, groups: readonly HostsInFiles[]): Promise<HostId[][]> {
  async function listOf(path: string, of: 'rows' | 'marks'): Promise<readonly HostId[]> {
    if (of === 'rows') await checkedFiles([path], Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY);
    // A copy that replaces a damaged file has its name, but not its time.
    const key = `${of} ${path} ${statSync(path).ctimeMs}`;
    const known = lists.get(key);
    if (known !== undefined) return known;
    const hosts =
      of === 'rows'
        ? ((await ask(connection, `select distinct host from ${filesOf([path])}`)).texts(0) as HostId[])
        : [...new Set((await marksIn(connection, [path])).flatMap(unpackMarks).map(({ host }) => host))];
    lists.set(key, hosts, key.length + hosts.reduce((sum, { length }) => sum + SERIES_BYTES + length, SERIES_BYTES));
    return hosts;
  }

  const found: HostId[][] = [];
  for (const group of groups) {
    const hosts = new Set<HostId>();
    for (const of of ['rows', 'marks'] as const)
      for (const path of group[of]) for (const host of await listOf(path, of)) hosts.add(host);
    found.push([...hosts]);
  }
  return found;
}
