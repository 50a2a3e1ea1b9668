// The rows of a host in a range: older ones from files, and newer ones from memory or Redis.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries, seriesKey } from '../../../core/data/model/names.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { RedisReads } from '../../storage/redis/redis-reads.ts';
import type { Shard, WindowColumn, WindowRead } from '../../cluster/shard/shard.ts';
import { later } from './find-series.ts';
import type { ReadableShard, Reader, RowQuery } from './reader.ts';
import { onlyGroup } from './series-groups.ts';
import { filesOrMemory, type Sources, storedFloor } from './sources.ts';
import { readStoredRows } from './stored-rows.ts';

type PacedSources = Sources & { readonly pace: Pace };

const NO_ROWS: WindowRead = { timestamps: new Float64Array(0), columns: [], more: false, missingThroughMs: null };

export const framesInMemory: Reader['frames'] = ({ window }, host, range) =>
  range.startMs > (window.floorOf(host) ?? Number.NEGATIVE_INFINITY) ? window.frames(host, range) : null;

export async function readRows(
  sources: PacedSources,
  redis: RedisReads | null,
  shard: Shard,
  query: RowQuery,
): Promise<WindowRead> {
  if (redis === null || (shard as ReadableShard).gone?.has(query.host) === true)
    return readOwnRows(sources, shard, query);
  if (!shard.series.has(query.host)) return readPreferringRedis(sources, redis, shard, query);
  // Samples of one time arrive in several requests, so only a read of all of them could tell whether Redis has the whole row.
  const own = await readOwnRows(sources, shard, query);
  const lostMs = own.missingThroughMs;
  if (lostMs === null) return own;
  const older = await readPreferringRedis(sources, redis, shard, { ...query, endMs: lostMs });
  if (older.more || lostMs >= query.endMs) return older;
  return join(older, await readOwnRows(sources, shard, { ...query, startMs: lostMs + 1 }), query.maxRows);
}

async function readPreferringRedis(
  sources: PacedSources,
  redis: RedisReads,
  shard: Shard,
  query: RowQuery,
): Promise<WindowRead> {
  const keptMs = Math.max(query.startMs, redis.keptFromMs());
  // After a flush, Redis gets only the rows that are still in the log. So it may lack any row that is in a file.
  const storedMs = Math.min(floorOf(shard, query.host), sources.files?.storedThroughMs(shard.id) ?? 0);
  const read = await readWithRedis(sources, redis, shard, query, Math.max(keptMs, storedMs + 1));
  const mayHaveMore = storedMs >= keptMs && (read.missingThroughMs ?? Number.NEGATIVE_INFINITY) >= keptMs;
  if (!mayHaveMore) return read;
  // The files lack rows that Redis may have. Nobody can tell whether it has all of them.
  return { ...(await readWithRedis(sources, redis, shard, query, keptMs)), missingThroughMs: read.missingThroughMs };
}

/** Reads the rows from `fromMs` on from Redis, as far as it has them. */
async function readWithRedis(
  sources: PacedSources,
  redis: RedisReads,
  shard: Shard,
  query: RowQuery,
  fromMs: Millis,
): Promise<WindowRead> {
  const { host, endMs, metrics, maxRows } = query;
  const own = async (startMs: Millis, toMs: Millis) =>
    startMs > toMs ? NO_ROWS : readOwnRows(sources, shard, { ...query, startMs, endMs: toMs });
  const older = await own(query.startMs, Math.min(fromMs - 1, endMs));
  if (older.more || fromMs > endMs) return older;
  const copied = await redis.rows(shard, host, { startMs: fromMs, endMs }, matchSeries(metrics), maxRows);
  // Rows may have expired while the older ones were read.
  const hasExpired = redis.keptFromMs() - fromMs > limits.redis.expiresSoonMs / 2;
  if (
    copied === null ||
    hasExpired ||
    lacksRows(copied, shard, { ...query, startMs: Math.max(fromMs, copied.oldestMs) })
  )
    return join(older, await own(fromMs, endMs), maxRows);
  return join(join(older, await own(fromMs, copied.oldestMs - 1), maxRows), copied, maxRows);
}

/** True if memory has a row that the copy lacks. A follower cannot know in another way whether Redis is behind. */
function lacksRows({ timestamps, more }: WindowRead, { window }: ReadableShard, query: RowQuery): boolean {
  const copied = new Set(timestamps);
  const endMs = more ? (timestamps.at(-1) ?? query.endMs) : query.endMs;
  const own = window.read(query.host, query.startMs, endMs, () => false, timestamps.length + 1);
  return own.timestamps.some((time) => !copied.has(time));
}

const floorOf = (shard: ReadableShard, host: HostId): Millis =>
  later(shard.window.floorOf(host), storedFloor(shard, host)) ?? Number.NEGATIVE_INFINITY;

/** Reads files and memory. */
function readOwnRows(sources: PacedSources, shard: ReadableShard, query: RowQuery): Promise<WindowRead> {
  const { host, startMs, endMs, metrics, maxRows } = query;
  const inMemory = async (fromMs: Millis) =>
    shard.series.has(host)
      ? runPaced(readStoredRows(shard, { ...query, startMs: fromMs }), sources.pace)
      : shard.window.read(host, fromMs, endMs, matchSeries(metrics), maxRows);
  const floor = floorOf(shard, host);
  return filesOrMemory(
    sources.files,
    Number.isFinite(floor) && startMs <= floor ? floor : null,
    async (files) => {
      const range = { startMs, endMs: Math.min(floor, endMs) };
      // Memory does not wait for the files, because more rows may leave it meanwhile.
      const [newer, older] = await Promise.all([
        inMemory(floor + 1),
        files.read({ shard: shard.id, host, ...range, metrics, maxRows, group: query.group }),
      ]);
      return join(onlyGroup(older, query.group), newer, maxRows);
    },
    async () => {
      const read = await inMemory(startMs);
      const goneMs = shard.series.has(host) ? null : storedFloor(shard, host);
      return goneMs === null || goneMs < startMs ? read : { ...read, missingThroughMs: Math.min(goneMs, endMs) };
    },
  );
}

/** Joins the rows of two adjacent ranges. A series gets the unit and kind of its newer rows. */
function join(older: WindowRead, newer: WindowRead, maxRows: number): WindowRead {
  if (older.more || newer === NO_ROWS) return older;
  if (older === NO_ROWS) return newer;
  // The older rows would get a gap for each series that only the newer ones have.
  const gaps = older.timestamps.length * (newer.columns.length - older.columns.length);
  if (gaps > limits.queries.valuesMax) return { ...older, more: true };
  const all = new Float64Array(older.timestamps.length + newer.timestamps.length);
  all.set(older.timestamps);
  all.set(newer.timestamps, older.timestamps.length);
  const fitting = Math.ceil(limits.queries.valuesMax / older.columns.length);
  const timestamps = all.slice(0, Math.min(maxRows, Math.max(older.timestamps.length, fitting)));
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
