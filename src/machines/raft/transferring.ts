// Transfer of leadership (Ongaro's dissertation, §3.10). The leader stops taking proposals, brings the other member up to date, and tells
// it to start an election at once. That member skips the pre-vote, and its vote requests say that the leader asked for them.
//
//   serving ──transfer──▶ transferring ──(member holds the whole log)── timeoutNow ──▶ its election ──▶ newer term: follower
//      ▲                       │
//      └── an election timeout ┴── cancelled (transfer to itself)
//
// Invariants
//   1. During a transfer, proposals and requests to change the membership are refused, so that the other member can catch up.
//   2. A transfer always ends: when the leader steps down, after one election timeout (longer on slow links and disks), or when it is
//      cancelled or replaced by a transfer to another member. Repeating the request does not extend it.
//   3. A member with a full disk does not take over.
import { present } from '../../core/base/assert.ts';
import type { BrokerId } from '../../core/base/ids.ts';
import type { Decision, Leadership, RaftContext } from './context.ts';
import { type RaftEffect, send, type TransferFailure } from './effects.ts';
import type { RaftEvent } from './events.ts';
import { inForce } from './membership.ts';

const transferFailed = (to: BrokerId, reason: TransferFailure): RaftEffect => ({
  type: 'endTransfer',
  params: { to, reason },
});

/** True if `to` is another voter, and not under repair after a loss of its storage (repair.ts). */
export function mayTakeOver({ self, configurations, leadership }: RaftContext, event: RaftEvent): boolean {
  if (event.type !== 'transfer' || event.to === self) return false;
  const { voters } = inForce(configurations).configuration;
  return voters.includes(event.to) && leadership?.progress[event.to]?.repair === null;
}

/** Sends `timeoutNow` once the new leader holds the whole log. */
export function handOver({ self, term, log }: RaftContext, leadership: Leadership, effects: RaftEffect[]): Leadership {
  const { transfer, progress } = leadership;
  if (transfer === null || transfer.timeoutNowSent || progress[transfer.to]?.match !== log.lastIndex) return leadership;
  effects.push(send({ type: 'timeoutNow', from: self, to: transfer.to, term }));
  return { ...leadership, transfer: { ...transfer, timeoutNowSent: true } };
}

const transferOf = ({ leadership }: RaftContext) => present(leadership, 'a leader must have leadership state').transfer;

export const beginTransfer: Decision = (context, event) => {
  if (event.type !== 'transfer') return {};
  const before = present(context.leadership, 'a leader must have leadership state');
  const effects: RaftEffect[] = [];
  if (before.transfer !== null) effects.push(transferFailed(before.transfer.to, 'replaced'));
  const leadership = handOver(context, { ...before, transfer: { to: event.to, timeoutNowSent: false } }, effects);
  return { changes: { leadership }, effects };
};

/** A transfer to the leader itself cancels the current one. */
export const cancelTransfer: Decision = (context, event) =>
  event.type === 'transfer' ? finishTransfer(context, 'cancelled') : {};

export const giveUpTransfer: Decision = (context) => finishTransfer(context, 'timedOut');

function finishTransfer(context: RaftContext, reason: TransferFailure) {
  const leadership = present(context.leadership, 'a leader must have leadership state');
  const transfer = transferOf(context);
  return {
    changes: { leadership: { ...leadership, transfer: null } },
    effects: transfer === null ? [] : [transferFailed(transfer.to, reason)],
  };
}

export const refuseTransfer: Decision = ({ leadership, self }, event) => {
  if (event.type !== 'transfer') return {};
  if (leadership === null) return { effects: [transferFailed(event.to, 'notLeader')] };
  return { effects: event.to === self ? [] : [transferFailed(event.to, 'notVoter')] };
};

export const refuseTransferNotServing: Decision = (_context, event) =>
  event.type === 'transfer' ? { effects: [transferFailed(event.to, 'notServing')] } : {};

/** New proposals would delay the transfer. */
export const refuseWhileTransferring: Decision = (_context, event) =>
  event.type === 'propose'
    ? { effects: [{ type: 'refuseProposal', params: { ticket: event.ticket, reason: 'transferring' } }] }
    : {};

export function isSameTransfer(context: RaftContext, event: RaftEvent): boolean {
  return event.type === 'transfer' && transferOf(context)?.to === event.to;
}
