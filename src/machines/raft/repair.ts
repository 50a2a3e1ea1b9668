// How a member that lost its disk, or part of its log, becomes a full voter again. It may have acknowledged entries and given
// votes that it no longer knows of, so until then it must not vote, and its replies must not count. (Compare protocol-aware
// recovery, Alagappan et al., FAST 2018, and TigerBeetle's recovering head.)
//
//   leader                                     member, storageUncertain: stores entries, has no vote
//     ◀── any reply, uncertain: run ─────────────┤
//   begins a repair, appends an empty entry E    │
//     ── entries … E ───────────────────────────▶│
//   E is committed by a quorum without the       │
//   member, and the member holds it              │
//     ── vouch: run, E ─────────────────────────▶│ holds E on disk: records that its storage is intact
//     ◀── vouchReply: run ───────────────────────┤ follower
//   its replies count again
//
// A member usually learns of its loss from its own disk, when it starts. An old copy of a disk shows none, so the member learns of
// that from another broker's hello (`distrusted`; actors/cluster/peers/old-copies.ts), or else from a leader's heartbeat (`revealsLoss`).
// The proof below does not cover votes that the member has given before it learned of the loss.
//
// `run` is the `runId` of the member's process, which changes at each restart.
//
// The proof that this is safe. E was appended after the member restarted, and was committed by a quorum Q without the member.
//   (1) Entries that the member had acknowledged and that were committed: every election since was won without its vote, by a
//       majority that shares another member with the majority that committed them. So the leader has them, and they all come
//       before E.
//   (2) Votes that the member had given: a candidate of a newer term that holds such a vote needs a majority, which shares a
//       member other than this one with Q. Either that member had already moved to the newer term, and would not have accepted E;
//       or it holds E, and refuses a candidate whose log lacks it.
//
// Invariants
//   1. During the repair, the member's replies do not count towards commits, read rounds or check-quorum. The leader still uses
//      them to see which entries the member lacks, and sends those, or a snapshot.
//   2. A repair ends when the process that needed it (`runId`) answers the vouch. It also ends when the member, now intact, says
//      that it holds E: then the message that started the repair is older than the vouch, and arrived late. (The member cannot
//      have said so before it lost its disk, because E did not exist then.)
import type { BrokerId, LogIndex, Millis } from '../../core/base/ids.ts';
import type { Decision, RaftContext } from './context.ts';
import { type RaftEffect, send } from './effects.ts';
import { termAt } from './log-view.ts';
import type { AppendReply, RunId, Heartbeat, HeartbeatReply, Vouch } from './messages.ts';
import { newProgress, type Progress } from './progress.ts';

/** True if this reply asks for a repair that the leader has not begun yet. */
export function needsRepair(follower: Progress, { uncertain }: AppendReply | HeartbeatReply): boolean {
  return uncertain !== undefined && follower.repair?.runId !== uncertain;
}

/** The progress of a member whose repair begins; its earlier progress no longer counts. `index` is the empty entry that ends the repair. */
export function newRepair(runId: RunId, index: LogIndex, at: Millis): Progress {
  return { ...newProgress(index, at), repair: { runId, index } };
}

/** True if the member is under repair, but this reply lacks `uncertain`: it is older than the loss, or the member was already vouched for. */
export function isStale(follower: Progress, { uncertain }: AppendReply | HeartbeatReply): boolean {
  return follower.repair !== null && uncertain === undefined;
}

/** True if the member is intact and holds the entry that ends the repair, so it was already vouched for. */
export function isLate({ repair }: Progress, { uncertain, rejected, index }: AppendReply): boolean {
  return repair !== null && uncertain === undefined && !rejected && index >= repair.index;
}

/** Vouches for a member that holds the entry that ends its repair. Repeated at each of its replies, because messages can be lost. */
export function vouchFor(
  { self, term }: RaftContext,
  to: BrokerId,
  { repair, match }: Progress,
  commit: LogIndex,
): RaftEffect[] {
  if (repair === null || match < repair.index || commit < repair.index) return [];
  return [send({ type: 'vouch', from: self, to, term, runId: repair.runId, index: repair.index })];
}

// ---------------------------------------------------------------- the member

/** True if the heartbeat names an entry that this member has acknowledged to the leader, and no longer holds. */
export function revealsLoss({ term, commit, log }: RaftContext, heartbeat: Heartbeat): boolean {
  if (heartbeat.term !== term || heartbeat.commit <= commit) return false;
  const held = termAt(log, heartbeat.commit);
  // The log has another entry there if it has lost the write that replaced it.
  return held === undefined || held !== (heartbeat.commitTerm ?? held);
}

export const becomeUncertain: Decision = () => ({
  changes: { intact: false },
  effects: [{ type: 'markUncertain', params: {} }],
});

/** The sender of the event records the loss, also for the groups that do not run. A leader gives up. */
export const distrustStorage: Decision = ({ self, leader }) => ({
  changes: { intact: false, leader: leader === self ? null : leader },
});

/**
 * True if a leader of this term vouches for this run of the process, and the entry is durable here. A committed entry may be in a
 * snapshot instead of the log.
 */
export function isVouchedFor({ term, options, durable, log, commit }: RaftContext, vouch: Vouch): boolean {
  const { runId, index } = vouch;
  const holds = durable >= index && (index <= commit || termAt(log, index) === term);
  return vouch.term === term && runId === options.runId && holds;
}

const reply = ({ self, term }: RaftContext, { from, runId }: Vouch): RaftEffect =>
  send({ type: 'vouchReply', from: self, to: from, term, runId }, 'synced');

export const becomeIntact: Decision = (context, event) => {
  if (event.type !== 'vouch') return {};
  return { changes: { intact: true }, effects: [{ type: 'markIntact', params: {} }, reply(context, event)] };
};

/** The group is new: there is nothing that the disk could have lost. */
export const trustStorage: Decision = () => ({
  changes: { intact: true },
  effects: [{ type: 'markIntact', params: {} }],
});

/** Repeats a reply that was lost. */
export const confirmIntact: Decision = (context, event) =>
  event.type === 'vouch' && context.intact ? { effects: [reply(context, event)] } : {};
