// Creates the RowStore of a broker, connected to a real Redis.
import { redisLayout } from '../../src/actors/storage/redis/layout.ts';
import { openRedis, type Redis } from '../../src/actors/storage/redis/open-redis.ts';
import type { RowStore } from '../../src/actors/storage/redis/row-store.ts';
import { createRedisLinks } from '../../src/actors/transports/redis-link.ts';
import { parseStorageUrl } from '../../src/core/base/net/storage-url.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import type { RowStoreUnderTest } from '../contract/row-store-contract.ts';
import type { RedisDeployment } from '../../scenarios/engine/live/redis-server.ts';
import { until } from './until.ts';

export interface StoreOverRedis {
  readonly store: RowStore;
  readonly results: Redis['results'];
  readonly primary: Redis['primary'];
  /** The states that the first connection to the primary has had, in order. */
  readonly states: readonly string[];
  readonly warnings: readonly string[];
  stop(): void;
}

/** Resolves when the store is connected. With `'away'`, it does not wait for the connection. */
export async function openStore(url: string, isAway?: 'away'): Promise<StoreOverRedis> {
  const storage = parseStorageUrl(url);
  if (storage.kind !== 'redis') throw new Error(`${url} is not a Redis URL`);
  const clock = createRealClock();
  const inspector = createInspector({ clock });
  const states: string[] = [];
  const warnings: string[] = [];
  const redis = openRedis({
    storage,
    links: createRedisLinks(storage),
    id: 'test/storage',
    clock,
    random: createRandom(url),
    inspector,
    warn: (message) => void warnings.push(message),
    changed() {
      const state = inspector.machine('test/storage')?.state ?? 'connecting';
      if (states.at(-1) !== state) states.push(state);
    },
  });
  const { store, results, primary, replicas } = redis;
  const isReady = () => primary.state === 'ready' && (replicas === null || replicas.state === 'ready');
  if (isAway === undefined) await until(`a connection to ${url}`, isReady);
  return { store, results, primary, states, warnings, stop: redis.stop };
}

/** For the contract tests of stores. */
export const storeOver = (start: () => Promise<RedisDeployment>) => async (): Promise<RowStoreUnderTest> => {
  const { servers, url, stop } = await start();
  const { store, results, stop: close } = await openStore(url);
  const layout = redisLayout('monitor:', url.startsWith('redis+cluster:'));
  return {
    store,
    results,
    async flush() {
      for (const server of servers) await server.cli('flushall').catch(() => 'a replica follows its primary');
      await until('empty replicas', async () =>
        (await Promise.all(servers.map((server) => server.cli('dbsize')))).every((size) => size === '0'),
      );
    },
    async evict(host, seconds) {
      for (const second of seconds) {
        const key = layout.row(host, second);
        await Promise.all(servers.map((server) => server.cli('del', key).catch(() => 'the primary has deleted it')));
      }
    },
    async stop() {
      close();
      await stop();
    },
  };
};
