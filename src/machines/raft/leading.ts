// The decisions of a leader. Most of them record an event, and then `advance` does the rest, always in the same order: commit, replicate,
// send the commit index, answer reads. The rules are in replication.ts and reads.ts.
//
// Invariants
//   1. A leader starts its term with an empty entry (§6.4 and §3.6.2 of Ongaro's dissertation). Committing that one commits all entries
//      before it, without waiting for a client.
//   2. The bytes that are appended but not committed are limited: a leader that is cut off from its quorum refuses proposals.
//   3. When leadership ends, pending reads fail, and the progress of the followers is forgotten.
import { assert, present } from '../../core/base/assert.ts';
import type { BrokerId, Millis } from '../../core/base/ids.ts';
import { backlogMs, replySlackMs } from './conditions.ts';
import { leadsWithoutDisk } from './election.ts';
import { drawTimeout } from './election-timer.ts';
import type { Decision, Leadership, Outcome, RaftContext } from './context.ts';
import { copyOf, leadershipCopy, withCommit, withLog, withPeer, withProgress } from './copies.ts';
import { apply, type RaftEffect } from './effects.ts';
import { durableAfter } from './following.ts';
import { newRepair, isLate, isStale, needsRepair, vouchFor } from './repair.ts';
import { extend } from './log-view.ts';
import { changeTo, inForce, peersIn } from './membership.ts';
import type { AppendReply, HeartbeatReply } from './messages.ts';
import {
  heard,
  matched,
  newProgress,
  probeFrom,
  type Progress,
  answeredRound,
  reconnected,
  withMessageSize,
} from './progress.ts';
import { answeredAt, answerReads, beginRound, refuseAll } from './reads.ts';
import {
  appendConfiguration,
  dueConfiguration,
  isRemovedFromVoters,
  obstacleToChange,
  refused,
  sendTimeoutNow,
  dropRemovedMembers,
} from './reconfiguring.ts';
import { afterSnapshotTransfer } from './snapshot.ts';
import { afterLoss, afterRefusal, committable, replicate, withoutCommitted } from './replication.ts';
import { handOver } from './transferring.ts';

const leadershipOf = ({ leadership }: RaftContext): Leadership =>
  present(leadership, 'a leader must have leadership state');

/** A message that has no reply after this time is sent again. */
const lostAfterMs = ({ options, conditions }: RaftContext): Millis =>
  options.electionMinMs + replySlackMs(conditions) + backlogMs(conditions);

/**
 * Commits what a quorum holds, appends the next configuration if one is due, sends entries, answers reads, and hands over leadership.
 */
function advance(before: RaftContext, leadership: Leadership, at: Millis): Outcome {
  const effects: RaftEffect[] = [];
  const commit = committable(before, leadership.progress);
  const hasCommitted = commit > before.commit;
  let context = before;
  let kept = leadership;
  if (hasCommitted) {
    effects.push(apply(commit));
    context = withCommit(before, commit);
    kept = withoutCommitted(leadership, commit);
  }
  const due = dueConfiguration(context, kept);
  if (due !== null) ({ context, leadership: kept } = appendConfiguration(context, kept, due, at, effects));
  const copy = leadershipCopy(kept);
  copy.progress = replicate(context, kept.progress, at, effects);
  copy.reads = answerReads(context, copy, effects);
  kept = handOver(context, copy, effects);
  if (!hasCommitted) return { changes: changed(context, kept), effects };
  ({ context, leadership: kept } = dropRemovedMembers(context, kept, effects));
  if (!isRemovedFromVoters(context)) return { changes: changed(context, kept), effects };
  effects.push(...sendTimeoutNow(context, kept));
  return { changes: changed(context, kept), effects, raise: { type: 'membership.left', at } };
}

const changed = (
  { durable, commit, log, configurations, peers }: RaftContext,
  leadership: Leadership,
): Partial<RaftContext> => ({ durable, commit, log, configurations, peers, leadership });

/** Records the new progress of one follower, and then calls `advance`. */
function advanceWith(context: RaftContext, peer: string, progress: Progress, at: Millis): Outcome {
  const leadership = leadershipOf(context);
  return advance(context, withProgress(leadership, withPeer(leadership.progress, peer, progress)), at);
}

/** Appends the empty entry that starts the term. */
export const beginTerm: Decision = (context, { at }) => {
  const { self, term, configurations, commit } = context;
  const peers = peersIn(configurations, self, commit);
  const first = context.log.lastIndex + 1;
  const log = extend(context.log, term, 1);
  const effects: RaftEffect[] = [{ type: 'append', params: { first, last: first, term, source: 'noop' } }];
  const unknown = Object.fromEntries(peers.map((peer) => [peer, newProgress(first, at)]));
  const progress = replicate({ ...context, log, peers }, unknown, at, effects);
  const leadership: Leadership = {
    progress,
    termStart: first,
    round: 0,
    reads: [],
    transfer: null,
    uncommitted: [],
    uncommittedBytes: 0,
  };
  if (!leadsWithoutDisk(context)) return { changes: { leader: self, log, peers, leadership }, effects };
  const { durable, applied } = context;
  return {
    changes: { leader: self, log, peers, commit: durable, leadership: { ...leadership, termStart: durable } },
    effects: durable > commit ? [...effects, apply(durable)] : effects,
    raise: { type: 'applied', index: applied, at },
  };
};

/** Leadership is over: pending reads can no longer be confirmed here. */
export const endLeadership: Decision = (context) => {
  return { changes: { leadership: null }, effects: refuseAll(context, leadershipOf(context).reads) };
};

/** The leader gives up: it no longer knows a leader for this term. */
export const stepDown: Decision = (context) => ({ changes: { leader: null, ...drawTimeout(context) } });

/** Raft is safe only if a term has one leader, so this ends the process. */
export const assertSingleLeader: Decision = ({ self, term }, event) => {
  assert(false, `term ${term} has two leaders: ${self}, and the sender of this ${event.type}`);
};

export const appendProposal: Decision = (context, event) => {
  if (event.type !== 'propose') return {};
  const { count, bytes, at } = event;
  assert(count > 0, 'a proposal has at least one entry');
  const { term } = context;
  const leadership = leadershipOf(context);
  const log = extend(context.log, term, count);
  const last = log.lastIndex;
  const effects: RaftEffect[] = [
    { type: 'append', params: { first: context.log.lastIndex + 1, last, term, source: 'proposal' } },
  ];
  const after = leadershipCopy(leadership);
  after.progress = replicate(withLog(context, log), leadership.progress, at, effects);
  after.uncommitted = [...leadership.uncommitted, { last, bytes }];
  after.uncommittedBytes += bytes;
  return { changes: { log, leadership: after }, effects };
};

export const refuseOverLimit: Decision = (_context, event) =>
  event.type === 'propose'
    ? { effects: [{ type: 'refuseProposal', params: { ticket: event.ticket, reason: 'uncommittedLimit' } }] }
    : {};

export const changeMembership: Decision = (context, event) => {
  if (event.type !== 'changeMembership') return {};
  const leadership = leadershipOf(context);
  const obstacle = obstacleToChange(context, leadership, event);
  if (obstacle !== null) return refused(event.ticket, obstacle.reason, obstacle.detail);
  const configuration = changeTo(inForce(context.configurations).configuration, event.target);
  assert(typeof configuration === 'object', 'obstacleToChange() has checked this change');
  const effects: RaftEffect[] = [];
  const after = appendConfiguration(context, leadership, configuration, event.at, effects);
  const progress = replicate(after.context, after.leadership.progress, event.at, effects);
  return { changes: changed(after.context, { ...after.leadership, progress }), effects };
};

export const countOwnSync: Decision = (context, event) => {
  const durable = durableAfter(context, event);
  if (durable === context.durable) return {};
  const after = copyOf(context);
  after.durable = durable;
  return advance(after, leadershipOf(context), event.at);
};

/** A member reports for the first time that its storage is uncertain: append the empty entry that ends its repair (repair.ts). */
function beginRepair(context: RaftContext, { from, uncertain = 0 }: AppendReply | HeartbeatReply, at: Millis): Outcome {
  const leadership = leadershipOf(context);
  const first = context.log.lastIndex + 1;
  const log = extend(context.log, context.term, 1);
  const noop: RaftEffect = { type: 'append', params: { first, last: first, term: context.term, source: 'noop' } };
  const effects: RaftEffect[] = [noop];
  const repairing = { ...leadership.progress, [from]: newRepair(uncertain, first, at) };
  const progress = replicate({ ...context, log }, repairing, at, effects);
  return { changes: { log, leadership: { ...leadership, progress } }, effects };
}

/** Continues after a follower's reply, and vouches for the follower if its repair can end. */
function advanceAndVouch(context: RaftContext, peer: BrokerId, progress: Progress, at: Millis): Outcome {
  const outcome = advanceWith(context, peer, progress, at);
  const vouches = vouchFor(context, peer, progress, outcome.changes?.commit ?? context.commit);
  return vouches.length === 0 ? outcome : { ...outcome, effects: [...(outcome.effects ?? []), ...vouches] };
}

/**
 * A stale reply (`isStale`) does not count, but it shows which entries the member lacks. The leader sends those, so that the member
 * reaches the entry that ends the repair. If the reply is old, the reply to the next message corrects the position.
 */
function repositioned(context: RaftContext, progress: Progress, event: AppendReply): Progress {
  if (event.rejected) return afterRefusal(context, progress, event);
  // The member holds everything before the start of the log, with or without a snapshot.
  if (progress.state === 'snapshot')
    return event.index + 1 >= progress.next ? probeFrom(progress, event.index + 1) : progress;
  return event.index >= progress.next ? { ...progress, next: event.index + 1, probing: false } : progress;
}

export const takeAppendReply: Decision = (context, event) => {
  if (event.type !== 'appendReply') return {};
  const { from, rejected, index, at } = event;
  const before = leadershipOf(context).progress[from];
  if (before === undefined) return {};
  if (needsRepair(before, event)) return beginRepair(context, event, at);
  const current = isLate(before, event) ? { ...before, repair: null } : before;
  if (isStale(current, event))
    return advanceAndVouch(context, from, heard(repositioned(context, current, event), at), at);
  assert(
    rejected || index <= context.log.lastIndex,
    () => `${from} holds entry ${index} of this term, which ends at ${context.log.lastIndex}`,
  );
  const progress = rejected ? heard(afterRefusal(context, current, event), at) : matched(current, index, at);
  return advanceAndVouch(context, from, progress, at);
};

export const takeHeartbeatReply: Decision = (context, event) => {
  if (event.type !== 'heartbeatReply') return {};
  const { from, round, at } = event;
  const current = leadershipOf(context).progress[from];
  if (current === undefined) return {};
  if (needsRepair(current, event)) return beginRepair(context, event, at);
  let kept = afterLoss(current, at, lostAfterMs(context));
  // Committed entries are the same in all logs, so the next message fits. It has at least one entry, or none would carry the commit index.
  if (kept !== current && event.commit !== undefined)
    kept = probeFrom(kept, Math.min(event.commit + 1, context.log.lastIndex));
  // The reply does not count, but the member is alive: send lost messages again, or a snapshot if it needs one.
  if (isStale(current, event)) return advanceAndVouch(context, from, heard(kept, at), at);
  return advanceAndVouch(context, from, answeredRound(kept, at, Math.max(current.round, round)), at);
};

/** The member holds the entry that ends its repair: its replies count again. */
export const endRepair: Decision = (context, event) => {
  if (event.type !== 'vouchReply') return {};
  const current = leadershipOf(context).progress[event.from];
  if (current === undefined || current.repair?.runId !== event.runId) return {};
  return advanceWith(context, event.from, { ...current, repair: null, heardAt: event.at }, event.at);
};

/** Messages on the old connection are lost. */
export const noteReconnected: Decision = (context, event) => {
  if (event.type !== 'peer.opened') return {};
  const current = leadershipOf(context).progress[event.peer];
  return current === undefined ? {} : advanceWith(context, event.peer, reconnected(current), event.at);
};

/** A snapshot transfer to a follower has ended. */
export const noteSnapshotSent: Decision = (context, event) => {
  if (event.type !== 'snapshot.sent' || event.term !== context.term) return {};
  const installing: RaftEffect[] = [];
  const current = leadershipOf(context).progress[event.peer];
  const progress = afterSnapshotTransfer(context, event.peer, current, event, installing);
  if (progress === undefined) return {};
  const { effects = [], ...outcome } = advanceWith(context, event.peer, progress, event.at);
  return { ...outcome, effects: [...installing, ...effects] };
};

/** The actor reports the real size and end of a message. */
export const noteMessageSize: Decision = (context, event) => {
  if (event.type !== 'append.sent' || event.term !== context.term) return {};
  const current = leadershipOf(context).progress[event.peer];
  return current === undefined
    ? {}
    : advanceWith(context, event.peer, withMessageSize(current, event.lastIndex, event.bytes), event.at);
};

/**
 * The heartbeat tick of the broker. It starts a round of heartbeats, and the replies prove leadership. Followers whose brokers have
 * confirmed them recently need no heartbeat, unless a read waits for a round. Messages to them can still be lost, and are sent again.
 */
export const beat: Decision = (context, event) => {
  if (event.type !== 'beat') return {};
  const before = leadershipOf(context);
  const { reads } = before;
  const isConfirmed = (peer: BrokerId) => event.confirmations?.[peer]?.isRecent === true;
  const peers = reads.length > 0 ? context.peers : context.peers.filter((peer) => !isConfirmed(peer));
  const round = before.round + (peers.length > 0 ? 1 : 0);
  const heartbeats = beginRound(context, before, round, peers);
  let { progress } = before;
  for (const peer of context.peers) {
    const current = progress[peer];
    if (current === undefined) continue;
    const kept = isConfirmed(peer) ? afterLoss(current, event.at, lostAfterMs(context)) : current;
    const heardAt = answeredAt(current, peer, event);
    if (kept !== current || heardAt !== current.heardAt) progress = withPeer(progress, peer, heard(kept, heardAt));
  }
  const transfer = before.transfer === null ? null : { ...before.transfer, timeoutNowSent: false };
  const leadership = leadershipCopy(before);
  leadership.progress = progress;
  leadership.round = round;
  leadership.transfer = transfer;
  if (progress === before.progress && transfer === null) return { changes: { leadership }, effects: heartbeats };
  const { effects = [], ...outcome } = advance(context, leadership, event.at);
  return { ...outcome, effects: [...heartbeats, ...effects] };
};

/** Starts a heartbeat round for a read. A leader without peers can answer at once. */
export const askRound: Decision = (context, event) => {
  if (event.type !== 'read' && event.type !== 'readIndex') return {};
  const { read } = event;
  const from = event.type === 'read' ? context.self : event.from;
  const leadership = leadershipOf(context);
  const round = leadership.round + 1;
  const effects = beginRound(context, leadership, round);
  const after = leadershipCopy(leadership);
  after.round = round;
  after.reads = [...leadership.reads, { read, from, round }];
  after.reads = answerReads(context, after, effects);
  return { changes: { leadership: after }, effects };
};
