// A leader changes the members of its group (§4.3 of Ongaro's dissertation): it appends a configuration, which is in force at once.
//
// Invariants (in addition to those of membership.ts)
//   1. Once a joint configuration is committed, the leader at that time appends the one that ends it, no matter who started the change.
//   2. A learner is promoted to a voter only when it holds everything that is committed, so it does not slow down the quorum.
//   3. A leader that is no longer a voter steps down once that configuration is committed. Before that, it tells a successor to
//      start an election, if a voter holds the whole log.
//   4. A change starts only if the voters with intact storage are a majority, both before and after it. Otherwise nobody could vouch
//      for the others (repair.ts), and a joint configuration cannot be undone.
import { present } from '../../core/base/assert.ts';
import type { BrokerId, LogIndex, Millis } from '../../core/base/ids.ts';
import type { Decision, Leadership, Outcome, RaftContext } from './context.ts';
import { type RaftEffect, send } from './effects.ts';
import { extend, runsBetween, termAt } from './log-view.ts';
import {
  afterJoint,
  changeTo,
  type Configuration,
  inForce,
  isJoint,
  isVoterIn,
  membersOf,
  peersIn,
  promoted,
  withEntries,
} from './membership.ts';
import { newProgress } from './progress.ts';

export interface Reconfigured {
  readonly context: RaftContext;
  readonly leadership: Leadership;
}

/** True if the leader may append a configuration now (membership.ts, invariant 2). */
function mayAppendConfiguration({ configurations, commit, log, term }: RaftContext): boolean {
  return termAt(log, commit) === term && commit >= inForce(configurations).index;
}

export function appendConfiguration(
  context: RaftContext,
  leadership: Leadership,
  configuration: Configuration,
  at: Millis,
  effects: RaftEffect[],
): Reconfigured {
  const { self, term, commit } = context;
  const log = extend(context.log, term, 1);
  const last = log.lastIndex;
  effects.push({ type: 'append', params: { first: last, last, term, source: 'configuration', configuration } });
  const configurations = withEntries(context.configurations, [{ index: last, configuration }], last - 1);
  const peers = peersIn(configurations, self, commit);
  const progressEntries = peers.map((peer) => [peer, leadership.progress[peer] ?? newProgress(last, at)] as const);
  return {
    context: { ...context, log, configurations, peers },
    leadership: { ...leadership, progress: Object.fromEntries(progressEntries) },
  };
}

/** The next configuration that follows automatically: the end of a joint one, or the promotion of a learner. Null if none is due. */
export function dueConfiguration(context: RaftContext, leadership: Leadership): Configuration | null {
  const { configuration } = inForce(context.configurations);
  if (!isJoint(configuration) && configuration.joining.length === 0) return null;
  if (!mayAppendConfiguration(context)) return null;
  if (isJoint(configuration)) return afterJoint(configuration);
  const ready = configuration.joining.find((id) => hasCaughtUp(leadership, id, context.commit));
  return ready === undefined ? null : promoted(configuration, ready);
}

function hasCaughtUp({ progress }: Leadership, id: BrokerId, commit: LogIndex): boolean {
  const follower = progress[id];
  return (
    follower !== undefined && follower.state === 'replicate' && follower.repair === null && follower.match >= commit
  );
}

/**
 * Sends the configuration entry again, now with the commit index, so that the removed member stops starting elections. If this
 * message is lost, the member asks for pre-votes, and the others refuse because they hear from a leader.
 */
function finalAppend({ self, term, log, commit }: RaftContext, to: BrokerId, index: LogIndex): RaftEffect {
  const prevTerm = present(termAt(log, index - 1), 'an entry that was just committed is in the log');
  const runs = runsBetween(log, index, index);
  return send({
    type: 'append',
    from: self,
    to,
    term,
    prevIndex: index - 1,
    prevTerm,
    lastIndex: index,
    runs,
    commit,
    bytes: 0,
  });
}

/** After a commit: if the configuration in force is committed, tells the members that it removed, and stops replicating to them. */
export function dropRemovedMembers(context: RaftContext, leadership: Leadership, effects: RaftEffect[]): Reconfigured {
  const { index, configuration } = inForce(context.configurations);
  if (context.commit < index) return { context, leadership };
  const members = membersOf(configuration);
  const peers = context.peers.filter((peer) => members.includes(peer));
  if (peers.length === context.peers.length) return { context, leadership };
  for (const peer of context.peers) if (!members.includes(peer)) effects.push(finalAppend(context, peer, index));
  const progress = Object.fromEntries(
    Object.entries(leadership.progress).filter(([peer]) => peers.includes(peer as BrokerId)),
  );
  return { context: { ...context, peers }, leadership: { ...leadership, progress } };
}

/** True if the committed configuration has removed this leader from the voters. */
export function isRemovedFromVoters({ self, configurations, commit }: RaftContext): boolean {
  const { index, configuration } = inForce(configurations);
  return commit >= index && !isVoterIn(configuration, self);
}

/** Tells a voter that holds the whole log to start an election at once, so that nobody has to wait for a timeout. */
export function sendTimeoutNow(
  { self, term, configurations, log }: RaftContext,
  { progress }: Leadership,
): RaftEffect[] {
  const { voters } = inForce(configurations).configuration;
  const successor = voters.find(
    (voter) => progress[voter]?.match === log.lastIndex && progress[voter]?.repair === null,
  );
  return successor === undefined ? [] : [send({ type: 'timeoutNow', from: self, to: successor, term })];
}

/** The reason why the change cannot start now; null if it can. */
export function obstacleToChange(
  context: RaftContext,
  leadership: Leadership,
  event: { readonly seen: LogIndex; readonly target: Parameters<typeof changeTo>[1] },
): { readonly reason: 'busy' | 'moved' | 'invalid'; readonly detail: string } | null {
  const { index, configuration } = inForce(context.configurations);
  if (event.seen !== index)
    return {
      reason: 'moved',
      detail: `the members have changed: the current configuration is entry ${index}, not ${event.seen}`,
    };
  if (!mayAppendConfiguration(context) || isJoint(configuration))
    return { reason: 'busy', detail: 'another membership change is in progress' };
  if (leadership.transfer !== null) return { reason: 'busy', detail: 'leadership is being handed over' };
  const changed = changeTo(configuration, event.target);
  if (typeof changed === 'string') return { reason: 'invalid', detail: changed };
  if (![configuration.voters, changed.voters].every((voters) => canVouch(leadership, voters)))
    return { reason: 'busy', detail: 'too many voters have lost data that is not repaired yet' };
  return null;
}

/** True if a majority of `voters` has intact storage (invariant 4). */
function canVouch({ progress }: Leadership, voters: readonly BrokerId[]): boolean {
  const trusted = voters.filter((id) => (progress[id]?.repair ?? null) === null);
  return trusted.length * 2 > voters.length;
}

export const refuseChangeNotLeader: Decision = (_context, event) =>
  event.type === 'changeMembership' ? refused(event.ticket, 'notLeader', '') : {};

export function refused(ticket: number, reason: 'notLeader' | 'busy' | 'moved' | 'invalid', detail: string): Outcome {
  return { effects: [{ type: 'refuseChange', params: { ticket, reason, detail } }] };
}
