// Reads the rows of one host from files, oldest first.
import type { DuckDBConnection } from '@duckdb/node-api';
import type { SeriesDefinition } from '../../../core/frame.ts';
import { clipRun, measuredRuns } from '../../../core/history/series-runs.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { matchSeries, seriesKey } from '../../../core/names.ts';
import { identityHash, isInGroup } from '../../../core/series/series-index.ts';
import type { WindowColumn, WindowRead } from '../../shard/shard.ts';
import type { ReadFiles } from '../history-engine.ts';
import { checkedFiles, oldestIn } from './check-files.ts';
import { ask, quoted } from './database.ts';
import { withoutStored } from './late-rows.ts';
import { metricCondition, timeCondition } from './selection.ts';
import { exactRows } from './short-values.ts';
import { definitionOf } from './stored-runs.ts';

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
const { valuesMax } = limits.queries;
/** If a range has more samples, a shorter one is read instead. A host may have 100 million in two hours. */
const SAMPLES_MAX = 4 * valuesMax;

export async function readFiles(connection: DuckDBConnection, query: ReadFiles): Promise<WindowRead> {
  const { files, startMs, endMs, maxRows, group } = query;
  const matches = matchSeries(query.metrics);
  const isWanted = (series: SeriesDefinition) =>
    matches(series) && (group === undefined || isInGroup(identityHash(series), group));
  const runs = measuredRuns(query.recent)
    .filter(({ series }) => isWanted(series))
    .map((run) => clipRun(run, startMs, endMs))
    .filter((run) => run.times.length > 0);
  const recent = await withoutStored(connection, runs, files);
  const found: Samples[] = [];
  let times: Float64Array = new Float64Array(0);
  // Begin at the oldest file, because the request may have no start time.
  let readTo = Math.min(endMs, Math.max(startMs, oldestIn(files)) - 1);
  for (let [span, values] = [SPAN_MS, 0]; readTo < endMs && times.length <= maxRows && values < valuesMax; ) {
    const to = Math.min(endMs, readTo + span);
    const read = await samplesOf(connection, query, readTo + 1, to);
    if (read === null) {
      span = Math.ceil((to - readTo) / 4);
      continue;
    }
    for (const samples of read.filter(({ series }) => isWanted(series))) {
      found.push(samples);
      values += samples.times.length;
      times = union(times, samples.times);
    }
    readTo = to;
    span *= 2;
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

/** Returns null if there are too many samples, unless the range cannot be divided. */
async function samplesOf(
  connection: DuckDBConnection,
  { files, host, metrics }: ReadFiles,
  fromMs: Millis,
  toMs: Millis,
): Promise<Samples[] | null> {
  const paths = await checkedFiles(files, fromMs, toMs + 1);
  if (paths.length === 0) return [];
  const limit = fromMs < toMs ? SAMPLES_MAX : Number.MAX_SAFE_INTEGER;
  const rows = await ask(
    connection,
    `select metric, labels, any_value(unit), any_value(kind), list(epoch_ms(time)::double), list(value)
     from (from ${exactRows('raw', paths)}
       where host = ${quoted(host)} and ${timeCondition(fromMs, toMs + 1)} and ${metricCondition(metrics)}
       limit ${limit})
     group by metric, labels`,
  );
  const [times, values] = [rows.lists(4), rows.lists(5)];
  if (times.reduce((sum, { length }) => sum + length, 0) === limit) return null;
  const [metric, labels, unit, kind] = [0, 1, 2, 3].map((column) => rows.texts(column));
  // Sorting here is faster than in DuckDB.
  const keys = times.map((_, at) => ({ at, key: `${metric?.[at]} ${labels?.[at]}` }));
  return keys
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ at }) => ({
      series: definitionOf(metric?.[at] ?? '', labels?.[at] ?? '{}', unit?.[at] ?? '', kind?.[at] ?? '').series,
      times: times[at] ?? new Float64Array(0),
      values: values[at] ?? new Float64Array(0),
    }));
}

function rowsFrom(samples: readonly Samples[], allTimes: Float64Array, maxRows: number, hasMore: boolean): WindowRead {
  const keys = samples.map(({ series }) => seriesKey(series));
  // Series with times of their own give many rows that are nearly empty.
  const timestamps = allTimes.slice(0, Math.min(maxRows, Math.max(1, Math.floor(valuesMax / new Set(keys).size))));
  let rowOfTime: ReadonlyMap<Millis, number> | undefined;
  const columns = new Map<string, WindowColumn>();
  for (const [number, { series, times, values }] of samples.entries()) {
    const key = keys[number] ?? '';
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
