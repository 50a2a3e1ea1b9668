// The log store: one per broker. All Raft groups share it, so one fsync makes the writes of all groups durable.
import type { GroupId, LogIndex, Millis, Term } from '../../../../core/base/ids.ts';
import type { HardState } from '../../../../machines/raft/effects.ts';
import type { TermRun } from '../../../../machines/raft/messages.ts';
import type { LogRuns } from './runs.ts';

export type EntryKind = 'noop' | 'data' | 'configuration';

export interface LogEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly payload: Uint8Array;
}

/** Changes to the log of one group, applied in the order of these fields. The write is atomic: all of it becomes durable, or none. */
export interface LogWrite {
  readonly group: GroupId;
  /** The term and the vote. */
  readonly hard?: HardState;
  /**
   * false: entries that this member acknowledged may be lost. The group is then called uncertain, and stays so, across restarts, until a
   * write says true. The first write of a member that lost its directory says false.
   */
  readonly intact?: boolean;
  /**
   * Remove every entry up to this one: a durable snapshot covers them. If the log does not contain exactly this entry, a snapshot was
   * installed: the log becomes empty and continues after it. Compacting to an index that was compacted before changes nothing.
   */
  readonly compactTo?: { readonly index: LogIndex; readonly term: Term };
  /** Remove every entry after this one. */
  readonly truncateAfter?: LogIndex;
  /**
   * Remove all entries and mark the group uncertain: the member was removed, or part of its log is lost. If this broker joins the group
   * again, it no longer has the entries that it acknowledged, so it must not vote yet. Term and vote stay. The write has no other fields.
   */
  readonly forget?: true;
  /** Consecutive entries; the first one follows the last entry of the log after the changes above. */
  readonly entries?: readonly LogEntry[];
}

/**
 * The state of a group when the log was opened, or after its last `forget` or `intact: false`. A group without records is all zeros. It is intact, unless
 * damage may have destroyed its records.
 */
export interface RecoveredGroup {
  /** The log has no record of this group. */
  readonly isNew: boolean;
  /**
   * false: entries that this member acknowledged may be lost, through damage or because a write said so. The rest of this object then
   * describes the intact beginning of its log, and the newest hard state that could be read, which may be out of date.
   */
  readonly intact: boolean;
  readonly hard: HardState;
  /** Entries before this one were compacted. 1 if none were. */
  readonly firstIndex: LogIndex;
  /** The term of the entry before `firstIndex`; 0 if `firstIndex` is 1. */
  readonly previousTerm: Term;
  readonly lastIndex: LogIndex;
  /** The terms of the entries from `firstIndex` to `lastIndex`. */
  readonly runs: readonly TermRun[];
  /** The configuration entries in the log, in order. */
  readonly configurations: readonly ConfigurationEntry[];
}

export type ConfigurationEntry = Pick<LogEntry, 'index' | 'payload'>;

export interface LogStore {
  recovered(group: GroupId): RecoveredGroup;
  /**
   * Adds a write. Its entries can be read at once. `synced` is called when the write is durable: in the order of the writes, and never
   * synchronously. After a disk failure it is not called; the store calls its port `failed` once, and the process must end.
   */
  write(write: LogWrite, synced: () => void): void;
  /**
   * Reads entries from `from` to `through`: at least one, and about `maxBytes` of payload at most. Calls `done` synchronously if the first
   * one is in memory, and later if it is only on disk.
   * @throws AssertionError if the range is empty, or not all of it is in the log.
   */
  read(
    group: GroupId,
    from: LogIndex,
    through: LogIndex,
    maxBytes: number,
    done: (error: Error | null, entries: readonly LogEntry[]) => void,
  ): void;
  /** Bytes that are not yet durable. Proposers use it for backpressure. */
  readonly pendingBytes: number;
  /** The time at which the write in progress began, by the clock's `monotonic`. Null if there is none, or if the disk is full. */
  readonly busySince: Millis | null;
  /** True while the disk is full or nearly full, or the log has reached its size limit. Proposals must be refused. */
  readonly full: boolean;
  close(done: () => void): void;
}

export interface BrokerLog extends LogStore {
  /** The groups that had entries when the log was opened, in order. */
  readonly groups: readonly GroupId[];
  readonly runs: LogRuns;
}
