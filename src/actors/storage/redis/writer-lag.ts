// How far the store is behind the log of one shard.
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export class WriterLag {
  readonly #clock: Clock;
  /** The time at which the oldest unwritten entry was committed; null if all are written. */
  #since: Millis | null;
  /** False while earlier entries may be missing in the store: at the start, and after the store has lost rows. */
  isKnown = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#since = clock.now();
  }

  /** While the lag is not known, it is at least this. */
  ms(): Millis {
    return this.#since === null ? 0 : Math.max(0, this.#clock.now() - this.#since);
  }

  noteWaiting(): void {
    this.#since ??= this.#clock.now();
  }

  /** @param stampMs of the oldest unwritten entry; null if there is none. */
  noteOldest(stampMs: Millis | null): void {
    this.#since = stampMs;
    this.isKnown = true;
  }
}
