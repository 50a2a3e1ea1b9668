// Outside `src/cli` and the adapters, all code reads the time and starts timers through a Clock: the real one in production, the virtual
// one in tests and in the simulator.
import type { Millis } from '../../core/base/ids.ts';
import type { TimeRange } from '../../core/base/trusted-time.ts';

export interface Timer {
  /** A cancelled timer never fires. Cancelling twice, or after it has fired, does nothing. */
  cancel(): void;
}

export interface Clock {
  /** Milliseconds since 1970. May jump forward or back: use it for timestamps, never to measure durations. */
  now(): Millis;
  /** Milliseconds since an arbitrary moment. Never goes back: use it for durations and timeouts. */
  monotonic(): Millis;
  /** Calls `fire` once after at least `delay` ms, never synchronously. Timers that are due together fire in the order they were started. */
  after(delay: Millis, fire: () => void): Timer;
  /** Calls `run` in a later turn of the event loop, after pending I/O. */
  defer(run: () => void): void;
  /** Only a real clock has this: the delay of a periodic timer, changed a little so that such timers fire together. Use `repeat`. */
  aligned?(interval: Millis): Millis;
  /** Only the clock of a broker has this. Use `timeRange`. */
  range?(): TimeRange;
}

/** The range in which the true time is. Use it instead of `now` to decide that data is removed or refused (core/base/trusted-time.ts). */
export function timeRange(clock: Clock): TimeRange {
  if (clock.range !== undefined) return clock.range();
  const now = clock.now();
  return { earliestMs: now, latestMs: now };
}

/** True while a broker doubts its clock. */
export function isInDoubt(clock: Clock): boolean {
  const { earliestMs, latestMs } = timeRange(clock);
  return earliestMs !== latestMs;
}
