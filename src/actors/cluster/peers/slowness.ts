// Judges from the pauses of this process whether it is fit to lead, and whether it can judge the silence of others.
//
// Invariant: one or two pauses, however long, mean nothing. A healthy broker has those, too.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';

const { spanMs, pausesMin, slowShare, slowForMs, stallMs, stallingShare, unfitForMs } = limits.slowness;

export class Slowness {
  #pauses: { readonly endedAt: Millis; readonly ms: Millis }[] = [];
  #slowAt: Millis = Number.NEGATIVE_INFINITY;
  #stallingAt: Millis = Number.NEGATIVE_INFINITY;

  /** @param ms the time by which a heartbeat was late. */
  paused(ms: Millis, at: Millis): void {
    if (ms === 0) return;
    // A stall is no time of recovery.
    if (ms >= stallMs && this.isSlow(at - ms)) this.#slowAt = Math.min(at, this.#slowAt + ms);
    // Long pauses are judged over a longer span, which holds enough of them.
    const judgedMs = Math.max(spanMs, pausesMin * ms);
    this.#pauses = [...this.#pauses.filter(({ endedAt }) => at - endedAt < judgedMs), { endedAt: at, ms }];
    if (this.#pausedMs(0) >= slowShare * judgedMs) this.#slowAt = at;
    if (this.#pausedMs(stallMs) >= stallingShare * judgedMs) this.#stallingAt = at;
  }

  /** True if pauses have lately taken much of the time. */
  isSlow(at: Millis): boolean {
    return at - this.#slowAt < slowForMs;
  }

  /** True while long pauses take most of the time. */
  isStalling(at: Millis): boolean {
    return at - this.#stallingAt < spanMs;
  }

  /** True if the broker should be given no group. That lasts, because leading may be what made it stall. */
  isUnfit(at: Millis): boolean {
    return this.isSlow(at) || at - this.#stallingAt < unfitForMs;
  }

  /** The two longest pauses count only as much as the third. */
  #pausedMs(leastMs: Millis): Millis {
    const lengths = this.#pauses.flatMap(({ ms }) => (ms >= leastMs ? ms : [])).sort((a, b) => b - a);
    const countedMaxMs = lengths[pausesMin - 1] ?? 0;
    return lengths.reduce((sum, ms) => sum + Math.min(ms, countedMaxMs), 0);
  }
}
