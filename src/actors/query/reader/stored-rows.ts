// Rows of a host that is in the series store. A row is the measured samples of one time, so series with times of their own give many rows
// that are nearly empty.
import { cached } from '../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries, seriesKey } from '../../../core/data/model/names.ts';
import { isInGroup } from '../../../core/data/series/series-index.ts';
import { each, type Work } from '../../../core/base/work.ts';
import type { StoredSeries } from '../../cluster/shard/series/series-store.ts';
import type { WindowColumn, WindowRead } from '../../cluster/shard/shard.ts';
import { addMetrics, type ColumnsOf, columnsOfMetrics, type FoundHost, foundHost } from './find-series.ts';
import { missingAt, partsOf } from './find-series.ts';
import { measuredOf } from './join-samples.ts';
import type { ReadableShard, RowQuery, TimeRange } from './reader.ts';

const ALL_TIMES: TimeRange = { startMs: Number.NEGATIVE_INFINITY, endMs: Number.POSITIVE_INFINITY };

/** Like `HotWindow.read`, for the window and the store together. It gives no more rows than fit into one response, but at least one. */
export function* readStoredRows(shard: ReadableShard, query: RowQuery): Work<WindowRead> {
  const { startMs, endMs, metrics, maxRows } = query;
  const host = foundHost(shard, query.host);
  const { group } = query;
  yield* addMetrics([host], metrics, query, group && (({ hash }) => isInGroup(hash, group)));
  if (host.stored.length === 0) {
    const read = shard.window.read(host.id, startMs, endMs, matchSeries(metrics), maxRows);
    return { ...read, missingThroughMs: missingAt(host, query) };
  }
  const columnsOf = columnsOfMetrics(metrics);
  const { timestamps, more } = yield* firstTimes(host, query, columnsOf);
  const rowOf = new Map(Array.from(timestamps, (time, row) => [time, row]));
  const columns = new Map<string, WindowColumn>();
  for (const parts of partsOf(host, { startMs, endMs: timestamps.at(-1) ?? startMs - 1 }, columnsOf)) {
    const { times, values } = measuredOf(parts);
    if (times.length > 0) {
      const column = cached(columns, seriesKey(parts.definition), () => ({
        series: parts.definition,
        values: new Float64Array(timestamps.length).fill(Number.NaN),
      }));
      times.forEach((time, at) => {
        const row = rowOf.get(time);
        if (row !== undefined) column.values[row] = values[at] ?? Number.NaN;
      });
    }
    yield 300 + 5 * times.length;
  }
  return { timestamps, columns: [...columns.values()], more, missingThroughMs: missingAt(host, query) };
}

/** The times of the rows of one page. Each series that is read can only make the page shorter, so the later ones are read only up to its end. */
function* firstTimes(
  host: FoundHost,
  { startMs, endMs, maxRows }: RowQuery,
  columnsOf: ColumnsOf,
): Work<Pick<WindowRead, 'timestamps' | 'more'>> {
  const range = { startMs, endMs };
  let seen = new Set<Millis>();
  /** For each series, the time of its first sample. */
  let begins: Millis[] = [];
  let more = false;

  function shorten(): Float64Array {
    const [times, sorted] = [Float64Array.from(seen).sort(), Float64Array.from(begins).sort()];
    let rows = 0;
    for (let columns = 0; rows < Math.min(times.length, maxRows); rows++) {
      while ((sorted[columns] ?? Number.POSITIVE_INFINITY) <= (times[rows] ?? 0)) columns++;
      if (rows > 0 && (rows + 1) * columns > limits.queries.valuesMax) break;
    }
    if (rows === times.length) return times;
    more = true;
    range.endMs = times[rows - 1] ?? startMs;
    seen = new Set(times.subarray(0, rows));
    begins = begins.filter((time) => time <= range.endMs);
    return times.slice(0, rows);
  }

  let shortenAt = 256;
  for (const parts of partsOf(host, range, columnsOf)) {
    const times = measuredOf(parts).times.subarray(0, maxRows + 1);
    if (times[0] !== undefined) begins.push(times[0]);
    for (const time of times) if (time <= range.endMs) seen.add(time);
    if (seen.size + begins.length > shortenAt) {
      shorten();
      shortenAt = 256 + 2 * (seen.size + begins.length);
    }
    yield 200 + 5 * times.length;
  }
  return { timestamps: shorten(), more };
}

/** The time of the newest row that has one of these series. A stale marker or NaN makes no row. */
export function* newestRowOf(shard: ReadableShard, id: HostId, metrics: readonly string[]): Work<Millis | undefined> {
  const host = foundHost(shard, id);
  const rowMs = shard.window.newest(id);
  if (host.inStore === undefined) return rowMs;
  yield* addMetrics([host], metrics, ALL_TIMES);
  const hasSeries =
    rowMs !== undefined && shard.window.read(id, rowMs, rowMs, matchSeries(metrics), 1).columns.length > 0;
  let newest = hasSeries ? rowMs : Number.NEGATIVE_INFINITY;
  const lastFrom = (series: StoredSeries, startMs: Millis) =>
    measuredIn(host, series, { startMs, endMs: series.newest }).times.at(-1);
  yield* each(host.stored, 100, (series) => {
    if (series.newest > newest) newest = lastFrom(series, series.newest) ?? lastFrom(series, newest) ?? newest;
  });
  return Number.isFinite(newest) ? newest : Math.max(rowMs ?? newest, host.inStore.floor ?? host.inStore.newest);
}

const measuredIn = ({ store }: FoundHost, series: StoredSeries, { startMs, endMs }: TimeRange) =>
  measuredOf({ definition: series.indexed.definition, rows: null, stored: store.samples(series, startMs, endMs) });
