// Collects refused handshakes, and decides when this broker must stop because of them. If this broker refuses a peer's answer to its hello,
// that counts as a refusal by the peer.
//
// Invariants
//   1. A broker stops if more than half of the others refuse it, and it was never connected to a majority. If it once was, it continues,
//      because then the others are wrong. A peer takes its welcome back by saying that this broker is not a member.
//   2. Refusals that may be temporary count only after some time. Those of a broker's new address never count.
//   3. A broker was removed, and stops, if more than half of the others keep saying that it is not a member.
import { type ErrorCode, failedPrecondition, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { MOVING, type RefusalReason, TEMPORARY_CODES } from './handshake.ts';

export interface Refusals {
  /** @returns why this broker must stop, or null. */
  refused(peer: BrokerId, refusalReason: RefusalReason, at: Millis): Verdict | null;
  welcomed(peer: BrokerId): void;
  /** True if the peer's last answer was a refusal, and it is recent. */
  refuses(peer: BrokerId, at: Millis): boolean;
  /** The peer is no longer a member, so its refusal does not count. */
  forget(peer: BrokerId): void;
}

export interface Verdict {
  readonly error: VedetteError;
  /** True if this broker was removed; false if it never belonged to this cluster. */
  readonly isRemoved: boolean;
}

interface Refusal {
  readonly code: ErrorCode;
  readonly reason: string;
  readonly since: Millis;
  readonly latest: Millis;
}

/** A running peer is dialled often, and refuses each time. So an older refusal means that the peer is gone. */
const FRESH_MS: Millis = limits.control.foundersTimeoutMs;

const unfit = (message: string, field: string) => failedPrecondition(field, message);

/** @param others the number of other brokers. */
export function createRefusals(self: BrokerId, others: () => number, warn: (message: string) => void): Refusals {
  const refusals = new Map<BrokerId, Refusal>();
  const acceptedBy = new Set<BrokerId>();
  const isMajority = (count: number) => count * 2 > others();

  const counts = ({ code, since, latest }: Refusal): boolean =>
    code !== MOVING && (!TEMPORARY_CODES.has(code) || latest - since >= limits.peers.refusalTimeoutMs);

  return {
    refused(peer, { code, reason }, at) {
      const before = refusals.get(peer);
      if (before?.reason !== reason) warn(`${peer}: ${reason}`);
      const since =
        before !== undefined && TEMPORARY_CODES.has(before.code) && TEMPORARY_CODES.has(code) ? before.since : at;
      refusals.set(peer, { code, reason, since, latest: at });
      // If a removed broker has lost its disk, it knows no cluster, so its next hellos are refused as those of a stranger.
      if (code === 'NOT_FOUND') acceptedBy.delete(peer);
      const counting = [...refusals.values()].filter(counts);
      if (isMajority(counting.filter((refusal) => refusal.code === 'NOT_FOUND').length))
        return { error: unfit(`${self} was removed from the cluster: ${reason}`, 'id'), isRemoved: true };
      const isAccepted = (acceptedBy.size + 1) * 2 > others() + 1;
      if (isAccepted || !isMajority(counting.length)) return null;
      const reasons = [...new Set(counting.map((refusal) => refusal.reason))].join('; ');
      return { error: unfit(reasons, 'peers'), isRemoved: false };
    },
    welcomed(peer) {
      refusals.delete(peer);
      acceptedBy.add(peer);
    },
    refuses: (peer, at) => at - (refusals.get(peer)?.latest ?? Number.NEGATIVE_INFINITY) < FRESH_MS,
    forget(peer) {
      refusals.delete(peer);
      acceptedBy.delete(peer);
    },
  };
}
