// The effects, guards and actions of the role chart (raft-machine.ts) by name, and the decision function behind each.
import { setup } from 'xstate';
import { replySlackMs } from './conditions.ts';
import type { Decision, RaftContext, RaftInput } from './context.ts';
import { copyOf } from './copies.ts';
import type { RaftEffect } from './effects.ts';
import * as repair from './repair.ts';
import * as election from './election.ts';
import type { RaftEvent } from './events.ts';
import * as following from './following.ts';
import * as leading from './leading.ts';
import { inForce, isMemberOf } from './membership.ts';
import * as reads from './reads.ts';
import { refuseChangeNotLeader } from './reconfiguring.ts';
import { hasRoomFor } from './replication.ts';
import * as snapshot from './snapshot.ts';
import * as transferring from './transferring.ts';

type Params<Type extends RaftEffect['type']> = Extract<RaftEffect, { type: Type }>['params'];
type Scope = { readonly context: RaftContext; readonly event: RaftEvent };

/** The term of a message; NaN for other events. */
const termOf = (event: RaftEvent): number => ('term' in event && 'from' in event ? event.term : Number.NaN);

const base = setup({
  types: { context: {} as RaftContext, events: {} as RaftEvent, input: {} as RaftInput },
  // Effects: the actor carries them out.
  actions: {
    persist: (_, _params: Params<'persist'>) => {},
    truncate: (_, _params: Params<'truncate'>) => {},
    compact: (_, _params: Params<'compact'>) => {},
    restore: (_, _params: Params<'restore'>) => {},
    sendSnapshot: (_, _params: Params<'sendSnapshot'>) => {},
    markIntact: (_, _params: Params<'markIntact'>) => {},
    markUncertain: (_, _params: Params<'markUncertain'>) => {},
    append: (_, _params: Params<'append'>) => {},
    send: (_, _params: Params<'send'>) => {},
    apply: (_, _params: Params<'apply'>) => {},
    answerReads: (_, _params: Params<'answerReads'>) => {},
    refuseReads: (_, _params: Params<'refuseReads'>) => {},
    refuseProposal: (_, _params: Params<'refuseProposal'>) => {},
    refuseChange: (_, _params: Params<'refuseChange'>) => {},
    endTransfer: (_, _params: Params<'endTransfer'>) => {},
  },
  guards: {
    ofThisTerm: ({ context, event }: Scope) => termOf(event) === context.term,
    ofNewerTerm: ({ context, event }: Scope) => termOf(event) > context.term,
    continuesLog: ({ context, event }: Scope) =>
      event.type === 'append' && event.term === context.term && following.holdsPrevious(context, event),
    bringsMembership: ({ context, event }: Scope) =>
      event.type === 'append' &&
      event.term === context.term &&
      following.changesMembership(context, event) &&
      following.holdsPrevious(context, event),
    // This member may have lost entries or votes that it acknowledged (repair.ts).
    isUncertain: ({ context }: Scope) => !context.intact,
    revealsLoss: ({ context, event }: Scope) => event.type === 'heartbeat' && repair.revealsLoss(context, event),
    mayLeadNow: ({ context, event }: Scope) => termOf(event) === context.term && !context.conditions.isFull,
    mayCampaign: ({ context }: Scope) => election.mayCampaign(context),
    mayNotCampaign: ({ context }: Scope) => !election.mayCampaign(context),
    isRemoved: ({ context }: Scope) => isRemoved(context),
    isVouchedFor: ({ context, event }: Scope) => event.type === 'vouch' && repair.isVouchedFor(context, event),
    hearsLeader: ({ context, event }: Scope) => election.hearsLeader(context, event),
    heardWithinTimeout: ({ context, event }: Scope) => election.heardWithinTimeout(context, event),
    mayVote: ({ context, event }: Scope) => election.mayVote(context, event),
    refusedByNewerTerm: ({ context, event }: Scope) =>
      event.type === 'preVoteReply' && !event.granted && event.term > context.term,
    answersPreVote: ({ context, event }: Scope) => election.answersPreVote(context, event),
    losesPreVote: ({ context, event }: Scope) =>
      election.answersPreVote(context, event) && election.tallyWith(context, event) === 'lost',
    losesVote: ({ context, event }: Scope) =>
      termOf(event) === context.term && election.tallyWith(context, event) === 'lost',
    winsTie: ({ context, event }: Scope) => election.winsTie(context, event),
    isElected: ({ context }: Scope) => election.isElected(context),
    isHandedOver: ({ context, event }: Scope) =>
      event.type === 'vote' && event.transfer === true && event.term > context.term,
    leaderClosed: ({ context, event }: Scope) =>
      event.type === 'peer.closed' && event.peer === context.leader && context.options.closedConnectionHint,
    fitsUncommitted: ({ context, event }: Scope) => event.type === 'propose' && hasRoomFor(context, event.bytes),
    quorumIsSilent: ({ context, event }: Scope) => reads.quorumIsSilent(context, event),
    diskHangs: ({ context, event }: Scope) => reads.diskHangs(context, event),
    mayAskLeader: ({ context }: Scope) => reads.mayAskLeader(context),
    mayTakeOver: ({ context, event }: Scope) => transferring.mayTakeOver(context, event),
    isSameTransfer: ({ context, event }: Scope) => transferring.isSameTransfer(context, event),
    isToSelf: ({ context, event }: Scope) => event.type === 'transfer' && event.to === context.self,
    ownNoopApplied: ({ context, event }: Scope) =>
      event.type === 'applied' && event.index >= (context.leadership?.termStart ?? Number.POSITIVE_INFINITY),
  },
  delays: {
    electionTimeout: ({ context }: Scope) => context.timer.delay,
    followerTimeout: ({ context }: Scope) => election.followerDelay(context),
    transferTimeout: ({ context }: Scope) => context.options.electionMaxMs + replySlackMs(context.conditions),
  },
});

/** Turns a decision into a chart action: its changes update the context, its effects go to the actor. */
export function decide(decision: Decision) {
  return base.enqueueActions(({ context, event, enqueue }) => {
    const { changes, effects, raise } = decision(context, event);
    if (changes !== undefined) enqueue.assign(changes);
    if (effects !== undefined) for (const effect of effects) enqueue(effect);
    if (raise !== undefined) enqueue.raise(raise);
  });
}

/** The decision behind each action of the chart. */
const byAction = {
  adoptTerm: election.adoptTerm,
  restartTimer: election.restartTimer,
  noteConditions: election.noteConditions,
  noteSilence: election.noteSilence,
  noteLeaderHeard: election.noteLeaderHeard,
  forgetLeader: election.forgetLeader,
  beginCampaign: election.beginCampaign,
  giveWay: election.giveWay,
  askForPreVotes: election.askForPreVotes,
  askForVotes: election.askForVotes,
  noteVote: election.noteVote,
  considerPreVote: election.considerPreVote,
  refusePreVote: election.refusePreVote,
  grantVote: election.grantVote,
  refuseVote: election.refuseVote,
  noteLeaderClosed: election.noteLeaderClosed,
  takeEntries: following.takeEntries,
  refuseEntries: following.refuseEntries,
  takeHeartbeat: following.takeHeartbeat,
  installSnapshot: snapshot.installSnapshot,
  compactLog: snapshot.compactLog,
  noteSnapshotSent: leading.noteSnapshotSent,
  refuseOldTerm: following.refuseOldTerm,
  noteDurable: following.noteDurable,
  noteApplied: following.noteApplied,
  refuseNotLeader: following.refuseNotLeader,
  refuseRead: reads.refuseRead,
  askLeader: reads.askLeader,
  refuseReadIndex: reads.refuseReadIndex,
  takeReadAnswer: reads.takeReadAnswer,
  refuseChangeNotLeader: refuseChangeNotLeader,
  becomeIntact: repair.becomeIntact,
  becomeUncertain: repair.becomeUncertain,
  distrustStorage: repair.distrustStorage,
  trustStorage: repair.trustStorage,
  confirmIntact: repair.confirmIntact,
  beginTransfer: transferring.beginTransfer,
  cancelTransfer: transferring.cancelTransfer,
  giveUpTransfer: transferring.giveUpTransfer,
  refuseTransfer: transferring.refuseTransfer,
  refuseTransferNotServing: transferring.refuseTransferNotServing,
  refuseWhileTransferring: transferring.refuseWhileTransferring,
  beginTerm: leading.beginTerm,
  endLeadership: leading.endLeadership,
  stepDown: leading.stepDown,
  assertSingleLeader: leading.assertSingleLeader,
  appendProposal: leading.appendProposal,
  refuseOverLimit: leading.refuseOverLimit,
  changeMembership: leading.changeMembership,
  endRepair: leading.endRepair,
  countOwnSync: leading.countOwnSync,
  takeAppendReply: leading.takeAppendReply,
  takeHeartbeatReply: leading.takeHeartbeatReply,
  noteMessageSize: leading.noteMessageSize,
  noteReconnected: leading.noteReconnected,
  beat: leading.beat,
  askRound: leading.askRound,
} satisfies Record<string, Decision>;

/** Passed to runMachine(), which uses it to speed up frequent steps (streams/charts/quiet-step.ts). */
export const raftDecisions = { byAction, copyOf };

const entries = Object.entries(byAction).map(([name, decision]) => [name, decide(decision)] as const);

export const raft = base.extend({
  actions: {
    ...(Object.fromEntries(entries) as Record<keyof typeof byAction, ReturnType<typeof decide>>),
    handleAgain: base.raise(({ event }) => event),
  },
});

/** True if a configuration is known and this member is not in it. */
function isRemoved({ self, configurations }: RaftContext): boolean {
  const { configuration } = inForce(configurations);
  return configuration.voters.length > 0 && !isMemberOf(configuration, self);
}
