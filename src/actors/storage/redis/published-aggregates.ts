// Writes the newest aggregates of single hosts to Redis, for other programs. Brokers have a cache of their own (result-cache.ts), so
// aggregates that cannot be written are dropped.
import type { ReducedGroup, ReduceResult } from '../../../core/data/compute/partial.ts';
import type { ReduceRequest } from '../../../core/data/compute/request.ts';
import { decodeSeries } from '../../../core/data/compute/series-group.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { seriesKey } from '../../../core/data/model/names.ts';
import type { RedisLayout } from './layout.ts';
import { redisCommand } from './link.ts';
import type { RedisPool } from './pool.ts';

export interface PublishedAggregates {
  /** Writes the groups of a result that belong to a single host. */
  put(request: ReduceRequest, result: ReduceResult): void;
}

const { aggregatesMax, aggregateFieldsMax } = limits.redis;

export function createPublishedAggregates(
  layout: Pick<RedisLayout, 'aggregation'>,
  pool: Pick<RedisPool, 'state' | 'send'>,
  ttlMs: Millis,
): PublishedAggregates {
  const ignore = () => {};
  return {
    put(request, { groups, timestamps }) {
      if (pool.state !== 'ready') return;
      for (const group of groups.slice(0, aggregatesMax)) {
        const place = placeOf(request, group);
        if (place === null) continue;
        const key = layout.aggregation(request.fn.name, place.host);
        pool.send(redisCommand('hset', key, key, place.field, dataOf(request, timestamps, group)), ignore);
        pool.send(redisCommand('expire', key, key, Math.ceil(ttlMs / 1000)), ignore);
        // Fields do not expire, so if a host has too many, all are deleted.
        pool.send(redisCommand('hlen', key, key), (_, fields) => {
          if (Number(fields) > aggregateFieldsMax) pool.send(redisCommand('del', key, key), ignore);
        });
      }
    },
  };
}

/** The host and the hash field of a group. Null if the group is not for a single host, or if the request filters by labels. */
function placeOf({ by, hosts, metrics, labels, stepMs }: ReduceRequest, { key: [key = ''] }: ReducedGroup) {
  if (by.length !== 1 || Object.keys(labels).length > 0) return null;
  const step = stepMs === null ? '' : `@${stepMs}`;
  if (by[0] === 'host') return { host: key as HostId, field: `${metrics.join()}${step}` };
  const [host] = hosts;
  if (by[0] !== 'series' || host === undefined || hosts.length > 1 || /[*?]/.test(host)) return null;
  return { host: host as HostId, field: `${seriesKey(decodeSeries(key))}${step}` };
}

function dataOf(
  { startMs, endMs }: ReduceRequest,
  timestamps: Float64Array,
  { values, samples }: ReducedGroup,
): string {
  const steps = Array.from(samples.keys()).filter((step) => (samples[step] ?? 0) > 0);
  const pick = (numbers: Float64Array) => steps.map((step) => numbers[step]);
  return JSON.stringify({ start: startMs, end: endMs, t: pick(timestamps), v: pick(values), n: pick(samples) });
}
