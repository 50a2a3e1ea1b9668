// The table of contents of a shard's recent log: which entries have rows or records of which host. With it, a subscriber that is behind gets
// its rows from memory, and its cursor still names an entry (query/subscriptions/past.ts).
//
// Invariant: it lists all entries from `first` to the last applied one. It is not saved, so it begins anew with each restored snapshot.
import type { Observable } from 'rxjs';
import { cached } from '../../../core/base/cached.ts';
import type { HostId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { AppliedEntry, HostChange } from '../../../core/data/model/frame.ts';
import { consume } from '../../../streams/channel.ts';

/** The entries after `after`, up to and including `through`. */
export interface EntryRange {
  readonly after: LogIndex;
  readonly through: LogIndex;
}

/** Values in the order of the log, each with the index of its entry. */
class Listed<Value> {
  readonly #indexes: LogIndex[] = [];
  readonly #values: Value[];

  /** @param values an empty array. V8 keeps numbers unboxed only if no array from the same place in the code has held anything else. */
  constructor(values: Value[]) {
    this.#values = values;
  }

  get isEmpty(): boolean {
    return this.#indexes.length === 0;
  }

  add(index: LogIndex, value: Value): void {
    this.#indexes.push(index);
    this.#values.push(value);
  }

  slice({ after, through }: EntryRange): { readonly indexes: LogIndex[]; readonly values: Value[] } {
    const from = this.#countThrough(after);
    const to = this.#countThrough(through);
    return { indexes: this.#indexes.slice(from, to), values: this.#values.slice(from, to) };
  }

  removeThrough(index: LogIndex): void {
    const count = this.#countThrough(index);
    this.#indexes.splice(0, count);
    this.#values.splice(0, count);
  }

  #countThrough(index: LogIndex): number {
    let low = 0;
    let high = this.#indexes.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#indexes[middle] ?? 0) <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

export interface StateChanges {
  readonly stampMs: Millis;
  readonly hosts: readonly Pick<HostChange, 'host' | 'state' | 'stateKept' | 'isDropped'>[];
}

const newTimes = () => new Listed<Millis>([]);
const newHashes = () => new Listed<string>([]);

export class LogContents {
  /** For each host, the time of each row. */
  readonly rows = new Map<HostId, Listed<Millis>>();
  /** For each host, the hash of the schema of each record of samples. */
  readonly records = new Map<HostId, Listed<string>>();
  /** The hosts whose state has changed, or whose record was dropped. */
  readonly states = new Listed<StateChanges>([]);
  /** The timestamp of each entry from `first` on; 0 if it has none. */
  readonly #stamps: Millis[] = [];
  #first: LogIndex = Number.POSITIVE_INFINITY;
  /** A shard with few entries must forget its hosts, too. So old entries are removed by this index or by this time, whichever comes first. */
  #nextTrim: LogIndex = 0;
  #nextTrimMs: Millis = 0;

  /** @param firstReadable the oldest entry in the log. Older ones need not be listed, which limits the memory. */
  constructor(applied: Observable<AppliedEntry>, restored: Observable<void>, firstReadable: () => LogIndex) {
    consume(applied, (entry) => {
      this.#add(entry);
      if (entry.index >= this.#nextTrim || entry.stampMs >= this.#nextTrimMs) this.#trim(entry, firstReadable());
    });
    consume(restored, () => this.#removeThrough(Number.POSITIVE_INFINITY));
  }

  get first(): LogIndex {
    return this.#first;
  }

  stampOf(index: LogIndex): Millis {
    return this.#stamps[index - this.#first] ?? 0;
  }

  #add({ index, stampMs, rows, samples, hosts }: AppliedEntry): void {
    if (this.#stamps.length === 0) this.#first = index;
    // The empty entry that begins a term is not announced.
    while (this.#first + this.#stamps.length < index) this.#stamps.push(0);
    this.#stamps.push(stampMs);
    for (const { host, timestamps } of rows) {
      const listed = cached(this.rows, host, newTimes);
      for (const time of timestamps) listed.add(index, time);
    }
    for (const { host, schema } of samples) cached(this.records, host, newHashes).add(index, schema.hash);
    if (hosts.length === 0) return;
    const changed = hosts
      .filter(({ stateKept, isDropped }) => stateKept !== true || isDropped === true)
      .map(({ host, state, stateKept = false, isDropped = false }) => ({ host, state, stateKept, isDropped }));
    if (changed.length > 0) this.states.add(index, { stampMs, hosts: changed });
  }

  #trim({ index, stampMs }: AppliedEntry, firstReadable: LogIndex): void {
    this.#nextTrim = index + limits.shard.forgetEvery;
    this.#nextTrimMs = stampMs + limits.subscriptions.horizonMs;
    const old = this.#stamps.findIndex((stamp) => stamp >= stampMs - limits.subscriptions.horizonMs);
    this.#removeThrough(Math.max(this.#first + old, firstReadable) - 1);
  }

  #removeThrough(index: LogIndex): void {
    for (const byHost of [this.rows, this.records])
      for (const [host, listed] of byHost) {
        listed.removeThrough(index);
        if (listed.isEmpty) byHost.delete(host);
      }
    this.states.removeThrough(index);
    if (index < this.#first || this.#stamps.length === 0) return;
    this.#stamps.splice(0, index + 1 - this.#first);
    this.#first = index + 1;
  }
}
