// The messages between the members of a group. Section numbers refer to Ongaro, "Consensus: Bridging Theory and Practice", 2014.
// Messages here hold only the indexes and terms of entries; the actor adds the entries themselves.
import type { BrokerId, LogIndex, Term } from '../../core/base/ids.ts';

/** Consecutive entries of one term. The run starts at `first` and ends before the next run. */
export interface TermRun {
  readonly first: LogIndex;
  readonly term: Term;
}

/** Identifies one run of a member's process; drawn at random when it starts. */
export type RunId = number;

interface Addressed {
  readonly from: BrokerId;
  readonly to: BrokerId;
  readonly term: Term;
}

/** §9.6: would you vote for me in `term`? Changes neither the receiver's term nor its vote. */
export interface PreVote extends Addressed {
  readonly type: 'preVote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}
export interface PreVoteReply extends Addressed {
  readonly type: 'preVoteReply';
  readonly granted: boolean;
}

/** §3.4, RequestVote. */
export interface Vote extends Addressed {
  readonly type: 'vote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** §3.10: the leader asked for this election, so receivers vote even if they hear from the leader. */
  readonly transfer?: boolean | undefined;
}
export interface VoteReply extends Addressed {
  readonly type: 'voteReply';
  readonly granted: boolean;
}

/** §3.5, AppendEntries. Carries entries prevIndex + 1 to lastIndex; `runs` holds their terms (empty if there are no entries). */
export interface Append extends Addressed {
  readonly type: 'append';
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly lastIndex: LogIndex;
  readonly runs: readonly TermRun[];
  readonly commit: LogIndex;
  /** Payload bytes of the entries; 0 until the actor has added them. */
  readonly bytes: number;
}
export interface AppendReply extends Addressed {
  readonly type: 'appendReply';
  readonly rejected: boolean;
  /** Accepted: the last entry that equals the leader's and is durable here. Rejected: the prevIndex of the rejected message. */
  readonly index: LogIndex;
  /** Rejected: the highest index at which the logs can still agree, and the term there. Lets the leader skip whole terms. */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
  /** Set if this member may have lost entries that it acknowledged (repair.ts): the leader does not count its replies yet. */
  readonly uncertain?: RunId | undefined;
}

/** Shows that the leader is alive, confirms reads, and sends the commit index, capped at what the receiver is known to hold. */
export interface Heartbeat extends Addressed {
  readonly type: 'heartbeat';
  readonly commit: LogIndex;
  /** The term of the entry at `commit`. It may be missing if that is 0. */
  readonly commitTerm?: Term | undefined;
  /**
   * Counts up from 1 in each term. A quorum's replies to round r prove that the sender still led when it sent r. Round 0 needs no reply: it
   * only sends the commit index.
   */
  readonly round: number;
}
export interface HeartbeatReply extends Addressed {
  readonly type: 'heartbeatReply';
  readonly round: number;
  /**
   * The commit index of a member whose disk is full. Its replies to entries wait for the disk, so only this tells the leader where to
   * continue. It acknowledges nothing.
   */
  readonly commit?: LogIndex | undefined;
  /** Set if this member may have lost entries that it acknowledged (repair.ts): the leader does not count its replies yet. */
  readonly uncertain?: RunId | undefined;
}

/**
 * §5, InstallSnapshot. The snapshot itself was sent before, on a separate stream. The leader's log starts after `index`, whose
 * term is `indexTerm`; the follower's log must now start there, too.
 */
export interface InstallSnapshot extends Addressed {
  readonly type: 'installSnapshot';
  readonly index: LogIndex;
  readonly indexTerm: Term;
}

/** §3.10: start an election at once. Sent only to a voter that holds the whole log. */
export interface TimeoutNow extends Addressed {
  readonly type: 'timeoutNow';
}

/** §6.4: which entry must the sender apply before it can answer the read? */
export interface ReadIndex extends Addressed {
  readonly type: 'readIndex';
  readonly read: number;
}
export interface ReadIndexReply extends Addressed {
  readonly type: 'readIndexReply';
  readonly read: number;
  /** Null: the read cannot be answered now. */
  readonly index: LogIndex | null;
}

/** To a member that may have lost entries that it acknowledged (repair.ts): it may vote again once it holds the entry at `index`. */
export interface Vouch extends Addressed {
  readonly type: 'vouch';
  readonly runId: RunId;
  readonly index: LogIndex;
}
/** The member holds that entry on disk. */
export interface VouchReply extends Addressed {
  readonly type: 'vouchReply';
  readonly runId: RunId;
}

export type RaftMessage =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow
  | ReadIndex
  | ReadIndexReply
  | Vouch
  | VouchReply;
