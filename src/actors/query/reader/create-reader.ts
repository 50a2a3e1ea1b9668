// Assembles the reader (reader.ts) from its sources.
import type { PartialResult } from '../../../core/data/compute/partial.ts';
import { checkRequest, type ReduceRequest } from '../../../core/data/compute/request.ts';
import { unavailable } from '../../../core/base/errors.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { isOwnHost, learnHosts } from '../../../core/data/model/own-hosts.ts';
import { hostsOf } from '../../../core/data/prometheus/selector.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { PublishedAggregates } from '../../storage/redis/published-aggregates.ts';
import type { RedisReads } from '../../storage/redis/redis-reads.ts';
import { createCachedReductions, type WatchedShard } from './cached-reductions.ts';
import { listGroups } from './list-groups.ts';
import { listSeries, listTexts } from './list-series.ts';
import { framesInMemory, readRows } from './read-rows.ts';
import { readSamples } from './read-series.ts';
import { later } from './find-series.ts';
import { withGoneLabels } from './gone-labels.ts';
import { isKnown, withGone, withMissing } from './gone-targets.ts';
import type { ReadableShard, Reader, SampleQuery, SeriesSet, TimeRange } from './reader.ts';
import { reduceShards } from './reduce-files.ts';
import { readWindows, reducesAfter } from './reduce-windows.ts';
import { countGroups, onlyGroup } from './series-groups.ts';
import { despiteEviction, evictedThrough, hostsInMemory, type Sources } from './sources.ts';
import { newestRowOf } from './stored-rows.ts';

export interface ReaderPorts extends Pick<Sources, 'budget' | 'pool'>, Partial<Pick<Sources, 'files' | 'admit'>> {
  /** Null unless queries are answered from Redis. */
  readonly redis?: RedisReads | null;
  /** Null if there is no Redis. */
  readonly published?: PublishedAggregates | null;
}

const WITHOUT_PAUSES: Pace = () => null;

export function createReader({ redis = null, published = null, ...ports }: ReaderPorts): Reader {
  const sources: Sources = { files: null, admit: () => {}, figures: { fileSamples: 0, memorySamples: 0 }, ...ports };
  const fromCache = redis === null ? null : createCachedReductions(redis.results);

  /** @param names hosts that the query is limited to; empty if it is not. */
  function withTargets<S extends ReadableShard>(shards: readonly S[], range: TimeRange, names: readonly string[]) {
    const areKnown = names.every((name) => shards.some((shard) => isKnown(shard, name as HostId, range.startMs)));
    return names.length > 0 && areKnown ? { shards, missingThroughMs: null } : withGone(sources.files, shards, range);
  }

  async function readSet<Set extends SeriesSet<unknown>>(
    all: readonly ReadableShard[],
    { selector, startMs, endMs, leadMs = 0 }: SampleQuery,
    read: (shards: readonly ReadableShard[]) => Promise<Set>,
  ): Promise<Set> {
    const names = hostsOf(selector.matchers).slice(0, 1);
    const { shards, missingThroughMs } = await withTargets(all, { startMs: startMs - leadMs, endMs }, names);
    const set = withMissing(await read(shards), missingThroughMs);
    return {
      ...set,
      missingThroughMs: () => (shards.some(({ isStopped }) => isStopped) ? endMs : set.missingThroughMs()),
    };
  }

  function hasAll(shards: readonly ReadableShard[], range: TimeRange): boolean {
    const ids = shards.map(({ id }) => id);
    return sources.files?.hasAll(ids, range.startMs, range.endMs) ?? evictedThrough(shards, () => true, range) === null;
  }

  async function reduce(all: readonly ReadableShard[], request: ReduceRequest, pace: Pace): Promise<PartialResult> {
    const found = await withTargets(all, request, request.hosts);
    const { shards, missingThroughMs } = await withGoneLabels(sources, found, request, pace);
    const result = await despiteEviction({ hasAll }, shards, request, () => reduceKnown(shards, request, pace));
    checkRunning(shards);
    return { ...result, missingThroughMs: later(result.missingThroughMs, missingThroughMs) };
  }

  async function reduceKnown(
    shards: readonly ReadableShard[],
    request: ReduceRequest,
    pace: Pace,
  ): Promise<PartialResult> {
    sources.admit(request);
    checkRunning(shards);
    return reduceShards(sources, shards, request, pace);
  }

  return {
    figures: sources.figures,
    async rows(shard, query, pace = WITHOUT_PAUSES) {
      const copy = query.ownRows || isOwnHost(query.host) ? null : redis;
      const { shards, missingThroughMs } = await withTargets([shard], query, [query.host]);
      const rows = () => readRows({ ...sources, pace }, copy, shards[0] ?? shard, query);
      const read = onlyGroup(await despiteEviction({ hasAll }, shards, query, rows), query.group);
      checkRunning([shard]);
      return { ...read, missingThroughMs: later(read.missingThroughMs, missingThroughMs) };
    },
    frames: framesInMemory,
    groups: (shard, query, pace) => runPaced(countGroups(shard, query), pace),
    newestRow: (shard, host, metrics, pace) => runPaced(newestRowOf(shard, host, metrics), pace),
    newest: ({ window, series }, host) => later(window.newest(host) ?? null, series.newest(host) ?? null) ?? undefined,
    async isInFiles(shard, host) {
      const { shards, missingThroughMs } = await withGone(sources.files, [shard], {
        startMs: 0,
        endMs: Number.MAX_SAFE_INTEGER - 1,
      });
      return shards[0]?.gone?.has(host) ?? missingThroughMs !== null;
    },
    hasAll,
    despiteEviction: (shards, range, read) => despiteEviction({ hasAll }, shards, range, read),
    series: (all, query, pace) => readSet(all, query, (shards) => listSeries(sources, shards, query, pace)),
    labels: (all, query, name, pace) => readSet(all, query, (shards) => listTexts(sources, shards, query, name, pace)),
    samples: (all, query, pace) => readSet(all, query, (shards) => readSamples(sources, shards, query, pace)),
    windows: (all, query, pace) => readSet(all, query, async (shards) => readWindows(sources, shards, query, pace)),
    reducesAfter: (shards, query, pace) => runPaced(reducesAfter(sources, shards, query), pace),
    async reduce(shards, request, pace = WITHOUT_PAUSES) {
      checkRequest(request);
      const hosts = () => shards.flatMap((shard) => [...hostsInMemory(shard), ...shard.hosts.keys()]);
      await runPaced(learnHosts(request.hosts, hosts), pace);
      if (request.onlyNames === true) return listGroups(sources, shards, request, pace);
      const compute = () => reduce(shards, request, pace);
      return fromCache === null || !shards.every(canBeWatched) ? compute() : fromCache(shards, request, compute);
    },
    publish: (request, result) => published?.put(request, result),
    hosts: (...query) => copiedHosts(redis, ...query),
  };
}

async function copiedHosts(
  redis: RedisReads | null,
  ...[shards, wanted, limit]: Parameters<Reader['hosts']>
): ReturnType<Reader['hosts']> {
  const copied = (await redis?.hosts(wanted, limit)) ?? null;
  if (copied === null) return null;
  // Redis lacks hosts after a flush, and those that were not seen within the TTL.
  const names = new Set(copied.map(({ host }) => host));
  const last = copied.length < limit ? undefined : copied.at(-1)?.host;
  const isLacking = (host: HostId) => !names.has(host) && wanted(host) && (last === undefined || host < last);
  return shards.some(({ hosts }) => [...hosts.keys()].some(isLacking)) ? null : copied;
}

/** A shard that stops forgets its rows, and which of them have left memory. So a query that has paused may have found nothing. */
function checkRunning(shards: readonly ReadableShard[]): void {
  const gone = shards.find(({ isStopped }) => isStopped);
  if (gone !== undefined) throw unavailable(`shard ${gone.id} has left this broker during the query`);
}

const canBeWatched = (shard: ReadableShard): shard is ReadableShard & WatchedShard => 'applied' in shard;
