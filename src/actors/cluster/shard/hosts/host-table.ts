// The replicated records of a shard's hosts. A deleted, or forgotten, host has the state `retired`.
//
// Invariant: when a host is deleted, its earlier samples are removed from memory at once, and readers of the log no longer get them. Its
// record stays for good, because it hides them in the files (core/data/model/deletions.ts).
import { type Deletion, type Deletions, NO_DELETIONS } from '../../../../core/data/model/deletions.ts';
import type { AppliedEntry, HostChange, HostRecord } from '../../../../core/data/model/frame.ts';
import type { HostId, LogIndex, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isAheadOf } from '../../../../core/base/trusted-time.ts';

export interface TableMarks {
  /** True once an entry has dropped a record. From then on, the files may have samples of targets without one. */
  readonly hasDropped: boolean;
  /** True from the first entry in the format `release-0.8` on. Until then, the files hide a deleted host as in release 0.7.0. */
  readonly deletesByIndex: boolean;
}

export interface HostTable extends TableMarks {
  readonly records: ReadonlyMap<HostId, HostRecord>;
  deletions(): Deletions;
  /** Applies the records of an entry. @returns the new records; `stateKept` is true if the state of a host has not changed. */
  apply(entry: AppliedEntry): HostChange[];
  /** Removes the samples of hosts that were deleted after this entry, and no later than the entry `through`. */
  hideDeleted(entry: AppliedEntry, through?: LogIndex): AppliedEntry;
  /** Removes the records of hosts that were deleted long ago, but only while `deletesByIndex` is false. @returns their ids. */
  drop(stampMs: Millis): HostId[];
  replace(records: readonly HostRecord[], marks: Partial<TableMarks>): void;
}

/** For each host. Readers need only the last deletion. A replica that is behind needs the earlier ones to write the same blocks as the others. */
const DELETIONS_MAX = 16;
/** An index after all entries, and a time after all samples. Unlike infinity, it can be stored. */
const NEVER = Number.MAX_SAFE_INTEGER;

/** Release 0.7.0 hides all samples of a deleted host, and after its return those that are older than that. */
const deletionByTime = ({ state, firstSeenMs }: HostRecord, index: LogIndex): Deletion => ({
  index,
  beforeMs: state === 'retired' ? NEVER : firstSeenMs,
});

function deletionsIn(records: Iterable<HostRecord>): Deletions {
  const found = new Map<HostId, readonly Deletion[]>();
  for (const record of records)
    if (record.forgottenIndex !== undefined)
      found.set(record.host, record.deletions ?? [deletionByTime(record, NEVER)]);
  return found.size === 0 ? NO_DELETIONS : found;
}

function wasDeletedBetween(record: HostRecord | undefined, after: LogIndex, through: LogIndex): boolean {
  if (record?.forgottenIndex === undefined || record.forgottenIndex <= after) return false;
  const isBetween = ({ index, beforeMs }: Deletion) => beforeMs === undefined && index > after && index <= through;
  return record.forgottenIndex <= through || record.deletions?.some(isBetween) === true;
}

/** @param forgotten called when a host is deleted, to remove its rows. */
export const createHostTable = (forgotten: (host: HostId) => void): HostTable => new Table(forgotten);

class Table implements HostTable {
  readonly records = new Map<HostId, HostRecord>();
  hasDropped = false;
  deletesByIndex = false;
  readonly #forgotten: (host: HostId) => void;
  /** The last entry that deleted a host. Later entries need no check. */
  #lastForgotten: LogIndex = 0;
  /** Null if they may have changed. */
  #deletions: Deletions | null = null;

  constructor(forgotten: (host: HostId) => void) {
    this.#forgotten = forgotten;
  }

  deletions(): Deletions {
    return (this.#deletions ??= deletionsIn(this.records.values()));
  }

  apply({ index, stampMs, hosts, deletesByIndex }: AppliedEntry): HostChange[] {
    if (deletesByIndex === true && !this.deletesByIndex) this.#beginToDeleteByIndex(index);
    return hosts.map((change) => this.#applyChange(change, index, stampMs));
  }

  /** Earlier deletions go on hiding what they hide now, but nothing that is stored from here on. */
  #beginToDeleteByIndex(index: LogIndex): void {
    this.deletesByIndex = true;
    this.#deletions = null;
    for (const record of this.records.values())
      if (record.forgottenIndex !== undefined)
        this.records.set(record.host, { ...record, deletions: [deletionByTime(record, index)] });
  }

  #applyChange({ stateKept: _, isDeleted, ...change }: HostChange, index: LogIndex, stampMs: Millis): HostChange {
    const before = this.records.get(change.host);
    if (change.isDropped === true) {
      this.hasDropped = true;
      this.records.delete(change.host);
      return { ...change, state: 'removed', stateKept: before?.state === 'removed' };
    }
    const stateKept = before?.state === change.state;
    const isForgotten = isDeleted === true || (change.state === 'retired' && !stateKept);
    const forgottenIndex = isForgotten ? index : before?.forgottenIndex;
    const earlier = before?.deletions;
    // A host that release 0.7.0 has deleted and forgotten gets its record back (drop-records.ts). That is no new deletion.
    const deletion = before === undefined && isDeleted !== true ? deletionByTime(change, index) : { index };
    const deletions =
      isForgotten && this.deletesByIndex ? [...(earlier ?? []), deletion].slice(-DELETIONS_MAX) : earlier;
    const sinceMs = (stateKept && !isForgotten ? before.stateSinceMs : undefined) ?? stampMs;
    const record: HostRecord = {
      ...change,
      stateSinceMs: isAheadOf(sinceMs, stampMs) ? stampMs : sinceMs,
      ...(forgottenIndex === undefined ? {} : { forgottenIndex }),
      ...(deletions === undefined ? {} : { deletions }),
    };
    this.records.set(change.host, record);
    if (isForgotten || (forgottenIndex !== undefined && !this.deletesByIndex)) this.#deletions = null;
    if (isForgotten) {
      this.#lastForgotten = index;
      this.#forgotten(change.host);
    }
    return { ...record, stateKept };
  }

  hideDeleted(entry: AppliedEntry, through = Number.POSITIVE_INFINITY): AppliedEntry {
    if (entry.index >= this.#lastForgotten) return entry;
    const isShown = ({ host }: { readonly host: HostId }) =>
      !wasDeletedBetween(this.records.get(host), entry.index, through);
    const { rows, samples, imported } = entry;
    if (imported !== undefined) return { ...entry, imported: imported.filter(isShown) };
    if (rows.every(isShown) && samples.every(isShown)) return entry;
    return { ...entry, rows: rows.filter(isShown), samples: samples.filter(isShown) };
  }

  drop(stampMs: Millis): HostId[] {
    if (this.hasDropped || this.deletesByIndex) return [];
    const old = [...this.records.values()].filter(
      ({ state, isKept, stateSinceMs = 0 }) =>
        state === 'retired' && !isKept && stateSinceMs < stampMs - limits.shard.retiredForMs,
    );
    for (const { host } of old) this.records.delete(host);
    if (old.length > 0) this.#deletions = null;
    return old.map(({ host }) => host);
  }

  replace(records: readonly HostRecord[], { hasDropped = false, deletesByIndex = false }: Partial<TableMarks>): void {
    this.hasDropped = hasDropped;
    this.deletesByIndex = deletesByIndex;
    this.records.clear();
    this.#lastForgotten = 0;
    this.#deletions = null;
    for (const record of records) {
      this.records.set(record.host, record);
      this.#lastForgotten = Math.max(this.#lastForgotten, record.forgottenIndex ?? 0);
    }
  }
}
