// Tells errors that go on from those of a moment, as in a failover. A server only counts them, so this looks at each reading of the counter.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';

const { beginsMs, steadyMs, steadyRises, pauseMs } = limits.services.errors;

export class ErrorSpell {
  #count = Number.NaN;
  #rises = 0;
  #firstAt: Millis = 0;
  #lastAt: Millis = Number.NEGATIVE_INFINITY;
  /** True if the last reading has shown new errors. */
  hasRisen = false;
  /** True while the errors go on. A steady spell outlasts a pause, so that clients that seldom ask cause one alert. */
  goesOn = false;

  note(count: number, now: Millis): this {
    this.hasRisen = count > this.#count;
    this.#count = count;
    if (now - this.#lastAt > pauseMs) this.#rises = 0;
    if (this.hasRisen) {
      if (this.#rises++ === 0) this.#firstAt = now;
      this.#lastAt = now;
    }
    const spanMs = this.#lastAt - this.#firstAt;
    this.goesOn = (this.hasRisen && spanMs >= beginsMs) || (this.#rises >= steadyRises && spanMs >= steadyMs);
    return this;
  }
}
