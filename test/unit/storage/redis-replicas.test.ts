// Reading from a replica of Redis that is behind its primary.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { RedisPool } from '../../../src/actors/storage/redis/pool.ts';
import { createRedisStore } from '../../../src/actors/storage/redis/redis-store.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { parseStorageUrl, type RedisStorage } from '../../../src/core/base/net/storage-url.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

test('a host is read from the primary only if the replica lacks it', () => {
  const clock = createVirtualClock();
  const storage = parseStorageUrl('redis+sentinel://a/main') as RedisStorage;
  const answering = (reply: unknown) =>
    ({ send: (_command, done) => clock.defer(() => done(null, reply)) }) as RedisPool;
  const found: unknown[] = [];
  for (const inReplica of [{}, { index: '6' }]) {
    const pools = { primary: answering({ index: '7' }), replicas: answering(inReplica) };
    createRedisStore({ storage, ...pools, clock, warn() {} }).host('a' as HostId, (_, fields) => found.push(fields));
    clock.advance(1);
  }
  assert.deepEqual(found, [{ index: '7' }, { index: '6' }]);
});

test.run();
