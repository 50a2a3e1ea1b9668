// Reads the rows of files, in two passes. The first one finds the series, so the caller can choose among them before any sample is read.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { SeriesDefinition } from '../../../core/frame.ts';
import type { Selection } from '../../../core/history/found-series.ts';
import type { RunDefinition } from '../../../core/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { askAtOnce, askInChunks, loadTable } from './database.ts';
import { filesOf, inCondition, timeCondition } from './selection.ts';
import { exactRows } from './short-values.ts';

export interface Scan extends Omit<Selection, 'matchers' | 'seriesMax'> {
  /** Files that were checked. */
  readonly paths: readonly string[];
  /** A condition on the columns of the files. It comes before all joins. */
  readonly where: string;
}

/** A series of a host in files. A series whose unit or kind has changed is found once for each. */
export interface StoredSeries extends RunDefinition {
  readonly host: HostId;
  readonly samples: number;
  readonly newestMs: Millis;
}

export const definitionOf = (metric: string, labels: string, unit: string, kind: string): RunDefinition => ({
  series: {
    metric,
    labels: JSON.parse(labels) as SeriesDefinition['labels'],
    unit,
    kind: kind === 'counter' ? 'counter' : 'gauge',
  },
  labels,
});

export const DEFINITION = 'metric, labels, unit, kind';

/** Creates the table `hosts`. Returns the condition that selects their rows from a join with it. */
async function selectHosts(connection: DuckDBConnection, { hosts }: Scan, time: string): Promise<string> {
  const names = hosts.map(({ host }) => host);
  await loadTable(connection, 'hosts', { host: names }, { h: [...names.keys()], since: hosts.map((h) => h.sinceMs) });
  const since = hosts.some(({ sinceMs }) => sinceMs > 0) ? `epoch_ms(${time}) >= since` : 'true';
  return `${inCondition('host', names)} and ${since}`;
}

/** Calls `visit` for the series that have samples in the range. */
export async function findStored(
  connection: DuckDBConnection,
  scan: Scan,
  visit: (series: StoredSeries) => void,
): Promise<void> {
  const { paths, hosts, startMs, endMs, where } = scan;
  if (paths.length === 0 || hosts.length === 0) return;
  const sql = `select ${DEFINITION}, list(h), list(samples), list(newest) from
    (select ${DEFINITION}, h, count(*)::double as samples, epoch_ms(max(time))::double as newest
     from ${filesOf(paths)} join hosts using (host)
     where ${timeCondition(startMs, endMs + 1)} and ${where} and ${await selectHosts(connection, scan, 'time')}
     group by all)
    group by all`;
  for await (const rows of askInChunks(connection, sql)) {
    const [metrics, labels, units, kinds] = [rows.texts(0), rows.texts(1), rows.texts(2), rows.texts(3)];
    const [numbers, samples, newestMs] = [rows.lists(4), rows.lists(5), rows.lists(6)];
    for (const [row, metric] of metrics.entries()) {
      const definition = definitionOf(metric, labels[row] ?? '{}', units[row] ?? '', kinds[row] ?? '');
      numbers[row]?.forEach((number, at) => {
        const host = hosts[number]?.host as HostId;
        visit({ ...definition, host, samples: samples[row]?.[at] ?? 0, newestMs: newestMs[row]?.[at] ?? 0 });
      });
    }
  }
}

/** A scan that expects at most this many rows reads them at once. They take 12 MB. */
const AT_ONCE_ROWS = 500_000;

export interface WantedRows<Wanted> {
  /** About how many rows there are, if that is known. */
  readonly expected?: number;
  readonly level: 'raw' | 'minute';
  /** Series with one definition must share its object. */
  readonly series: readonly Wanted[];
  /** Expressions of type double. */
  readonly columns: readonly string[];
  /** Gets the rows `from` to before `to`, which are of one series, and may keep the columns. Returns false to end the scan. */
  visit(series: Wanted, columns: readonly Float64Array[], from: number, to: number): boolean;
}

/** Reads the rows of some series, in no order. */
export async function scanRows<Wanted extends RunDefinition & { readonly host: HostId }>(
  connection: DuckDBConnection,
  scan: Scan,
  { level, series: wanted, columns, visit, expected = Number.POSITIVE_INFINITY }: WantedRows<Wanted>,
): Promise<void> {
  const { paths, hosts, startMs, endMs } = scan;
  if (wanted.length === 0 || paths.length === 0) return;
  const definitions = [...new Map(wanted.map((one) => [one.series, one])).values()];
  const offsets = new Map(definitions.map(({ series }, at) => [series, at * hosts.length]));
  const hostNumbers = new Map(hosts.map(({ host }, at) => [host, at]));
  const column = (name: 'metric' | 'unit' | 'kind') => definitions.map(({ series }) => series[name]);
  const labels = definitions.map((one) => one.labels);
  const texts = { metric: column('metric'), labels, unit: column('unit'), kind: column('kind') };
  await loadTable(connection, 'wanted', texts, { d: [...offsets.values()] });
  const byKey = new Map(wanted.map((one) => [(offsets.get(one.series) ?? 0) + (hostNumbers.get(one.host) ?? 0), one]));
  const sql = `select d + h, ${columns.join(', ')}
    from (from ${exactRows(level, paths)} where ${scan.where}) join hosts using (host) join wanted using (${DEFINITION})
    where ${timeCondition(startMs, endMs + 1)} and ${inCondition('metric', texts.metric)}
      and ${await selectHosts(connection, scan, level === 'raw' ? 'time' : 'first_time')}`;
  const pieces = expected > AT_ONCE_ROWS ? askInChunks(connection, sql) : askAtOnce(connection, sql, 2 * AT_ONCE_ROWS);
  for await (const rows of pieces) {
    const [keys = new Float64Array(0), ...own] = rows.columns();
    for (let from = 0, to = 1; from < keys.length; from = to++) {
      while (keys[to] === keys[from]) to++;
      const series = byKey.get(keys[from] ?? -1);
      if (series !== undefined && !visit(series, own, from, to)) return;
    }
  }
}

export const SAMPLE_COLUMNS = ['epoch_ms(time)::double', 'value'];
