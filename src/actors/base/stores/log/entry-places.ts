// The places of one group's entries on disk: 16 bytes for each entry, in fixed-size pieces, so that growing and truncating copy nothing.
//
//   word 0   the number of the segment, or 0 if the entry is not on disk yet, or MISSING if recovery did not find its payload
//   word 1   offset of the payload in the segment; the serial of the entry while it is not on disk
//   word 2   kind (2 bits), payload bytes (30 bits)
//   word 3   CRC-32C of the payload
//
// While an entry is being written, it may be truncated and another one appended at its index. So each gets a serial: a running number that
// tells them apart. In the methods, `at` is the position of an entry; the first one in the log has 0.
//
// This file also counts the group's entries and bytes in each segment. A segment that no group uses can be removed.
import { assert, AssertionError, present } from '../../../../core/base/assert.ts';
import type { EntryKindNumber } from '../../../../core/data/raft-log/log-records.ts';

export interface EntryPlace {
  readonly segment: number;
  readonly offset: number;
  readonly bytes: number;
  readonly crc: number;
  readonly kind: EntryKindNumber;
}

export interface SegmentUsage {
  entries: number;
  /** The total size of the payloads. */
  bytes: number;
}

const PIECE_ENTRIES = 256;
const WORDS = 4;
const BYTES_BITS = 30;
const BYTES_MASK = 2 ** BYTES_BITS - 1;
const MISSING = 0xffffffff;

export class EntryPlaces {
  readonly #pieces: Uint32Array[] = [];
  readonly #usage = new Map<number, SegmentUsage>();
  /** Unused places at the beginning of the first piece. */
  #dropped = 0;
  #count = 0;
  #serials = 0;

  get count(): number {
    return this.#count;
  }

  /** The entries and bytes that this group has in each segment. */
  get usage(): ReadonlyMap<number, Readonly<SegmentUsage>> {
    return this.#usage;
  }

  /** Adds an entry that is not on disk yet. @returns its serial. */
  push(bytes: number, crc: number, kind: EntryKindNumber): number {
    this.#serials = (this.#serials + 1) >>> 0;
    this.#add(0, this.#serials, bytes, crc, kind);
    return this.#serials;
  }

  /** Adds an entry that is on disk. @param place null if its payload is missing. */
  pushPlaced(place: EntryPlace | null): void {
    if (place === null) return this.#add(MISSING, 0, 0, 0, 0);
    const { segment, offset, bytes, crc, kind } = place;
    this.#add(segment, offset, bytes, crc, kind);
    this.#use(segment, bytes);
  }

  /** Sets the location of an entry once it is durable. Ignored if the entry was truncated meanwhile. */
  written(at: number, serial: number, segment: number, offset: number): void {
    if (at < 0 || at >= this.#count) return;
    const piece = this.#pieceOf(at);
    const word = this.#wordOf(at);
    if (piece[word] !== 0 || piece[word + 1] !== serial) return;
    piece[word] = segment;
    piece[word + 1] = offset;
    this.#use(segment, (piece[word + 2] ?? 0) & BYTES_MASK);
  }

  /** Sets a new location. */
  move(at: number, { segment, offset, bytes, crc, kind }: EntryPlace): void {
    this.#release(at);
    this.#write(at, segment, offset, bytes, crc, kind);
    this.#use(segment, bytes);
  }

  /** False while the entry is being written. An entry whose payload is missing counts as on disk. */
  isOnDisk(at: number): boolean {
    return this.segment(at) !== 0;
  }

  isMissing(at: number): boolean {
    return this.segment(at) === MISSING;
  }

  segment(at: number): number {
    return this.#pieceOf(at)[this.#wordOf(at)] ?? 0;
  }

  get(at: number): EntryPlace {
    const word = this.#wordOf(at);
    const [segment = 0, offset = 0, packed = 0, crc = 0] = this.#pieceOf(at).subarray(word, word + WORDS);
    const kind = (packed >>> BYTES_BITS) as EntryKindNumber;
    return { segment, offset, bytes: packed & BYTES_MASK, crc, kind };
  }

  truncate(length: number): void {
    for (let at = length; at < this.#count; at++) this.#release(at);
    this.#count = length;
    this.#pieces.length = Math.ceil((this.#dropped + length) / PIECE_ENTRIES);
  }

  /** Removes the first `count` places. */
  dropFirst(count: number): void {
    assert(count <= this.#count, () => `cannot drop ${count} of ${this.#count} places`);
    for (let at = 0; at < count; at++) this.#release(at);
    this.#count -= count;
    const emptyPieces = Math.floor((this.#dropped + count) / PIECE_ENTRIES);
    this.#pieces.splice(0, emptyPieces);
    this.#dropped = this.#dropped + count - emptyPieces * PIECE_ENTRIES;
  }

  #pieceOf(at: number): Uint32Array {
    // Not assert(): it would create a closure for every call.
    if (at < 0 || at >= this.#count) throw new AssertionError(`place ${at} is outside the ${this.#count} places`);
    return present(this.#pieces[Math.floor((this.#dropped + at) / PIECE_ENTRIES)], 'every place is in a piece');
  }

  #wordOf(at: number): number {
    return ((this.#dropped + at) % PIECE_ENTRIES) * WORDS;
  }

  #add(segment: number, offset: number, bytes: number, crc: number, kind: EntryKindNumber): void {
    assert(bytes <= BYTES_MASK, 'a payload must be smaller than 1 GiB');
    if (this.#dropped + this.#count === this.#pieces.length * PIECE_ENTRIES)
      this.#pieces.push(new Uint32Array(PIECE_ENTRIES * WORDS));
    this.#count++;
    this.#write(this.#count - 1, segment, offset, bytes, crc, kind);
  }

  #write(at: number, segment: number, offset: number, bytes: number, crc: number, kind: EntryKindNumber): void {
    const piece = this.#pieceOf(at);
    const word = this.#wordOf(at);
    piece[word] = segment;
    piece[word + 1] = offset;
    piece[word + 2] = ((kind << BYTES_BITS) | bytes) >>> 0;
    piece[word + 3] = crc;
  }

  #use(segment: number, bytes: number): void {
    const usage = this.#usage.get(segment);
    if (usage === undefined) this.#usage.set(segment, { entries: 1, bytes });
    else {
      usage.entries++;
      usage.bytes += bytes;
    }
  }

  #release(at: number): void {
    const segment = this.segment(at);
    const usage = this.#usage.get(segment);
    if (usage === undefined) return;
    usage.entries--;
    const packed = this.#pieceOf(at)[this.#wordOf(at) + 2] ?? 0;
    usage.bytes -= packed & BYTES_MASK;
    if (usage.entries === 0) this.#usage.delete(segment);
  }
}
