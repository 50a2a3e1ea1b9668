// Tells visitors who wait in vain from those who leave at once, in a log without durations. Both get the status 499. Those who leave by
// themselves, as on poor links, are mixed with those who are served. So only a run of 499 counts, and only one that chance cannot explain.
import type { Millis } from '../../base/ids.ts';

/** Nobody has waited before a run has lasted this long. */
const WAIT_MS: Millis = 10_000;
/** Each 499 is tested anew, so a larger chance would soon be met. */
const CHANCE = 1e-5;
/** At least this share of visitors is taken to leave by themselves. */
const SHARE_MIN = 0.05;
/** An outage adds no more than this to the usual share. */
const RUN_MAX = 10;
const FADING = 0.97;

export interface Misses {
  /** The answers since the last success, and the time of the first of them. */
  readonly misses: number;
  readonly missedMs: Millis;
}

export class Leavers {
  /** The run of the whole site. */
  readonly #run = { misses: 0, missedMs: 0 };
  /** Sums that fade. A run is added when it ends. */
  #left = 0;
  #served = 0;

  noteServed(): void {
    this.#left = FADING * this.#left + Math.min(this.#run.misses, RUN_MAX);
    this.#served = FADING * this.#served + 1;
    this.#run.misses = 0;
  }

  /** Notes a 499. Returns true if its route or the whole site serves nobody. */
  hasWaited(route: Misses, atMs: Millis): boolean {
    if (this.#run.misses++ === 0) this.#run.missedMs = atMs;
    const share = Math.max(SHARE_MIN, this.#left / (this.#left + this.#served || 1));
    return [route, this.#run].some(({ misses, missedMs }) => atMs - missedMs >= WAIT_MS && share ** misses < CHANCE);
  }
}
