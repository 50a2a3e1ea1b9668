// The leader's side of replication. Decides which entries to send to each follower (§3.5 and §10.2.1 of Ongaro's dissertation), and which
// are committed (§3.6.2).
//
// Invariants
//   1. A leader only ever appends to its own log.
//   2. It counts itself only up to the last entry on its own disk, which works in parallel with the followers' disks.
//   3. Only entries of the leader's own term are committed by counting replicas. They commit all entries before them (Figure
//      3.7).
//   4. No follower is sent more than its window allows (progress.ts), nor more than BURST messages in one step. Each reply triggers the next
//      burst, so the window opens within a few round trips, and a follower that is far behind does not make a step long.
import { assert } from '../../core/base/assert.ts';
import type { BrokerId, LogIndex, Millis } from '../../core/base/ids.ts';
import type { Leadership, RaftContext } from './context.ts';
import { leadershipCopy, tableCopy } from './copies.ts';
import { type RaftEffect, send } from './effects.ts';
import { lastNotAbove, runsBetween, termAt } from './log-view.ts';
import type { Append, AppendReply } from './messages.ts';
import { hasRoom, awaitsReply, type Progress, probeFrom, sent, commitSent } from './progress.ts';
import { inForce } from './membership.ts';
import { reachedByQuorum } from './quorum.ts';
import { needsSnapshot, startSnapshotTransfer } from './snapshot.ts';

/** Maximum number of entries in a message. The actor also limits its bytes. */
const ENTRIES_PER_MESSAGE = 256;
/** Maximum number of messages to one follower in one step. */
const BURST = 4;

function appendMessage(context: RaftContext, to: BrokerId, prevIndex: LogIndex): Append {
  const { self, term, log, commit } = context;
  const prevTerm = termAt(log, prevIndex);
  assert(
    prevTerm !== undefined,
    () => `${to} needs entry ${prevIndex + 1}, but the log no longer holds the one before it`,
  );
  const lastIndex = Math.min(log.lastIndex, prevIndex + ENTRIES_PER_MESSAGE);
  const runs = runsBetween(log, prevIndex + 1, lastIndex);
  return { type: 'append', from: self, to, term, prevIndex, prevTerm, lastIndex, runs, commit, bytes: 0 };
}

export function heartbeat(
  { self, term, commit, log }: RaftContext,
  to: BrokerId,
  progress: Progress,
  round: number,
): RaftEffect {
  const held = Math.min(commit, progress.match);
  const commitTerm = termAt(log, held);
  // The follower could not check an entry that has left this log. It gets a snapshot anyway.
  return send({
    type: 'heartbeat',
    from: self,
    to,
    term,
    commit: commitTerm === undefined ? 0 : held,
    commitTerm,
    round,
  });
}

/** Sends the entries that this follower lacks, within its limits. */
function sendEntries(context: RaftContext, to: BrokerId, start: Progress, at: Millis, effects: RaftEffect[]): Progress {
  const { log, commit, options } = context;
  if (needsSnapshot(log, start)) return startSnapshotTransfer(context, to, start, at, effects);
  let progress = start;
  for (let burst = 0; burst < BURST && progress.next <= log.lastIndex && hasRoom(progress, options); burst++) {
    const message = appendMessage(context, to, progress.next - 1);
    effects.push(send(message));
    progress = sent(progress, message.lastIndex, at, commit);
  }
  return progress;
}

/**
 * Sends a new commit index at once, because every replica serves subscribers. If the follower still has to reply to entries, the
 * next message can carry the commit index instead.
 */
function tellCommit(context: RaftContext, to: BrokerId, progress: Progress, effects: RaftEffect[]): Progress {
  const commit = Math.min(context.commit, progress.match);
  if (commit <= progress.sentCommit || awaitsReply(progress)) return progress;
  effects.push(heartbeat(context, to, progress, 0));
  return commitSent(progress, commit);
}

/** Sends each follower the entries it lacks, or a new commit index. Returns the updated progress. */
export function replicate(
  context: RaftContext,
  start: Leadership['progress'],
  at: Millis,
  effects: RaftEffect[],
): Leadership['progress'] {
  let table: Record<string, Progress> | null = null;
  for (const peer of context.peers) {
    const follower = start[peer];
    if (follower === undefined) continue;
    const progress = tellCommit(context, peer, sendEntries(context, peer, follower, at, effects), effects);
    if (progress === follower) continue;
    table ??= tableCopy(start);
    table[peer] = progress;
  }
  return table ?? start;
}

/** The new commit index: the last entry that a quorum has on disk, if it is of this term; otherwise the current commit index. */
export function committable(
  { self, term, log, commit, durable, configurations }: RaftContext,
  progress: Leadership['progress'],
): LogIndex {
  const reached = reachedByQuorum(inForce(configurations).configuration, (voter) => {
    if (voter === self) return durable;
    const follower = progress[voter];
    return follower === undefined || follower.repair !== null ? 0 : follower.match;
  });
  return reached > commit && termAt(log, reached) === term ? reached : commit;
}

/** After a rejected append, uses the follower's hint to continue after the last entry on which the logs can still agree. */
export function afterRefusal({ log }: RaftContext, follower: Progress, refusal: AppendReply): Progress {
  // The message continues directly after `match`, but arrived before earlier messages, so the follower could not store it.
  const arrivedEarly = refusal.index === follower.match && awaitsReply(follower);
  // Otherwise, a follower never rejects a message that continues at or before `match`, and a probe has only one reply.
  const isOld =
    (refusal.index <= follower.match && !arrivedEarly) ||
    follower.state === 'snapshot' ||
    (follower.state === 'probe' && refusal.index !== follower.next - 1);
  if (isOld) return follower;
  const { hintIndex, hintTerm } = refusal;
  const agreed = hintIndex < log.firstIndex - 1 ? hintIndex : lastNotAbove(log, hintIndex, hintTerm);
  return probeFrom(follower, Math.min(refusal.index, agreed + 1));
}

/** If a message has had no reply for longer than `lostAfterMs`, it was lost: send it again. */
export function afterLoss(follower: Progress, at: Millis, lostAfterMs: Millis): Progress {
  if (!awaitsReply(follower) || at - follower.movedAt <= lostAfterMs) return follower;
  return probeFrom(follower, follower.state === 'probe' ? follower.next : follower.match + 1);
}

/** True if a proposal of `bytes` may be appended. If nothing else is uncommitted, any size is accepted. */
export function hasRoomFor({ leadership, options }: RaftContext, bytes: number): boolean {
  const waiting = leadership?.uncommittedBytes ?? 0;
  return bytes === 0 || waiting === 0 || waiting + bytes <= options.uncommittedBytesMax;
}

/** Removes committed proposals. */
export function withoutCommitted(leadership: Leadership, commit: LogIndex): Leadership {
  const { uncommitted } = leadership;
  const first = uncommitted.findIndex(({ last }) => last > commit);
  if (first === 0 || uncommitted.length === 0) return leadership;
  const left = first === -1 ? [] : uncommitted.slice(first);
  const after = leadershipCopy(leadership);
  after.uncommitted = left;
  after.uncommittedBytes = left.reduce((sum, { bytes }) => sum + bytes, 0);
  return after;
}
