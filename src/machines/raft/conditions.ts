// The state of a member's links and of its disk, and the time that they add to its timeouts. The actor measures them
// (actors/cluster/raft/measured-conditions.ts).
//
// Invariants
//   1. Conditions change only how long a member waits. No vote, commit or read depends on a time, so a wrong measurement cannot lose an
//      entry or cause a stale read.
//   2. With quick links and a quick disk that has space, they add nothing.
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';

export interface Conditions {
  /** The longest round trip to another member. */
  readonly roundTripMs: Millis;
  /** The time until a write to the log is durable. */
  readonly writeMs: Millis;
  /** True if the disk has no space for proposals. */
  readonly isFull: boolean;
  /** True if the broker has more work than it can do. A message without a reply is then most likely still on its way. */
  readonly isBehind?: boolean;
}

export const GOOD_CONDITIONS: Conditions = { roundTripMs: 0, writeMs: 0, isFull: false };

/** The time from a request to its reply, if both sides write to disk first, as for a vote. The other disk is taken to be like this one. */
export const exchangeMs = ({ roundTripMs, writeMs }: Conditions): Millis => roundTripMs + 2 * writeMs;

/** The time to add to a timeout for a reply. It is twice the expected time, because delays vary. */
export const replySlackMs = (conditions: Conditions): Millis => 2 * exchangeMs(conditions);

/** A reply to entries takes several turns of both event loops, and a heartbeat about one. */
const BACKLOG_ROUND_TRIPS = 10;

/** The further time for a reply while the broker is behind. It ends when heartbeats are quick again, because a message may really be lost. */
export const backlogMs = ({ isBehind, roundTripMs }: Conditions): Millis =>
  isBehind === true ? Math.min(limits.pacing.repeatAfterMs, BACKLOG_ROUND_TRIPS * roundTripMs) : 0;
