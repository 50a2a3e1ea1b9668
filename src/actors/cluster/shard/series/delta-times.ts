// Finds the millisecond of each delta of OTLP, or that it is a repeat.
//
// Invariant: each delta has a millisecond of its own. So the growth of a series at that time is the delta, and any leader can recognize a repeat.
import type { Millis } from '../../../../core/base/ids.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import { isRestart, type Placed } from './delta-samples.ts';
import type { RecentSamples } from './recent-samples.ts';
import { signsOf, type StoredTotals } from './stored-totals.ts';

/** A total is rounded when its delta is added, and again with each delta that comes late. */
const ROUNDING = 2 ** -44;
/** After a restart, a total is small, but still has the rounding error of the larger one that it was. */
const GROWTH_ROUNDING = 2 ** -24;

/** It serves the deltas of one record, in order of time. */
export class DeltaTimes {
  readonly placed: Placed[] = [];
  readonly #totals: StoredTotals;
  /** The fingerprints of the stored deltas, as far as they are known, and those of `placed`. */
  readonly #known: ReadonlyMap<Millis, number> | undefined;
  readonly #taken = new Map<Millis, number>();
  readonly #floor: Millis;

  /** @param floor samples up to this time may have left memory. */
  constructor(totals: StoredTotals, fingerprints: ReadonlyMap<Millis, number> | undefined, floor: Millis) {
    this.#totals = totals;
    this.#known = fingerprints;
    this.#floor = floor;
  }

  /** The first millisecond from the delta's own that is free, or that has this delta already. */
  find(delta: Delta): { readonly timeMs: Millis; readonly isRepeat: boolean } {
    const values = signsOf(delta);
    for (let timeMs = delta.timeMs; ; timeMs++) {
      if (this.#isFree(timeMs)) return { timeMs, isRepeat: false };
      const known = this.#taken.get(timeMs) ?? this.#known?.get(timeMs);
      const isSame = () => this.#totals.signs.every((sign, at) => hasGrownBy(sign, timeMs, values[at] ?? 0));
      const isRepeat = known === undefined ? delta.isNew !== true && isSame() : known === delta.fingerprint;
      if (isRepeat) return { timeMs, isRepeat };
    }
  }

  /** False if the totals of its time have left memory. */
  knowsTotalAt(timeMs: Millis): boolean {
    return this.#totals.signs.every((sign) => {
      if ((sign.stored?.newest ?? Number.NEGATIVE_INFINITY) < timeMs) return true;
      // A series begins with a zero. If its first sample in memory is another one, the total before that is not known.
      return timeMs > this.#floor + 1 && (sign.timeOf(0) < timeMs || sign.valueIn(0) === 0);
    });
  }

  /** @param timeMs from `find`. */
  take(delta: Delta, timeMs: Millis): void {
    // A delta without growth leaves its millisecond free.
    const empty = this.placed.at(-1)?.timeMs === timeMs ? this.placed.pop() : undefined;
    // A sample at its start must not replace one in the files.
    const startMs = Math.min(empty?.startMs ?? timeMs - 1, Math.max(delta.startMs, this.#floor + 1));
    this.placed.push({ delta, startMs, timeMs });
    if (signsOf(delta).some((value) => value !== 0)) this.#taken.set(timeMs, delta.fingerprint);
  }

  #isFree(timeMs: Millis): boolean {
    const { main, signs } = this.#totals;
    if (this.#taken.has(timeMs)) return false;
    if (main.recent.valueAt(timeMs) === 0 && isRestart(main.recent, main.recent.positionOf(timeMs))) return false;
    return signs.every((sign) => (sign.valueAt(timeMs) ?? sign.valueBefore(timeMs)) === sign.valueBefore(timeMs));
  }
}

function hasGrownBy(recent: RecentSamples, timeMs: Millis, growth: number): boolean {
  const before = recent.valueBefore(timeMs);
  const total = recent.valueAt(timeMs) ?? Number.NaN;
  const error = ROUNDING * Math.max(Math.abs(before), Math.abs(total));
  return (
    Math.abs(before + growth - total) <= error + (Number.isInteger(growth) ? 0 : GROWTH_ROUNDING * Math.abs(growth))
  );
}
