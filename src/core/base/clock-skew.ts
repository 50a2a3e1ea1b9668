// Measures the error of another process's clock so that waiting does not count.
//
// The moment at which the other process read its clock lies between two times of this one. Waiting moves them apart. The error is the
// smallest one that fits both.
import type { Millis } from './ids.ts';

/** Returns how far the other clock is ahead, at least; negative if it is behind. */
export function clockSkew(otherMs: Millis, earliestMs: Millis, latestMs: Millis): Millis {
  return otherMs > latestMs ? otherMs - latestMs : Math.min(0, otherMs - Math.min(earliestMs, latestMs));
}
