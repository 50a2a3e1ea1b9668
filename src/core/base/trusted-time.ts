// Keeps a wrong wall clock from destroying data. A process cannot tell whether its clock has become wrong or has been corrected, nor whether
// it was stopped for a month or its clock is a month ahead. So it counts the time itself, and doubts a clock that departs from that count.
//
//   the clock agrees ── it jumps ──▶ in doubt: the true time is between the count and the clock ── it jumps back ──▶ the clock agrees
//                                        └── the difference lasts for a day: the count moves to the clock
//
// Invariants
//   1. The counted time moves by more than `toleranceMs` only if the clock has differed by at least that much for all of `waitMs`.
//   2. The counted time keeps running while the clock is in doubt, so data still expires at its usual pace.
import type { Millis } from './ids.ts';
import { limits } from './limits.ts';

export interface TrustedTime {
  /** The time by the count of this process, in ms since 1970. */
  readonly countedMs: Millis;
  /** The smallest difference of the clock from `countedMs` since the doubt began; negative if the clock is behind, 0 without doubt. */
  readonly leadMs: Millis;
  /** How long the process has run since the doubt began. */
  readonly waitedMs: Millis;
}

/** The true time is in this range. Code that removes data goes by `earliestMs`. Both are equal unless the clock is in doubt. */
export interface TimeRange {
  readonly earliestMs: Millis;
  readonly latestMs: Millis;
}

export const trustedAt = (countedMs: Millis): TrustedTime => ({ countedMs, leadMs: 0, waitedMs: 0 });

/** @param elapsedMs the monotonic time since `before`; 0 across a restart. */
export function advanceTrusted(before: TrustedTime, clockMs: Millis, elapsedMs: Millis): TrustedTime {
  const countedMs = before.countedMs + elapsedMs;
  const lead = clockMs - countedMs;
  if (Math.abs(lead) <= limits.clock.toleranceMs) return trustedAt(clockMs);
  if (Math.sign(lead) !== Math.sign(before.leadMs)) return { countedMs, leadMs: lead, waitedMs: 0 };
  // A further jump during the wait gets a wait of its own, but does not prolong this one: a laptop jumps every night.
  const leadMs = Math.abs(lead) < Math.abs(before.leadMs) ? lead : before.leadMs;
  const waitedMs = before.waitedMs + elapsedMs;
  if (waitedMs < limits.clock.waitMs) return { countedMs, leadMs, waitedMs };
  return advanceTrusted(trustedAt(countedMs + leadMs), clockMs, 0);
}

export const rangeBetween = ({ countedMs }: TrustedTime, clockMs: Millis): TimeRange => ({
  earliestMs: Math.min(countedMs, clockMs),
  latestMs: Math.max(countedMs, clockMs),
});

/** True if `timeMs` is further ahead of `nowMs` than clocks usually differ. */
export const isAheadOf = (timeMs: Millis, nowMs: Millis): boolean => timeMs - nowMs > limits.clock.toleranceMs;

/** True if no broker whose clock was right can have accepted a row with this time. */
export const isImpossible = (timeMs: Millis, latestMs: Millis): boolean => timeMs - latestMs > limits.clock.aheadMaxMs;

/**
 * The next timestamp of a log. Small differences between the clocks of leaders do not make it go back. After a large one it follows the
 * clock, or one wrong clock would stop the log's time until the true time has caught up.
 */
export const nextStamp = (lastMs: Millis, clockMs: Millis): Millis =>
  isAheadOf(lastMs, clockMs) ? clockMs : Math.max(lastMs, clockMs);
