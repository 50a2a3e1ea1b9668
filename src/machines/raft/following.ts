// The follower's side of replication (§3.5 and §3.6.2 of Ongaro's dissertation).
//
// Invariants
//   1. A follower truncates only entries that conflict with the leader's, and never committed ones. So an old, shorter message
//      removes nothing.
//   2. A reply names only entries that are on disk here: it is sent after the write (`synced`).
//   3. There is one leader per term. If two members claim to lead the same term, the process ends.
//   4. The commit index never decreases, and never passes the last entry that is known to equal the leader's.
import { assert } from '../../core/base/assert.ts';
import type { LogIndex } from '../../core/base/ids.ts';
import type { Decision, RaftContext } from './context.ts';
import { apply, type RaftEffect, send } from './effects.ts';
import type { RaftEvent } from './events.ts';
import { cutAfter, extendWith, firstConflict, lastNotAbove, termAt } from './log-view.ts';
import { peersIn, sinceApplied, withEntries } from './membership.ts';
import type { Append, AppendReply, Heartbeat, InstallSnapshot } from './messages.ts';

/** Records that the leader of this term is alive. */
export function leaderHeard(
  context: RaftContext,
  { from, term }: Append | Heartbeat | InstallSnapshot,
  at: number,
): Pick<RaftContext, 'leader' | 'heardAt'> {
  assert(
    context.leader === null || context.leader === from,
    () => `term ${term} has two leaders: ${context.leader} and ${from}`,
  );
  return { leader: from, heardAt: at };
}

/** True if the log holds the entry before the message's first one. Committed entries are the same in all logs. */
export function holdsPrevious(context: RaftContext, message: Append): boolean {
  return message.prevIndex <= context.commit || termAt(context.log, message.prevIndex) === message.prevTerm;
}

type Answer = Pick<AppendReply, 'rejected' | 'index' | 'hintIndex' | 'hintTerm'>;

/** The reply to a leader. It also reports whether this member may have lost entries (repair.ts). */
export function answer(
  { self, term, intact, options }: RaftContext,
  { from: to }: Append | Heartbeat | InstallSnapshot,
  { rejected, index, hintIndex, hintTerm }: Answer,
): RaftEffect {
  const reply = { type: 'appendReply', from: self, to, term, rejected, index, hintIndex, hintTerm } as const;
  return send(intact ? reply : { ...reply, uncertain: options.runId }, 'synced');
}

const accepted = (context: RaftContext, message: Append): RaftEffect =>
  answer(context, message, { rejected: false, index: message.lastIndex, hintIndex: 0, hintTerm: 0 });

export const takeEntries: Decision = (context, event) => {
  if (event.type !== 'append') return {};
  const { log, durable, commit } = context;
  const { runs, lastIndex, term } = event;
  const effects: RaftEffect[] = [];
  const changes: { -readonly [Key in keyof RaftContext]?: RaftContext[Key] } = leaderHeard(context, event, event.at);
  const conflict = firstConflict(log, runs, lastIndex);
  if (conflict !== null) {
    assert(
      conflict > commit,
      () => `entry ${conflict} conflicts with the leader's, but entries up to ${commit} are committed`,
    );
    if (conflict <= log.lastIndex) effects.push({ type: 'truncate', params: { after: conflict - 1 } });
    effects.push({ type: 'append', params: { first: conflict, last: lastIndex, term, source: 'message' } });
    changes.log = extendWith(cutAfter(log, conflict - 1), runs, lastIndex);
    changes.durable = Math.min(durable, conflict - 1);
    const configurations = withEntries(context.configurations, event.configurations ?? [], conflict - 1);
    if (configurations !== context.configurations) {
      changes.configurations = configurations;
      changes.peers = peersIn(configurations, context.self, commit);
    }
  }
  effects.push(accepted(context, event));
  // Entries after the message's last one may differ from the leader's, so its commit index does not apply to them.
  const committed = Math.min(event.commit, lastIndex);
  if (committed > commit) {
    changes.commit = committed;
    effects.push(apply(committed));
  }
  return { changes, effects };
};

/** True if this message adds a configuration, or removes one by truncation. */
export function changesMembership(
  context: RaftContext,
  event: Append & { configurations?: readonly unknown[] },
): boolean {
  if ((event.configurations?.length ?? 0) > 0) return true;
  if (context.configurations.length === 1) return false;
  const conflict = firstConflict(context.log, event.runs, event.lastIndex);
  return conflict !== null && (context.configurations.at(-1)?.index ?? 0) >= conflict;
}

/** The hint is the highest index at which the logs can still agree, because the leader has no term above prevTerm there. */
export const refuseEntries: Decision = (context, event) => {
  if (event.type !== 'append') return {};
  const { log } = context;
  const hintIndex = lastNotAbove(log, event.prevIndex - 1, event.prevTerm);
  const hint = { rejected: true, index: event.prevIndex, hintIndex, hintTerm: termAt(log, hintIndex) ?? 0 };
  return { changes: leaderHeard(context, event, event.at), effects: [answer(context, event, hint)] };
};

const followsInMemory = ({ conditions, options, log, durable }: RaftContext): boolean =>
  conditions.isFull && log.lastIndex - durable < (options.unwrittenEntriesMax ?? 0);

/** The leader has capped the commit index at the last entry that this log is known to hold. */
export const takeHeartbeat: Decision = (context, event) => {
  if (event.type !== 'heartbeat') return {};
  const { self, term, commit } = context;
  const heard = leaderHeard(context, event, event.at);
  const { round } = event;
  const reply = { type: 'heartbeatReply', from: self, to: event.from, term, round } as const;
  // Entries that the leader believes to be here may be lost.
  if (!context.intact)
    return { changes: heard, effects: round > 0 ? [send({ ...reply, uncertain: context.options.runId })] : [] };
  const effects = round > 0 ? [send(followsInMemory(context) ? { ...reply, commit } : reply)] : [];
  if (event.commit <= commit) return { changes: heard, effects };
  const { leader, heardAt } = heard;
  return { changes: { leader, heardAt, commit: event.commit }, effects: [apply(event.commit), ...effects] };
};

/** Sends the newer term to a leader of an old one, so that it steps down. Pre-votes would not make it do so: they never change a term. */
export const refuseOldTerm: Decision = (context, event) =>
  event.type === 'append' || event.type === 'heartbeat' || event.type === 'installSnapshot'
    ? { effects: [answer(context, event, { rejected: true, index: 0, hintIndex: 0, hintTerm: 0 })] }
    : {};

/** The last durable entry. Ignores a sync of entries that were truncated or replaced since. */
export function durableAfter({ durable, log }: RaftContext, event: RaftEvent): LogIndex {
  const hasAdvanced = event.type === 'log.synced' && event.index > durable && termAt(log, event.index) === event.term;
  return hasAdvanced ? event.index : durable;
}

export const noteDurable: Decision = (context, event) => {
  const durable = durableAfter(context, event);
  return durable === context.durable ? {} : { changes: { durable } };
};

export const noteApplied: Decision = (context, event) => {
  if (event.type !== 'applied') return {};
  assert(
    event.index <= context.commit,
    () => `entry ${event.index} was applied, but only ${context.commit} is committed`,
  );
  const applied = Math.max(context.applied, event.index);
  if (context.configurations.length === 1) return { changes: { applied } };
  return { changes: { applied, configurations: sinceApplied(context.configurations, applied) } };
};

export const refuseNotLeader: Decision = (_context, event) =>
  event.type === 'propose'
    ? { effects: [{ type: 'refuseProposal', params: { ticket: event.ticket, reason: 'notLeader' } }] }
    : {};
