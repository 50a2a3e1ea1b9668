// level: slow
// needs: redis-server
import { createRealClock } from '../../src/streams/real-clock.ts';
import { createMemoryRowStore } from '../../scenarios/engine/world/memory-row-store.ts';
import { startRedis } from '../../scenarios/engine/live/redis-server.ts';
import { storeOver } from '../support/redis-stores.ts';
import { rowStoreContract } from './row-store-contract.ts';

rowStoreContract('in memory', async () => {
  const store = createMemoryRowStore(createRealClock(), 900_000);
  return {
    store,
    results: store.results,
    flush: async () => store.content.clear(),
    evict: async (host, seconds) => seconds.forEach((second) => store.content.get(host)?.rows.delete(second)),
    stop: async () => {},
  };
}).run();
rowStoreContract('one Redis', storeOver(startRedis)).run();
