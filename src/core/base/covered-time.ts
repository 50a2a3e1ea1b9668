// Adds up periods of time that may overlap, so that each moment counts once.
import type { Millis } from './ids.ts';

export class CoveredTime {
  #total: Millis = 0;
  #end: Millis = Number.NEGATIVE_INFINITY;

  /** Adds the part of a period that follows all earlier ones. The period must have begun, but may end in the future. */
  add(from: Millis, to: Millis): void {
    if (to <= Math.max(from, this.#end)) return;
    this.#total += to - Math.max(from, this.#end);
    this.#end = to;
  }

  /** The end of the last period. */
  get end(): Millis {
    return this.#end;
  }

  /** The covered time up to now. */
  until(now: Millis): Millis {
    return this.#total - Math.max(0, this.#end - now);
  }
}
