// Lets a caller that has the list of hosts fetch only those that have changed.
//
//   digest of each shard ─▶ hosts whose marks differ ─▶ fetched by name ─▶ the new list
//
// Invariant: a digest names every listed host of its shard, and a mark depends only on the content of a record. So brokers remember nothing
// about callers, any replica can answer, and no change can be missed.
import { cached } from '../../../core/base/cached.ts';
import type { HostRecord } from '../../../core/data/model/frame.ts';
import { hash32 } from '../../../core/base/hash.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Json } from '../../base/api/table/json.ts';
import { lastSeenOf, type Shard } from '../../cluster/shard/shard.ts';

export interface MarkedHost {
  readonly host: Json<'Host'>;
  /** 0 if its broker gives no marks. */
  readonly mark: number;
}

const marks = new WeakMap<HostRecord, number>();

/** The fields that change with every heartbeat are in the digest itself. */
const hashOf = ({ lastSeenMs: _, clockSkewMs: __, ...lasting }: HostRecord): number =>
  hash32(JSON.stringify(lasting)) >>> 1 || 1;

export const markOfHost = (record: HostRecord): number => cached(marks, record, hashOf);

export const digestOf = (
  shard: Shard,
  records: readonly HostRecord[],
  now: Millis,
  markOf = markOfHost,
): vedette.v1.IShardDigest => ({
  owner: shard.raft.status.leader ?? '',
  hostIds: records.map(({ host }) => host),
  marks: records.map(markOf),
  lastSeenMs: records.map(({ host }) => Math.floor(lastSeenOf(shard, host, now))),
  clockSkewsMs: records.map(({ clockSkewMs }) => clockSkewMs),
});

/** Returns the known hosts that are still right, in their order, and the ids of those that must be fetched. */
export function compareDigests(known: readonly MarkedHost[], digests: readonly vedette.v1.IShardDigest[]) {
  const places = new Map<string, number>();
  known.forEach(({ host }, place) => places.set(host.hostId, place));
  const kept = known.map((): MarkedHost | null => null);
  const changed: string[] = [];
  for (const digest of digests)
    digest.hostIds?.forEach((id, at) => {
      const place = places.get(id) ?? known.length;
      const before = known[place];
      if (before === undefined || before.mark !== digest.marks?.[at]) return void changed.push(id);
      const { host, mark } = before;
      const owner = digest.owner ?? '';
      const lastSeen = digest.lastSeenMs?.[at] ?? 0;
      const clockSkewMs = digest.clockSkewsMs?.[at] ?? 0;
      const isSame = host.lastSeen === lastSeen && host.clockSkewMs === clockSkewMs && host.owner === owner;
      kept[place] = isSame ? before : { mark, host: { ...host, owner, lastSeen, clockSkewMs } };
    });
  return { kept: kept.filter((one) => one !== null), changed };
}
