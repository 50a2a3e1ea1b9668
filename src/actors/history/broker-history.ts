// The history of a broker: one writer for each shard that it serves, and queries over memory and disk.
import type { PartialResult } from '../../core/compute/partial.ts';
import { describeError, unavailable, VedetteError } from '../../core/errors.ts';
import type { Block } from '../../core/history/blocks.ts';
import type { FoundSamples, FoundSeries, TooMany } from '../../core/history/found-series.ts';
import type { BrokerId, LogIndex, Millis, ShardId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { matchSeries } from '../../core/names.ts';
import { labelsOf, selectSeries } from '../../core/prometheus/selector.ts';
import { consume } from '../../streams/channel.ts';
import { createQueryQueue } from '../../streams/concurrency.ts';
import { backoffDelay } from '../../streams/backoff.ts';
import { type Clock, type Timer, timeRange } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import type { Random } from '../../streams/random.ts';
import { repeat } from '../../streams/repeat.ts';
import { createPace, type Pace, runPaced } from '../../streams/run-work.ts';
import type { Directory } from '../shard/directory.ts';
import type { ShardReaders } from '../shard/shard-readers.ts';
import type { Shard, WindowRead } from '../shard/shard.ts';
import { createFileExchange, type FileExchange } from './file-exchange.ts';
import {
  HISTORY_LEVELS,
  type HistoryRead,
  type HistoryReduce,
  type HistorySamples,
  type HistorySeries,
  type HistoryStore,
} from './history-store.ts';
import { createReadyReplicas } from './ready-replicas.ts';
import { rowsSinceStored, type Unstored } from './rows-in-memory.ts';
import { createShardHistory, type ShardHistory } from './shard-history.ts';

export interface HistoryFigures {
  /** True if the last attempt to write, merge or remove a file has failed. */
  readonly isFailing: boolean;
  /** The number of parts (see core/history/part-cutter.ts) that have ended, and are not in files yet. */
  readonly waitingParts: number;
  /** The number of files whose rows are missing until another broker has sent a copy. */
  readonly damagedFiles: number;
}

export interface BrokerHistory {
  figures(): HistoryFigures;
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
  /** `HistoryStore.series` over the same sources. @throws like `samples`. */
  series(query: Omit<HistorySeries, 'recent'>, signal?: AbortSignal): Promise<FoundSeries | TooMany>;
  /** The time of the newest sample in the files of a shard; 0 if there are none. */
  storedThroughMs(shard: ShardId): Millis;
  /** True if `broker` has recently confirmed that it has the files of the shard (see ready-replicas.ts). */
  hasHistory(shard: ShardId, broker: BrokerId): boolean;
  /** Answers another broker that copies files. */
  readonly answer: FileExchange['answer'];
  stop(): void;
}

export interface BrokerHistoryPorts {
  readonly directory: Pick<
    Directory,
    'self' | 'shards' | 'shardCount' | 'changes' | 'brokers' | 'client' | 'replicasOf'
  >;
  readonly readers: ShardReaders;
  readonly store: HistoryStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

const { retryBaseMs: baseMs, retryMaxMs: maxMs, waitMs } = limits.history;

export function createBrokerHistory({ directory, readers, store, ...ports }: BrokerHistoryPorts): BrokerHistory {
  const histories = new Map<ShardId, ShardHistory>();
  const { partValuesMax, partValuesMin } = limits.history;
  const valuesMax = Math.max(partValuesMin, Math.floor(partValuesMax / directory.shardCount));
  const exchange = createFileExchange(
    {
      self: directory.self,
      brokers: () => directory.brokers,
      client: (broker) => directory.client(broker),
      replicasOf: (shard) => directory.replicasOf(shard),
      nextOf(shard) {
        const history = histories.get(shard);
        return history !== undefined && isCurrent(history) ? history.next : 0;
      },
    },
    store,
    ports.warn,
  );
  /** Shards whose files are being copied from other brokers. */
  const copying = new Set<ShardId>();
  /** Shards whose files could not all be copied yet. */
  const retries = new Map<ShardId, { readonly attempts: number; readonly timer: Timer }>();
  /** Shards whose files were compared with those of other brokers since the start. Files may have been lost while this broker was stopped. */
  const compared = new Set<ShardId>();
  /** The reason why the last attempt to merge or remove files failed; '' if it did not. */
  let tidyProblem = '';
  let isTidying = false;
  let stopped = false;
  let lastWrite: Promise<unknown> = Promise.resolve();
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

  /** One write at a time, so that the memory for it does not depend on the number of shards. */
  function queueWrite<T>(write: () => Promise<T>): Promise<T> {
    const turn = lastWrite.then(write, write);
    lastWrite = turn.catch(() => {});
    return turn;
  }

  /** False if the shard has moved away, or if its log lacks entries that are not stored, because this broker has received a snapshot. */
  function isCurrent({ shard, next }: ShardHistory): boolean {
    return directory.shards.get(shard.id) === shard && shard.firstReadable <= next;
  }

  function followShards(): void {
    for (const [id, history] of histories) {
      if (isCurrent(history)) continue;
      history.stop();
      histories.delete(id);
    }
    for (const [id, shard] of directory.shards) {
      if (histories.has(id) || copying.has(id)) continue;
      if (shard.firstReadable <= store.storedThrough(id) + 1) startHistory(shard);
      else void copyFiles(shard);
    }
  }

  function startHistory(shard: Shard): void {
    const name = `${directory.self}/history/shard-${shard.id}`;
    const random = ports.random.fork(name);
    histories.set(
      shard.id,
      createShardHistory({ ...ports, id: name, shard, readers, store, partValuesMax: valuesMax, queueWrite, random }),
    );
  }

  /**
   * Copies the files of a shard from other brokers, and then starts its history. If the log here begins after the last entry in these files,
   * another broker is still writing the entries in between to a file. This broker waits for that file, so that all replicas have the same parts.
   */
  async function copyFiles(shard: Shard): Promise<void> {
    const { id } = shard;
    const through = shard.firstReadable - 1;
    const isComplete = await copyMissing(id, through);
    const { attempts = 0, timer } = retries.get(id) ?? {};
    timer?.cancel();
    retries.delete(id);
    if (stopped || directory.shards.get(id) !== shard) return;
    // Another snapshot may have arrived meanwhile.
    if (isComplete && shard.firstReadable <= through + 1) return startHistory(shard);
    const delay = backoffDelay(attempts + 1, { baseMs, maxMs }, ports.random);
    retries.set(id, { attempts: attempts + 1, timer: ports.clock.after(delay, followShards) });
  }

  async function copyMissing(id: ShardId, through: LogIndex): Promise<boolean> {
    copying.add(id);
    try {
      return await exchange.copyMissing(id, through);
    } catch (error) {
      ports.warn(`could not copy the history of shard ${id}: ${describeError(error)}`);
      return false;
    } finally {
      copying.delete(id);
    }
  }

  const damagedIn = (id: ShardId) => HISTORY_LEVELS.flatMap((level) => store.missing(id, level).damaged);

  /** Replaces damaged and lost files with the copies of other brokers. */
  async function repair(): Promise<void> {
    const toRepair = [...histories.keys()].filter(
      (id) => !stopped && !copying.has(id) && (!compared.has(id) || damagedIn(id).length > 0),
    );
    await Promise.all(
      toRepair.map(async (id) => {
        if (await copyMissing(id, 0)) compared.add(id);
      }),
    );
  }

  async function tidy(): Promise<void> {
    await repair();
    if (stopped) return;
    const { earliestMs, latestMs } = timeRange(ports.clock);
    const problem = await queueWrite(() => store.tidy(earliestMs, latestMs)).then(() => '', describeError);
    if (problem !== '' && problem !== tidyProblem && !stopped)
      ports.warn(`could not merge or remove history files: ${problem}`);
    tidyProblem = problem;
    // Tidying may have found more damage.
    await repair();
    await dropMoved();
  }

  /** Removes the files of shards that have moved to other brokers, once those have copied them. */
  async function dropMoved(): Promise<void> {
    for (const id of store.shards())
      if (!directory.shards.has(id) && (await exchange.replicasHaveFiles(id)) && !directory.shards.has(id))
        store.drop(id);
  }

  /** The selected blocks that are not stored yet. */
  async function recentRows(shards: readonly ShardId[], selection: Unstored, pace: Pace): Promise<Block[]> {
    const ofShard = async (shard: ShardId) => {
      const history = histories.get(shard);
      if (history !== undefined) return history.recent(selection, pace);
      const replica = directory.shards.get(shard);
      const storedMs = store.files(shard, 'raw').at(-1)?.toMs ?? 0;
      const rows = replica === undefined ? null : await runPaced(rowsSinceStored(replica, selection, storedMs), pace);
      if (rows === null) throw unavailable(`the history of shard ${shard} is not complete here yet`);
      return rows;
    };
    return (await Promise.all(shards.map(ofShard))).flat();
  }

  async function withRecent<Query extends Omit<HistorySeries, 'recent'>>(query: Query, pace: Pace) {
    const selector = await runPaced(selectSeries(query.matchers), pace);
    const hosts = new Set(query.hosts.map(({ host }) => host));
    const isWanted: Unstored['isWanted'] = (series) => selector.series(labelsOf(series));
    return { ...query, recent: await recentRows(query.shards, { ...query, hosts, isWanted }, pace) };
  }

  const changes = consume(directory.changes, followShards);
  const unlisten = readers.onNewEntries((shards) => {
    for (const id of shards) histories.get(id)?.follow();
  });
  const tidying = repeat(ports.clock, limits.history.tidyMs, () => {
    followShards();
    for (const history of histories.values()) {
      // A shard without new entries may still have some to read.
      history.follow();
      history.endHour();
    }
    if (isTidying) return;
    isTidying = true;
    tidy()
      .catch((error: unknown) => ports.warn(`could not tidy the history: ${describeError(error)}`))
      .finally(() => {
        isTidying = false;
      });
  });
  followShards();

  return {
    figures: () => ({
      isFailing: tidyProblem !== '' || [...histories.values()].some(({ problem }) => problem !== ''),
      waitingParts: [...histories.values()].reduce((sum, { waitingParts }) => sum + waitingParts, 0),
      damagedFiles: [...directory.shards.keys()].flatMap(damagedIn).length,
    }),
    reduce: (query) =>
      queueQuery(async (pace) => {
        const { startMs, metrics } = query.request;
        const hosts = new Set(query.hosts.map(({ host }) => host));
        const selection = { hosts, startMs, endMs: query.beforeMs - 1, isWanted: matchSeries(metrics) };
        return store.reduce({ ...query, recent: await recentRows(query.shards, selection, pace) });
      }),
    read: (query) =>
      queueQuery(async (pace) => {
        const selection = { ...query, hosts: new Set([query.host]), isWanted: matchSeries(query.metrics) };
        return store.read({ ...query, recent: await recentRows([query.shard], selection, pace) });
      }),
    samples: (query, signal) =>
      queueQuery(async (pace) => store.samples(await withRecent(query, pace), signal), signal),
    series: (query, signal) => queueQuery(async (pace) => store.series(await withRecent(query, pace), signal), signal),
    storedThroughMs: (shard) => store.files(shard, 'raw').reduce((newest, { toMs }) => Math.max(newest, toMs), 0),
    hasHistory: createReadyReplicas(exchange.hasHistory, ports.clock),
    answer: exchange.answer,
    stop() {
      stopped = true;
      changes.unsubscribe();
      unlisten();
      tidying.cancel();
      for (const { timer } of retries.values()) timer.cancel();
      for (const history of histories.values()) history.stop();
      store.stop();
    },
  };
}
