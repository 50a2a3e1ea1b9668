// Keeps the bytes of results in Redis for this broker, which alone knows what they are (reader/cached-reductions.ts). A result that cannot be
// written is dropped.
import { limits } from '../../../core/base/limits.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { RedisLayout } from './layout.ts';
import { redisCommand } from './link.ts';
import type { RedisPool } from './pool.ts';
import type { Done } from './row-store.ts';

export interface ResultCache {
  put(id: string, bytes: Uint8Array): void;
  /** The result is null if Redis does not have it. */
  get(id: string, done: Done<Uint8Array | null>): void;
  remove(id: string): void;
}

export function createResultCache(
  layout: Pick<RedisLayout, 'result'>,
  pool: Pick<RedisPool, 'state' | 'send'>,
  ttlMs: Millis,
): ResultCache {
  const seconds = Math.ceil(Math.min(ttlMs, limits.redis.cache.ttlMs) / 1000);
  function tell(name: string, id: string, ...args: readonly (string | number)[]): void {
    const key = layout.result(id);
    if (pool.state === 'ready') pool.send(redisCommand(name, key, key, ...args), () => {});
  }
  return {
    // Replies are text (link.ts).
    put: (id, bytes) => tell('set', id, Buffer.from(bytes).toString('base64'), 'EX', seconds),
    get(id, done) {
      const key = layout.result(id);
      pool.send(redisCommand('get', key, key), (error, text) =>
        done(error, typeof text === 'string' ? Buffer.from(text, 'base64') : null),
      );
    },
    remove: (id) => tell('del', id),
  };
}
