// The replicated records of a shard's hosts. A deleted, or forgotten, host has the state `retired`.
//
// Invariant: when a host is deleted, its earlier rows are removed from memory at once, and readers of the log no longer get them. Its
// record stays for a day, so that subscribers that were away learn of the deletion; or for good, if it hides the files (drop-records.ts).
import type { AppliedEntry, HostChange, HostRecord } from '../../../../core/data/model/frame.ts';
import type { HostId, LogIndex, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isAheadOf } from '../../../../core/base/trusted-time.ts';

export interface HostTable {
  readonly records: ReadonlyMap<HostId, HostRecord>;
  /** True once an entry has dropped a record. From then on, the files may have samples of targets without one. */
  readonly hasDropped: boolean;
  /** Applies a record. @returns the new record; `stateKept` is true if the state of the host has not changed. */
  apply(change: HostChange, index: LogIndex, stampMs: Millis): HostChange;
  /** Removes the rows of hosts that were deleted after this entry. */
  hideDeleted(entry: AppliedEntry): AppliedEntry;
  /** Removes the records of hosts that were deleted long ago. @returns their ids. */
  drop(stampMs: Millis): HostId[];
  replace(records: readonly HostRecord[], hasDropped: boolean): void;
}

/** @param forgotten called when a host is deleted, to remove its rows. */
export function createHostTable(forgotten: (host: HostId) => void): HostTable {
  const records = new Map<HostId, HostRecord>();
  /** The last entry that deleted a host. Later entries need no check. */
  let lastForgotten: LogIndex = 0;
  let hasDropped = false;

  return {
    records,
    get hasDropped() {
      return hasDropped;
    },
    apply({ stateKept: _, ...change }, index, stampMs) {
      const before = records.get(change.host);
      if (change.isDropped === true) {
        hasDropped = true;
        records.delete(change.host);
        return { ...change, state: 'removed', stateKept: before?.state === 'removed' };
      }
      const stateKept = before?.state === change.state;
      const isForgotten = change.state === 'retired' && !stateKept;
      const forgottenIndex = isForgotten ? index : before?.forgottenIndex;
      const sinceMs = (stateKept ? before.stateSinceMs : undefined) ?? stampMs;
      const record: HostRecord = {
        ...change,
        stateSinceMs: isAheadOf(sinceMs, stampMs) ? stampMs : sinceMs,
        ...(forgottenIndex === undefined ? {} : { forgottenIndex }),
      };
      records.set(change.host, record);
      if (isForgotten) {
        lastForgotten = index;
        forgotten(change.host);
      }
      return { ...record, stateKept };
    },
    hideDeleted(entry) {
      if (entry.index >= lastForgotten) return entry;
      const isShown = ({ host }: { readonly host: HostId }) => entry.index >= (records.get(host)?.forgottenIndex ?? 0);
      const { rows, samples, imported } = entry;
      if (imported !== undefined) return { ...entry, imported: imported.filter(isShown) };
      if (rows.every(isShown) && samples.every(isShown)) return entry;
      return { ...entry, rows: rows.filter(isShown), samples: samples.filter(isShown) };
    },
    drop(stampMs) {
      if (hasDropped) return [];
      const old = [...records.values()].filter(
        ({ state, isKept, stateSinceMs = 0 }) =>
          state === 'retired' && !isKept && stateSinceMs < stampMs - limits.shard.retiredForMs,
      );
      for (const { host } of old) records.delete(host);
      return old.map(({ host }) => host);
    },
    replace(others, dropped) {
      hasDropped = dropped;
      records.clear();
      lastForgotten = 0;
      for (const record of others) {
        records.set(record.host, record);
        lastForgotten = Math.max(lastForgotten, record.forgottenIndex ?? 0);
      }
    },
  };
}
