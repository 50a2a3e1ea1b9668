// The tick that all shards of all brokers share under load (docs/decisions/0015-shards-share-a-tick.md). It follows the wall clock, so
// brokers agree on it without a message. If their clocks differ, rows wait for one more tick at most.
//
//   rows gather at each broker ─▶ `forward`: one message to each leader ─▶ `propose`: one entry for each shard, in one write
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';

const { everyMs, forwardAtMs, proposeAfterMs, onForMs } = limits.tick;
const PHASES = { forward: forwardAtMs, propose: forwardAtMs + proposeAfterMs } as const;

/** One step of the tick. All that wait for it run in the same turn of the event loop, so their writes and messages leave together. */
export class Tick {
  readonly #clock: Clock;
  readonly #phaseMs: Millis;
  readonly #waiting = new Set<() => void>();
  #timer: Timer | null = null;
  #usedAt: Millis = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, step: keyof typeof PHASES) {
    this.#clock = clock;
    this.#phaseMs = PHASES[step];
  }

  /** Calls `run` once at the next tick, however often it is given until then. */
  wait(run: () => void): void {
    this.#waiting.add(run);
    if (this.#timer !== null) return;
    const sinceMs = (((this.#clock.now() - this.#phaseMs) % everyMs) + everyMs) % everyMs;
    this.#timer = this.#clock.after(everyMs - sinceMs, () => {
      const due = [...this.#waiting];
      this.#waiting.clear();
      this.#timer = null;
      for (const each of due) each();
    });
  }

  cancel(run: () => void): void {
    if (!this.#waiting.delete(run) || this.#waiting.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Call this when rows arrive that may wait. */
  noteRows(): void {
    this.#usedAt = this.#clock.monotonic();
  }

  /** True if such rows have arrived lately. Then the entries that a leader makes by itself wait, too. */
  isOn(): boolean {
    return this.#clock.monotonic() - this.#usedAt < onForMs;
  }
}
