// Divides a shard's log into parts, each of which becomes a file. A part with rows ends on the hour, when it is large, or when the shard moves.
// The log of a new replica begins in the middle of a part, so the replica needs that part as a file before the old one can be removed.
//
// A part also ends where an import begins, where it reaches a later day, and soon after it has ended. Live rows that arrive meanwhile
// are in the same parts: a cut at each of them would make thousands of files that can never be merged.
//
// Invariant: where a part ends follows from the log alone, so all replicas store the same parts. The rule must stay the same in all
// versions. Any change of the hour ends a part, also one backwards after a wrong clock.
import type { LogIndex, Millis } from '../ids.ts';
import { DAY_MS, HOUR_MS } from '../units.ts';
import type { Part } from './files.ts';

export interface CutEntry {
  readonly index: LogIndex;
  readonly stampMs: Millis;
  /** Number of values in its rows. */
  readonly values: number;
  /** True if the entry changes the replicas of the shard. */
  readonly isMove: boolean;
  /** The time of its oldest sample, if its samples are imported. */
  readonly importedMs?: Millis | undefined;
}

/** An import has ended after a pause of this length. Shorter ones are usual while it serves other shards. */
const IMPORT_PAUSE_MS = 30_000;

export class PartCutter {
  readonly #valuesMax: number;
  #first: LogIndex;
  #hour: number | null = null;
  #values = 0;
  /** The latest day of the imported samples in the current part, and the timestamp of the last entry with some. */
  #import: { readonly day: number; readonly stampMs: Millis } | null = null;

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

  /** True if an entry with this timestamp would end the current part by its time. */
  endsAt(stampMs: Millis): boolean {
    if (this.#import !== null && stampMs - this.#import.stampMs >= IMPORT_PAUSE_MS) return true;
    return !this.empty && Math.floor(stampMs / HOUR_MS) !== this.#hour;
  }

  /** Returns the part that ended before this entry; null if the entry belongs to the current one. */
  take({ index, stampMs, values, isMove, importedMs }: CutEntry): Part | null {
    const day = importedMs === undefined ? null : Math.floor(importedMs / DAY_MS);
    // An earlier day ends no part. Otherwise two imports at once would end one with each entry.
    const isNewDay = day !== null && day > (this.#import?.day ?? -1);
    const ends = this.endsAt(stampMs) || (!this.empty && (isMove || isNewDay || this.#values >= this.#valuesMax));
    const ended = ends ? { first: this.#first, last: index - 1 } : null;
    if (ended !== null) {
      this.#first = index;
      this.#values = 0;
      this.#import = null;
    }
    if (this.empty) this.#hour = Math.floor(stampMs / HOUR_MS);
    if (day !== null) this.#import = { day: Math.max(day, this.#import?.day ?? day), stampMs };
    this.#values += values;
    return ended;
  }
}
