// Rows of a host that is in the series store. A row is the measured samples of one time, so series with times of their own give many rows
// that are nearly empty.
import { cached, remembered } from '../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries, seriesKey } from '../../../core/data/model/names.ts';
import { predicateOf, type SeriesPredicate } from '../../../core/data/series/predicate.ts';
import { identityHash, isInGroup } from '../../../core/data/series/series-index.ts';
import { each, type Work } from '../../../core/base/work.ts';
import type { MemorySeries } from '../../../core/data/series/store.ts';
import type { WindowColumn, WindowRead } from '../../cluster/shard/shard.ts';
import { findHosts, type SeriesInMemory, missingAt, missingNow, partsOf, seriesOf } from './find-series.ts';
import { measuredOf } from './join-samples.ts';
import type { ReadableShard, RowQuery, TimeRange } from './reader.ts';

const ALL_TIMES: TimeRange = { startMs: Number.NEGATIVE_INFINITY, endMs: Number.POSITIVE_INFINITY };

/** Like `HotWindow.read`, for the window and the store together. It gives no more rows than fit into one response, but at least one. */
export function* readStoredRows(shard: ReadableShard, query: RowQuery): Work<WindowRead> {
  const { startMs, endMs, metrics, maxRows } = query;
  const [host] = yield* findHosts(shard, [query.host], predicateFor(query), query, true);
  if (host === undefined) {
    const read = shard.window.read(query.host, startMs, endMs, matchSeries(metrics), maxRows);
    return { ...read, missingThroughMs: missingNow(shard, query.host, query) };
  }
  const all = yield* seriesOf(host);
  const { timestamps, more } = yield* firstTimes(all, query);
  const rowOf = new Map(Array.from(timestamps, (time, row) => [time, row]));
  const columns = new Map<string, WindowColumn>();
  for (const series of all) {
    const parts = partsOf(series, { startMs, endMs: timestamps.at(-1) ?? startMs - 1 });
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

function predicateFor({ metrics, group }: RowQuery): SeriesPredicate {
  const wanted = predicateOf(metrics);
  if (group === undefined) return wanted;
  const hasSeries: SeriesPredicate['hasSeries'] = (series) =>
    isInGroup(hashOf(series), group) && wanted.hasSeries(series);
  return { ...wanted, hasSeries };
}

/** Each page of each group goes through all series of the host. */
const hashOf = remembered(identityHash);

/** The times of the rows of one page. Each series that is read can only make the page shorter, so the later ones are read only up to its end. */
function* firstTimes(
  all: readonly SeriesInMemory[],
  { startMs, endMs, maxRows }: RowQuery,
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
  for (const series of all) {
    const times = measuredOf(partsOf(series, range)).times.subarray(0, maxRows + 1);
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
  const rowMs = shard.window.newest(id);
  if (!shard.series.has(id)) return rowMs;
  const stored = yield* shard.series.select({ hosts: [id], wanted: predicateOf(metrics), ...ALL_TIMES });
  const hasSeries =
    rowMs !== undefined && shard.window.read(id, rowMs, rowMs, matchSeries(metrics), 1).columns.length > 0;
  let newest = hasSeries ? rowMs : Number.NEGATIVE_INFINITY;
  yield* each(stored.seriesOf(id), 100, (series) => {
    if (series.newestMs > newest) newest = lastFrom(series, series.newestMs) ?? lastFrom(series, newest) ?? newest;
  });
  if (Number.isFinite(newest)) return newest;
  return Math.max(rowMs ?? newest, stored.floorOf(id) ?? shard.series.newest(id) ?? newest);
}

function lastFrom(series: MemorySeries, startMs: Millis): Millis | undefined {
  const stored = series.read({ startMs, endMs: series.newestMs });
  return measuredOf({ definition: series.definition, rows: null, stored }).times.at(-1);
}
