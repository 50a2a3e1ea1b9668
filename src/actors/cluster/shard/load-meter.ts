import type { Millis } from '../../../core/base/ids.ts';
import { nextStamp } from '../../../core/base/trusted-time.ts';

/** The weight of a sample decreases with its age. After this time, the weight has fallen to about a third. */
const DECAY_MS: Millis = 20_000;

/**
 * Measures how many samples a shard receives per second. It uses the timestamps of the log entries, so all replicas measure the same rate,
 * even while they catch up.
 */
export class LoadMeter {
  #perSecond = 0;
  #at: Millis = 0;

  add(samples: number, at: Millis): void {
    this.#perSecond = this.perSecond(at) + (samples * 1000) / DECAY_MS;
    this.#at = nextStamp(this.#at, at);
  }

  perSecond(now: Millis): number {
    return this.#perSecond * Math.exp(-Math.max(0, now - this.#at) / DECAY_MS);
  }
}
