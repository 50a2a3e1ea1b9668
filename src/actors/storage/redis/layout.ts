// The keys in Redis. docs/redis.md describes them for other programs.
import type { HostId } from '../../../core/base/ids.ts';

export interface RedisLayout {
  /** Hash: the data of a host, and the last log entry whose rows are written. */
  host(host: HostId): string;
  /** Sorted set: the keys of a host's rows, by second. */
  index(host: HostId): string;
  /** Hash: the samples of a host in one second. */
  row(host: HostId, second: number): string;
  /** Hash: the aggregates of a host for one function. */
  aggregation(fn: string, host: HostId): string;
  /** String: a result that a broker has cached. */
  result(id: string): string;
  /** Sorted set: all hosts, by the time when they were last seen. */
  readonly hosts: string;
}

/** @param inCluster true for Redis Cluster: braces keep all keys of a host in one slot, so that they can be changed in one step. */
export function redisLayout(prefix: string, inCluster: boolean): RedisLayout {
  const tag = (host: HostId): string => (inCluster ? `{${host}}` : host);
  return {
    host: (host) => `${prefix}hosts:${tag(host)}`,
    index: (host) => `${prefix}index:metrics:${tag(host)}`,
    row: (host, second) => `${prefix}metrics:${tag(host)}:${second}`,
    aggregation: (fn, host) => `${prefix}aggregation:${fn}:${tag(host)}`,
    result: (id) => `${prefix}cache:${id}`,
    hosts: `${prefix}index:hosts`,
  };
}

/** The second in the key of a row. */
export const secondInKey = (key: string): number => Number(key.slice(key.lastIndexOf(':') + 1));
