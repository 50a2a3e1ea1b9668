// Decodes Prometheus's chunks of floats, as tsdb/docs/format/chunks.md in its repository describes them.
//
//   XOR    | count (2) | first time, value | first step, value | change of the step, value | …
//   XOR2   | count (2) | start times (1) | the same, but one prefix tells the change of the step and whether the value changes | …
import type { Millis } from '../../base/ids.ts';
import { endOfVarint, INT64_BYTES_MAX, unzigzag, varintAt } from '../../base/varint.ts';
import { MalformedMessage } from './wire-reader.ts';

export interface Chunk {
  /** `unknown` is newer than this program. */
  readonly encoding: 'xor' | 'xor2' | 'histogram' | 'unknown';
  readonly samples: number;
  readonly data: Uint8Array;
}

/** A value is given as the two halves of its bits, because only these tell a stale marker from another NaN. */
type Visit = (time: Millis, high: number, low: number) => void;

const STALE_HIGH = 0x7ff00000;
const STALE_LOW = 2;
/** The widths of a start time, by the number of ones before it. */
const START_WIDTHS = [0, 3, 6, 9, 12, 18, 25, 56, 64];

/** The most significant bit comes first. */
class BitReader {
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

  skip(count: number): void {
    for (let left = count; left > 0; left -= 32) this.read(Math.min(left, 32));
  }
}

/** A value differs from the one before only in a window of bits. */
class Value {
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
}

/** Decodes a chunk in XOR or XOR2. @throws MalformedMessage */
export function visitSamples(chunk: Chunk, visit: Visit): void {
  if (chunk.samples === 0) return;
  if (chunk.encoding === 'xor2') visitXor2(chunk, visit);
  else visitXor(chunk, visit);
}

function visitXor({ data, samples }: Chunk, visit: Visit): void {
  const bits = new BitReader(data, 2);
  const value = new Value();
  let time = unzigzag(bits.varint());
  let step = 0;
  value.change(bits, false);
  visit(time, value.high, value.low);
  for (let at = 1; at < samples; at++) {
    time += step += at === 1 ? bits.varint() : changeOfStep(bits);
    const code = bits.ones(2);
    if (code > 0) value.change(bits, code === 2);
    visit(time, value.high, value.low);
  }
}

function changeOfStep(bits: BitReader): number {
  const ones = bits.ones(4);
  if (ones === 0) return 0;
  if (ones === 4) return bits.signed(64);
  const width = 11 + 3 * ones;
  const change = bits.read(width);
  return change > 1 << (width - 1) ? change - (1 << width) : change;
}

/** A stale marker has a code of its own, and the next value refers to the one before it. Start times are skipped. */
function visitXor2({ data, samples }: Chunk, visit: Visit): void {
  const bits = new BitReader(data, 2);
  const value = new Value();
  const hasFirstStart = bits.read(1) === 1;
  const startsFrom = bits.read(7) || samples;
  let time = unzigzag(bits.varint());
  let step = 0;
  value.change(bits, false);
  visit(time, value.high, value.low);
  if (value.high === STALE_HIGH && value.low === STALE_LOW) {
    value.high = 0;
    value.low = 0;
  }
  if (hasFirstStart) bits.varint();
  for (let at = 1; at < samples; at++) {
    const prefix = at === 1 ? null : bits.ones(5);
    let isStale = prefix === 5;
    if (prefix === 1) value.change(bits, bits.read(1) === 1);
    else if (prefix !== 0 && !isStale) {
      step += prefix === null ? bits.varint() : bits.signed(prefix === 2 ? 13 : prefix === 3 ? 20 : 64);
      const code = bits.ones(3);
      isStale = code === 3;
      if (code === 1 || code === 2) value.change(bits, code === 2);
    }
    if (at >= startsFrom) bits.skip(START_WIDTHS[bits.ones(8)] ?? 0);
    time += step;
    visit(time, isStale ? STALE_HIGH : value.high, isStale ? STALE_LOW : value.low);
  }
}
