// Packs a column of times or values without loss. Most measurements have few decimals and change by similar amounts, so they are scaled to
// integers, and each keeps only the bits by which its step exceeds the smallest step. A constant, a steady counter and regular times need none.
//
//   | decimals | bits | first, varint | smallest step, varint | step − smallest, `bits` each |     if every number × 10^decimals is an integer
//   | PLAIN | float64 … |                                                                         otherwise, as for NaN, −0 and 1/3
//   | SAME | float64 |                                                                            otherwise, if all numbers are equal
//
// The reader must know how many numbers there are. Varints have the sign in their lowest bit; everything is little-endian. Snapshots hold
// this format, and native/packed.h reads it.
import { endOfVarint, unzigzag, varintAt, writeVarint, zigzag } from '../../base/varint.ts';

const PLAIN = 255;
const SAME = 254;
/** Exporters give durations in nanoseconds at most. */
const POWERS = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
/** Below this, differences of steps have at most 50 bits, which a double holds exactly. */
const INTEGER_MAX = 2 ** 48;
/** Bits are moved in pieces that fit into 31 bits together with the rest of a byte. */
const PIECE_BITS = 24;
const PIECE = 2 ** PIECE_BITS;

/** The most bytes that a column of this many numbers takes. */
export const columnBytesMax = (count: number): number => 18 + 8 * count;

/** The integers of the column that is being written. */
let integers = new Float64Array(256);

/** Finds the fewest decimals that hold all numbers exactly, and fills `integers`. Returns -1 if there are none. */
function scale(numbers: Float64Array, from: number, count: number): number {
  if (integers.length < count) integers = new Float64Array(2 * count);
  const into = integers;
  for (let decimals = 0; decimals < POWERS.length; decimals++) {
    const power = POWERS[decimals] ?? 1;
    let at = 0;
    // With more decimals, earlier numbers may become too large. So each attempt begins anew.
    for (; at < count; at++) {
      const value = numbers[from + at] ?? 0;
      const integer = Math.floor(value * power + 0.5);
      if (!(Math.abs(integer) < INTEGER_MAX) || Object.is(value, -0)) return -1;
      if (integer / power !== value) break;
      into[at] = integer;
    }
    if (at === count) return decimals;
  }
  return -1;
}

/** The head of a column of integers. `integer` is the first one. */
type Steps = Readonly<Record<'integer' | 'smallest' | 'bits' | 'power', number>>;

/** Reads or writes columns, one after the other. */
export class ColumnCursor {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  /** The position of the next byte. */
  at = 0;
  /** Bits that belong to a byte that is not complete, and their number. */
  #rest = 0;
  #restBits = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** Writes at least one number. `to` is exclusive. There must be room for `columnBytesMax`. */
  write(numbers: Float64Array, from: number, to: number): void {
    const count = to - from;
    const decimals = scale(numbers, from, count);
    if (decimals < 0) return this.#writePlain(numbers, from, to);
    const steps = integers;
    let smallest = count > 1 ? Number.POSITIVE_INFINITY : 0;
    let largest = -smallest;
    for (let at = count - 1; at > 0; at--) {
      const step = (steps[at] ?? 0) - (steps[at - 1] ?? 0);
      steps[at] = step;
      if (step < smallest) smallest = step;
      if (step > largest) largest = step;
    }
    let bits = 0;
    for (let limit = 1; limit <= largest - smallest; limit *= 2) bits++;
    this.#bytes[this.at++] = decimals;
    this.#bytes[this.at++] = bits;
    this.writeInteger(steps[0] ?? 0);
    this.writeInteger(smallest);
    if (bits === 0) return;
    if (bits <= PIECE_BITS) return this.#writeShortSteps(steps, count, smallest, bits);
    for (let at = 1; at < count; at++) this.#writeBits((steps[at] ?? 0) - smallest, bits);
    if (this.#restBits > 0) this.#bytes[this.at++] = this.#rest;
    this.#rest = this.#restBits = 0;
  }

  /** Reads a column into the positions `from` to `to`, which is exclusive. Damaged bytes give wrong numbers, or a RangeError. */
  read(numbers: Float64Array, from: number, to: number): void {
    const decimals = this.#view.getUint8(this.at++);
    if (decimals === SAME) return void numbers.fill(this.#readDouble(), from, to);
    if (decimals === PLAIN) {
      for (let at = from; at < to; at++) numbers[at] = this.#readDouble();
      return;
    }
    const power = POWERS[decimals] ?? Number.NaN;
    const bits = this.#view.getUint8(this.at++);
    let integer = this.readInteger();
    const smallest = this.readInteger();
    numbers[from] = integer / power;
    if (bits <= PIECE_BITS) return this.#readShortSteps(numbers, from + 1, to, { integer, smallest, bits, power });
    for (let at = from + 1; at < to; at++) {
      integer += smallest + this.#readBits(bits);
      numbers[at] = integer / power;
    }
    this.#rest = this.#restBits = 0;
  }

  /** Writes an integer below 2^52 in at most 8 bytes. */
  writeInteger(integer: number): void {
    this.at = writeVarint(this.#bytes, this.at, zigzag(integer));
  }

  readInteger(): number {
    const from = this.at;
    this.at = endOfVarint(this.#bytes, from, this.#bytes.length);
    if (this.at < 0) throw new RangeError('an integer of a column has no end');
    return unzigzag(varintAt(this.#bytes, from, this.at));
  }

  /** The usual case of `read`. It keeps its state in variables, which is twice as fast. */
  #readShortSteps(numbers: Float64Array, from: number, to: number, steps: Steps): void {
    const { smallest, bits, power } = steps;
    const bytes = this.#bytes;
    const mask = (1 << bits) - 1;
    let { integer } = steps;
    let next = this.at;
    for (let at = from, rest = 0, restBits = 0; at < to; at++, rest >>= bits, restBits -= bits) {
      for (; restBits < bits; restBits += 8) rest |= (bytes[next++] ?? 0) << restBits;
      integer += smallest + (rest & mask);
      numbers[at] = integer / power;
    }
    this.at = next;
  }

  /** The usual case of `write`, like `#readShortSteps`. */
  #writeShortSteps(steps: Float64Array, count: number, smallest: number, bits: number): void {
    const bytes = this.#bytes;
    let next = this.at;
    let rest = 0;
    let restBits = 0;
    for (let at = 1; at < count; at++) {
      rest |= ((steps[at] ?? 0) - smallest) << restBits;
      for (restBits += bits; restBits >= 8; restBits -= 8, rest >>= 8) bytes[next++] = rest;
    }
    if (restBits > 0) bytes[next++] = rest;
    this.at = next;
  }

  #writePlain(numbers: Float64Array, from: number, to: number): void {
    let isSame = true;
    for (let at = from + 1; isSame && at < to; at++) isSame = Object.is(numbers[at], numbers[from]);
    this.#bytes[this.at++] = isSame ? SAME : PLAIN;
    for (let at = from; at < (isSame ? from + 1 : to); at++, this.at += 8)
      this.#view.setFloat64(this.at, numbers[at] ?? 0, true);
  }

  #readDouble(): number {
    this.at += 8;
    return this.#view.getFloat64(this.at - 8, true);
  }

  #writeBits(value: number, bits: number): void {
    for (let left = bits, high = value; left > 0; left -= PIECE_BITS, high = Math.floor(high / PIECE)) {
      this.#rest |= (high & (PIECE - 1)) << this.#restBits;
      for (this.#restBits += Math.min(left, PIECE_BITS); this.#restBits >= 8; this.#restBits -= 8) {
        this.#bytes[this.at++] = this.#rest;
        this.#rest >>= 8;
      }
    }
  }

  #readBits(bits: number): number {
    let value = 0;
    for (let left = bits, factor = 1; left > 0; left -= PIECE_BITS, factor *= PIECE) {
      const size = Math.min(left, PIECE_BITS);
      for (; this.#restBits < size; this.#restBits += 8) this.#rest |= (this.#bytes[this.at++] ?? 0) << this.#restBits;
      value += (this.#rest & ((1 << size) - 1)) * factor;
      this.#rest >>= size;
      this.#restBits -= size;
    }
    return value;
  }
}
