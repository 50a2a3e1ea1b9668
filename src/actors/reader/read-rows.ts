// The rows of a host in a range: older ones from files, and newer ones from memory or Redis.
import type { HostId, Millis } from '../../core/ids.ts';
import { matchSeries, seriesKey } from '../../core/names.ts';
import type { RedisReads } from '../redis/redis-reads.ts';
import type { Shard, WindowColumn, WindowRead } from '../shard/shard.ts';
import type { ReadableShard, RowQuery } from './reader.ts';
import { filesOrMemory, type Sources } from './sources.ts';

export async function readRows(
  sources: Sources,
  redis: RedisReads | null,
  shard: Shard,
  query: RowQuery,
): Promise<WindowRead> {
  const { host, metrics, maxRows } = query;
  const copied = (await redis?.rows(shard, host, query, matchSeries(metrics), maxRows)) ?? null;
  return copied ?? readOwnRows(sources, shard, query);
}

const floorOf = ({ window }: ReadableShard, host: HostId): Millis =>
  window.hosts.get(host)?.floor ?? Number.NEGATIVE_INFINITY;

/** Reads files and memory. */
function readOwnRows(sources: Sources, shard: ReadableShard, query: RowQuery): Promise<WindowRead> {
  const { host, startMs, endMs, metrics, maxRows } = query;
  const inMemory = (fromMs: Millis) => shard.window.read(host, fromMs, endMs, matchSeries(metrics), maxRows);
  const floor = floorOf(shard, host);
  return filesOrMemory(
    sources.files,
    Number.isFinite(floor) && startMs <= floor ? floor : null,
    async (files) => {
      // Must come before the first `await`, because more rows may leave memory meanwhile.
      const newer = inMemory(floor + 1);
      const record = shard.hosts.get(host);
      // If a host of this name was deleted, the rows before `since` are that host's.
      const since = record?.forgottenIndex === undefined ? Number.NEGATIVE_INFINITY : record.firstSeenMs;
      const range = { startMs: Math.max(startMs, since), endMs: Math.min(floor, endMs) };
      return join(await files.read({ shard: shard.id, host, ...range, metrics, maxRows }), newer, maxRows);
    },
    () => inMemory(startMs),
  );
}

/** Joins the rows of two adjacent ranges. A series gets the unit and kind of its newer rows. */
function join(older: WindowRead, newer: WindowRead, maxRows: number): WindowRead {
  if (older.more) return older;
  const all = new Float64Array(older.timestamps.length + newer.timestamps.length);
  all.set(older.timestamps);
  all.set(newer.timestamps, older.timestamps.length);
  const timestamps = all.slice(0, maxRows);
  const columns = new Map<string, WindowColumn>();
  const put = ({ series, values }: WindowColumn, at: number) => {
    const key = seriesKey(series);
    const joined = columns.get(key)?.values ?? new Float64Array(timestamps.length).fill(Number.NaN);
    joined.set(values.subarray(0, Math.max(0, timestamps.length - at)), at);
    columns.set(key, { series, values: joined });
  };
  for (const column of older.columns) put(column, 0);
  if (older.timestamps.length < timestamps.length)
    for (const column of newer.columns) put(column, older.timestamps.length);
  return {
    timestamps,
    columns: [...columns.values()],
    more: newer.more || all.length > timestamps.length,
    missingThroughMs: newer.missingThroughMs ?? older.missingThroughMs,
  };
}
