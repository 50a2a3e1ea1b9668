// Opens a RowStore in Redis, with connections to the primary and, if there are any, to the replicas.
import type { RedisStorage } from '../../../core/base/net/storage-url.ts';
import type { OpenRedisLink } from './link.ts';
import { redisLayout } from './layout.ts';
import { type MemoryWatch, watchMemory } from './memory-watch.ts';
import { createPool, type RedisPool } from './pool.ts';
import { createRedisStore } from './redis-store.ts';
import { createResultCache, type ResultCache } from './result-cache.ts';
import type { RowStore } from './row-store.ts';
import { createPublishedAggregates, type PublishedAggregates } from './published-aggregates.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface RedisPorts extends ActorPorts {
  readonly storage: RedisStorage;
  readonly links: OpenRedisLink;
  /** The id of the first connection in the inspector: `BROKER/storage`. */
  readonly id: string;
  readonly warn: (message: string) => void;
  /** Called when the state of a connection to the primary has changed. */
  readonly changed?: () => void;
}

export interface Redis {
  readonly storage: RedisStorage;
  readonly store: RowStore;
  readonly aggregates: PublishedAggregates;
  readonly results: ResultCache;
  readonly primary: Pick<RedisPool, 'state' | 'reason' | 'figures'>;
  /** Null if reads use the primary. */
  readonly replicas: Pick<RedisPool, 'state' | 'figures'> | null;
  readonly memory: Pick<MemoryWatch, 'share'>;
  stop(): void;
}

export function openRedis(ports: RedisPorts): Redis {
  const { storage, links, id, clock, random, inspector, warn, changed = () => {} } = ports;
  const common = { mode: storage.mode, open: links, clock, inspector };
  const primary = createPool({ ...common, id, role: 'primary', random: random.fork('redis'), changed });
  const replicas =
    storage.mode === 'single'
      ? null
      : createPool({
          ...common,
          id: `${id}/replica`,
          role: 'replica',
          random: random.fork('redis replicas'),
          changed: () => {},
        });
  const memory = watchMemory(primary, storage.mode === 'cluster', clock, warn);
  const layout = redisLayout(storage.prefix, storage.mode === 'cluster');
  return {
    storage,
    store: createRedisStore({ storage, primary, replicas, clock, warn }),
    aggregates: createPublishedAggregates(layout, primary, storage.ttlMs),
    results: createResultCache(layout, primary, storage.ttlMs),
    primary,
    replicas,
    memory,
    stop() {
      memory.stop();
      primary.stop();
      replicas?.stop();
    },
  };
}
