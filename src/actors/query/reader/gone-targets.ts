// A target that is gone has neither a record nor a floor in its shard (shard/hosts/drop-records.ts). So before a query reads a range that may
// have samples of such targets, it asks the files for their names.
import { hasCode } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { later } from './find-series.ts';
import type { ReadableShard, SeriesSet, TimeRange } from './reader.ts';
import type { Files } from './sources.ts';

export interface WithGone<S extends ReadableShard> {
  /** The same shards, with `gone`. */
  readonly shards: readonly S[];
  /** Targets that were gone by this time may be missing; null if none are. */
  readonly missingThroughMs: Millis | null;
}

/** The newest sample of the targets that are gone, or may be before the query ends. */
function goneThrough({ series, hasDropped }: ReadableShard): Millis {
  let latest = series.floor ?? Number.NEGATIVE_INFINITY;
  if (hasDropped === true)
    series.eachFloor((host, floor) => {
      if (floor > latest && series.seriesCount(host) === 0) latest = floor;
    });
  return latest;
}

/** True if the shard knows where all samples of this host since `startMs` are. */
export function isKnown({ hosts, series, window }: ReadableShard, host: HostId, startMs: Millis): boolean {
  const record = hosts.get(host);
  if (record === undefined) return false;
  if (record.forgottenIndex !== undefined || series.seriesCount(host) > 0) return true;
  return window.has(host) && record.firstSeenMs <= startMs;
}

export async function withGone<S extends ReadableShard>(
  files: Pick<Files, 'hosts'> | null,
  shards: readonly S[],
  { startMs, endMs }: TimeRange,
): Promise<WithGone<S>> {
  const reached = shards.filter((shard) => goneThrough(shard) >= Math.max(0, startMs));
  if (reached.length === 0) return { shards, missingThroughMs: null };
  const throughMs = Math.min(endMs, Math.max(...reached.map(goneThrough)));
  const ids = reached.map(({ id }) => id);
  const found = await files?.hosts(ids, Math.max(0, startMs), throughMs).catch((error: unknown) => {
    if (!hasCode(error, 'UNAVAILABLE')) throw error;
  });
  if (found === undefined) return { shards, missingThroughMs: throughMs };
  const withNames = (shard: S): S => {
    const names = found.hosts[reached.indexOf(shard)]?.filter((host) => !isKnown(shard, host, startMs));
    // The shard goes on changing, so it is not copied.
    return names === undefined ? shard : (Object.create(shard, { gone: { value: new Set(names) } }) as S);
  };
  return { shards: shards.map(withNames), missingThroughMs: found.missingThroughMs };
}

export const withMissing = <Set extends SeriesSet<unknown>>(set: Set, throughMs: Millis | null): Set =>
  throughMs === null ? set : { ...set, missingThroughMs: () => later(set.missingThroughMs(), throughMs) };
