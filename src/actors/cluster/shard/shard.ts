// A replica of one shard on this broker: its recent rows in memory (the window) and its hosts. Entries are applied when they are committed,
// so reads return only committed data.
import type { Observable } from 'rxjs';
import type { Deletions } from '../../../core/data/model/deletions.ts';
import type { AppliedEntry, HostRecord, Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import type { Outcome } from '../../../core/data/cluster/outcome.ts';
import type { OtlpCounters } from '../../../core/data/series/otlp-counters.ts';
import type { SeriesPredicate } from '../../../core/data/series/predicate.ts';
import type { MemoryStore, TimeRange } from '../../../core/data/series/store.ts';
import type { Work } from '../../../core/base/work.ts';
import type { UnreadRows } from '../../../core/data/model/series-filter.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import type { LogContents } from './log-contents.ts';
import type { ProposalOutcome, RowProposal } from './row-proposal.ts';
import type { SampleChanges } from './sample-changes.ts';
import type { SeriesStore } from './series/series-store.ts';
import type { Places } from './window/schema-index.ts';

export interface WindowColumn {
  readonly series: SeriesDefinition;
  /** One value per timestamp; NaN if there is no sample. */
  readonly values: Float64Array;
}

export interface WindowRead {
  readonly timestamps: Float64Array;
  readonly columns: readonly WindowColumn[];
  /** True if `maxRows` was reached. Continue from the last timestamp + 1. */
  readonly more: boolean;
  /** Rows of the range up to this time have left the window, and are missing. Null if none are. */
  readonly missingThroughMs: Millis | null;
}

/** The series store, as queries see it. */
export interface RecordStore extends MemoryStore {
  /** The floor of all hosts that are not in memory; null until one has left it altogether. A new host may be one of them. */
  readonly floor: Millis | null;
  /** @param definition asks for one series of the host. */
  has(host: HostId, definition?: SeriesDefinition): boolean;
  seriesCount(host: HostId): number;
  readonly otlpCounters: OtlpCounters;
}

/** Beyond what every store can do, the window has two shortcuts: whole rows, and numbers with which worker threads read it in place. */
export interface HotWindow extends MemoryStore {
  readonly bytes: number;
  /** The rows from `startMs` to `endMs`, both inclusive, oldest first. */
  read(
    host: HostId,
    startMs: Millis,
    endMs: Millis,
    wanted: (series: SeriesDefinition) => boolean,
    maxRows: number,
  ): WindowRead;
  /** The rows in a range with their own schemas, oldest first. */
  frames(host: HostId, range: TimeRange): readonly UnreadRows[];
  /** The schemas of rows in the same range. */
  schemas(host: HostId, startMs: Millis, endMs: Millis): ReadonlySet<Schema>;
  /** Visits all hosts, with their numbers in shared memory. */
  eachNumber(visit: (host: HostId, number: number) => void): void;
  /** The numbers in shared memory of the schemas of rows in the range. */
  schemaNumbers(host: HostId, range: TimeRange): readonly number[];
  /** Visits the wanted definitions, with their columns in all schemas. */
  places(wanted: SeriesPredicate, visit: (found: Places) => void): Work<void>;
}

export interface ShardCounters {
  readonly rowsApplied: number;
  /** The number of values in the applied rows, including the NaNs of missing samples. */
  readonly samplesApplied: number;
  /** Rows that this replica skipped as leader, because they were already stored. */
  readonly duplicates: number;
  /** Samples that this replica proposed, although another value was stored for the same time. */
  readonly conflicts: number;
  /** Samples that this replica refused as leader, because of a limit on series. */
  readonly refusedSamples: number;
  /** Deltas of OTLP that this replica skipped as leader, because it took them for repeats. */
  readonly repeatedDeltas: number;
}

export interface Shard {
  readonly id: ShardId;
  readonly raft: RaftGroup;
  readonly window: HotWindow;
  /** The recent samples of other programs. A snapshot that is installed replaces the store. */
  readonly series: SeriesStore;
  readonly hosts: ReadonlyMap<HostId, HostRecord>;
  /** True once it has dropped the record of a target that is gone. The files may then have samples of targets without a record. */
  readonly hasDropped?: boolean;
  /** Emits each entry when it is applied, except for the empty one that begins a term. */
  readonly applied: Observable<AppliedEntry>;
  /** Emits when a snapshot replaced the state. `applied` may skip the entries that it covers. */
  readonly restored: Observable<void>;
  readonly changes: SampleChanges;
  readonly contents: LogContents;
  readonly appliedIndex: LogIndex;
  /** The timestamp of the newest applied entry. */
  readonly stampMs: Millis;
  /** The oldest entry that `readEntries` can return. */
  readonly firstReadable: LogIndex;
  /** An entry at or shortly before the first one with a timestamp of at least `stampMs`; appliedIndex + 1 if there is none. */
  indexAt(stampMs: Millis): LogIndex;
  /** Reads applied entries from the log, starting at `from`: about `maxBytes`, and at least one. */
  readEntries(
    from: LogIndex,
    maxBytes: number,
    done: (error: Error | null, entries: readonly AppliedEntry[]) => void,
  ): void;
  /** A schema that the log refers to. */
  findSchema(hash: string): Schema | undefined;
  /**
   * Allows the log to remove entries up to this one, and snapshots to leave out rows before `beforeMs`: they are stored elsewhere.
   * @param isBehind true if so much waits to be stored that imports must pause.
   */
  release(through: LogIndex, beforeMs: Millis, isBehind?: boolean): void;
  /** Drops known rows and proposes the others. Works only on the leader; otherwise the outcome is `notDone` and names the leader. */
  propose(proposal: RowProposal, done: (outcome: ProposalOutcome) => void): void;
  /** On the leader, adds an entry that changes nothing, so that the log shows the current time. This may fail. */
  markTime(): void;
  deletions(): Deletions;
  /** Removes the samples of hosts that were deleted after this entry, and no later than the entry `through`. */
  hideDeleted(entry: AppliedEntry, through?: LogIndex): AppliedEntry;
  /** Deletes a host that is offline, or has never sent a heartbeat. Works only on the leader. */
  forget(host: HostId, done: (outcome: Outcome<unknown>) => void): void;
  readonly counters: ShardCounters;
  /** The recent rate of samples per second. */
  load(): number;
  /** True after `stop`, which empties the window. */
  readonly isStopped?: boolean;
  stop(): void;
}

/** The time of the host's last replicated heartbeat, or row. The time of a row is capped at `now`, because the agent's clock may be ahead. */
export const lastSeenOf = (
  { hosts, window, series }: Pick<Shard, 'hosts' | 'window' | 'series'>,
  host: HostId,
  now: Millis,
): Millis =>
  Math.max(
    hosts.get(host)?.lastSeenMs ?? 0,
    Math.min(Math.max(window.newest(host) ?? 0, series.newest(host) ?? 0), now),
  );
