// The effects that the actor of the chart must carry out, and the rules that it must follow:
//
//   1. The actor carries out the effects of one step (the handling of one event) in order. `persist`, `compact`, `truncate` and `append` of
//      one step are one write to the log store. The writes of a group become durable in the order in which they were requested.
//   2. A message with `when: 'synced'` is sent only after all writes up to and including its step are durable. A message with
//      `when: 'now'` is sent at once, so the leader's disk works in parallel with its followers' (§10.2.1 of Ongaro's dissertation).
//      A message to the member itself (its own vote, when that is enough to win) becomes an event of the chart instead.
//   3. After each sync the actor sends `log.synced` with the last entry that is durable and has not been truncated since.
//   4. `apply` says that entries up to `through` are committed. The actor applies them in order, each once, and sends `applied`.
//   5. The actor adds the entries to `append` messages. It shortens a message that has too many bytes, and reports messages that
//      were shortened or are large (progress.ts) with `append.sent`. Until the chart has handled that, the actor drops further
//      appends to this peer after a shortened one. Append messages to one peer leave in the order in which they were requested.
//   6. A failed write ends the process (law 8 in docs/architecture.md). A full disk is not a failure: the actor refuses proposals before it
//      asks the chart.
import type { BrokerId, LogIndex, Term } from '../../core/base/ids.ts';
import type { Configuration } from './membership.ts';
import type { RaftMessage } from './messages.ts';

export interface HardState {
  readonly term: Term;
  readonly votedFor: BrokerId | null;
}

export type ReadId = number;

export type RaftEffect =
  /** Write the term and the vote to disk. */
  | { readonly type: 'persist'; readonly params: { readonly hard: HardState } }
  /** Remove all entries after `after`. Always comes before an `append` of the same step. */
  | { readonly type: 'truncate'; readonly params: { readonly after: LogIndex } }
  /**
   * Remove all entries up to `through`, whose term is `term`: a durable snapshot covers them. If the log does not hold that exact
   * entry, remove the whole log and continue after `through`. Always comes before an `append` of the same step.
   */
  | { readonly type: 'compact'; readonly params: { readonly through: LogIndex; readonly term: Term } }
  /**
   * The log now starts after `base`. Load the newest snapshot, which reaches `base` or further, and report `applied` with `base`.
   * Entries after `base` that the snapshot already covers are not applied again.
   */
  | { readonly type: 'restore'; readonly params: { readonly base: LogIndex } }
  /** Send the newest snapshot to a follower, and report the result with `snapshot.sent`. */
  | { readonly type: 'sendSnapshot'; readonly params: { readonly to: BrokerId; readonly term: Term } }
  /** Record on disk that this member's storage can be trusted again (repair.ts), in the same write as `persist`. */
  | { readonly type: 'markIntact'; readonly params: Readonly<Record<string, never>> }
  /** Record on disk that this member has lost entries that it acknowledged (repair.ts). */
  | { readonly type: 'markUncertain'; readonly params: Readonly<Record<string, never>> }
  /** Append entries `first` to `last`. The event of this step carries them, except for a no-op (empty) and a `configuration`. */
  | {
      readonly type: 'append';
      readonly params: {
        readonly first: LogIndex;
        readonly last: LogIndex;
        readonly term: Term;
        readonly source: 'noop' | 'proposal' | 'message' | 'configuration';
        readonly configuration?: Configuration;
      };
    }
  /** For an `append` message the actor adds entries prevIndex + 1 to lastIndex from its log. */
  | {
      readonly type: 'send';
      readonly params: { readonly message: RaftMessage; readonly when: 'now' | 'synced' };
    }
  | { readonly type: 'apply'; readonly params: { readonly through: LogIndex } }
  /** Answer these reads once `index` is applied. */
  | { readonly type: 'answerReads'; readonly params: { readonly reads: readonly ReadId[]; readonly index: LogIndex } }
  /** Fail these reads: there is no leader, or it lost leadership before its heartbeat round was answered. */
  | { readonly type: 'refuseReads'; readonly params: { readonly reads: readonly ReadId[] } }
  /** The proposal was not appended, and will not be. `ticket` is the number that the actor gave it in `propose`. */
  | {
      readonly type: 'refuseProposal';
      readonly params: {
        readonly ticket: number;
        readonly reason: 'notLeader' | 'uncommittedLimit' | 'transferring';
      };
    }
  /** The membership change with this ticket was not appended, and will not be. */
  | {
      readonly type: 'refuseChange';
      readonly params: {
        readonly ticket: number;
        readonly reason: 'notLeader' | 'busy' | 'moved' | 'invalid';
        readonly detail: string;
      };
    }
  /** The transfer of leadership to `to` failed. */
  | { readonly type: 'endTransfer'; readonly params: { readonly to: BrokerId; readonly reason: TransferFailure } };

export type TransferFailure = 'notLeader' | 'notServing' | 'notVoter' | 'replaced' | 'timedOut' | 'cancelled';

/** Constructors for the most frequent effects. */
export const send = (message: RaftMessage, when: 'now' | 'synced' = 'now'): RaftEffect => ({
  type: 'send',
  params: { message, when },
});

export const persist = ({ term, votedFor }: HardState): RaftEffect => ({
  type: 'persist',
  params: { hard: { term, votedFor } },
});

export const apply = (through: LogIndex): RaftEffect => ({ type: 'apply', params: { through } });
