// Connects a command to Redis.
import { openRedis, type Redis, type RedisPorts } from '../../../actors/storage/redis/open-redis.ts';
import { createRedisLinks } from '../../../actors/transports/redis-link.ts';
import type { RedisStorage } from '../../../core/base/net/storage-url.ts';
import { warn } from '../../common/process/log.ts';

/** @param ports `id` names the process. */
export const redisOf = (
  storage: RedisStorage,
  { id, ...ports }: Pick<RedisPorts, 'id' | 'clock' | 'random' | 'inspector'>,
): Redis => openRedis({ ...ports, storage, id: `${id}/storage`, links: createRedisLinks(storage), warn });
