// What the deletion of a host removes: the samples in earlier entries of the log, whatever their times are.
//
//   entries   1 ───────── 40 │ 41 ──── 57 ──── 80 │ 81 ─────────     the host is deleted in entry 57
//   blocks    readers skip   │ has only what came │ all is read
//             the host       │ from entry 57 on   │
//
// Invariant: a block has nothing that was deleted up to its last entry, because writing and merging leave that out. So a deletion concerns
// a block as a whole or not at all. Both leave out no more than that, so all replicas write the same blocks.
//
// Releases up to 0.7.0 merged blocks across a deletion, and hid the samples that were older than the host's return. Such a deletion has a
// `beforeMs`. It concerns the blocks that end before the shard's first entry in the format `release-0.8`. No merge crosses that entry.
import type { HostId, LogIndex, Millis } from '../../base/ids.ts';

export interface Deletion {
  readonly index: LogIndex;
  /** If set, only the samples before this time are deleted. */
  readonly beforeMs?: Millis;
}

/** The deletions of a shard's hosts, oldest first. A change makes a new map. */
export type Deletions = ReadonlyMap<HostId, readonly Deletion[]>;

export const NO_DELETIONS: Deletions = new Map();

/** A file with the samples of a shard's entries up to `last`. */
export interface WithDeletions {
  readonly deleted?: { readonly last: LogIndex; readonly deletions: Deletions };
}

export const withDeletions = <File extends { readonly last: LogIndex }>(
  file: File,
  deletions: Deletions,
): File & WithDeletions => (deletions.size === 0 ? file : { deleted: { last: file.last, deletions }, ...file });

/** The samples of the host in this file that are before the result are deleted: -Infinity if none are, and Infinity if all are. */
export function keptFromMs({ deleted }: WithDeletions, host: HostId): Millis {
  let fromMs = Number.NEGATIVE_INFINITY;
  if (deleted === undefined) return fromMs;
  for (const { index, beforeMs = Number.POSITIVE_INFINITY } of deleted.deletions.get(host) ?? [])
    if (index > deleted.last) fromMs = Math.max(fromMs, beforeMs);
  return fromMs;
}

/** The deletions that count for writing a block that ends with this entry. */
export const deletionsThrough = (deletions: Deletions, last: LogIndex): Deletions =>
  new Map(Array.from(deletions, ([host, own]) => [host, own.filter(({ index }) => index <= last)]));

/** The entries that no merge may cross. A merge cannot take single samples out of a rollup. */
export const mergeBorders = (deletions: Deletions): LogIndex[] => [
  ...new Set([...deletions.values()].flat().flatMap(({ index, beforeMs }) => (beforeMs === undefined ? [] : index))),
];
