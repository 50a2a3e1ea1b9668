// The chart's part in snapshots and compaction (Ongaro's dissertation, chapter 5): it removes entries from the log, and decides
// when a follower needs a snapshot instead of them.
//
//   leader                                   follower
//   probe: the follower's next entry was removed from the leader's log
//     │ sendSnapshot ──▶ (the actor sends it on a separate stream) ──▶ on disk in its snapshot store
//   snapshot ◀── snapshot.sent
//     │ installSnapshot(base) ─────────────▶ its log now starts after the base, its state comes from the store
//   snapshot, probing ◀── appendReply(base) ── once that is on disk
//   replicate, from base + 1
//
// On the left is the state of the follower in the leader's table (progress.ts). The base is the last entry that was removed from
// the leader's log. The snapshot may include later entries, too. The leader sends those as usual, and the follower stores them
// for readers of its log, but does not apply them again.
//
// Invariants
//   1. Entries are removed from the log only after they were applied, and a snapshot on disk includes them. (The actor ensures
//      the latter.)
//   2. A follower replaces its log by a snapshot only if the snapshot is on disk here, reaches the base, and the log lacks the
//      entry at the base. In that case, no later entry of its log is committed.
//   3. The leader sends no entries to a follower during a snapshot transfer. The transfer ends when the actor reports its end,
//      when a reply shows that the follower has everything that the leader removed, or when the term ends.
import { assert } from '../../core/base/assert.ts';
import type { BrokerId, LogIndex, Millis } from '../../core/base/ids.ts';
import { replySlackMs } from './conditions.ts';
import type { Decision, RaftContext } from './context.ts';
import { apply, type RaftEffect, send } from './effects.ts';
import { answer, leaderHeard } from './following.ts';
import { compactThrough, type LogView, termAt } from './log-view.ts';
import { peersIn } from './membership.ts';
import type { InstallSnapshot } from './messages.ts';
import { type Progress, probeFrom } from './progress.ts';

/** True if the next entry that the follower needs was removed from the log, and no snapshot is being sent to it. */
export function needsSnapshot({ firstIndex }: LogView, { next, state }: Progress): boolean {
  return next < firstIndex && state !== 'snapshot';
}

/** Starts a snapshot transfer, unless a probe is unanswered or the follower is silent: it would only delay transfers to others. */
export function startSnapshotTransfer(
  { options, conditions, term, log }: RaftContext,
  to: BrokerId,
  follower: Progress,
  at: Millis,
  effects: RaftEffect[],
): Progress {
  if (follower.probing || at - follower.heardAt > options.electionMaxMs + replySlackMs(conditions)) return follower;
  effects.push({ type: 'sendSnapshot', params: { to, term } });
  // A late reply ends the transfer only if it shows that the follower has everything that the leader removed.
  return { ...follower, state: 'snapshot', next: log.firstIndex, inflight: [], probing: false };
}

/**
 * The actor has reported the end of a transfer. `index` is the last entry that the snapshot includes, or null if the transfer failed.
 * Returns undefined if the leader no longer waits for it.
 */
export function afterSnapshotTransfer(
  { self, term, log }: RaftContext,
  peer: BrokerId,
  follower: Progress | undefined,
  { index, at }: { readonly index: LogIndex | null; readonly at: Millis },
  effects: RaftEffect[],
): Progress | undefined {
  if (follower?.state !== 'snapshot' || follower.probing) return undefined;
  // The transfer failed. The leader starts another one after a while, just as it repeats messages without a reply.
  if (index === null) return { ...probeFrom(follower, follower.match + 1), probing: true, movedAt: at };
  const base = log.firstIndex - 1;
  // Meanwhile, more entries were removed from the log than the snapshot includes.
  if (index < base) return probeFrom(follower, follower.match + 1);
  effects.push(send({ type: 'installSnapshot', from: self, to: peer, term, index: base, indexTerm: log.previousTerm }));
  return { ...follower, next: base + 1, probing: true, movedAt: at };
}

const accepted = (context: RaftContext, message: InstallSnapshot, index: LogIndex): RaftEffect =>
  answer(context, message, { rejected: false, index, hintIndex: 0, hintTerm: 0 });

export const installSnapshot: Decision = (context, event) => {
  if (event.type !== 'installSnapshot') return {};
  const { index, indexTerm } = event;
  const { self, log, commit, configurations } = context;
  const heard = leaderHeard(context, event, event.at);
  // Committed entries are the same in all logs.
  if (index <= commit) return { changes: heard, effects: [accepted(context, event, commit)] };
  if (termAt(log, index) === indexTerm)
    return { changes: { ...heard, commit: index }, effects: [apply(index), accepted(context, event, index)] };
  // The snapshot did not arrive, or has turned out to be damaged. Do not reply, so that it is sent again.
  if ((event.snapshotIndex ?? 0) < index) return { changes: heard };
  const history = event.snapshotConfiguration === undefined ? configurations : [event.snapshotConfiguration];
  return {
    changes: {
      ...heard,
      log: compactThrough(log, index, indexTerm),
      commit: index,
      durable: index,
      configurations: history,
      peers: peersIn(history, self, index),
    },
    effects: [
      { type: 'compact', params: { through: index, term: indexTerm } },
      { type: 'restore', params: { base: index } },
      accepted(context, event, index),
    ],
  };
};

/** Removes entries that a durable snapshot covers. */
export const compactLog: Decision = ({ log, applied }, event) => {
  if (event.type !== 'compact') return {};
  const { through } = event;
  assert(
    through <= applied,
    () => `cannot compact through entry ${through}: only entries up to ${applied} are applied`,
  );
  const term = termAt(log, through);
  if (through < log.firstIndex || term === undefined) return {};
  return {
    changes: { log: compactThrough(log, through, term) },
    effects: [{ type: 'compact', params: { through, term } }],
  };
};
