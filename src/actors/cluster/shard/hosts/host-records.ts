// The host records that the leader of a shard works with: the committed ones, plus the changes that it has proposed since. Records are
// replicated as a whole, so a new record must include proposed changes. Otherwise it would revert them.
import type { HostChange, HostRecord } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { sameLabels } from '../../../../core/data/model/names.ts';
import { sameJobs } from '../../../../core/data/model/host-jobs.ts';
import { isAheadOf } from '../../../../core/base/trusted-time.ts';
import { sameLists } from '../../../../core/data/model/host-service.ts';
import { sameAgents } from './host-agents.ts';
import { hasAgentLabels } from './host-kind.ts';

/** Changes of a host's record. Missing fields stay the same. */
export interface HostUpdate
  extends Partial<Omit<HostRecord, 'firstSeenMs' | 'stateSinceMs' | 'forgottenIndex' | 'deletions'>> {
  readonly host: HostId;
  /** Lets a host become a target, because its machine is listed under the id of an agent. */
  readonly isTwin?: boolean;
  readonly isDropped?: boolean;
  readonly isDeleted?: boolean;
  /** Leaves an existing record as it is. */
  readonly ifUnknown?: boolean;
  /** Writes an existing record to the log even if nothing has changed. */
  readonly isRepeated?: boolean;
}

export interface HostRecords<Entry> {
  /** The proposed entry with the host's newest record, if there is one. */
  pendingEntry(host: HostId): Entry | undefined;
  /** Adds the changes to the record, as part of `entry`. Null if nothing changes. */
  change(update: HostUpdate, now: Millis, entry: Entry): HostChange | null;
  /** Forgets the entry, because its outcome is known. */
  remove(entry: Entry): void;
  clear(): void;
}

/** @param latestMs the latest time that it can be now. */
export function createHostRecords<Entry>(
  committed: ReadonlyMap<HostId, HostRecord>,
  latestMs: () => Millis,
): HostRecords<Entry> {
  const pending = new Map<HostId, { readonly entry: Entry; readonly record: HostChange }>();
  return {
    pendingEntry: (host) => pending.get(host)?.entry,
    change({ host, isRepeated = false, ifUnknown = false, isTwin = false, ...update }, now, entry) {
      const committedRecord = committed.get(host);
      const proposed = pending.get(host)?.record;
      const before = proposed?.isDropped === true ? undefined : (proposed ?? committedRecord);
      if (ifUnknown && before !== undefined) return null;
      // The record must stay if a deletion is on its way.
      if (update.isDropped === true && before?.state === 'retired') return null;
      if (before?.kind === 'host' && !(isTwin && !hasAgentLabels(before))) delete update.kind;
      const newHost = { host, state: 'unseen', labels: {}, firstSeenMs: now, lastSeenMs: now, clockSkewMs: 0 } as const;
      const hasReturned = before?.state === 'retired' && update.state !== undefined && update.state !== 'retired';
      // `firstSeenMs` must not stay in the future after a wrong clock.
      const isFirst = hasReturned || (before !== undefined && isAheadOf(before.firstSeenMs, latestMs()));
      const { deletions: _, isDeleted: wasDeleted, ...kept }: HostChange = before ?? newHost;
      const record: HostChange = {
        ...kept,
        ...update,
        ...(isFirst ? { firstSeenMs: now } : {}),
        // An entry has only the last record of a host, so this one must carry on a deletion in the same entry.
        ...(wasDeleted === true && pending.get(host)?.entry === entry ? { isDeleted: true } : {}),
      };
      const isNeeded = isRepeated || update.isDeleted === true;
      if (before === undefined ? isRepeated : !isNeeded && sameRecord(before, record)) return null;
      const stateKept = committedRecord?.state === record.state && !pending.has(host);
      pending.set(host, { entry, record });
      return { ...record, stateKept };
    },
    remove(entry) {
      for (const [host, { entry: holder }] of pending) if (holder === entry) pending.delete(host);
    },
    clear: () => pending.clear(),
  };
}

function sameRecord(a: HostRecord, b: HostRecord): boolean {
  return (
    a.state === b.state &&
    a.kind === b.kind &&
    a.isKept === b.isKept &&
    a.lastSeenMs === b.lastSeenMs &&
    a.clockSkewMs === b.clockSkewMs &&
    (a.isForwarded ?? false) === (b.isForwarded ?? false) &&
    (a.rejection ?? '') === (b.rejection ?? '') &&
    sameAgents(a.duplicates ?? [], b.duplicates ?? []) &&
    sameJobs(a.jobs, b.jobs) &&
    sameLists(a, b) &&
    a.agentVersion === b.agentVersion &&
    (a.labels === b.labels || sameLabels(a.labels, b.labels))
  );
}
