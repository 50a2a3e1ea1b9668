// The codes for numbers that Prometheus's chunks of floats and of histograms share.
import { endOfVarint, INT64_BYTES_MAX, varintAt } from '../../base/varint.ts';
import { STALE_HIGH, STALE_LOW } from './stale-marker.ts';
import { MalformedMessage } from './wire-reader.ts';

export interface Chunk {
  /** `unknown` is newer than this program. */
  readonly encoding: 'xor' | 'xor2' | 'histogram' | 'unknown';
  /** Tells the kinds of histogram chunks apart. */
  readonly type: number;
  readonly samples: number;
  readonly data: Uint8Array;
}

/** The widths of a number, by the count of ones before it. */
const WIDTHS = [0, 3, 6, 9, 12, 18, 25, 56, 64];
const double = new DataView(new ArrayBuffer(8));

/** The most significant bit comes first. */
export class BitReader {
  readonly #bytes: Uint8Array;
  #at: number;

  constructor(bytes: Uint8Array, fromByte: number) {
    this.#bytes = bytes;
    this.#at = 8 * fromByte;
  }

  /** @param count at most 32. */
  read(count: number): number {
    if (this.#at + count > 8 * this.#bytes.length) throw new MalformedMessage('a chunk ends before its last sample');
    let value = 0;
    for (let left = count; left > 0; ) {
      const unread = 8 - (this.#at & 7);
      const taken = Math.min(left, unread);
      value = (value << taken) | (((this.#bytes[this.#at >> 3] ?? 0) >> (unread - taken)) & ((1 << taken) - 1));
      this.#at += taken;
      left -= taken;
    }
    return value >>> 0;
  }

  varint(): number {
    // Its bytes need not begin where those of the chunk do.
    const bytes = new Uint8Array(INT64_BYTES_MAX);
    for (let end = 1; end <= bytes.length; end++) {
      bytes[end - 1] = this.read(8);
      if (endOfVarint(bytes, end - 1, end) === end) return varintAt(bytes, 0, end);
    }
    throw new MalformedMessage('a number in a chunk has no end');
  }

  /** Counts the ones before the next zero, but at most `max`. */
  ones(max: number): number {
    let ones = 0;
    while (ones < max && this.read(1) === 1) ones++;
    return ones;
  }

  /** Two's complement. @param width at most 32, or 64. */
  signed(width: number): number {
    if (width === 64) return (this.read(32) | 0) * 2 ** 32 + this.read(32);
    return (this.read(width) << (32 - width)) >> (32 - width);
  }

  /** A number whose width follows from the ones before it. It is exact up to 2^53. */
  natural(): number {
    const width = WIDTHS[this.ones(8)] ?? 0;
    return width <= 32 ? this.read(width) : this.read(width - 32) * 2 ** 32 + this.read(32);
  }

  /** The same with a sign. Unlike in two's complement, the highest bit alone is positive. */
  integer(): number {
    const width = WIDTHS[this.ones(8)] ?? 0;
    if (width > 32) return this.signed(width - 32) * 2 ** 32 + this.read(32);
    const number = this.read(width);
    return number > 2 ** (width - 1) ? number - 2 ** width : number;
  }
}

/** A value differs from the one before only in a window of bits. */
export class Value {
  high = 0;
  low = 0;
  /** The window's part of each half. `shift` is the number of equal bits after it. */
  #highBits = 32;
  #highShift = 0;
  #lowBits = 32;
  #lowShift = 0;

  change(bits: BitReader, hasNewWindow: boolean): void {
    if (hasNewWindow) {
      const leading = bits.read(5);
      const end = leading + (bits.read(6) || 64);
      if (end > 64) throw new MalformedMessage('a value of a chunk has more than 64 bits');
      this.#highBits = Math.min(end, 32) - leading;
      this.#highShift = Math.max(0, 32 - end);
      this.#lowBits = Math.max(0, end - 32);
      this.#lowShift = 32 - this.#lowBits;
    }
    this.high = (this.high ^ (bits.read(this.#highBits) << this.#highShift)) >>> 0;
    this.low = (this.low ^ (bits.read(this.#lowBits) << this.#lowShift)) >>> 0;
  }

  /** Reads whether the value changes, and how. */
  next(bits: BitReader): void {
    const code = bits.ones(2);
    if (code > 0) this.change(bits, code === 2);
  }

  isStale(): boolean {
    return this.high === STALE_HIGH && this.low === STALE_LOW;
  }

  number(): number {
    double.setUint32(0, this.high);
    double.setUint32(4, this.low);
    return double.getFloat64(0);
  }
}
