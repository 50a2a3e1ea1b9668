// A member of a Raft group as the rest of the broker sees it, and the ports that it needs.
import type { Observable } from 'rxjs';
import type { BrokerId, GroupId, LogIndex, Millis, Term } from '../../../core/base/ids.ts';
import type { LinkState, Confirmation } from '../../../machines/raft/events.ts';
import type { Outcome } from '../../../core/data/cluster/outcome.ts';
import type { MembershipTarget, PlacedConfiguration } from '../../../machines/raft/membership.ts';
import type { raftMachine } from '../../../machines/raft/raft-machine.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import type { LogEntry, LogStore } from '../../base/stores/log/log-store.ts';
import type { RaftGroupOptions } from './options.ts';
import type { SnapshotPorts } from './snapshots/group-snapshots.ts';

export type RaftRole =
  | 'follower'
  | 'preCandidate'
  | 'candidate'
  | 'leader'
  | 'learner'
  | 'removed'
  /** The member may have lost entries that it acknowledged. It has no vote until a leader has confirmed its storage. */
  | 'storageUncertain';

export interface RaftStatus {
  readonly role: RaftRole;
  readonly term: Term;
  /** The leader of `term`, if known. */
  readonly leader: BrokerId | null;
  /** True if this member leads and has applied the empty entry (no-op) that begins its term, so its state includes all earlier commits. */
  readonly serving: boolean;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  /** The oldest entry in the log. */
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The configuration in force: the last one in the log, committed or not. */
  readonly configuration: PlacedConfiguration;
}

/**
 * The state machine that the group replicates. It gets the committed entries that no restored snapshot covers, in order, each once per
 * start of the process. No-ops are included, so that the indexes have no gaps. If it throws, the process ends, because a replica must not
 * skip an entry.
 */
export interface StateMachine {
  apply(entries: readonly LogEntry[]): void;
  /** Without this, no snapshots are taken, and the log is never compacted. */
  readonly saved?: SavedState;
}

/** Saves the state to snapshots, and restores it. */
export interface SavedState {
  /**
   * Entries that the restored snapshot already covers. They are not applied again, but readers of the log still need them. They
   * come in order, before the first entry that is applied.
   */
  replay(entries: readonly LogEntry[]): void;
  /** The current state, in chunks that are created on demand. Later changes are not included. */
  snapshot(): Iterable<Uint8Array>;
  /** Starts to load a state that covers entries up to `index`. The current state stays in use until `finish`. */
  restore(index: LogIndex): Restoring;
  /** Entries after this one must stay in the log. Without this method, no entry has to stay. */
  released?(): LogIndex;
  /** The last entry that another store has, such as the history. Only a broker that is alone gives it (start.ts). */
  storedThrough?(): LogIndex;
  /** The bytes of entries to apply before the next snapshot, if the last one took more work than its size shows. */
  bytesUntilDue?(): number;
}

export interface Restoring {
  /** Loads the next chunk, in the order of `snapshot`. Throws if it cannot be read. */
  take(chunk: Uint8Array): void;
  /** Switches to the new state. The next entry that is replayed or applied is the one after `position`. */
  finish(position: LogIndex): void;
  /** Discards the new state, which will not be complete. */
  abandon(): void;
}

/** The state of another broker, as its heartbeats show it. */
export interface PeerState {
  /** The time by which answers come later than on a quick link. */
  readonly roundTripMs: Millis;
  /** True if its heartbeats arrive. */
  readonly isHeard: boolean;
  /** True if its disk has no space for proposals. */
  readonly isFull: boolean;
}

/** The state of the broker's links at a heartbeat tick. */
export interface BeatLinks {
  /** Null if the peer's broker does not confirm that the peer follows this leader in `term`. */
  readonly confirmation: (peer: BrokerId, term: Term) => Confirmation | null;
  /** The time for which this process was paused since the last beat. */
  readonly pausedMs: Millis;
  /** The same since any recent time. */
  readonly pausedSince?: (since: Millis) => Millis;
  /** True if this broker is slow, or slows its agents. */
  readonly isBehind?: boolean;
  /** Silences up to this long are normal at the moment. */
  readonly normalSilenceMs: Millis;
  /** If omitted, links count as quick, and leadership stays with a full disk. */
  readonly peers?: ReadonlyMap<BrokerId, PeerState>;
}

export interface RaftGroup {
  readonly id: GroupId;
  /** True while its broker has more work than it can do. */
  isBehind?(): boolean;
  /** All members in the configuration in force, sorted. */
  readonly members: readonly BrokerId[];
  readonly status: RaftStatus;
  /** Emits the current status, then again after each change of role, term, leader, `serving` or configuration. */
  readonly statusChanges: Observable<RaftStatus>;
  /** Calls `done` exactly once, asynchronously. On success, the outcome has the index of the applied entry. */
  propose(payload: Uint8Array, timeoutMs: number, done: (outcome: Outcome<LogIndex>) => void): void;
  /**
   * ReadIndex (§6.4 of the Raft thesis). Calls `done(null)` once this member's state includes everything acknowledged before the call. A
   * member that does not lead asks the leader. The error is UNAVAILABLE if there is no leader, or its answer or entries do not arrive in
   * time; RESOURCE_EXHAUSTED if too many reads are waiting.
   */
  read(done: (error: Error | null) => void): void;
  /**
   * Changes the members of the group, if this member leads. Calls `done` once, asynchronously, when the first configuration of
   * the change is committed. A joint configuration is then completed automatically; see `status.configuration`.
   * @param seen the index of the configuration that the request is based on, so that it cannot undo a newer change by mistake.
   */
  changeMembership(
    seen: LogIndex,
    target: MembershipTarget,
    timeoutMs: Millis,
    done: (outcome: Outcome<LogIndex>) => void,
  ): void;
  /** Declares that the group is new and has never acknowledged anything. So an empty directory is not a lost disk. */
  trust(): void;
  /** Declares that the disk is an old copy. The member has no vote until it is repaired. The caller must record that in the log. */
  distrust(): void;
  /**
   * Transfers leadership to another voter, if this member leads. A transfer to itself cancels the one in progress. Calls `done` once,
   * asynchronously.
   */
  transfer(to: BrokerId, done: (error: Error | null) => void): void;
  /**
   * Called at each heartbeat interval of the broker. A leader with a full disk then hands over, if another voter has space.
   * @param links if omitted, every follower gets a heartbeat.
   */
  beat(links?: BeatLinks): void;
  /** True if this member leads, and `peer` has nearly all committed entries, intact storage, and space on its disk. */
  keepsUp(peer: BrokerId): boolean;
  /** The term and commit index that this leader has sent to a follower. Null if this member does not lead, or the peer is unknown. */
  claimTo(peer: BrokerId): { readonly term: Term; readonly commit: LogIndex } | null;
  /** True if this member follows that leader in exactly this term, knows that `commit` is committed, and is not `storageUncertain`. */
  follows(leader: BrokerId, term: Term, commit: LogIndex): boolean;
  /**
   * Called when the heartbeats of the leader's broker have stopped. @param lastHeardAt -Infinity if the leader said that it no longer leads.
   */
  linkSilent(leader: BrokerId, term: Term, lastHeardAt: Millis): void;
  peerClosed(peer: BrokerId): void;
  peerOpened(peer: BrokerId): void;
  /**
   * Takes a snapshot, and removes entries from the log that it covers and no reader is likely to need. `done` gets the last entry
   * of the newest snapshot, which covers at least everything applied before the call.
   */
  snapshot(done: (error: Error | null, index: LogIndex) => void): void;
  /** Removes the entries that are no longer needed from the log. This also happens whenever entries are applied. */
  compact(): void;
  /**
   * Stops sending, writing and applying. Every open request is answered at once, and later ones are refused. Proposals end as `unknown`,
   * or as `notDone` if they were still queued.
   */
  stop(): void;
}

export interface RaftGroupPorts {
  readonly self: BrokerId;
  readonly group: GroupId;
  /** The voters that the group was founded with. Empty if this member waits to be added to the group. */
  readonly members: readonly BrokerId[];
  /** False if the data directory may have been lost, so this member may have acknowledged entries that it no longer holds. */
  readonly intact?: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: LogStore;
  readonly inspector: Inspector;
  /** The messages of the other members. */
  readonly inbox: Observable<RaftEnvelope>;
  readonly outbox: (envelope: RaftEnvelope) => void;
  readonly machine: StateMachine;
  readonly options: RaftGroupOptions;
  /** The state of the link to the leader's broker. `heardAt` is the time at which this group last heard from the leader. */
  readonly link?: (leader: BrokerId, term: Term, heardAt: Millis) => LinkState;
  /** Without these, the log is never compacted. */
  readonly snapshots?: SnapshotPorts;
  /** The statechart of the member. Tests replace it with a wrong one, to check that they notice. */
  readonly chart?: typeof raftMachine;
  /** Reports problems that an operator should know of. */
  readonly warn?: (message: string) => void;
  /** The log or a snapshot cannot be read, so this member must stop. */
  readonly failed: (error: Error) => void;
}
