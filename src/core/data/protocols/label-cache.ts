// Finds a value by bytes of a request, without decoding or copying them. Senders repeat the labels of a series byte for byte. Many series
// have the same label, so a table has each label once, and a key is a list of their codes.
//
//   bytes ─▶ seeded hash ─▶ a short chain of keys ─▶ compare the bytes of each code ─▶ value
//
// A table only grows. When many of its keys are forgotten, a new one begins, and each key moves there when it is next used. The old table
// goes with its last key, and so do the labels that nothing uses any more.
//
// Invariants
//   1. Only equal bytes match. The hash decides nothing but the chain.
//   2. A chain has a limit, so keys that were made to collide slow down only themselves.
import { endOfVarint, varintAt } from '../../base/varint.ts';
import { each, type Work } from '../../base/work.ts';

/** A record is | NEXT | HASH | LENGTH | … |. A label goes on with its bytes, and a key with the other words and its codes. */
const NEXT = 0;
const HASH = 1;
const LENGTH = 2;
const TEXT = 3;
/** The number of the key in its table. */
const NUMBER = 3;
/** The last round in which the key was used. */
const ROUND = 4;
/** The key that was found after this one. Senders keep their order, so trying it first saves most hashes. */
const FOLLOWER = 5;
const CODES = 6;
/** No record begins here. */
const NONE = 0;
/** With no more records than chains, chance makes no chain this long. */
const CHAIN_MAX = 16;
/** The places of a key in two arrays. */
const VALUE_BYTES = 20;
/** A new table begins when this share of the keys is forgotten. */
const FORGOTTEN_SHARE = 1 / 3;

/** A hash table of records in one array. A record is known by the position of its first word. */
class Records {
  words = new Int32Array(0);
  view = new DataView(this.words.buffer);
  #chains = new Int32Array(0);
  #end = NONE + 1;
  #count = 0;

  get bytes(): number {
    return this.words.byteLength + this.#chains.byteLength;
  }

  find(hash: number, isWanted: (record: number) => boolean): number {
    let record = this.#chains[hash & (this.#chains.length - 1)] ?? NONE;
    for (let tried = 0; record !== NONE && tried < CHAIN_MAX; tried++, record = this.words[record + NEXT] ?? NONE)
      if (this.words[record + HASH] === hash && isWanted(record)) return record;
    return NONE;
  }

  /** @param size in words. */
  add(hash: number, length: number, size: number): number {
    const record = this.#end;
    this.#end += size;
    if (this.#end > this.words.length) {
      const larger = new Int32Array(Math.ceil(1.25 * this.#end));
      larger.set(this.words);
      this.words = larger;
      this.view = new DataView(larger.buffer);
    }
    if (++this.#count > this.#chains.length) this.#doubleChains();
    this.words[record + HASH] = hash;
    this.words[record + LENGTH] = length;
    this.#link(record);
    return record;
  }

  #link(record: number): void {
    const chain = (this.words[record + HASH] ?? 0) & (this.#chains.length - 1);
    this.words[record + NEXT] = this.#chains[chain] ?? NONE;
    this.#chains[chain] = record;
  }

  #doubleChains(): void {
    const before = this.#chains;
    this.#chains = new Int32Array(Math.max(1, 2 * before.length));
    for (let record of before)
      while (record !== NONE) {
        const next = this.words[record + NEXT] ?? NONE;
        this.#link(record);
        record = next;
      }
  }
}

class Table<Value> {
  readonly #seed: number;
  readonly #labels = new Records();
  readonly #keys = new Records();
  /** By the number of the key. A key that is forgotten has no value. */
  readonly #values: (Value | undefined)[] = [];
  readonly #keyOfNumber: number[] = [];
  #last = NONE;
  /** The number of keys that have a value. */
  live = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  get bytes(): number {
    return this.#labels.bytes + this.#keys.bytes + VALUE_BYTES * this.#values.length;
  }

  get isWasteful(): boolean {
    return this.#values.length - this.live > FORGOTTEN_SHARE * this.#values.length;
  }

  find(view: DataView, from: number, to: number, round: number): Value | undefined {
    const { words } = this.#keys;
    let key = this.#last === NONE ? NONE : (words[this.#last + FOLLOWER] ?? NONE);
    if (key === NONE || !this.#matches(key, view, from, to)) {
      key = this.#lookUp(view, from, to);
      if (key === NONE) return undefined;
      if (this.#last !== NONE) words[this.#last + FOLLOWER] = key;
    }
    this.#last = key;
    words[key + ROUND] = round;
    return this.#values[words[key + NUMBER] ?? 0];
  }

  add(view: DataView, from: number, to: number, round: number, value: Value): void {
    const key = this.#lookUp(view, from, to) || this.#addKey(view, from, to);
    const number = this.#keys.words[key + NUMBER] ?? 0;
    if (this.#values[number] === undefined) this.live++;
    this.#values[number] = value;
    this.#keys.words[key + ROUND] = round;
  }

  /** Forgets the key that `find` has just found. */
  forgetFound(): void {
    this.#forget(this.#last);
  }

  forgetBefore(round: number): Work<void> {
    return each(this.#keyOfNumber, 2, (key) => {
      if ((this.#keys.words[key + ROUND] ?? 0) < round) this.#forget(key);
    });
  }

  #forget(key: number): void {
    const number = this.#keys.words[key + NUMBER] ?? 0;
    if (this.#values[number] !== undefined) this.live--;
    this.#values[number] = undefined;
  }

  #lookUp(view: DataView, from: number, to: number): number {
    return this.#keys.find(hashOf(this.#seed, view, from, to), (key) => this.#matches(key, view, from, to));
  }

  #matches(key: number, view: DataView, from: number, to: number): boolean {
    const { words } = this.#keys;
    const labels = this.#labels;
    const end = key + CODES + (words[key + LENGTH] ?? 0);
    let at = from;
    for (let word = key + CODES; word < end; word++) {
      const code = words[word] ?? NONE;
      const length = labels.words[code + LENGTH] ?? 0;
      if (at + length > to || !areEqual(labels.view, 4 * (code + TEXT), view, at, length)) return false;
      at += length;
    }
    return at === to;
  }

  #addKey(view: DataView, from: number, to: number): number {
    const codes: number[] = [];
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    for (let at = from; at < to; ) {
      const end = endOfField(bytes, at, to);
      codes.push(this.#codeOf(view, at, end));
      at = end;
    }
    const key = this.#keys.add(hashOf(this.#seed, view, from, to), codes.length, CODES + codes.length);
    this.#keys.words.set(codes, key + CODES);
    this.#keys.words[key + NUMBER] = this.#values.length;
    this.#values.push(undefined);
    this.#keyOfNumber.push(key);
    return key;
  }

  #codeOf(view: DataView, from: number, to: number): number {
    const labels = this.#labels;
    const length = to - from;
    const hash = hashOf(this.#seed, view, from, to);
    const known = labels.find(
      hash,
      (code) => labels.words[code + LENGTH] === length && areEqual(labels.view, 4 * (code + TEXT), view, from, length),
    );
    if (known !== NONE) return known;
    const code = labels.add(hash, length, TEXT + Math.ceil(length / 4));
    const text = new Uint8Array(view.buffer, view.byteOffset + from, length);
    new Uint8Array(labels.words.buffer).set(text, 4 * (code + TEXT));
    return code;
  }
}

export class LabelCache<Value> {
  readonly #seed: number;
  #table: Table<Value>;
  /** The table that keys are leaving. */
  #old: Table<Value> | null = null;

  constructor(seed: number) {
    this.#seed = seed | 0;
    this.#table = new Table(this.#seed);
  }

  /** The approximate memory of the keys. */
  get bytes(): number {
    return this.#table.bytes + (this.#old?.bytes ?? 0);
  }

  find(view: DataView, from: number, to: number, round: number): Value | undefined {
    return this.#table.find(view, from, to, round) ?? this.#move(view, from, to, round);
  }

  /** Any bytes are a key, but only fields of protobuf are shared with other keys. */
  add(view: DataView, from: number, to: number, round: number, value: Value): void {
    this.#table.add(view, from, to, round, value);
  }

  /** Forgets the keys that were last used before this round. */
  *forgetBefore(round: number): Work<void> {
    // The old table goes first, because its keys may move during a pause.
    if (this.#old !== null) yield* this.#old.forgetBefore(round);
    yield* this.#table.forgetBefore(round);
    if (this.#old?.live === 0) this.#old = null;
    if (this.#old !== null || !this.#table.isWasteful) return;
    if (this.#table.live > 0) this.#old = this.#table;
    this.#table = new Table(this.#seed);
  }

  #move(view: DataView, from: number, to: number, round: number): Value | undefined {
    const value = this.#old?.find(view, from, to, round);
    if (value === undefined) return undefined;
    this.#old?.forgetFound();
    this.add(view, from, to, round, value);
    return value;
  }
}

/** A field is | tag | length, a varint | bytes |. */
function endOfField(bytes: Uint8Array, from: number, to: number): number {
  const end = endOfVarint(bytes, from + 1, to);
  return end < 0 ? to : Math.min(to, end + varintAt(bytes, from + 1, end));
}

export function hashOf(seed: number, view: DataView, from: number, to: number): number {
  let hash = seed ^ (to - from);
  let at = from;
  for (; at + 4 <= to; at += 4) hash = mix(hash ^ view.getInt32(at, true));
  for (; at < to; at++) hash = mix(hash ^ view.getUint8(at));
  return mix(hash);
}

function mix(word: number): number {
  const product = Math.imul(word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function areEqual(a: DataView, aFrom: number, b: DataView, bFrom: number, length: number): boolean {
  if (length < 4) {
    for (let at = 0; at < length; at++) if (a.getUint8(aFrom + at) !== b.getUint8(bFrom + at)) return false;
    return true;
  }
  // The last word may overlap the one before it.
  const last = length - 4;
  for (let at = 0; at < last; at += 4) if (a.getInt32(aFrom + at, true) !== b.getInt32(bFrom + at, true)) return false;
  return a.getInt32(aFrom + last, true) === b.getInt32(bFrom + last, true);
}
