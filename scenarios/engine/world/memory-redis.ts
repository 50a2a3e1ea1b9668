// A Redis in memory, as a broker uses one.
import type { Redis } from '../../../src/actors/storage/redis/open-redis.ts';
import { parseStorageUrl } from '../../../src/core/base/net/storage-url.ts';
import type { MemoryRowStore } from './memory-row-store.ts';

/** @param isRead true if queries read from this Redis. */
export function memoryRedis(store: MemoryRowStore, isRead: boolean): Redis {
  const storage = parseStorageUrl(`redis://memory:6379?read=${isRead ? 'redis' : 'local'}`);
  if (storage.kind !== 'redis') throw new Error('expected a Redis URL');
  return {
    storage,
    store,
    aggregates: { put() {} },
    results: store.results,
    primary: {
      get state() {
        return store.failure === null ? ('ready' as const) : ('backoff' as const);
      },
      get reason() {
        return store.failure?.message ?? '';
      },
      figures: { connections: 1, open: 1, busyBytes: 0, commands: 0, errors: 0, waitedMs: 0 },
    },
    replicas: null,
    memory: {
      get share() {
        return store.isFull ? 1 : 0.5;
      },
    },
    stop() {},
  };
}
