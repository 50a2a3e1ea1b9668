// Divides a shard's log into parts, each of which becomes a file. A part with rows ends on the hour, when it is large, or when the shard moves.
// The log of a new replica begins in the middle of a part, so the replica needs that part as a file before the old one can be removed.
//
// Each series costs a file the same time and room, however few its values are. So a part with many series grows beyond the usual size.
// Older releases do not know this rule, so it holds only for entries that the leader has marked.
//
// A part also ends where an import begins, where it reaches a later day, and soon after it has ended. Live rows that arrive meanwhile
// are in the same parts: a cut at each of them would make thousands of files that can never be merged.
//
// Invariant: where a part ends follows from the log alone, so all replicas store the same parts. The rule must stay the same in all
// versions. Any change of the hour ends a part, also one backwards after a wrong clock.
import type { LogIndex, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { DAY_MS, HOUR_MS } from '../../base/text/units.ts';
import type { Part } from './files.ts';
import type { HostEntry } from './host-entries.ts';
import { PartSize } from './part-size.ts';

export interface CutEntry {
  readonly index: LogIndex;
  readonly stampMs: Millis;
  /** Number of values in its rows. */
  readonly values: number;
  /** True if the entry changes the replicas of the shard. */
  readonly isMove: boolean;
  /** The time of its oldest sample, if its samples are imported. */
  readonly importedMs?: Millis | undefined;
  /** Its rows and records, if its part may grow beyond the usual size. */
  readonly live?: readonly HostEntry[] | undefined;
}

/** An import has ended after a pause of this length. Shorter ones are usual while it serves other shards. */
export const IMPORT_PAUSE_MS = 30_000;

export class PartCutter {
  readonly #valuesMax: number;
  #first: LogIndex;
  #hour: number | null = null;
  #values = 0;
  /** Null if the current part ends at the usual size. */
  #size: PartSize | null = new PartSize();
  /** The latest day of the imported samples in the current part, and the timestamp of the last entry with some. */
  #import: { readonly day: number; readonly stampMs: Millis } | null = null;

  /** @param after the last entry that is stored.  @param valuesMax the usual size at which a part ends before its hour does. */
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
  take({ index, stampMs, values, isMove, importedMs, live }: CutEntry): Part | null {
    const day = importedMs === undefined ? null : Math.floor(importedMs / DAY_MS);
    // An earlier day ends no part. Otherwise two imports at once would end one with each entry.
    const isNewDay = day !== null && day > (this.#import?.day ?? -1);
    const ends = this.endsAt(stampMs) || (!this.empty && (isMove || isNewDay || this.#isFull()));
    const ended = ends ? { first: this.#first, last: index - 1 } : null;
    if (ended !== null) {
      this.#first = index;
      this.#values = 0;
      this.#size = new PartSize();
      this.#import = null;
    }
    if (this.empty) this.#hour = Math.floor(stampMs / HOUR_MS);
    if (day !== null) this.#import = { day: Math.max(day, this.#import?.day ?? day), stampMs };
    this.#values += values;
    if (live === undefined && values > 0) this.#size = null;
    for (const entry of live ?? []) this.#size?.add(entry);
    return ended;
  }

  #isFull(): boolean {
    const { partValuesMax, partSeriesValues, partMemoryBytes } = limits.history;
    if (this.#values < this.#valuesMax) return false;
    if (this.#size === null || this.#size.bytes >= partMemoryBytes) return true;
    return this.#values >= Math.min(partValuesMax, partSeriesValues * this.#size.series);
  }
}
