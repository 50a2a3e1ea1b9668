// Exponential backoff with full jitter (Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog, 2015): clients that
// failed together do not all retry together.
import type { Millis } from '../../core/base/ids.ts';
import type { Random } from '../random.ts';

export interface Backoff {
  readonly baseMs: Millis;
  readonly maxMs: Millis;
}

/** A random delay between 0 and base × 2^(attempt − 1), capped at `maxMs`. `attempt` counts from 1. */
export function backoffDelay(attempt: number, { baseMs, maxMs }: Backoff, random: Random): Millis {
  const ceiling = Math.min(maxMs, baseMs * 2 ** Math.min(attempt - 1, 30));
  return random.next() * ceiling;
}

/** The maximum number of targets that are tried in a row without a backoff. */
const BURST_MAX = 3;
const NEXT_TARGET_MS: Millis = 20;

/**
 * The delay before trying the next of several equivalent targets. The next target is tried almost at once. After three failures in a
 * row, or one per target if there are fewer, comes a backoff that grows from round to round.
 * `attempt` is the number of failures in a row, starting at 1.
 */
export function nextTargetDelay(attempt: number, targets: number, backoff: Backoff, random: Random): Millis {
  const burst = Math.max(1, Math.min(targets, BURST_MAX));
  return attempt % burst === 0 ? backoffDelay(attempt / burst, backoff, random) : random.integer(0, NEXT_TARGET_MS);
}
