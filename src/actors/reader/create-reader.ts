// Assembles the reader (reader.ts) from its sources.
import { checkRequest } from '../../core/compute/request.ts';
import { matchNames } from '../../core/names.ts';
import { isOwnHost } from '../../core/own-hosts.ts';
import type { PublishedAggregates } from '../redis/published-aggregates.ts';
import type { RedisReads } from '../redis/redis-reads.ts';
import { reduceMemory } from './plan.ts';
import { readRows } from './read-rows.ts';
import { listSeries, readSamples } from './read-series.ts';
import type { Pace, Reader } from './reader.ts';
import { reduceWithFiles } from './reduce-files.ts';
import { evictedThrough, filesOrMemory, type Sources } from './sources.ts';

export interface ReaderPorts extends Pick<Sources, 'budget' | 'pool'>, Partial<Pick<Sources, 'files' | 'admit'>> {
  /** Null unless queries are answered from Redis. */
  readonly redis?: RedisReads | null;
  /** Null if there is no Redis. */
  readonly published?: PublishedAggregates | null;
}

const WITHOUT_PAUSES: Pace = () => null;

export function createReader({ redis = null, published = null, ...ports }: ReaderPorts): Reader {
  const sources: Sources = { files: null, admit: () => {}, ...ports };
  return {
    rows: (shard, query) => readRows(sources, query.ownRows || isOwnHost(query.host) ? null : redis, shard, query),
    newest: ({ window }, host) => window.newest(host),
    series: (shards, query, pace) => listSeries(sources, shards, query, pace),
    samples: (shards, query, pace) => readSamples(sources, shards, query, pace),
    async reduce(shards, request, pace = WITHOUT_PAUSES) {
      checkRequest(request);
      sources.admit(request);
      return filesOrMemory(
        sources.files,
        sources.files === null ? null : evictedThrough(shards, matchNames(request.hosts), request),
        (files, evictedMs) => reduceWithFiles({ ...sources, files, shards, evictedMs, pace }, request),
        () => reduceMemory(sources, shards, request),
      );
    },
    publish: (request, result) => published?.put(request, result),
    hosts: async (_, wanted, limit) => redis?.hosts(wanted, limit) ?? null,
  };
}
