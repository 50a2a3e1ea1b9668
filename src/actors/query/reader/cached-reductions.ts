// With `?read=redis`, a reduction that was computed before comes from Redis, unless its rows have changed since.
//
// Redis has only the bytes. This broker knows which results are still right, because it sees every entry that its replicas apply. So nothing
// depends on how far Redis is behind, or on who leads a shard: a broker uses only results that it has computed and watched itself.
//
// Invariant: a result is watched from before its rows are read. It is dropped when one of its shards applies a row of one of its hosts in its
// range, deletes such a host, changes labels that it depends on, restores a snapshot, or stops.
import { merge } from 'rxjs';
import { cached } from '../../../core/base/cached.ts';
import { CELL } from '../../../core/data/compute/cells.ts';
import { decodePart, encodePart } from '../../../core/data/compute/codec.ts';
import { usesLabels } from '../../../core/data/compute/groups.ts';
import type { PartialResult } from '../../../core/data/compute/partial.ts';
import { type ReduceRequest, stepsOf } from '../../../core/data/compute/request.ts';
import { crc32c } from '../../../core/base/crc32c.ts';
import type { AppliedEntry, HostRecord } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { sameLabels } from '../../../core/data/model/names.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import { finish } from '../../../core/base/work.ts';
import { consume } from '../../../streams/channel.ts';
import type { RedisReads } from '../../storage/redis/redis-reads.ts';
import type { Shard } from '../../cluster/shard/shard.ts';

export type WatchedShard = Pick<Shard, 'id' | 'hosts' | 'applied' | 'restored'>;

/** Returns the result that `compute` would give now. */
export type CachedReductions = (
  shards: readonly WatchedShard[],
  request: ReduceRequest,
  compute: () => Promise<PartialResult>,
) => Promise<PartialResult>;

interface Watched {
  readonly key: string;
  readonly request: ReduceRequest;
  readonly shards: readonly WatchedShard[];
  readonly hasHost: (host: HostId) => boolean;
  /** Null until the result is computed. */
  written: { readonly id: string; readonly bytes: number; readonly checksum: number } | null;
}

/** The ascending times of rows or samples. */
interface Added {
  readonly host: HostId;
  readonly timestamps: readonly Millis[] | Float64Array;
}

const { resultsMax, resultBytesMax, bytesMax } = limits.redis.cache;

export function createCachedReductions(redis: RedisReads['results']): CachedReductions {
  /** In the order of their last use. */
  const results = new Map<string, Watched>();
  const resultsOfShards = new WeakMap<WatchedShard, Set<Watched>>();
  let keptBytes = 0;

  function drop(watched: Watched): void {
    if (results.get(watched.key) !== watched) return;
    results.delete(watched.key);
    for (const shard of watched.shards) resultsOfShards.get(shard)?.delete(watched);
    if (watched.written === null) return;
    keptBytes -= watched.written.bytes;
    redis.remove(watched.written.id);
  }

  function dropOldest(): void {
    for (const oldest of results.values()) {
      if (results.size <= resultsMax && keptBytes <= bytesMax) return;
      drop(oldest);
    }
  }

  function watchShard(shard: WatchedShard): Set<Watched> {
    const watched = new Set<Watched>();
    let records: Map<HostId, HostRecord> = new Map(shard.hosts);
    const dropAll = () => {
      for (const one of watched) drop(one);
      records = new Map(shard.hosts);
    };
    function apply({ rows, samples, imported = [], hosts }: AppliedEntry): void {
      for (const record of hosts) {
        const before = records.get(record.host);
        const isDeleted = record.state === 'retired';
        if (isDeleted) records.delete(record.host);
        else records.set(record.host, record);
        // A host that is deleted changes which rows count. Without the format `release-0.8`, so does one that returns.
        const changesRows = isDeleted || (record.forgottenIndex !== undefined && before?.state !== record.state);
        if (!changesRows && sameLabels(labelsOfHost(before), labelsOfHost(record))) continue;
        for (const one of watched) if (one.hasHost(record.host) && (changesRows || usesLabels(one.request))) drop(one);
      }
      if (watched.size === 0) return;
      const added: readonly Added[] = [
        ...rows,
        ...[...samples, ...imported].map(({ host, times }) => ({ host, timestamps: times })),
      ];
      const oldestMs = added.reduce(
        (ms, { timestamps }) => Math.min(ms, timestamps[0] ?? ms),
        Number.POSITIVE_INFINITY,
      );
      for (const one of watched) if (one.request.endMs >= oldestMs && hasRowsOf(one, added)) drop(one);
    }
    consume(merge(shard.applied, shard.restored), {
      next: (entry) => (entry === undefined ? dropAll() : apply(entry)),
      complete: dropAll,
    });
    return watched;
  }

  function write(watched: Watched, partial: PartialResult): void {
    // The missing rows may be there next time.
    const isComplete = partial.missingThroughMs === null;
    const mayFit = partial.groups.length * stepsOf(watched.request) * CELL * 8 <= resultBytesMax;
    const bytes = isComplete && mayFit ? finish(encodePart({ partial, missing: [] })) : null;
    if (bytes === null || bytes.length > resultBytesMax) return drop(watched);
    watched.written = { id: redis.put(bytes), bytes: bytes.length, checksum: crc32c(bytes) };
    keptBytes += bytes.length;
    dropOldest();
  }

  return async (shards, request, compute) => {
    const key = JSON.stringify([shards.map(({ id }) => id), request]);
    const known = results.get(key);
    // A shard that has moved away and back is another replica.
    if (known?.shards.every((shard, at) => shard === shards[at]) === true) {
      if (known.written === null) return compute();
      results.delete(key);
      results.set(key, known);
      const bytes = await redis.get(known.written.id);
      if (bytes !== null && crc32c(bytes) === known.written.checksum) return finish(decodePart(request, bytes)).partial;
    }
    const outdated = results.get(key);
    if (outdated !== undefined) drop(outdated);
    const watched: Watched = { key, request, shards, hasHost: matchHostNames(request.hosts), written: null };
    results.set(key, watched);
    for (const shard of shards) cached(resultsOfShards, shard, watchShard).add(watched);
    dropOldest();
    try {
      const partial = await compute();
      if (results.get(key) === watched) write(watched, partial);
      return partial;
    } catch (error) {
      drop(watched);
      throw error;
    }
  };
}

const hasRowsOf = ({ request: { startMs, endMs }, hasHost }: Watched, rows: readonly Added[]): boolean =>
  rows.some(({ host, timestamps }) => hasHost(host) && timestamps.some((time) => time >= startMs && time <= endMs));
