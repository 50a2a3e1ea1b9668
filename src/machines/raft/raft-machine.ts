// The role of a group member as a statechart (Ongaro and Ousterhout 2014). Section numbers in this folder refer to Ongaro's
// dissertation. Pre-vote together with check-quorum follows etcd/raft.
//
//                    timeout                 quorum of pre-votes            quorum of votes
//   follower ─────────────────▶ preCandidate ──────────────────▶ candidate ────────────────▶ leader ┌ settling ─ applied own no-op
//    ▲ │  ▲                        │   ▲ timeout                 ▲  │                           │   ├▶ serving
//    │ │  └── refused by a quorum ─┘   └──────────── timeout ────┼──┤                           │   └▶ transferring
//    │ └──────────────── timeoutNow from its leader ─────────────┘  │                           │
//    └─ opening ◀── newer term · quorum silent, disk hung, removed (leader) ────────────────────┘
//          │ chooses the role, by the configuration in the log and the state of the disk
//          ├▶ learner              receives all entries, has no vote
//          ├▶ removed              is no longer a member
//          └▶ storageUncertain     may have lost entries that it acknowledged (repair.ts)
//
// Both kinds of candidate become followers when a quorum refuses, or when they hear from a leader of their term. The no-op is the
// empty entry that begins a leader's term.
//
// The term rule (§3.3) is at the root of the chart. When a message of a newer term arrives, the member adopts that term, chooses
// its role again, and handles a request in the new role, all in one step. There are three exceptions. Pre-votes never change a term.
// `storageUncertain` ignores vote requests. And a leader, or a member that hears from its leader, does not adopt the term of a vote request
// (§4.2.3), unless the leader itself asked for the election (§3.10). So a member that was cut off disturbs nobody when it returns.
//
// Invariants, in addition to those of election.ts, replication.ts, reads.ts, membership.ts, transferring.ts and repair.ts
//   1. There is at most one leader per term: a member votes once per term, durably, and a leader needs the votes of a quorum.
//   2. term, commit and applied never decrease.
//   3. The chart does no I/O and has no clock or random source: these come in as events and go out as effects (effects.ts).
import { initialContext } from './context.ts';
import { raft } from './vocabulary.ts';

const newerTerm = { description: 'newer term', target: '.opening' } as const;
/** A request of a newer term: adopt the term, then handle the request in the new role. */
const joinNewerTerm = {
  ...newerTerm,
  guard: 'ofNewerTerm',
  actions: ['adoptTerm', 'handleAgain'],
} as const;
/** A reply of a newer term: adopt the term. The request that it answers is obsolete. */
const learnNewerTerm = { ...newerTerm, guard: 'ofNewerTerm', actions: 'adoptTerm' } as const;
/** Another member leads this term: follow it. */
const followLeader = {
  description: 'leader heard',
  guard: 'ofThisTerm',
  target: 'follower',
  actions: 'handleAgain',
} as const;
const append = [
  { guard: 'continuesLog', actions: 'takeEntries' },
  { guard: 'ofThisTerm', actions: 'refuseEntries' },
] as const;
const takeHeartbeat = { guard: 'ofThisTerm', actions: 'takeHeartbeat' } as const;
/** The messages that every member but the leader accepts from the leader. A new configuration can change this member's role. */
const takesEntries = {
  append: [
    { description: 'new members', guard: 'bringsMembership', target: 'opening', actions: 'takeEntries' },
    ...append,
  ],
  heartbeat: [
    {
      description: 'entries lost',
      guard: 'revealsLoss',
      target: 'opening',
      actions: ['becomeUncertain', 'handleAgain'],
    },
    takeHeartbeat,
  ],
  installSnapshot: { description: 'snapshot', guard: 'ofThisTerm', target: 'opening', actions: 'installSnapshot' },
} as const;
/** Learners and removed members vote, too: their configuration may be out of date, and the candidate counts by a newer one. */
const votes = {
  vote: { guard: 'mayVote', actions: 'grantVote' },
  'link.silent': { actions: 'noteLeaderHeard' },
  'peer.closed': { guard: 'leaderClosed', actions: 'forgetLeader' },
} as const;

export const raftMachine = raft.createMachine({
  id: 'raft',
  description: 'The role of one member in one Raft group.',
  context: ({ input }) => initialContext(input),
  initial: 'opening',
  on: {
    preVote: { actions: 'considerPreVote' },
    preVoteReply: { ...newerTerm, guard: 'refusedByNewerTerm', actions: 'adoptTerm' },
    vote: [
      // The leader asked for this election.
      { ...newerTerm, guard: 'isHandedOver', actions: ['adoptTerm', 'handleAgain'] },
      // This member hears from its leader. Do not answer, and do not adopt the newer term (§4.2.3).
      { guard: 'hearsLeader' },
      joinNewerTerm,
      { actions: 'refuseVote' },
    ],
    voteReply: learnNewerTerm,
    // Each role handles messages of its own term, so only older ones get here.
    append: [joinNewerTerm, { actions: 'refuseOldTerm' }],
    heartbeat: [joinNewerTerm, { actions: 'refuseOldTerm' }],
    installSnapshot: [joinNewerTerm, { actions: 'refuseOldTerm' }],
    appendReply: learnNewerTerm,
    heartbeatReply: learnNewerTerm,
    timeoutNow: joinNewerTerm,
    readIndex: [joinNewerTerm, { actions: 'refuseReadIndex' }],
    readIndexReply: [joinNewerTerm, { actions: 'takeReadAnswer' }],
    vouch: [joinNewerTerm, { actions: 'confirmIntact' }],
    vouchReply: learnNewerTerm,
    distrusted: { description: 'old copy', target: '.opening', actions: 'distrustStorage' },
    'log.synced': { actions: 'noteDurable' },
    applied: { actions: 'noteApplied' },
    compact: { actions: 'compactLog' },
    measured: { actions: 'noteConditions' },
    propose: { actions: 'refuseNotLeader' },
    changeMembership: { actions: 'refuseChangeNotLeader' },
    transfer: { actions: 'refuseTransfer' },
    read: [{ guard: 'mayAskLeader', actions: 'askLeader' }, { actions: 'refuseRead' }],
  },
  states: {
    opening: {
      description: 'Chooses the role, by the configuration in the log, and enters it at once.',
      always: [
        { description: 'storage uncertain', guard: 'isUncertain', target: 'storageUncertain' },
        { description: 'voter', guard: 'mayCampaign', target: 'follower' },
        { description: 'not a member', guard: 'isRemoved', target: 'removed' },
        { description: 'no vote', target: 'learner' },
      ],
    },
    storageUncertain: {
      description:
        'Its disk may have lost entries that it acknowledged. It stores entries, but has no vote until the leader confirms its storage.',
      on: {
        ...takesEntries,
        // Unlike the other roles, it does not choose its role again when the configuration changes.
        append,
        heartbeat: takeHeartbeat,
        preVote: {},
        vote: {},
        vouch: [{ description: 'confirmed', guard: 'isVouchedFor', target: 'opening', actions: 'becomeIntact' }],
        distrusted: {},
        trusted: { target: 'opening', actions: 'trustStorage' },
      },
    },
    learner: {
      description: 'Receives all entries, but has no vote. The leader may promote it to a voter.',
      on: { ...takesEntries, ...votes },
    },
    removed: {
      description: 'Is not a member in the newest configuration that it knows.',
      on: { ...takesEntries, ...votes },
    },
    follower: {
      description:
        'Stores the entries that the leader sends. Asks for pre-votes when the leader is silent for an election timeout.',
      after: {
        followerTimeout: [
          // Heartbeats do not restart the timer: that costs three times as much as recording when they arrived.
          { guard: 'heardWithinTimeout', target: 'follower', reenter: true, actions: 'restartTimer' },
          { description: 'leader silent', target: 'preCandidate', actions: 'beginCampaign' },
        ],
      },
      on: {
        ...takesEntries,
        timeoutNow: { description: 'leader hands over', guard: 'mayLeadNow', target: 'candidate' },
        // The configuration that removes this member from the voters is now committed.
        applied: { description: 'new members', guard: 'mayNotCampaign', target: 'opening', actions: 'noteApplied' },
        vote: { guard: 'mayVote', target: 'follower', reenter: true, actions: 'grantVote' },
        'peer.closed': { guard: 'leaderClosed', target: 'follower', reenter: true, actions: 'noteLeaderClosed' },
        'link.silent': { target: 'follower', reenter: true, actions: 'noteSilence' },
      },
    },
    preCandidate: {
      description: 'Asks the voters whether they would elect it, before it starts a new term.',
      entry: 'askForPreVotes',
      always: { description: 'most agree', guard: 'isElected', target: 'candidate' },
      after: { electionTimeout: { target: 'preCandidate', reenter: true } },
      on: {
        preVoteReply: [
          { description: 'most refuse', guard: 'losesPreVote', target: 'follower' },
          { guard: 'answersPreVote', actions: 'noteVote' },
        ],
        preVote: [{ guard: 'winsTie', actions: 'refusePreVote' }, { actions: ['giveWay', 'considerPreVote'] }],
        vote: { description: 'votes for another', guard: 'mayVote', target: 'follower', actions: 'grantVote' },
        append: followLeader,
        heartbeat: followLeader,
        installSnapshot: followLeader,
      },
    },
    candidate: {
      description: 'Has started a new term and voted for itself, and asks the others for their votes.',
      entry: 'askForVotes',
      always: { description: 'most votes', guard: 'isElected', target: 'leader' },
      after: { electionTimeout: { description: 'no result in time', target: 'preCandidate' } },
      on: {
        voteReply: [
          { description: 'most refuse', guard: 'losesVote', target: 'follower' },
          { guard: 'ofThisTerm', actions: 'noteVote' },
        ],
        append: followLeader,
        heartbeat: followLeader,
        installSnapshot: followLeader,
      },
    },
    leader: {
      description: 'Appends proposals, replicates them, and commits what a quorum has on disk.',
      entry: 'beginTerm',
      exit: 'endLeadership',
      initial: 'settling',
      on: {
        preVote: { actions: 'refusePreVote' },
        // In any term: a leader that a quorum no longer hears steps down by itself, and until then no new leader is needed.
        vote: [
          { description: 'handed over', guard: 'isHandedOver', target: 'opening', actions: 'handleAgain' },
          { actions: 'refuseVote' },
        ],
        append: { guard: 'ofThisTerm', actions: 'assertSingleLeader' },
        heartbeat: { guard: 'ofThisTerm', actions: 'assertSingleLeader' },
        installSnapshot: { guard: 'ofThisTerm', actions: 'assertSingleLeader' },
        propose: [{ guard: 'fitsUncommitted', actions: 'appendProposal' }, { actions: 'refuseOverLimit' }],
        'log.synced': { actions: 'countOwnSync' },
        appendReply: { guard: 'ofThisTerm', actions: 'takeAppendReply' },
        heartbeatReply: { guard: 'ofThisTerm', actions: 'takeHeartbeatReply' },
        'append.sent': { actions: 'noteMessageSize' },
        'snapshot.sent': { actions: 'noteSnapshotSent' },
        'peer.opened': { actions: 'noteReconnected' },
        vouchReply: { guard: 'ofThisTerm', actions: 'endRepair' },
        changeMembership: { actions: 'changeMembership' },
        read: { actions: 'askRound' },
        readIndex: { guard: 'ofThisTerm', actions: 'askRound' },
        'membership.left': { description: 'left the group', target: 'opening', actions: 'stepDown' },
        beat: [
          { description: 'quorum silent', guard: 'quorumIsSilent', target: 'opening', actions: 'stepDown' },
          { description: 'disk hangs', guard: 'diskHangs', target: 'opening', actions: 'stepDown' },
          { actions: 'beat' },
        ],
      },
      states: {
        settling: {
          description:
            'Has not applied its own no-op yet, so its state may lack entries that earlier leaders committed.',
          on: {
            applied: { description: 'caught up', guard: 'ownNoopApplied', target: 'serving', actions: 'noteApplied' },
            transfer: { actions: 'refuseTransferNotServing' },
          },
        },
        serving: {
          description: 'Its state includes everything that was ever acknowledged.',
          on: {
            transfer: [
              {
                description: 'asked to hand over',
                guard: 'mayTakeOver',
                target: 'transferring',
                actions: 'beginTransfer',
              },
            ],
          },
        },
        transferring: {
          description: 'Refuses proposals while another member catches up to take over.',
          after: { transferTimeout: { description: 'took too long', target: 'serving', actions: 'giveUpTransfer' } },
          on: {
            propose: { actions: 'refuseWhileTransferring' },
            transfer: [
              { guard: 'isSameTransfer' },
              { description: 'called off', guard: 'isToSelf', target: 'serving', actions: 'cancelTransfer' },
              { guard: 'mayTakeOver', target: 'transferring', reenter: true, actions: 'beginTransfer' },
            ],
          },
        },
      },
    },
  },
});
