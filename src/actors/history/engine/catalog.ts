// Lists the series and the marks in files. Files never change, and dashboards repeat their queries, so the lists are kept.
import { statSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../core/cached.ts';
import type { Extent } from '../../../core/history/collect-samples.ts';
import type { RunDefinition } from '../../../core/history/series-runs.ts';
import type { HostId } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { askInChunks } from './database.ts';
import { Kept } from './kept.ts';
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

/** Gets the series at this position of a list. Returns false to end the list. */
export type VisitSeries = (catalog: Catalog, at: number) => boolean;

/** The series of a file, column by column. */
export interface Catalog {
  readonly hosts: HostId[];
  readonly definitions: RunDefinition[];
  /** The three numbers of each `Extent`. */
  readonly extents: number[];
}

/** Files in one statement. DuckDB holds a group for each series of each. */
export const BATCH_FILES = 16;
/** For a few hosts, a list of their own is much quicker to make. For more, the list of all hosts serves more queries. */
export const OWN_LIST_HOSTS_MAX = 3;
/** Estimates of the heap for a series, and for a definition without its text. */
export const SERIES_BYTES = 50;
const DEFINITION_BYTES = 600;

// Two thirds of the limit are for the definitions, which all lists share.
const catalogs = new Kept<Catalog>(() => limits.history.catalogBytes / 4);
const marks = new Kept<readonly PackedMarks[]>(() => limits.history.catalogBytes / 12);
let shared = { definitions: new Map<string, RunDefinition>(), hosts: new Map<string, HostId>(), bytes: 0 };
/** The caches whose values refer to shared definitions. */
const sharing: Kept<unknown>[] = [catalogs];

export const sharesDefinitions = (kept: Kept<unknown>): void => void sharing.push(kept);

/** At their limit, the definitions begin anew. Whatever refers to the old ones goes with them. */
function account(bytes: number): void {
  shared.bytes += bytes;
  if (shared.bytes <= (2 * limits.history.catalogBytes) / 3) return;
  shared = { definitions: new Map(), hosts: new Map(), bytes: 0 };
  for (const kept of sharing) kept.clear();
}

export const sharedDefinition = (metric: string, labels: string, unit: string, kind: string): RunDefinition =>
  cached(shared.definitions, JSON.stringify([metric, unit, kind]) + labels, (key) => {
    account(DEFINITION_BYTES + 4 * key.length);
    return definitionOf(metric, labels, unit, kind);
  });

export const sharedHost = (host: string): HostId =>
  cached(shared.hosts, host, () => {
    account(SERIES_BYTES + 2 * host.length);
    return host as HostId;
  });

export const extentAt = ({ extents }: Catalog, at: number): Extent => ({
  samples: extents[3 * at] ?? 0,
  oldestMs: extents[3 * at + 1] ?? 0,
  newestMs: extents[3 * at + 2] ?? 0,
});

/** Calls `visit` for each series of each file. */
export async function visitSeries(
  connection: DuckDBConnection,
  query: CatalogQuery,
  visit: VisitSeries,
): Promise<void> {
  const { paths, where, hosts } = query;
  const own = hosts.length > OWN_LIST_HOSTS_MAX ? where : `${where} and ${inCondition('host', hosts)}`;
  const unknown: string[] = [];
  for (const path of hosts.length === 0 ? [] : paths) {
    const catalog = catalogs.get(`${path} ${where}`) ?? catalogs.get(`${path} ${own}`);
    if (catalog === undefined) unknown.push(path);
    else if (!visitFrom(catalog, 0, visit)) return;
  }
  for (let at = 0; at < unknown.length; at += BATCH_FILES)
    if (!(await list(connection, { ...query, paths: unknown.slice(at, at + BATCH_FILES), where: own }, visit))) return;
}

function visitFrom(catalog: Catalog, first: number, visit: VisitSeries): boolean {
  for (let at = first; at < catalog.hosts.length; at++) if (!visit(catalog, at)) return false;
  return true;
}

/** A definition in some files. */
export interface ListedDefinition {
  readonly texts: readonly [metric: string, labels: string, unit: string, kind: string];
  /** The host of each series. A host is there once for each file that has it. */
  readonly hosts: readonly string[];
  /** Four for each series: the position of its file, and its `Extent`. */
  readonly numbers: Float64Array;
}

/** Reads the series of files that were checked, in pieces. */
export async function* readDefinitions(
  connection: DuckDBConnection,
  { level, paths, where }: Omit<CatalogQuery, 'hosts'>,
): AsyncIterable<readonly ListedDefinition[]> {
  const [samples, oldest, newest] =
    level === 'raw' ? ['count(*)', 'time', 'time'] : ['sum(count)', 'first_time', 'last_time'];
  const sql = `select ${DEFINITION}, string_agg(host, chr(10)), flatten(list([file, samples, oldest, newest])) from
    (select ${DEFINITION}, host, file_index::double as file, ${samples}::double as samples,
       epoch_ms(min(${oldest}))::double as oldest, epoch_ms(max(${newest}))::double as newest
     from ${filesOf(paths)} where ${where} group by ${DEFINITION}, host, file_index)
    group by all`;
  for await (const rows of askInChunks(connection, sql)) {
    const texts = [0, 1, 2, 3, 4].map((column) => rows.texts(column));
    yield rows.lists(5).map((numbers, row) => {
      const [metric = '', labels = '', unit = '', kind = '', hosts = ''] = texts.map((column) => column[row]);
      return { texts: [metric, labels, unit, kind], hosts: hosts.split('\n'), numbers };
    });
  }
}

/** Returns false if `visit` has ended the list. */
async function list(connection: DuckDBConnection, query: CatalogQuery, visit: VisitSeries) {
  const { paths, where } = query;
  const began = shared;
  const empty = (): Catalog => ({ hosts: [], definitions: [], extents: [] });
  let lists = paths.map(empty);
  let bytes = 0;
  const isKept = () => shared === began && bytes <= limits.history.catalogBytes / 4;
  for await (const listed of readDefinitions(connection, query)) {
    // The lists may be long.
    if (!isKept()) lists = paths.map(empty);
    const firsts = lists.map(({ hosts }) => hosts.length);
    for (const { texts, hosts, numbers } of listed) {
      const definition = sharedDefinition(...texts);
      hosts.forEach((host, at) => {
        const catalog = lists[numbers[4 * at] ?? -1];
        catalog?.hosts.push(sharedHost(host));
        catalog?.definitions.push(definition);
        catalog?.extents.push(numbers[4 * at + 1] ?? 0, numbers[4 * at + 2] ?? 0, numbers[4 * at + 3] ?? 0);
      });
      bytes += (SERIES_BYTES * numbers.length) / 4;
    }
    if (!lists.every((catalog, at) => visitFrom(catalog, firsts[at] ?? 0, visit))) return false;
  }
  for (const [at, catalog] of isKept() ? lists.entries() : [])
    catalogs.set(`${paths[at]} ${where}`, catalog, SERIES_BYTES * catalog.hosts.length);
  return true;
}

/** The marks of each file, by its path. The files need not be checked: a copy that replaces a damaged file has its name, but not its time. */
export async function keptMarksIn(
  connection: DuckDBConnection,
  paths: readonly string[],
): Promise<Map<string, readonly PackedMarks[]>> {
  const keys = new Map(paths.map((path) => [path, `${path} ${statSync(path).ctimeMs}`]));
  const known = new Map(paths.map((path) => [path, marks.get(keys.get(path) ?? '')]));
  const unknown = paths.filter((path) => known.get(path) === undefined);
  for (const [at, own] of (await marksByFile(connection, unknown)).entries()) {
    known.set(unknown[at] ?? '', own);
    const bytes = own.reduce((sum, [metric, packed]) => sum + 100 + metric.length + packed.length, 0);
    marks.set(keys.get(unknown[at] ?? '') ?? '', own, bytes);
  }
  return new Map(paths.map((path) => [path, known.get(path) ?? []]));
}
