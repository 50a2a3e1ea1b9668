// Divides a shard's log into parts, each of which becomes a file. A part with rows ends on the hour, when it is large, or when the shard moves.
// The log of a new replica begins in the middle of a part, so the replica needs that part as a file before the old one can be removed.
//
// Invariant: where a part ends follows from the log alone, so all replicas store the same parts. The rule must stay the same in all
// versions. Any change of the hour ends a part, also one backwards after a wrong clock.
import type { LogIndex, Millis } from '../ids.ts';
import { HOUR_MS } from '../units.ts';
import type { Part } from './files.ts';

export interface CutEntry {
  readonly index: LogIndex;
  readonly stampMs: Millis;
  /** Number of values in its rows. */
  readonly values: number;
  /** True if the entry changes the replicas of the shard. */
  readonly isMove: boolean;
}

export class PartCutter {
  readonly #valuesMax: number;
  #first: LogIndex;
  #hour: number | null = null;
  #values = 0;

  /** @param after the last entry that is stored.  @param valuesMax a part with this many values ends before its hour does. */
  constructor(after: LogIndex, valuesMax: number) {
    this.#first = after + 1;
    this.#valuesMax = valuesMax;
  }

  /** The first entry of the current part. */
  get first(): LogIndex {
    return this.#first;
  }

  /** True if the current part has no rows yet. */
  get empty(): boolean {
    return this.#values === 0;
  }

  /** True if an entry with this timestamp would end the current part by its hour. */
  endsAt(stampMs: Millis): boolean {
    return !this.empty && Math.floor(stampMs / HOUR_MS) !== this.#hour;
  }

  /** Returns the part that ended before this entry; null if the entry belongs to the current one. */
  take({ index, stampMs, values, isMove }: CutEntry): Part | null {
    const ends = this.endsAt(stampMs) || (!this.empty && (isMove || this.#values >= this.#valuesMax));
    const ended = ends ? { first: this.#first, last: index - 1 } : null;
    if (ended !== null) {
      this.#first = index;
      this.#values = 0;
    }
    if (this.empty) this.#hour = Math.floor(stampMs / HOUR_MS);
    this.#values += values;
    return ended;
  }
}
