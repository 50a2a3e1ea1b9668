// The places that the reader reads from, and the border between memory and files.
//
//   start ───────── files, and rows that are not stored yet ─────────┤ cut ├───────── memory ───────── end
import { hasCode } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import type { ReducePool } from '../pool/reduce-pool.ts';
import type { BrokerHistory } from '../../storage/history/broker-history.ts';
import type { StoredHost } from '../../storage/history/history-store.ts';
import type { WindowBudget } from '../../cluster/shard/window/window-budget.ts';
import type { ReadableShard, Reader, ReadFigures, TimeRange } from './reader.ts';

export type Files = Pick<
  BrokerHistory,
  'hosts' | 'read' | 'reduce' | 'samples' | 'series' | 'storedThroughMs' | 'hasAll'
>;

export interface Sources {
  /** The memory for recent rows, which all shards share. */
  readonly budget: WindowBudget;
  readonly pool: ReducePool;
  /** The rows that have left memory. Null if they are not kept. */
  readonly files: Files | null;
  /** Throws if this broker does not reduce such a range now. */
  readonly admit: (range: TimeRange) => void;
  readonly figures: ReadFigures;
}

/** Returns the time up to which rows in the range have left memory (a host's `floor`); null if all of them are still in memory. */
export function evictedThrough(
  shards: readonly ReadableShard[],
  isWanted: (host: HostId) => boolean,
  { startMs, endMs }: TimeRange,
): Millis | null {
  let evicted: Millis | null = null;
  function note(host: HostId, floor: Millis): void {
    if (startMs <= floor && isWanted(host)) evicted = Math.max(evicted ?? 0, Math.min(floor, endMs));
  }
  for (const shard of shards) {
    shard.window.eachFloor(note);
    shard.series.eachFloor(note);
    for (const host of shard.gone ?? []) note(host, goneFloor(shard, host) ?? Number.NEGATIVE_INFINITY);
  }
  return evicted;
}

/** Changes whenever samples of a host leave memory. */
function evictionMark(shards: readonly ReadableShard[]): number {
  let sum = 0;
  for (const { window, series } of shards)
    for (const store of [window, series]) store.eachFloor((_, floor) => (sum += floor >>> 0));
  return sum;
}

/** Reads once more if samples are missing because they have left memory during the read. The files have them. */
export async function despiteEviction<Result extends { readonly missingThroughMs: Millis | null }>(
  reader: Pick<Reader, 'hasAll'>,
  shards: readonly ReadableShard[],
  range: TimeRange,
  read: () => Promise<Result>,
): Promise<Result> {
  const mark = evictionMark(shards);
  const result = await read();
  if (result.missingThroughMs === null || evictionMark(shards) === mark) return result;
  return reader.hasAll(shards, range) ? read() : result;
}

/** For a target that only the files know: the time up to which it may have samples. Null for all other hosts. */
export const goneFloor = ({ series, gone }: ReadableShard, host: HostId): Millis | null =>
  gone?.has(host) === true && !series.has(host) ? series.floor : null;

/** The time up to which samples of other programs for this host may have left memory; null if none have. */
export const storedFloor = (shard: ReadableShard, host: HostId): Millis | null =>
  goneFloor(shard, host) ?? shard.series.floorOf(host);

export function hostsInMemory({ window, series }: ReadableShard): HostId[] {
  const hosts = [...window.hostIds()];
  for (const host of series.hostIds()) if (!window.has(host)) hosts.push(host);
  return hosts;
}

/** The cut is the first minute boundary after all requested rows that have left memory. */
export const cutAfter = (evictedMs: Millis): Millis => Math.ceil((evictedMs + 1) / MINUTE_MS) * MINUTE_MS;

/**
 * Reads with the files if rows have left memory. Without files, or while they cannot be read, the rows in memory are better than nothing.
 * @param fromMemory must report the rows that have left memory as missing.
 */
export async function filesOrMemory<Result>(
  files: Files | null,
  evictedMs: Millis | null,
  withFiles: (files: Files, evictedMs: Millis) => Promise<Result>,
  fromMemory: () => Result | Promise<Result>,
): Promise<Result> {
  if (files === null || evictedMs === null) return fromMemory();
  try {
    return await withFiles(files, evictedMs);
  } catch (error) {
    if (hasCode(error, 'UNAVAILABLE')) return fromMemory();
    throw error;
  }
}

/** The hosts and targets that may have samples in the files of a shard. The files leave out those that are deleted. */
export function storedHostIds({ hosts, series, gone = new Set() }: ReadableShard): HostId[] {
  const found = [...hosts.keys()];
  for (const host of new Set([...series.hostIds(), ...gone])) if (!hosts.has(host)) found.push(host);
  return found;
}

/** Those that match, with their labels. */
export function storedHosts(shards: readonly ReadableShard[], patterns: readonly string[]): StoredHost[] {
  const isWanted = matchHostNames(patterns);
  return shards.flatMap((shard) =>
    storedHostIds(shard)
      .filter(isWanted)
      .map((host) => {
        const record = shard.hosts.get(host);
        const labels = record === undefined ? (shard.goneLabels?.get(host) ?? {}) : labelsOfHost(record);
        return { host, labels, otlpCounters: shard.series.otlpCounters };
      }),
  );
}
