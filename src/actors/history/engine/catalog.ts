// Lists the series and the marks in files. Files never change, and dashboards repeat their queries, so the lists are kept.
import { statSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../core/cached.ts';
import type { Extent } from '../../../core/history/collect-samples.ts';
import type { RunDefinition } from '../../../core/history/series-runs.ts';
import type { HostId } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { askInChunks } from './database.ts';
import { marksByFile, type PackedMarks } from './marks.ts';
import { filesOf, inCondition } from './selection.ts';
import { DEFINITION, definitionOf } from './stored-runs.ts';

export interface CatalogQuery {
  readonly level: 'raw' | 'minute';
  /** Files that were checked. */
  readonly paths: readonly string[];
  /** A condition on the columns of a definition. */
  readonly where: string;
  /** The result may have other hosts, too. */
  readonly hosts: readonly HostId[];
}

/** Returns false to end the list. */
export type VisitExtent = (host: HostId, definition: RunDefinition, extent: Extent) => boolean;

/** The series of a file, column by column. */
interface Catalog {
  readonly hosts: HostId[];
  readonly definitions: RunDefinition[];
  /** The three numbers of each `Extent`. */
  readonly extents: number[];
}

/** Files in one statement. DuckDB holds a group for each series of each. */
const BATCH_FILES = 16;
/** For a few hosts, a list of their own is much quicker to make. For more, the list of all hosts serves more queries. */
const OWN_LIST_HOSTS_MAX = 3;
/** Estimates of the heap for a series, and for a definition or a key without its text. */
const SERIES_BYTES = 50;
const ENTRY_BYTES = 600;

const createCache = () => ({
  catalogs: new Map<string, Catalog>(),
  marks: new Map<string, readonly PackedMarks[]>(),
  definitions: new Map<string, RunDefinition>(),
  hosts: new Map<string, HostId>(),
  bytes: 0,
});
let cache = createCache();

/** At its limit, the cache begins anew. */
function account(bytes: number): void {
  cache.bytes += bytes;
  if (cache.bytes > limits.history.catalogBytes) cache = createCache();
}

/** Calls `visit` for each series of each file. */
export async function visitSeries(
  connection: DuckDBConnection,
  query: CatalogQuery,
  visit: VisitExtent,
): Promise<void> {
  const { paths, where, hosts } = query;
  const own = hosts.length > OWN_LIST_HOSTS_MAX ? where : `${where} and ${inCondition('host', hosts)}`;
  const unknown: string[] = [];
  for (const path of hosts.length === 0 ? [] : paths) {
    const catalog = cache.catalogs.get(`${path} ${where}`) ?? cache.catalogs.get(`${path} ${own}`);
    if (catalog === undefined) unknown.push(path);
    else if (!visitFrom(catalog, 0, visit)) return;
  }
  for (let at = 0; at < unknown.length; at += BATCH_FILES)
    if (!(await list(connection, { ...query, paths: unknown.slice(at, at + BATCH_FILES), where: own }, visit))) return;
}

function visitFrom({ hosts, definitions, extents }: Catalog, first: number, visit: VisitExtent): boolean {
  for (let at = first; at < hosts.length; at++) {
    const extent = {
      samples: extents[3 * at] ?? 0,
      oldestMs: extents[3 * at + 1] ?? 0,
      newestMs: extents[3 * at + 2] ?? 0,
    };
    if (!visit(hosts[at] as HostId, definitions[at] as RunDefinition, extent)) return false;
  }
  return true;
}

/** Returns false if `visit` has ended the list. */
async function list(connection: DuckDBConnection, { level, paths, where }: CatalogQuery, visit: VisitExtent) {
  const [samples, oldest, newest] =
    level === 'raw' ? ['count(*)', 'time', 'time'] : ['sum(count)', 'first_time', 'last_time'];
  const sql = `select ${DEFINITION}, string_agg(host, chr(10)), flatten(list([file, samples, oldest, newest])) from
    (select ${DEFINITION}, host, file_index::double as file, ${samples}::double as samples,
       epoch_ms(min(${oldest}))::double as oldest, epoch_ms(max(${newest}))::double as newest
     from ${filesOf(paths)} where ${where} group by ${DEFINITION}, host, file_index)
    group by all`;
  const began = cache;
  const empty = (): Catalog => ({ hosts: [], definitions: [], extents: [] });
  let catalogs = paths.map(empty);
  for await (const rows of askInChunks(connection, sql)) {
    // The lists will not be kept, and may be long.
    if (cache !== began) catalogs = paths.map(empty);
    const firsts = catalogs.map(({ hosts }) => hosts.length);
    const texts = [0, 1, 2, 3, 4].map((column) => rows.texts(column));
    for (const [row, numbers] of rows.lists(5).entries()) {
      const [metric = '', labels = '', unit = '', kind = '', hosts = ''] = texts.map((column) => column[row]);
      const definition = cached(cache.definitions, JSON.stringify([metric, unit, kind]) + labels, (key) => {
        account(ENTRY_BYTES + 4 * key.length);
        return definitionOf(metric, labels, unit, kind);
      });
      hosts.split('\n').forEach((host, at) => {
        const catalog = catalogs[numbers[4 * at] ?? -1];
        catalog?.hosts.push(cached(cache.hosts, host, () => host as HostId));
        catalog?.definitions.push(definition);
        catalog?.extents.push(numbers[4 * at + 1] ?? 0, numbers[4 * at + 2] ?? 0, numbers[4 * at + 3] ?? 0);
      });
      account((SERIES_BYTES * numbers.length) / 4);
    }
    if (!catalogs.every((catalog, at) => visitFrom(catalog, firsts[at] ?? 0, visit))) return false;
  }
  if (cache === began) catalogs.forEach((catalog, at) => cache.catalogs.set(`${paths[at]} ${where}`, catalog));
  account(paths.length * (ENTRY_BYTES + where.length));
  return true;
}

/** Like `marksIn`. The files need not be checked: a copy that replaces a damaged file has its name, but not its time. */
export async function keptMarksIn(connection: DuckDBConnection, paths: readonly string[]): Promise<PackedMarks[]> {
  const keys = new Map(paths.map((path) => [path, `${path} ${statSync(path).ctimeMs}`]));
  const known = new Map(paths.map((path) => [path, cache.marks.get(keys.get(path) ?? '')]));
  const unknown = paths.filter((path) => known.get(path) === undefined);
  for (const [at, marks] of (await marksByFile(connection, unknown)).entries()) {
    known.set(unknown[at] ?? '', marks);
    cache.marks.set(keys.get(unknown[at] ?? '') ?? '', marks);
    account(marks.reduce((sum, [metric, packed]) => sum + 100 + metric.length + packed.length, ENTRY_BYTES));
  }
  return [...known.values()].flatMap((marks) => marks ?? []);
}
