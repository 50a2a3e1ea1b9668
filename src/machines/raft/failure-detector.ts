// Estimates how long a peer may be silent before it is probably down. If its messages arrive regularly, hardly any extra time is needed.
// If they arrive in bursts, for example because a processor is overloaded, the detector learns the usual gaps, so that no leader is
// deposed because of them. This is a small accrual detector (compare TigerBeetle's fault detector, and Jacobson's estimate for TCP).
//
// Invariants
//   1. The result depends on the second longest gap, not on the longest. So one pause does not delay the next detection.
//   2. Learned gaps halve every HALF_LIFE_MS. The result is never more than FACTOR times `gapMax`.
import type { Millis } from '../../core/base/ids.ts';

interface Gap {
  readonly ms: Millis;
  readonly at: Millis;
}

/** The two longest gaps; they shrink with time. */
export interface FailureDetector {
  readonly longest: Gap;
  readonly second: Gap;
}

const HALF_LIFE_MS: Millis = 20_000;
const FACTOR = 1.5;

const NONE: Gap = { ms: 0, at: 0 };
export const newDetector: FailureDetector = { longest: NONE, second: NONE };

const faded = ({ ms, at }: Gap, now: Millis, halfLifeMs: Millis): Millis => ms * 0.5 ** ((now - at) / halfLifeMs);

/** Records a message that arrived at `at`, `gap` after the previous one. @param gapMax longer gaps count as this long. */
export function arrived(
  { longest, second }: FailureDetector,
  gap: Millis,
  at: Millis,
  gapMax: Millis,
  halfLifeMs = HALF_LIFE_MS,
): FailureDetector {
  const newest = { ms: Math.min(gap, gapMax), at };
  if (newest.ms >= faded(longest, at, halfLifeMs)) return { longest: newest, second: longest };
  return newest.ms >= faded(second, at, halfLifeMs) ? { longest, second: newest } : { longest, second };
}

export function secondLongestMs({ second }: FailureDetector, at: Millis, halfLifeMs = HALF_LIFE_MS): Millis {
  return faded(second, at, halfLifeMs);
}

/** Silences up to this long are normal. */
export function normalSilenceMs(detector: FailureDetector, at: Millis): Millis {
  return FACTOR * secondLongestMs(detector, at);
}
