// A clock whose time passes only when told to, for tests and the simulator.
//
// Invariants
//   1. Timers fire in the order of due time, then of their start. A timer that is started by another one fires at its own time, however
//      large the step is.
//   2. Deferred callbacks run without time passing, after everything that was due or deferred before.
//   3. A callback never runs synchronously, nor before its whole delay has passed.
//   4. Every moment is a multiple of 1/1024 ms, so moments and their differences are exact in binary. Otherwise rounding could make a timer
//      that checks `at - began >= delay` fire slightly too early, restart with a delay of 0, and so loop forever.
import { assert } from '../../core/base/assert.ts';
import type { Millis } from '../../core/base/ids.ts';
import type { Clock, Timer } from './clock.ts';
import { TimerQueue } from './timer-queue.ts';

export interface VirtualClock extends Clock {
  /** Moves time to the next callback and runs it. Returns false if there is none. */
  step(): boolean;
  /** Moves time forward by `ms`, and runs everything that is due by then. */
  advance(ms: Millis): void;
  /** Like `advance`, up to a moment of monotonic time. */
  advanceTo(moment: Millis): void;
  /**
   * Runs everything due before a moment, and stops there: what is due at the moment itself comes after what the caller does. It does not
   * round `moment`, so the caller must keep invariant 4.
   */
  reach(moment: Millis): void;
  /** Moves the wall clock, as an operator or NTP would. Monotonic time does not change. */
  jump(ms: Millis): void;
  /** The number of timers and deferred callbacks that are waiting. */
  readonly pending: number;
  /** The time until the next callback; infinite if none is waiting. */
  readonly idleMs: Millis;
}

const TICKS_PER_MS = 1024;

/** @param startMs the initial time of the wall clock. Monotonic time starts at 0. */
export function createVirtualClock({ startMs = 1_700_000_000_000 }: { startMs?: Millis } = {}): VirtualClock {
  return new Virtual(startMs);
}

class Virtual implements VirtualClock {
  readonly #queue = new TimerQueue();
  #time: Millis = 0;
  #wallOffset: Millis;

  constructor(startMs: Millis) {
    this.#wallOffset = startMs;
  }

  get pending(): number {
    return this.#queue.size;
  }

  get idleMs(): Millis {
    return (this.#queue.first()?.due ?? Number.POSITIVE_INFINITY) - this.#time;
  }

  now(): Millis {
    return this.#wallOffset + this.#time;
  }

  monotonic(): Millis {
    return this.#time;
  }

  after(delay: Millis, fire: () => void): Timer {
    assert(Number.isFinite(delay), 'a delay must be a finite number of milliseconds');
    const delayMs = Math.max(0, delay);
    const time = this.#time;
    let due = Math.ceil((time + delayMs) * TICKS_PER_MS) / TICKS_PER_MS;
    // The sum may have been rounded down; the difference of two moments is exact.
    if (due - time < delayMs) due += 1 / TICKS_PER_MS;
    return this.#queue.start(due, fire);
  }

  defer(run: () => void): void {
    this.#queue.start(this.#time, run);
  }

  step(): boolean {
    const timer = this.#queue.take();
    if (timer === undefined) return false;
    this.#time = timer.due;
    timer.fire();
    return true;
  }

  advance(ms: Millis): void {
    this.advanceTo(this.#time + ms);
  }

  advanceTo(moment: Millis): void {
    const queue = this.#queue;
    assert(moment >= this.#time, 'time cannot go back');
    for (let next = queue.first(); next !== undefined && next.due <= moment; next = queue.first()) this.step();
    this.#time = Math.max(this.#time, Math.floor(moment * TICKS_PER_MS) / TICKS_PER_MS);
  }

  reach(moment: Millis): void {
    const queue = this.#queue;
    for (let next = queue.first(); next !== undefined && next.due < moment; next = queue.first()) this.step();
    this.#time = Math.max(this.#time, moment);
  }

  jump(ms: Millis): void {
    this.#wallOffset += ms;
  }
}
