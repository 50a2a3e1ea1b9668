// Reads the rows of files as runs, in two passes. The first one finds the series and counts their samples. So the caller can choose among
// them, or give up, before any sample is read.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { SeriesDefinition } from '../../../core/frame.ts';
import type { Selection } from '../../../core/history/found-series.ts';
import { ascending, type RunDefinition, type SeriesRun } from '../../../core/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { askInChunks, loadTable } from './database.ts';
import { filesOf, inCondition, timeCondition } from './selection.ts';
import { exactRows } from './short-values.ts';

export interface Scan extends Omit<Selection, 'matchers'> {
  /** Files that were checked. */
  readonly paths: readonly string[];
  /** A condition on the columns that identify a series. It only saves work. */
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

const DEFINITION = 'metric, labels, unit, kind';

/** Creates the table `hosts`. Returns the condition that selects their rows from a join with it. */
async function selectHosts(connection: DuckDBConnection, { hosts }: Scan, time: string): Promise<string> {
  const names = hosts.map(({ host }) => host);
  await loadTable(connection, 'hosts', { host: names }, { h: [...names.keys()], since: hosts.map((h) => h.sinceMs) });
  return `${inCondition('host', names)} and epoch_ms(${time}) >= since`;
}

/**
 * Calls `visit` for the series that have samples in the range, until it returns false.
 * @param level from rollups, a series is also found if its samples in one minute are on both sides of the range.
 */
export async function findStored(
  connection: DuckDBConnection,
  level: 'raw' | 'minute',
  scan: Scan,
  visit: (definition: RunDefinition, ofHosts: () => StoredSeries[]) => boolean,
): Promise<void> {
  const { paths, hosts, startMs, endMs, where } = scan;
  if (paths.length === 0 || hosts.length === 0) return;
  const [oldest, newest] = level === 'raw' ? ['time', 'time'] : ['first_time', 'last_time'];
  const sql = `select ${DEFINITION}, list(h), list(samples), list(newest) from
    (select ${DEFINITION}, h, count(*)::double as samples, epoch_ms(max(${newest}))::double as newest
     from ${filesOf(paths)} join hosts using (host)
     where ${timeCondition(startMs, endMs + 1, oldest, newest)} and ${where} and ${await selectHosts(connection, scan, newest)}
     group by all)
    group by all`;
  for await (const rows of askInChunks(connection, sql)) {
    const [metrics, labels, units, kinds] = [rows.texts(0), rows.texts(1), rows.texts(2), rows.texts(3)];
    const [numbers, samples, newestMs] = [rows.lists(4), rows.lists(5), rows.lists(6)];
    for (const [row, metric] of metrics.entries()) {
      const definition = definitionOf(metric, labels[row] ?? '{}', units[row] ?? '', kinds[row] ?? '');
      const ofHosts = () =>
        Array.from(numbers[row] ?? [], (number, at) => ({
          ...definition,
          host: hosts[number]?.host as HostId,
          samples: samples[row]?.[at] ?? 0,
          newestMs: newestMs[row]?.[at] ?? 0,
        }));
      if (!visit(definition, ofHosts)) return;
    }
  }
}

/** Reads the samples of some of the series that `findStored` has found in the same scan of raw files. */
export async function readStored(
  connection: DuckDBConnection,
  scan: Scan,
  wanted: readonly StoredSeries[],
): Promise<SeriesRun[]> {
  if (wanted.length === 0) return [];
  const { paths, hosts, startMs, endMs } = scan;
  const definitions = [...new Map(wanted.map((one) => [one.series, one])).values()];
  const offsets = new Map(definitions.map(({ series }, at) => [series, at * hosts.length]));
  const hostNumbers = new Map(hosts.map(({ host }, at) => [host, at]));
  const column = (name: 'metric' | 'unit' | 'kind') => definitions.map(({ series }) => series[name]);
  const labels = definitions.map((one) => one.labels);
  const texts = { metric: column('metric'), labels, unit: column('unit'), kind: column('kind') };
  await loadTable(connection, 'wanted', texts, { d: [...offsets.values()] });

  let size = 0;
  const places = wanted.map((one) => {
    const from = size;
    size += one.samples;
    return { one, from, to: from };
  });
  const keyOf = ({ series, host }: StoredSeries) => (offsets.get(series) ?? 0) + (hostNumbers.get(host) ?? 0);
  const byKey = new Map(places.map((place) => [keyOf(place.one), place]));
  const [times, values] = [new Float64Array(size), new Float64Array(size)];
  const sql = `select d + h, epoch_ms(time)::double, value
    from ${exactRows('raw', paths)} join hosts using (host) join wanted using (${DEFINITION})
    where ${timeCondition(startMs, endMs + 1)} and ${inCondition('metric', texts.metric)} and ${scan.where}
      and ${await selectHosts(connection, scan, 'time')}`;
  for await (const rows of askInChunks(connection, sql)) {
    const [keys, ownTimes, ownValues] = [rows.numbers(0), rows.numbers(1), rows.numbers(2)];
    for (let from = 0, to = 1; from < keys.length; from = to++) {
      while (keys[to] === keys[from]) to++;
      const place = byKey.get(keys[from] ?? -1);
      if (place === undefined) continue;
      times.set(ownTimes.subarray(from, to), place.to);
      values.set(ownValues.subarray(from, to), place.to);
      place.to += to - from;
    }
  }
  return places.map(({ one: { series, labels: text, host }, from, to }) =>
    ascending({ series, labels: text, host, times: times.subarray(from, to), values: values.subarray(from, to) }),
  );
}
