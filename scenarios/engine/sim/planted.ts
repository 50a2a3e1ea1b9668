// Bugs planted on purpose, to prove that the simulator finds them and that each rule is needed. They are well-known mistakes in Raft
// implementations. They are added around the real code, never in it.
// To add one, change a port of a member (planted/planted.ts lists them) or a decision of its chart (planted/chart.ts), and name the bug
// here. `node --import tsx scenarios/engine/sim/main.ts 1..300 --outcomes --bug NAME` finds a seed for test/sim/scenarios/planted.test.ts.
import { parseBrokerId } from '../../../src/core/base/ids.ts';
import type { SimOptions } from './options.ts';
import * as commits from './planted/commits.ts';
import type { Planted } from './planted/planted.ts';
import * as reads from './planted/reads.ts';
import * as repairs from './planted/repairs.ts';
import * as storage from './planted/storage.ts';
import { memberName } from './schedule.ts';

export type { Planted } from './planted/planted.ts';

/** Members grant votes as if every candidate had the longest log. */
const everyLogIsGood: Planted = {
  incoming: (envelope) => {
    const { message } = envelope;
    if (message.type !== 'vote' && message.type !== 'preVote') return envelope;
    return { ...envelope, message: { ...message, lastTerm: message.term, lastIndex: Number.MAX_SAFE_INTEGER } };
  },
};

const wallClock: Planted = {
  clock: (clock) => ({
    now: () => clock.now(),
    monotonic: () => clock.now(),
    after: (delay, fire) => clock.after(delay, fire),
    defer: (run) => clock.defer(run),
  }),
};

export const plantedBugs = {
  /** Acknowledges entries before they are synced. */
  replyBeforeSync: () => storage.beforeSync,
  /** Saves the term, but not the vote. */
  voteNotPersisted: () => storage.withoutVote,
  /** Commits entries of older terms by counting replicas. */
  commitByCountOfOlderTerm: ({ members }) => ({ outgoing: commits.countedReplicas(members) }),
  /** During a membership change, commits with a majority of the new voters alone. */
  commitWithoutOldHalf: commits.withoutOldHalf,
  /** Counts learners as voters. */
  learnerCounted: commits.withLearners,
  /** Votes for candidates with an outdated log. */
  voteForStaleLog: () => everyLogIsGood,
  /** Truncates the log after the entries of a late message, although nothing conflicts. The truncated entries may have been acknowledged. */
  cutsMatchingSuffix: commits.cutsBehindMessage,
  /** Accepts an entry whose write was interrupted. */
  tornEntryTaken: storage.tornTaken,
  /** Writes the founding members into snapshots instead of the current ones. */
  snapshotLosesMembership: ({ members }) =>
    storage.withoutMembership(Array.from({ length: members }, (_, member) => parseBrokerId(memberName(member)))),
  /** Renames a snapshot before it is synced. */
  snapshotRenamedUnsynced: () => storage.renamedUnsynced,
  /** Measures timeouts with the wall clock. */
  wallClockMeasures: () => wallClock,
  /** Votes and acknowledges as usual after its disk was lost. */
  voteFromAmnesia: () => storage.trusted,
  /** Votes and acknowledges as usual on an old copy of its disk. */
  voteFromOldCopy: () => ({ ignoresMarks: true }),
  /** Vouches for a member that has lost its disk before a quorum without it has committed an entry. */
  vouchTooEarly: repairs.vouchesBeforeCommit,
  /** A leader answers reads without asking a quorum. */
  readWithoutQuorum: () => reads.withoutQuorum,
  /** A new leader answers reads before it has committed an entry of its term. */
  readBeforeNoop: reads.beforeNoop,
  /** During a membership change, answers reads with a majority of the new voters alone. */
  readWithoutOldHalf: reads.withoutOldHalf,
  /** Answers a read after a round of heartbeats that began before the read. */
  readByEarlierRound: reads.byEarlierRound,
  /** Reports a proposal that timed out as not applied. */
  timeoutTakenForFailure: () => reads.timeoutIsFailure,
  /** Makes some proposals twice, like a hidden retry, so that they may be applied twice. */
  proposedTwice: () => reads.twice,
} as const satisfies Record<string, (options: SimOptions) => Planted>;

export type PlantedBug = keyof typeof plantedBugs;
