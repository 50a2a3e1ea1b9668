// Reads from Redis for the reader (`?read=redis`). If Redis fails, or is found to lack rows, the result is null.
import { cached } from '../../../core/base/cached.ts';
import type { HostRecord, HostState, SeriesDefinition } from '../../../core/data/model/frame.ts';
import { agentsFromProto } from '../../../core/data/model/host-codec.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { BrokerId, HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Shard, WindowColumn, WindowRead } from '../../cluster/shard/shard.ts';
import { TOO_LARGE } from './merge-row.ts';
import type { Redis } from './open-redis.ts';
import { parseRow } from './row-json.ts';
import type { Done, RowOfSecond } from './row-store.ts';
import type { RowWriters } from './row-writers.ts';
import { type Descriptions, parseDescriptions, parseSeriesName } from './series-names.ts';

export interface CopiedRows extends WindowRead {
  /** The start of the second of the host's oldest row in Redis. Earlier rows may have been lost in a flush or a restart. */
  readonly oldestMs: Millis;
}

export interface RedisReads {
  /** Earlier rows have expired, or are about to. */
  keptFromMs(): Millis;
  /** The number of reads that Redis answered only after their timeout. */
  lateReads(): number;
  /**
   * Like `HotWindow.read`, with fewer rows at once. On the leader of the shard, it includes everything applied before the call. Null also if
   * Redis has no row up to the end of the range.
   */
  rows(
    shard: Shard,
    host: HostId,
    range: { readonly startMs: Millis; readonly endMs: Millis },
    wanted: (series: SeriesDefinition) => boolean,
    maxRows: number,
  ): Promise<CopiedRows | null>;
  /** The selected hosts that were seen recently, sorted by name, at most `limit`. */
  hosts(wanted: (host: HostId) => boolean, limit: number): Promise<readonly HostRecord[] | null>;
  readonly results: {
    /** @returns an id that no other result has, also of other brokers and earlier processes. */
    put(bytes: Uint8Array): string;
    get(id: string): Promise<Uint8Array | null>;
    remove(id: string): void;
  };
}

export interface RedisReadsPorts {
  readonly self: BrokerId;
  readonly redis: Pick<Redis, 'results' | 'store' | 'storage' | 'primary'>;
  readonly writers: Pick<RowWriters, 'writerOf'>;
  readonly clock: Clock;
}

type HostFields = Readonly<Record<string, string>>;

const { readMs, readSecondsMax, readValuesMax, readSeriesMax, readBytesMax, expiresSoonMs } = limits.redis;

/** The fields that `recordOf` needs. The descriptions of the series may be megabytes. */
const RECORD_FIELDS = [
  'kind',
  'state',
  'state_since',
  'labels',
  'first_seen',
  'last_seen',
  'clock_skew_ms',
  'duplicates',
  'rejection',
];

export function createRedisReads({ self, redis, writers, clock }: RedisReadsPorts): RedisReads {
  const { results, store, storage, primary } = redis;
  let resultCount = 0;
  let lateReads = 0;

  /** Null after an error or a timeout. */
  function withTimeout<T>(call: (done: Done<T>) => void): Promise<T | null> {
    return new Promise((resolve) => {
      const began = clock.monotonic();
      const timer = clock.after(readMs, () => resolve(null));
      call((error, result) => {
        timer.cancel();
        if (error === null && clock.monotonic() - began > readMs) lateReads++;
        resolve(error === null ? result : null);
      });
    });
  }

  /** On the leader, true if everything applied here is written. Other replicas cannot know that, and assume it. */
  async function isWritten(shard: Shard): Promise<boolean> {
    const writer = writers.writerOf(shard.id);
    if (writer === undefined) return shard.raft.status.role !== 'leader';
    if (writer.problem !== '') return false;
    return new Promise((resolve) => writer.caughtUp(resolve));
  }

  /** True if the store may still have rows of a deleted host with this name. The writer may be behind, and release 0.7.0 does not remove them. */
  function hasRowsToHide({ hosts }: Shard, host: HostId): boolean {
    const record = hosts.get(host);
    if (record?.forgottenIndex === undefined) return false;
    return record.state === 'retired' || record.firstSeenMs > clock.now() - storage.ttlMs;
  }

  function rowsOf(host: HostId, from: number, to: number, limit: number): Promise<readonly RowOfSecond[] | null> {
    if (from !== to) return withTimeout((done) => store.range(host, from, to, limit, done));
    return withTimeout((done) =>
      store.readSecond(host, from, (error, data) => done(error, data === null ? [] : [{ second: from, data }])),
    );
  }

  const secondsOf = (host: HostId, from: number, to: number, limit: number) =>
    withTimeout<readonly number[]>((done) => store.seconds(host, from, to, limit, done));

  return {
    lateReads: () => lateReads,
    keptFromMs: () => Math.ceil((clock.now() - storage.ttlMs + expiresSoonMs) / 1000) * 1000,
    results: {
      put(bytes) {
        const id = `${self}:${clock.now()}-${resultCount++}`;
        results.put(id, bytes);
        return id;
      },
      get: async (id) =>
        primary.state === 'ready' ? withTimeout<Uint8Array | null>((done) => results.get(id, done)) : null,
      remove: (id) => results.remove(id),
    },
    async rows(shard, host, { startMs, endMs }, wanted, maxRows) {
      const series = shard.series.seriesCount(host);
      if (series > readSeriesMax) return null;
      const limit = Math.min(readSecondsMax, Math.floor(readValuesMax / series));
      if (primary.state !== 'ready' || hasRowsToHide(shard, host) || !(await isWritten(shard))) return null;
      const expected = writers.writerOf(shard.id)?.indexOf(host) ?? 0;
      const [from, to] = [Math.max(0, Math.floor(startMs / 1000)), Math.floor(endMs / 1000)];
      const [rows, written, first, hostFields] = await Promise.all([
        rowsOf(host, from, to, limit),
        secondsOf(host, from, to, limit),
        secondsOf(host, 0, to, 1),
        withTimeout<HostFields | null>((done) => store.host(host, done)),
      ]);
      // The store may have lost data, or a replica may be behind.
      if (rows === null || Number(hostFields?.['index'] ?? 0) < expected) return null;
      const found = new Set(rows.map(({ second }) => second));
      // A Redis that is short of memory may evict any row.
      if (first?.[0] === undefined || written?.every((second) => found.has(second)) !== true) return null;
      const described = hostFields?.['series'] ?? '';
      const length = rows.reduce((sum, { data }) => sum + data.length, described.length);
      if (length > readBytesMax || rows.some(({ data }) => data === TOO_LARGE)) return null;
      const descriptions = parseDescriptions(described);
      const read = columnsOf(rows, { startMs, endMs }, selectSeries(descriptions, wanted), maxRows);
      const more = read.more || (rows.length === limit && read.timestamps.length > 0);
      return { ...read, more, missingThroughMs: null, oldestMs: first[0] * 1000 };
    },
    async hosts(wanted, limit) {
      if (primary.state !== 'ready') return null;
      const names = await withTimeout<readonly HostId[]>((done) => store.hosts(done));
      if (names === null) return null;
      const found = await Promise.all(
        names
          .filter(wanted)
          .slice(0, limit)
          .map(async (host) => {
            const fields = await withTimeout<HostFields | null>((done) => store.host(host, done, RECORD_FIELDS));
            return { host, fields: fields ?? {} };
          }),
      );
      return found.every(({ fields }) => 'last_seen' in fields)
        ? found.map(({ host, fields }) => recordOf(host, fields))
        : null;
    },
  };
}

function recordOf(host: HostId, fields: HostFields): HostRecord {
  const ms = (field: string): Millis => Number(fields[field] ?? 0) * 1000;
  return {
    host,
    ...(fields['kind'] === 'target' && { kind: 'target' }),
    state: fields['state'] as HostState,
    labels: JSON.parse(fields['labels'] ?? '{}') as Record<string, string>,
    firstSeenMs: ms('first_seen'),
    lastSeenMs: ms('last_seen'),
    clockSkewMs: Number(fields['clock_skew_ms'] ?? 0),
    duplicates: agentsFromProto(JSON.parse(fields['duplicates'] ?? '[]') as vedette.v1.IHostAgent[]),
    ...(fields['rejection'] ? { rejection: fields['rejection'] } : {}),
    ...('state_since' in fields ? { stateSinceMs: ms('state_since') } : {}),
  };
}

/** The series for a name; null if it is not selected. Each name is parsed once. */
function selectSeries(
  descriptions: Descriptions,
  wanted: (series: SeriesDefinition) => boolean,
): (name: string) => SeriesDefinition | null {
  const cache = new Map<string, SeriesDefinition | null>();
  return (name) =>
    cached(cache, name, () => {
      const { unit = '', kind = 'gauge' } = descriptions[name] ?? {};
      const described = { ...parseSeriesName(name), unit, kind };
      return wanted(described) ? described : null;
    });
}

function columnsOf(
  rows: readonly RowOfSecond[],
  { startMs, endMs }: { readonly startMs: Millis; readonly endMs: Millis },
  select: (name: string) => SeriesDefinition | null,
  maxRows: number,
): Omit<WindowRead, 'missingThroughMs'> {
  const seconds = rows.flatMap(({ data }) => parseRow(data) ?? []);
  const all = seconds.flatMap(({ t }) => t).filter((time) => time >= startMs && time <= endMs);
  // Series with times of their own make rows that are nearly all gaps.
  const names = new Set<string>();
  for (const { m } of seconds) for (const name in m) if (select(name) !== null) names.add(name);
  const fitting = Math.ceil(limits.queries.valuesMax / names.size);
  const timestamps = Float64Array.from(all.slice(0, Math.min(maxRows, fitting)));
  const place = new Map(Array.from(timestamps, (time, at) => [time, at]));
  const columns = new Map<string, WindowColumn>();
  for (const { t, m } of seconds) {
    const places = t.map((time) => place.get(time));
    for (const [name, values] of Object.entries(m)) {
      const series = select(name);
      if (series === null) continue;
      const column = cached(columns, name, () => ({
        series,
        values: new Float64Array(timestamps.length).fill(Number.NaN),
      }));
      for (const [at, value] of values.entries()) {
        const row = places[at];
        if (row !== undefined && value !== null) column.values[row] = value;
      }
    }
  }
  return { timestamps, columns: [...columns.values()], more: all.length > timestamps.length };
}
