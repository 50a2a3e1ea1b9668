// The history of a broker: one writer for each shard that it serves, and queries over memory and disk.
import { describeError } from '../../../core/base/errors.ts';
import { type HistoryGaps, NO_GAPS, timesOfFiles } from '../../../core/data/history/gaps.ts';
import { HORIZON_MS } from '../../../core/data/history/growth.ts';
import type { BrokerId, HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { DAY_MS } from '../../../core/base/text/units.ts';
import { consume } from '../../../streams/channel.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import { type Timer, timeRange } from '../../../streams/time/clock.ts';
import { unlessBusy } from '../../../streams/time/poll.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { createFileExchange, type FileExchange } from './files/file-exchange.ts';
import { createHistoryQueries, type HistoryQueries } from './history-queries.ts';
import { createHistoryRoom, type HistoryRoom } from './history-room.ts';
import { HISTORY_LEVELS, type HistoryStore } from './history-store.ts';
import { copyPartOf } from './part-copy.ts';
import { createReadyReplicas } from './ready-replicas.ts';
import { createShardHistory, type ShardHistory } from './shard-history.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface HistoryFigures {
  /** True if the last attempt to write, merge or remove a file has failed. */
  readonly isFailing: boolean;
  /** The number of parts (see core/data/history/part-cutter.ts) that have ended, and are not in files yet. */
  readonly waitingParts: number;
  /** The number of files whose rows are missing until another broker has sent a copy. Accepted losses do not count. */
  readonly damagedFiles: number;
  readonly acceptedFiles: number;
  readonly copyingShards: number;
  /** The time until the files will have filled their disk, as of the last tidying (core/data/history/growth.ts). */
  readonly daysUntilFull: number;
  /** True if the size limit has removed files before their time within the last day. */
  readonly isRemovingEarly: boolean;
}

export const NO_HISTORY: HistoryFigures = {
  isFailing: false,
  waitingParts: 0,
  ...gapFigures(NO_GAPS),
  daysUntilFull: HORIZON_MS / DAY_MS,
  isRemovingEarly: false,
};

function gapFigures({ missingFiles, acceptedFiles, copyingShards }: HistoryGaps) {
  return { damagedFiles: missingFiles, acceptedFiles, copyingShards };
}

export interface BrokerHistory extends HistoryQueries {
  figures(): HistoryFigures;
  gaps(): HistoryGaps;
  /** See `HistoryStore.acceptLoss`. The search for copies goes on. */
  acceptLoss(): Promise<number>;
  /** The time of the newest sample in the files of a shard; 0 if there are none. */
  storedThroughMs(shard: ShardId): Millis;
  /** All samples of these shards that are older than this are in files. -Infinity while that is not known for one of them. */
  unstoredFromMs(shards: Iterable<ShardId>): Millis;
  readonly hasAll: HistoryStore['hasAll'];
  readonly hosts: HistoryStore['hosts'];
  /** All hosts in the files of a shard; null while some files are missing, or cannot be read. */
  allHosts(shard: ShardId): Promise<readonly HostId[] | null>;
  /** True if `broker` has recently confirmed that it has the files of the shard (see ready-replicas.ts). */
  hasHistory(shard: ShardId, broker: BrokerId): boolean;
  readonly admit: HistoryRoom['admit'];
  /** Answers another broker that copies files, or asks for the room here. */
  readonly answer: FileExchange['answer'];
  stop(): void;
}

export interface BrokerHistoryPorts extends ActorPorts {
  readonly directory: Pick<
    Directory,
    | 'self'
    | 'shards'
    | 'shardCount'
    | 'changes'
    | 'brokers'
    | 'client'
    | 'replicasOf'
    | 'leaderOf'
    | 'slackMs'
    | 'isCurrent'
  >;
  readonly readers: ShardReaders;
  readonly store: HistoryStore;
  /** True if the layout gives this broker a replica of the shard. */
  readonly isPlanned: (shard: ShardId) => boolean;
  readonly warn: (message: string) => void;
}

const { retryBaseMs: baseMs, retryMaxMs: maxMs, removedEarlyMs } = limits.history;

/** Tests and benchmarks lower these limits after this file is loaded. */
function partValuesOf(shardCount: number): number {
  const { partValuesMax, partValuesMin } = limits.history;
  return Math.max(partValuesMin, Math.floor(partValuesMax / shardCount));
}

export function createBrokerHistory({ directory, readers, store, ...ports }: BrokerHistoryPorts): BrokerHistory {
  const { isPlanned } = ports;
  const histories = new Map<ShardId, ShardHistory>();
  const room = createHistoryRoom({ directory, store, clock: ports.clock }, histories);
  const valuesMax = partValuesOf(directory.shardCount);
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
  let fullInMs = HORIZON_MS;
  let stopped = false;
  const queueWrite = createWriteQueue();
  store.follow((id) => directory.shards.get(id));

  /** False if the shard has moved away, or if its log lacks entries that are not stored, because this broker has received a snapshot. */
  const isCurrent = ({ shard, next }: ShardHistory): boolean =>
    directory.shards.get(shard.id) === shard && shard.firstReadable <= next;

  function followShards(): void {
    for (const [id, history] of histories) {
      if (isCurrent(history)) continue;
      history.stop();
      histories.delete(id);
    }
    for (const [id, shard] of directory.shards) {
      store.progress(id).noteDeletions();
      if (histories.has(id) || copying.has(id)) continue;
      store.progress(id).rewind({ first: shard.firstReadable, last: shard.raft.status.lastIndex });
      if (needsCopy(store, shard)) void copyFiles(shard);
      else startHistory(shard);
    }
  }

  function startHistory(shard: Shard): void {
    store.progress(shard.id).settle(shard.firstReadable - 1);
    const name = `${directory.self}/history/shard-${shard.id}`;
    const own = { id: name, shard, readers, store, partValuesMax: valuesMax, random: ports.random.fork(name) };
    const copy = copyPartOf(shard, { self: directory.self, ask: exchange.ask, store, clock: ports.clock });
    histories.set(shard.id, createShardHistory({ ...ports, ...own, queueWrite, copyPart: copy }));
  }

  /**
   * Copies the files of a shard from other brokers, and then starts its history. If the log here begins after the last entry in these files,
   * another broker is still writing the entries in between to a file. This broker waits for that file, so that all replicas have the same parts.
   */
  async function copyFiles(shard: Shard): Promise<void> {
    const { id } = shard;
    const through = shard.firstReadable - 1;
    const isAlone = shard.raft.members.join() === directory.self;
    if (!isAlone) store.progress(id).beginCopy();
    const isComplete = await copyMissing(id, through);
    const { attempts = 0, timer } = retries.get(id) ?? {};
    timer?.cancel();
    retries.delete(id);
    if (stopped || directory.shards.get(id) !== shard) return;
    // A restore or a recovery has left this broker without those that had the files.
    if (isComplete && isAlone) store.progress(id).abandonCopy(through, shard.stampMs);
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

  /** Replaces damaged and lost files with the copies of other brokers. */
  async function repair(): Promise<void> {
    const toRepair = [...histories.keys()].filter(
      (id) => !stopped && !copying.has(id) && (!compared.has(id) || hasDamage(store, id)),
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
    const problem = await queueWrite(() => store.tidy(earliestMs, latestMs, isPlanned)).then(() => '', describeError);
    if (problem !== '' && problem !== tidyProblem && !stopped)
      ports.warn(`could not merge or remove history files: ${problem}`);
    tidyProblem = problem;
    fullInMs = store.timeUntilFull(ports.clock.now());
    // Tidying may have found more damage.
    await repair();
    await dropMoved(store, directory, exchange);
  }

  const changes = consume(directory.changes, followShards);
  const unlisten = readers.onNewEntries((shards) => {
    for (const id of shards) histories.get(id)?.follow();
  });
  const beginTidying = unlessBusy(() =>
    tidy().catch((error: unknown) => ports.warn(`could not tidy the history: ${describeError(error)}`)),
  );
  const tidying = repeat(ports.clock, limits.history.tidyMs, () => {
    followShards();
    for (const history of histories.values()) {
      // A shard without new entries may still have some to read.
      history.follow();
      history.endHour();
    }
    beginTidying();
  });
  followShards();

  return {
    figures: () => ({
      ...writingFigures([...histories.values()], tidyProblem),
      ...gapFigures(gapsOf(store, directory, isPlanned)),
      isRemovingEarly: ports.clock.now() - store.usage().removedEarlyAtMs < removedEarlyMs,
      daysUntilFull: Math.round((10 * fullInMs) / DAY_MS) / 10,
    }),
    gaps: () => gapsOf(store, directory, isPlanned),
    acceptLoss: () => store.acceptLoss([...directory.shards.keys()]),
    ...createHistoryQueries({ store, histories, shards: () => directory.shards, clock: ports.clock }),
    storedThroughMs: (shard) => store.files(shard, 'raw').reduce((newest, { toMs }) => Math.max(newest, toMs), 0),
    unstoredFromMs: (shards) => Math.min(...Array.from(shards, (id) => unstoredFromMs(histories.get(id)))),
    hasAll: store.hasAll,
    hosts: (...query) => store.hosts(...query),
    allHosts: (shard) => (histories.has(shard) ? allHostsIn(store, shard) : Promise.resolve(null)),
    hasHistory: createReadyReplicas(exchange.hasHistory, ports.clock),
    admit: room.admit,
    answer: async (request) => room.answer(request) ?? exchange.answer(request),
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

/** Removes the files of shards that have moved to other brokers, once those have copied them. */
async function dropMoved(
  store: HistoryStore,
  directory: BrokerHistoryPorts['directory'],
  exchange: FileExchange,
): Promise<void> {
  for (const id of store.shards())
    if (!directory.shards.has(id) && (await exchange.replicasHaveFiles(id)) && !directory.shards.has(id))
      store.drop(id);
}

const hasDamage = (store: HistoryStore, id: ShardId): boolean =>
  HISTORY_LEVELS.some((level) => store.missing(id, level).damaged.length > 0);

const unstoredFromMs = (history: ShardHistory | undefined): Millis =>
  history?.unstoredFromMs() ?? Number.NEGATIVE_INFINITY;

/** One write at a time, so that the memory for it does not depend on the number of shards. */
function createWriteQueue(): <T>(write: () => Promise<T>) => Promise<T> {
  let lastWrite: Promise<unknown> = Promise.resolve();
  return (write) => {
    const turn = lastWrite.then(write, write);
    lastWrite = turn.catch(() => {});
    return turn;
  };
}

const writingFigures = (histories: readonly ShardHistory[], tidyProblem: string) => ({
  isFailing: tidyProblem !== '' || histories.some(({ problem }) => problem !== ''),
  waitingParts: histories.reduce((sum, { waitingParts }) => sum + waitingParts, 0),
});

async function allHostsIn(store: HistoryStore, shard: ShardId): Promise<readonly HostId[] | null> {
  const found = await store.hosts([shard], 0, Number.MAX_SAFE_INTEGER - 1).catch(() => null);
  const markers = HISTORY_LEVELS.map((level) => store.missing(shard, level));
  return markers.some(({ damaged, accepted }) => damaged.length > accepted.length) ? null : (found?.hosts[0] ?? null);
}

/** True if the log begins after entries whose rows may not be in the files here. */
const needsCopy = (store: HistoryStore, { id, firstReadable }: Shard): boolean =>
  firstReadable > store.progress(id).settledThrough + 1;

function gapsOf(
  store: HistoryStore,
  directory: BrokerHistoryPorts['directory'],
  isPlanned: BrokerHistoryPorts['isPlanned'],
): HistoryGaps {
  const { shards, shardCount } = directory;
  // A new replica is not served until it has the log. Its files are copied after that.
  const isCopying = (id: ShardId, shard = shards.get(id)) =>
    shard === undefined ? isPlanned(id) && directory.leaderOf(id) !== null : needsCopy(store, shard);
  const markers = [...shards.keys()].flatMap((id) => HISTORY_LEVELS.map((level) => store.missing(id, level)));
  const missing = markers.flatMap(({ damaged, accepted }) => damaged.filter((file) => !accepted.includes(file)));
  const accepted = markers.flatMap((each) => each.accepted);
  return {
    missingFiles: missing.length,
    acceptedFiles: accepted.length,
    copyingShards: Array.from({ length: shardCount }, (_, id) => id).filter((id) => isCopying(id)).length,
    ...timesOfFiles(missing.length > 0 ? missing : accepted),
  };
}
