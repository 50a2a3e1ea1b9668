// Which rows and hosts of a shard belong in the store, where rows expire after `ttlMs`.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import { type Clock, timeRange } from '../../../streams/time/clock.ts';
import { lastSeenOf, type Shard } from '../../cluster/shard/shard.ts';

export interface RecentHosts {
  /** Rows up to this time have expired. */
  expiredMs(): Millis;
  lastSeenMs(host: HostId): Millis;
  /** True if the store may have rows of the host that have not expired. Brokers are left out: programs that read Redis expect only monitored hosts. */
  has(host: HostId): boolean;
}

export function createRecentHosts(shard: Shard, clock: Clock, ttlMs: Millis): RecentHosts {
  const expiredMs = (): Millis => timeRange(clock).earliestMs - ttlMs;
  const lastSeenMs = (host: HostId): Millis => lastSeenOf(shard, host, timeRange(clock).latestMs);
  /** Memory no longer shows how new the rows of a deleted host were. */
  function isDeletedLately(host: HostId): boolean {
    const record = shard.hosts.get(host);
    return record?.forgottenIndex !== undefined && (record.stateSinceMs ?? 0) > expiredMs();
  }
  const has = (host: HostId) => !isOwnHost(host) && (lastSeenMs(host) > expiredMs() || isDeletedLately(host));
  return { expiredMs, lastSeenMs, has };
}
