// The real clock: one of the few places that may read the system time.
//
// Timers of Node.js may fire slightly early, overflow after 25 days, and do not keep the order of different delays. So we use just one of
// them, to wake our own timer queue, which meets the contract of clock.ts.
import { createHistogram } from 'node:perf_hooks';
import type { Millis } from '../../core/base/ids.ts';
import type { Clock } from './clock.ts';
import { TimerQueue } from './timer-queue.ts';

/** The maximum delay of setTimeout; with a longer one it fires at once. */
const WAIT_MAX: Millis = 2 ** 31 - 1;

/** Periodic timers fire at multiples of this, if their interval divides it or is a multiple of it. */
const GRID_MS: Millis = 1_000;

/** How late the timers of all real clocks have fired, in microseconds. Its reader resets it. */
export const timerDelays = createHistogram({ figures: 2 });

export interface RealClock extends Clock {
  /** The monotonic time at which the next timer is due; infinite if there is none. */
  dueAt(): Millis;
  /** After this, timers neither fire nor keep the process alive. */
  stop(): void;
}

export function createRealClock(): RealClock {
  // Without pending timers, no handle keeps the process alive.
  const queue = new TimerQueue(disarm);
  let waker: NodeJS.Timeout | null = null;
  let wakesAt: Millis = 0;
  let isStopped = false;
  /** The timers that fire start others. Arming once after all of them is cheaper. */
  let isWaking = false;

  function disarm(): void {
    if (waker !== null) clearTimeout(waker);
    waker = null;
  }

  function arm(due: Millis): void {
    if (isStopped || isWaking || (waker !== null && wakesAt <= due)) return;
    disarm();
    wakesAt = due;
    waker = setTimeout(wake, Math.min(WAIT_MAX, Math.max(0, Math.ceil(due - performance.now()))));
  }

  function wake(): void {
    waker = null;
    const now = performance.now();
    if (now > wakesAt) timerDelays.record(Math.ceil(1000 * (now - wakesAt)));
    isWaking = true;
    try {
      for (let next = queue.first(); next !== undefined && next.due <= now; next = queue.first()) queue.take()?.fire();
    } finally {
      isWaking = false;
      const next = queue.first();
      if (next !== undefined) arm(next.due);
    }
  }

  return {
    now: () => Date.now(),
    monotonic: () => performance.now(),
    after(delay, fire) {
      const timer = queue.start(performance.now() + Math.max(0, delay), fire);
      arm(timer.due);
      return timer;
    },
    aligned(interval) {
      const grid = Math.min(interval, GRID_MS);
      if (GRID_MS % grid !== 0 || interval % grid !== 0) return interval;
      const now = performance.now();
      return Math.round((now + interval) / grid) * grid - now;
    },
    defer(run) {
      setImmediate(run);
    },
    dueAt: () => queue.first()?.due ?? Number.POSITIVE_INFINITY,
    stop() {
      isStopped = true;
      disarm();
    },
  };
}
