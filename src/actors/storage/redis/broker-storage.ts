// Connects a broker to Redis. Writes the rows of the shards that the broker leads, answers queries if so configured, and reports the status.
import type { HostId, LogIndex, ShardId } from '../../../core/base/ids.ts';
import { storageName } from '../../../core/base/net/storage-url.ts';
import type { StorageStatus } from '../../base/api/admin-service.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Redis } from './open-redis.ts';
import type { PoolFigures } from './pool.ts';
import type { PublishedAggregates } from './published-aggregates.ts';
import { createRowWriters } from './row-writers.ts';
import { createRedisReads, type RedisReads } from './redis-reads.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface BrokerStoragePorts extends ActorPorts {
  /** Null if there is no additional storage. */
  readonly redis: Redis | null;
  readonly log: { readonly full: boolean };
  readonly directory: Directory;
  readonly readers: ShardReaders;
  /** True while a restored cluster may be a trial. */
  readonly isHeld: () => boolean;
  readonly warn: (message: string) => void;
}

export interface StorageFigures {
  /** The connections to the primary, and to the replicas if there are any. */
  readonly pools: Readonly<Record<'primary' | 'replica', PoolFigures | null>>;
  readonly rowsWritten: number;
  /** Commands that failed, and reads that were answered too late to be used. */
  readonly failedCommands: number;
  /** The age of the oldest log entry that is not written yet; 0 if all are, and NaN if it is not known. */
  readonly lagMs: number;
  /** The memory usage of Redis as a fraction of its limit; NaN if it is not known. */
  readonly memoryShare: number;
}

export interface BrokerStorage {
  status(): StorageStatus;
  /** Null if there is no additional storage. */
  figures(): StorageFigures | null;
  /** Null if all queries are answered from the broker's own rows. */
  readonly reads: RedisReads | null;
  /** Null if there is no additional storage. */
  readonly aggregates: PublishedAggregates | null;
  /** As `ShardWriter.indexOf`; null if this broker does not write the shard. */
  indexOf(shard: ShardId, host: HostId): LogIndex | null;
  stop(): void;
}

/** The storage counts as behind when its lag reaches this value. */
const LATE_MS = 3_000;
const REPORT_EVERY_MS = 1_000;

export function createBrokerStorage(ports: BrokerStoragePorts): BrokerStorage {
  const { redis, log, directory, readers, isHeld, clock, random, inspector, warn } = ports;
  const ownProblem = (): string =>
    log.full ? 'the disk is full or read-only, or the log has reached its limit: writes are refused' : '';
  if (redis === null) {
    const status = (): StorageStatus => statusOf('embedded', ownProblem());
    return { status, figures: () => null, reads: null, aggregates: null, indexOf: () => null, stop: () => {} };
  }

  const { store, primary, replicas } = redis;
  const { ttlMs, read } = redis.storage;
  const url = storageName(redis.storage);
  const writers = createRowWriters({
    directory,
    readers,
    isHeld,
    store,
    ttlMs,
    clock,
    random: random.fork('storage'),
    inspector,
    warn,
  });

  function problem(): string {
    if (ownProblem() !== '') return ownProblem();
    if (primary.state !== 'ready') return `Redis: ${primary.reason || primary.state}`;
    if (writers.problem() !== '') return `Redis: ${writers.problem()}`;
    return writers.lagMs() < LATE_MS ? '' : 'Redis is catching up';
  }

  let reportedProblem = '';
  const reportTimer = repeat(clock, REPORT_EVERY_MS, () => {
    const current = problem();
    if (current !== reportedProblem)
      warn(current === '' ? 'the storage is ready again' : `the storage is degraded: ${current}`);
    reportedProblem = current;
  });

  const reads = read === 'local' ? null : createRedisReads({ self: directory.self, redis, writers, clock });

  return {
    status: () => ({ ...statusOf('redis', problem()), url }),
    figures: () => ({
      pools: { primary: primary.figures, replica: replicas?.figures ?? null },
      rowsWritten: writers.rows(),
      failedCommands: primary.figures.errors + (replicas?.figures.errors ?? 0) + (reads?.lateReads() ?? 0),
      lagMs: writers.isLagKnown() ? writers.lagMs() : Number.NaN,
      memoryShare: redis.memory.share,
    }),
    reads: reads && unlessHeld(reads, isHeld),
    aggregates: { put: (request, result) => (isHeld() ? undefined : redis.aggregates.put(request, result)) },
    indexOf: (shard, host) => writers.writerOf(shard)?.indexOf(host) ?? null,
    stop() {
      reportTimer.cancel();
      writers.stop();
      redis.stop();
    },
  };
}

/** During a hold, the rows in Redis may be those of the real cluster, and the cache of results would write there. */
const unlessHeld = (reads: RedisReads, isHeld: () => boolean): RedisReads => ({
  ...reads,
  rows: async (...query) => (isHeld() ? null : reads.rows(...query)),
  hosts: async (...query) => (isHeld() ? null : reads.hosts(...query)),
  results: {
    put: (bytes) => (isHeld() ? '' : reads.results.put(bytes)),
    get: async (id) => (id === '' ? null : reads.results.get(id)),
    remove: (id) => (id === '' ? undefined : reads.results.remove(id)),
  },
});

const statusOf = (kind: string, reason: string): StorageStatus => ({
  kind,
  state: reason === '' ? 'ready' : 'degraded',
  reason,
});
