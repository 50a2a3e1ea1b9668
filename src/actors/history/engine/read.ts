// Reads the rows of one host from files, oldest first.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { SeriesDefinition } from '../../../core/frame.ts';
import { clipRun, measuredRuns } from '../../../core/history/series-runs.ts';
import type { Millis } from '../../../core/ids.ts';
import { matchSeries } from '../../../core/names.ts';
import type { WindowColumn, WindowRead } from '../../shard/shard.ts';
import type { ReadFiles } from '../history-engine.ts';
import { checkedFiles, oldestIn } from './check-files.ts';
import { ask, quoted } from './database.ts';
import { withoutStored } from './late-rows.ts';
import { metricCondition, timeCondition } from './selection.ts';
import { exactRows } from './short-values.ts';

interface Samples {
  readonly series: SeriesDefinition;
  readonly times: Float64Array;
  readonly values: Float64Array;
}

/**
 * The time range of the first read. The range doubles with each read until there are enough rows, which saves time and memory. The first
 * read covers more than an hour, because most requests ask for an hour.
 */
const SPAN_MS = 2 * 3_600_000;

export async function readFiles(connection: DuckDBConnection, query: ReadFiles): Promise<WindowRead> {
  const { files, startMs, endMs, maxRows } = query;
  const isWanted = matchSeries(query.metrics);
  const runs = measuredRuns(query.recent)
    .filter(({ series }) => isWanted(series))
    .map((run) => clipRun(run, startMs, endMs))
    .filter((run) => run.times.length > 0);
  const recent = await withoutStored(connection, runs, files);
  const found: Samples[] = [];
  let times: Float64Array = new Float64Array(0);
  // Begin at the oldest file, because the request may have no start time.
  let readTo = Math.min(endMs, Math.max(startMs, oldestIn(files)) - 1);
  for (let span = SPAN_MS; readTo < endMs && times.length <= maxRows; span *= 2) {
    const to = Math.min(endMs, readTo + span);
    const read = (await samplesOf(connection, query, readTo + 1, to)).filter(({ series }) => isWanted(series));
    found.push(...read);
    times = read.reduce((all, samples) => union(all, samples.times), times);
    readTo = to;
  }
  for (const run of recent) times = union(times, clipRun(run, startMs, readTo).times);
  return rowsFrom([...recent, ...found], times, maxRows, readTo < endMs);
}

const bytesOf = ({ buffer, byteOffset, byteLength }: Float64Array) => Buffer.from(buffer, byteOffset, byteLength);
const areEqual = (one: Float64Array, other: Float64Array): boolean => bytesOf(one).equals(bytesOf(other));

/** Returns the times of both lists in ascending order, each once. Most series of a host have the same times. */
function union(sorted: Float64Array, times: Float64Array): Float64Array {
  const end = sorted.subarray(Math.max(0, sorted.length - times.length));
  if (areEqual(end, times)) return sorted;
  const all = new Float64Array(sorted.length + times.length);
  all.set(sorted);
  all.set(times, sorted.length);
  return all.sort().filter((time, at) => time !== all[at - 1]);
}

async function samplesOf(
  connection: DuckDBConnection,
  { files, host, metrics }: ReadFiles,
  fromMs: Millis,
  toMs: Millis,
): Promise<Samples[]> {
  const paths = await checkedFiles(files, fromMs, toMs + 1);
  if (paths.length === 0) return [];
  const rows = await ask(
    connection,
    `select metric, labels, any_value(unit), any_value(kind), list(epoch_ms(time)::double), list(value)
     from ${exactRows('raw', paths)}
     where host = ${quoted(host)} and ${timeCondition(fromMs, toMs + 1)} and ${metricCondition(metrics)}
     group by metric, labels`,
  );
  const [metric, labels, unit, kind] = [0, 1, 2, 3].map((column) => rows.texts(column));
  const [times, values] = [rows.lists(4), rows.lists(5)];
  // Sorting here is faster than in DuckDB.
  const keys = times.map((_, at) => ({ at, key: `${metric?.[at]} ${labels?.[at]}` }));
  return keys
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ at }) => ({
      series: {
        metric: metric?.[at] ?? '',
        labels: JSON.parse(labels?.[at] ?? '{}') as Record<string, string>,
        unit: unit?.[at] ?? '',
        kind: kind?.[at] === 'counter' ? 'counter' : 'gauge',
      },
      times: times[at] ?? new Float64Array(0),
      values: values[at] ?? new Float64Array(0),
    }));
}

function rowsFrom(samples: readonly Samples[], allTimes: Float64Array, maxRows: number, hasMore: boolean): WindowRead {
  const timestamps = allTimes.length > maxRows ? allTimes.slice(0, maxRows) : allTimes;
  let rowOfTime: ReadonlyMap<Millis, number> | undefined;
  const columns = new Map<string, WindowColumn>();
  for (const { series, times, values } of samples) {
    const key = JSON.stringify([series.metric, series.labels]);
    let column = columns.get(key);
    if (column === undefined) {
      column = { series, values: new Float64Array(timestamps.length).fill(Number.NaN) };
      columns.set(key, column);
    }
    if (areEqual(times, timestamps)) {
      column.values.set(values);
      continue;
    }
    rowOfTime ??= new Map(Array.from(timestamps, (time, at) => [time, at]));
    for (let at = 0; at < times.length; at++) {
      const row = rowOfTime.get(times[at] ?? 0);
      if (row !== undefined) column.values[row] = values[at] ?? Number.NaN;
    }
  }
  return {
    timestamps,
    columns: [...columns.values()],
    more: hasMore || allTimes.length > timestamps.length,
    missingThroughMs: null,
  };
}
