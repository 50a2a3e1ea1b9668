// The newest entries of a shard, shared by all its readers. Readers that are behind share what was read from the log.
//
//   log ──apply──▶ | first … newest |        a reader at position p reads from here if p + 1 >= first, and from the log otherwise
//
// Invariants
//   1. All applied entries from `first` on are here, except for no-ops. Readers change from the log to the tail by index, so they neither
//      miss an entry nor read one twice.
//   2. The tail holds at most `tailBytes`, or one larger entry. The oldest entries are removed first.
//   3. Entries that all readers have taken are removed soon. Otherwise they would outlive the young generation of the heap, and pile up as
//      garbage until the next full collection.
import type { Subscription } from 'rxjs';
import type { AppliedEntry } from '../../../../core/data/model/frame.ts';
import type { LogIndex } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { consume } from '../../../../streams/channel.ts';
import { recordsBytes } from '../rows-codec.ts';
import type { Shard } from '../shard.ts';

const { tailBytes, readBytes } = limits.subscriptions;
/** The size of an entry without its values. */
const ENTRY_BYTES = 128;
/** The number of cached reads. Readers that were disconnected together usually return together, and read the same entries. */
const READINGS_KEPT = 2;

export class Tail {
  readonly shard: Shard;
  /** The open readers. Each adds and removes itself. */
  readonly readers = new Set<{ readonly position: LogIndex }>();
  /** Oldest first, starting at `#head`. */
  #entries: AppliedEntry[] = [];
  #head = 0;
  #bytes = 0;
  #first: LogIndex;
  readonly #readings: { readonly from: LogIndex; readonly entries: readonly AppliedEntry[] }[] = [];
  readonly #waiting = new Map<LogIndex, ((error: Error | null, entries: readonly AppliedEntry[]) => void)[]>();
  readonly #applied: Subscription;

  constructor(shard: Shard, onNewEntries: () => void) {
    this.shard = shard;
    this.#first = shard.appliedIndex + 1;
    this.#applied = consume(shard.applied, (entry) => {
      this.#add(entry);
      onNewEntries();
    });
    this.#applied.add(
      consume(shard.restored, () => {
        this.#reset();
        onNewEntries();
      }),
    );
  }

  get first(): LogIndex {
    return this.#first;
  }

  /** The first entry after `position`; null if there is none. `position` must be at least `first` - 1. */
  after(position: LogIndex): AppliedEntry | null {
    let low = this.#head;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#entries[middle]?.index ?? 0) <= position) low = middle + 1;
      else high = middle;
    }
    return this.#entries[low] ?? null;
  }

  /** Reads about `readBytes` of entries from the log, starting at `from`. If they are cached, `done` is called synchronously. */
  read(from: LogIndex, done: (error: Error | null, entries: readonly AppliedEntry[]) => void): void {
    const kept = this.#readings.find((reading) => reading.from === from);
    if (kept !== undefined) return done(null, kept.entries);
    const waiting = this.#waiting.get(from);
    if (waiting !== undefined) {
      waiting.push(done);
      return;
    }
    this.#waiting.set(from, [done]);
    this.shard.readEntries(from, readBytes, (error, entries) => {
      const all = this.#waiting.get(from) ?? [];
      this.#waiting.delete(from);
      if (error === null && entries.length > 0) this.#readings.push({ from, entries });
      if (this.#readings.length > READINGS_KEPT) this.#readings.shift();
      for (const callback of all) callback(error, entries);
    });
  }

  dropTaken(): void {
    let taken = Number.POSITIVE_INFINITY;
    for (const { position } of this.readers) taken = Math.min(taken, position);
    while (this.#head < this.#entries.length && (this.#entries[this.#head]?.index ?? 0) <= taken) this.#dropOldest();
    if (this.#head < this.#entries.length) return;
    this.#entries = [];
    this.#head = 0;
  }

  close(): void {
    this.#applied.unsubscribe();
  }

  /** A snapshot was installed. The entries that it skipped are unknown, and may not be in the log. */
  #reset(): void {
    this.#entries = [];
    this.#head = 0;
    this.#bytes = 0;
    this.#first = this.shard.appliedIndex + 1;
  }

  #add(entry: AppliedEntry): void {
    this.#entries.push(entry);
    this.#bytes += sizeOf(entry);
    while (this.#bytes > tailBytes && this.#head < this.#entries.length - 1) this.#dropOldest();
    if (this.#head > 64 && this.#head * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head);
      this.#head = 0;
    }
  }

  #dropOldest(): void {
    const oldest = this.#entries[this.#head++];
    if (oldest === undefined) return;
    this.#bytes -= sizeOf(oldest);
    this.#first = oldest.index + 1;
  }
}

function sizeOf({ hosts, rows, samples: live, imported }: AppliedEntry): number {
  const samples = imported ?? live;
  return recordsBytes({ rows, samples }) + ENTRY_BYTES * (1 + hosts.length + rows.length + samples.length);
}
