// Queries of a broker's history. They read the files, and the rows that are not in files yet. Reading the log is slow, so it gives only
// those rows that have left memory.
import type { PartialResult } from '../../../core/data/compute/partial.ts';
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { HostEntry } from '../../../core/data/history/host-entries.ts';
import type { FoundSamples, FoundSeries, Selection, TooMany } from '../../../core/data/history/found-series.ts';
import type { HostId, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { predicateOf } from '../../../core/data/series/predicate.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { createPace, type Pace, runPaced } from '../../../streams/run-work.ts';
import type { Shard, WindowRead } from '../../cluster/shard/shard.ts';
import type { HistoryRead, HistoryReduce, HistorySamples, HistorySeries, HistoryStore } from './history-store.ts';
import { floorOfHosts, rowsSinceStored, type Unstored } from './rows-in-memory.ts';
import type { ShardHistory } from './shard-history.ts';

export interface HistoryQueries {
  /**
   * Reduces the rows in files, and those in the log that are not in files yet.
   * @throws VedetteError UNAVAILABLE if the files cannot be read now; RESOURCE_EXHAUSTED if too many queries are waiting; INVALID_ARGUMENT
   * like `HistoryStore.reduce`.
   */
  reduce(query: Omit<HistoryReduce, 'recent'>): Promise<PartialResult>;
  /** Reads the rows of one host from the same sources. @throws VedetteError UNAVAILABLE or RESOURCE_EXHAUSTED, like `reduce`. */
  read(query: Omit<HistoryRead, 'recent'>): Promise<WindowRead>;
  /** `HistoryStore.samples` over the same sources. @throws like `read`, and the reason of `signal` once that is aborted. */
  samples(query: Omit<HistorySamples, 'recent'>, signal?: AbortSignal): Promise<FoundSamples | TooMany>;
  /** Like `samples`, for `HistoryStore.series`. It may leave out what memory has had until now, so list that first. */
  series(query: Omit<HistorySeries, 'recent'>, signal?: AbortSignal): Promise<FoundSeries | TooMany>;
}

export interface HistoryQueriesPorts {
  readonly store: HistoryStore;
  readonly histories: ReadonlyMap<ShardId, ShardHistory>;
  readonly shards: () => ReadonlyMap<ShardId, Shard>;
  readonly clock: Clock;
}

const { waitMs } = limits.history;

/** The selected hosts of which samples have left memory that are not stored yet. Usually there are none, and seldom more than a few. */
function lackingHosts(history: ShardHistory, { hosts, startMs }: Unstored): Set<HostId> {
  const fromMs = Math.max(startMs, history.unstoredFromMs());
  const lacking = new Set<HostId>();
  for (const store of [history.shard.window, history.shard.series])
    store.eachFloor((host, floor) => floor >= fromMs && hosts.has(host) && lacking.add(host));
  return lacking;
}

/** The selected host entries that are neither stored nor in memory, and perhaps others. */
async function evictedRows(history: ShardHistory, selection: Unstored, pace: Pace): Promise<readonly HostEntry[]> {
  const hosts = lackingHosts(history, selection);
  const endMs = Math.min(selection.endMs, floorOfHosts(history.shard, hosts));
  return endMs < selection.startMs ? [] : history.recent({ ...selection, hosts, endMs }, pace);
}

/** The selected host entries that are not stored yet, and perhaps some that are. */
async function unstoredRows(history: ShardHistory, selection: Unstored, pace: Pace): Promise<readonly HostEntry[]> {
  const lacking = lackingHosts(history, selection);
  const others = new Set([...selection.hosts].filter((host) => !lacking.has(host)));
  const found: (readonly HostEntry[])[] = [];
  for (const hosts of [others, lacking])
    if (hosts.size > 0) found.push(await unstoredOf(history, { ...selection, hosts }, pace));
  return found.flat();
}

/** The log answers up to the highest floor of these hosts, and memory from there on. */
async function unstoredOf(history: ShardHistory, selection: Unstored, pace: Pace): Promise<readonly HostEntry[]> {
  const floorMs = floorOfHosts(history.shard, selection.hosts);
  const unstoredMs = Math.max(selection.startMs, history.unstoredFromMs());
  const startMs = Math.max(unstoredMs, floorMs + 1);
  const newer =
    startMs > selection.endMs
      ? []
      : await runPaced(rowsSinceStored(history.shard, { ...selection, startMs }, startMs - 1), pace);
  if (newer === null) return history.recent(selection, pace);
  if (floorMs < unstoredMs) return newer;
  return [...(await history.recent({ ...selection, endMs: Math.min(selection.endMs, floorMs) }, pace)), ...newer];
}

export function createHistoryQueries({ store, histories, ...ports }: HistoryQueriesPorts): HistoryQueries {
  const queries = createQueryQueue(limits.history.queries);

  /** A query reads the log only when its turn comes, so waiting queries take no time from ingest. */
  function queueQuery<T>(query: (pace: Pace) => Promise<T>, signal?: AbortSignal): Promise<T> {
    const queuedAt = ports.clock.monotonic();
    return queries(async () => {
      if (ports.clock.monotonic() - queuedAt <= waitMs) return query(createPace(ports.clock, signal));
      const message = `too many queries: this one has waited for more than ${waitMs / 1000} s; try again later`;
      throw new VedetteError('RESOURCE_EXHAUSTED', message, { retryAfterMs: 1_000 });
    }, signal);
  }

  /** The selected host entries that are not stored yet. */
  async function recentRows(
    shards: readonly ShardId[],
    selection: Unstored,
    pace: Pace,
    read = unstoredRows,
  ): Promise<HostEntry[]> {
    const ofShard = async (shard: ShardId) => {
      const history = histories.get(shard);
      if (history !== undefined) return read(history, selection, pace);
      const replica = ports.shards().get(shard);
      const storedMs = store.files(shard, 'raw').at(-1)?.toMs ?? 0;
      const rows = replica === undefined ? null : await runPaced(rowsSinceStored(replica, selection, storedMs), pace);
      if (rows === null) throw unavailable(`the history of shard ${shard} is not complete here yet`);
      return rows;
    };
    return (await Promise.all(shards.map(ofShard))).flat();
  }

  function recentSeries(shards: readonly ShardId[], query: Selection, pace: Pace, read?: typeof unstoredRows) {
    const { selector, startMs, endMs } = query;
    const hosts = new Set(query.hosts.map(({ host }) => host));
    return recentRows(shards, { hosts, startMs, endMs, wanted: selector }, pace, read);
  }

  return {
    reduce: (query) =>
      queueQuery(async (pace) => {
        const { startMs, metrics } = query.request;
        const hosts = new Set(query.hosts.map(({ host }) => host));
        const selection = { hosts, startMs, endMs: query.beforeMs - 1, wanted: predicateOf(metrics) };
        return store.reduce({ ...query, recent: await recentRows(query.shards, selection, pace) }, pace);
      }),
    read: (query) =>
      queueQuery(async (pace) => {
        const selection = { ...query, hosts: new Set([query.host]), wanted: predicateOf(query.metrics) };
        return store.read({ ...query, recent: await recentRows([query.shard], selection, pace) }, pace);
      }),
    samples: (query, signal) =>
      queueQuery(
        async (pace) => store.samples({ ...query, recent: await recentSeries([query.shard], query, pace) }, pace),
        signal,
      ),
    series: (query, signal) =>
      queueQuery(
        async (pace) =>
          store.series({ ...query, recent: await recentSeries(query.shards, query, pace, evictedRows) }, pace),
        signal,
      ),
  };
}
