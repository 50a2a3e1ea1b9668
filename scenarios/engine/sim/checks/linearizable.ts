// Checks whether a history is linearizable: could the operations have happened one after another? Uses the search of Wing and Gong (1993)
// with Lowe's memoization (2017), separately for each key, because a history is linearizable if that of each key is (Herlihy and Wing 1990).
//
//   a  |-w1-|                     a valid order:  w1  r1  w2  r2
//   b      |-r1-|   |-r2-|
//   c          |----w2-----|
//
// A key is a register: a write replaces its value, and a read returns it. Every write has a unique value, which keeps the search short:
//
// Invariants
//   1. A read of the current value comes next, because it changes nothing.
//   2. A value that will still be read is not overwritten, because it never comes back.
//   3. Otherwise a write whose value is never read comes next, because it does no harm. Only the order of writes that are read later is a
//      choice.
import { present } from '../../../../src/core/base/assert.ts';

export interface Operation {
  readonly key: number;
  readonly type: 'write' | 'read';
  /** The value written or read; 0 if the register was empty. */
  readonly value: number;
  /** The logical times of the request and the response. */
  readonly call: number;
  /** Infinity if the outcome is unknown: the operation may have happened, or may still happen. */
  readonly end: number;
}

/** The reason why a history is not linearizable. */
export interface Contradiction {
  readonly key: number;
  /** The longest valid order that was found. */
  readonly order: readonly Operation[];
  /** One of these would have to come next, but none can. */
  readonly stuck: readonly Operation[];
}

export function findContradiction(operations: readonly Operation[]): Contradiction | null {
  const byKey = new Map<number, Operation[]>();
  for (const operation of operations) {
    const same = byKey.get(operation.key);
    if (same === undefined) byKey.set(operation.key, [operation]);
    else same.push(operation);
  }
  for (const [key, same] of byKey) {
    const contradiction = search(key, same);
    if (contradiction !== null) return contradiction;
  }
  return null;
}

/** Leaves out writes with an unknown outcome that no read has seen. */
function relevant(operations: readonly Operation[]): Operation[] {
  const seen = new Set(operations.filter(({ type }) => type === 'read').map(({ value }) => value));
  return operations
    .filter(({ type, end, value }) => end !== Number.POSITIVE_INFINITY || (type === 'write' && seen.has(value)))
    .sort((a, b) => a.call - b.call);
}

function search(key: number, operations: readonly Operation[]): Contradiction | null {
  const tried = new Search(relevant(operations));
  return tried.proceed() ? null : { key, ...tried.stuck() };
}

/** A class, because V8 keeps the compiled code of its methods. It drops that of closures when they are collected. */
class Search {
  /** In the order of the requests. */
  readonly #all: readonly Operation[];
  readonly #placed: Uint8Array;
  readonly #order: number[] = [];
  readonly #tried = new Set<string>();
  /** The number of reads that are not placed yet, by value. */
  readonly #wanted = new Map<number, number>();
  #value = 0;
  /** All operations before this one are placed. */
  #first = 0;
  #best: { readonly order: readonly number[]; readonly next: readonly number[] } = { order: [], next: [] };

  constructor(all: readonly Operation[]) {
    this.#all = all;
    this.#placed = new Uint8Array(all.length);
    for (const { type, value } of all) if (type === 'read') this.#want(value, 1);
  }

  /** Places the remaining operations. Returns false if there is no valid order. */
  proceed(): boolean {
    for (;;) {
      const next = this.#candidates();
      if (next.length === 0) return true;
      const forced = this.#forced(next);
      if (forced === undefined) return this.#choose(next);
      this.#place(forced);
    }
  }

  stuck(): { readonly order: readonly Operation[]; readonly stuck: readonly Operation[] } {
    const at = (places: readonly number[]) => places.map((place) => this.#at(place));
    return { order: at(this.#best.order), stuck: at(this.#best.next) };
  }

  #at(place: number): Operation {
    return present(this.#all[place], 'the place must exist');
  }

  #want(value: number, change: 1 | -1): void {
    this.#wanted.set(value, (this.#wanted.get(value) ?? 0) + change);
  }

  #isWanted(value: number): boolean {
    return (this.#wanted.get(value) ?? 0) > 0;
  }

  /** The operations that may come next: their requests came before the response of every other unplaced operation. */
  #candidates(): number[] {
    while (this.#placed[this.#first] === 1) this.#first++;
    const found: number[] = [];
    let firstEnd = Number.POSITIVE_INFINITY;
    for (let at = this.#first; at < this.#all.length; at++) {
      const { call, end } = this.#at(at);
      if (call > firstEnd) break;
      if (this.#placed[at] === 1) continue;
      found.push(at);
      firstEnd = Math.min(firstEnd, end);
    }
    // They are in the order of their requests, so the ones that came too late are at the end.
    for (let last = found.at(-1); last !== undefined && this.#at(last).call > firstEnd; last = found.at(-1))
      found.pop();
    return found;
  }

  /** The operation that must come next by invariant 1 or 3. */
  #forced(next: readonly number[]): number | undefined {
    for (const at of next) {
      const { type, value } = this.#at(at);
      if (type === 'read' && value === this.#value) return at;
    }
    if (this.#isWanted(this.#value)) return undefined;
    for (const at of next) {
      const { type, value } = this.#at(at);
      if (type === 'write' && !this.#isWanted(value)) return at;
    }
    return undefined;
  }

  #choose(next: readonly number[]): boolean {
    const state = this.#state();
    if (this.#tried.has(state)) return false;
    this.#tried.add(state);
    const { length } = this.#order;
    const before = this.#value;
    if (!this.#isWanted(before))
      for (const at of next) {
        if (this.#at(at).type !== 'write') continue;
        this.#place(at);
        if (this.proceed()) return true;
        this.#undo(length, before);
      }
    if (length >= this.#best.order.length) this.#best = { order: [...this.#order], next };
    return false;
  }

  /** The placed operations and the current value, as a key for memoization. Nearly all placed operations are before `#first`. */
  #state(): string {
    let state = `${this.#value} ${this.#first}`;
    for (let at = this.#first, left = this.#order.length - this.#first; left > 0; at++) {
      if (this.#placed[at] !== 1) continue;
      state += ` ${at}`;
      left--;
    }
    return state;
  }

  #place(at: number): void {
    const { type, value } = this.#at(at);
    this.#placed[at] = 1;
    this.#order.push(at);
    if (type === 'write') this.#value = value;
    else this.#want(value, -1);
  }

  /** Removes the last placed operations, until `length` are left. */
  #undo(length: number, value: number): void {
    while (this.#order.length > length) {
      const at = this.#order.pop() ?? 0;
      this.#placed[at] = 0;
      this.#first = Math.min(this.#first, at);
      if (this.#at(at).type === 'read') this.#want(this.#at(at).value, 1);
    }
    this.#value = value;
  }
}

const textOf = ({ type, value }: Operation): string => `${type === 'write' ? 'w' : 'r'}${value}`;

/** Shows the end of the valid order, and the operations that cannot follow it. */
export function describeContradiction({ key, order, stuck }: Contradiction): string {
  const ended = order.slice(-8).map(textOf).join(' ');
  return `key ${key}: after ${order.length > 8 ? '… ' : ''}${ended || 'nothing'} none of ${stuck.map(textOf).join(' ')} can come next`;
}
