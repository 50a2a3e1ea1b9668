// Finds a value by bytes of a request, without decoding or copying them. Senders repeat the labels of a series byte for byte.
//
//   bytes ─▶ seeded hash ─▶ a short chain of entries ─▶ compare the bytes ─▶ value
//
// Invariants
//   1. Only equal bytes match. The hash decides nothing but the chain.
//   2. A chain has a limit, so keys that were made to collide slow down only themselves.
import { each, type Work } from '../work.ts';

/** Holds many keys, because an array for each would take more memory than the key. */
interface Page {
  readonly view: DataView;
  end: number;
  /** The bytes of the keys that are still in use. */
  liveBytes: number;
}

interface Entry<Value> {
  readonly value: Value;
  readonly length: number;
  page: Page;
  at: number;
  /** The last round in which it was used. */
  round: number;
  next: Entry<Value> | undefined;
  /** The entry that was found after this one. Senders keep their order, so trying it first saves most hashes. It may be forgotten. */
  follower: Entry<Value> | undefined;
}

const PAGE_BYTES = 64 * 1024;
/** An entry and its place in the map. */
const ENTRY_BYTES = 120;
/** With a million keys and 30 bits, chance makes no chain this long. */
const CHAIN_MAX = 8;

const newPage = (bytes: number): Page => ({ view: new DataView(new ArrayBuffer(bytes)), end: 0, liveBytes: 0 });

export class LabelCache<Value> {
  readonly #seed: number;
  readonly #chains = new Map<number, Entry<Value>>();
  #page = newPage(0);
  #bytes = 0;
  #last: Entry<Value> | undefined;
  /** Entries of earlier rounds may be forgotten. */
  #oldestRound = 0;

  constructor(seed: number) {
    this.#seed = seed | 0;
  }

  /** The approximate memory of the keys. */
  get bytes(): number {
    return this.#bytes;
  }

  find(view: DataView, from: number, to: number, round: number): Value | undefined {
    let entry = this.#last?.follower;
    if (entry === undefined || entry.round < this.#oldestRound || !matches(entry, view, from, to)) {
      entry = this.#chains.get(this.#hash(view, from, to));
      while (entry !== undefined && !matches(entry, view, from, to)) entry = entry.next;
      if (entry === undefined) return undefined;
      if (this.#last !== undefined) this.#last.follower = entry;
    }
    this.#last = entry;
    entry.round = round;
    return entry.value;
  }

  add(view: DataView, from: number, to: number, round: number, value: Value): void {
    const hash = this.#hash(view, from, to);
    const next = this.#chains.get(hash);
    let chained = 0;
    for (let entry = next; entry !== undefined; entry = entry.next) chained++;
    if (chained >= CHAIN_MAX) return;
    const length = to - from;
    const at = this.#copy(view, from, length);
    this.#chains.set(hash, { value, length, page: this.#page, at, round, next, follower: undefined });
    this.#bytes += ENTRY_BYTES + length;
  }

  /** Forgets the keys that were last used before this round, and moves the others out of pages that are mostly unused. */
  forgetBefore(round: number): Work<void> {
    this.#oldestRound = round;
    this.#last = undefined;
    return each(this.#chains, 10, ([hash, first]) => {
      let kept: Entry<Value> | undefined;
      for (let entry: Entry<Value> | undefined = first; entry !== undefined; ) {
        const { page, length } = entry;
        const next: Entry<Value> | undefined = entry.next;
        if (entry.round < round) {
          page.liveBytes -= length;
          entry.follower = undefined;
          entry.next = undefined;
          this.#bytes -= ENTRY_BYTES + length;
        } else {
          if (page !== this.#page && 2 * page.liveBytes < page.end) {
            entry.at = this.#copy(page.view, entry.at, length);
            entry.page = this.#page;
          }
          entry.next = kept;
          kept = entry;
        }
        entry = next;
      }
      if (kept === undefined) this.#chains.delete(hash);
      else if (kept !== first) this.#chains.set(hash, kept);
    });
  }

  /** Returns the position of the copy in the current page. */
  #copy(view: DataView, from: number, length: number): number {
    if (this.#page.end + length > this.#page.view.byteLength) this.#page = newPage(Math.max(PAGE_BYTES, length));
    const page = this.#page;
    const at = page.end;
    new Uint8Array(page.view.buffer).set(new Uint8Array(view.buffer, view.byteOffset + from, length), at);
    page.end += length;
    page.liveBytes += length;
    return at;
  }

  /** Returns 30 bits, which V8 keeps as a small integer. */
  #hash(view: DataView, from: number, to: number): number {
    let hash = this.#seed ^ (to - from);
    let at = from;
    for (; at + 4 <= to; at += 4) hash = mix(hash ^ view.getInt32(at, true));
    for (; at < to; at++) hash = mix(hash ^ view.getUint8(at));
    return mix(hash) >>> 2;
  }
}

function mix(word: number): number {
  const product = Math.imul(word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function matches(
  { page: { view: own }, at: start, length }: Entry<unknown>,
  view: DataView,
  from: number,
  to: number,
): boolean {
  if (length !== to - from) return false;
  let at = 0;
  for (; at + 4 <= length; at += 4) if (own.getInt32(start + at, true) !== view.getInt32(from + at, true)) return false;
  for (; at < length; at++) if (own.getUint8(start + at) !== view.getUint8(from + at)) return false;
  return true;
}
