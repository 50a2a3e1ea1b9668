// Reads a column (column.ts) in TypeScript. This is used if the native function is missing; tests check that both give the same results.
import { ByteReader, Malformed, unzigzag } from './bytes.ts';
import { BITS_MAX, COLUMN_MAX, DECIMALS_MASK, HAS_CARRY, HAS_HIGH, HAS_LOW, halvesOf } from './column.ts';
import { IS_SPARSE, POWERS, type Unpack, WIDTH_SHIFT } from './column.ts';

/** Four bytes have at least this many bits from any position in the first one on. */
const PEEK_BITS = 25;

/** The head of some integers, and the position in their codes. */
class Integers {
  readonly view: DataView;
  readonly exceptions: number;
  readonly first: number;
  readonly center: number;
  readonly factor: number = 0;
  readonly carry: number = 1;
  readonly width: number = 0;
  /** -1 if each residue has a code. */
  readonly zerosWidth: number = 0;
  bit = 0;

  /** Moves the input past all codes. */
  constructor(input: ByteReader, view: DataView) {
    this.view = view;
    this.exceptions = input.varint();
    this.first = unzigzag(input.varint());
    this.center = unzigzag(input.varint());
    if (this.exceptions === 0) return;
    this.factor = input.varint();
    const form = input.byte();
    this.carry = (form & HAS_CARRY) === 0 ? 0 : 1;
    this.width = form >> WIDTH_SHIFT;
    this.zerosWidth = (form & IS_SPARSE) === 0 ? -1 : input.byte();
    const bytes = input.varint();
    this.bit = 8 * input.at;
    input.at += bytes;
    if (input.at > input.end || this.width > BITS_MAX || this.zerosWidth > BITS_MAX) throw new Malformed();
  }

  code(width: number): number {
    const word = this.#peek();
    const isShort = word >>> 31;
    const bits = width + 2 * Math.clz32(word) + isShort;
    if (bits > PEEK_BITS) return this.#longCode(width);
    this.bit += bits;
    return (word >>> (32 - bits)) - (isShort << width);
  }

  #peek(): number {
    return this.view.getInt32(this.bit >>> 3) << (this.bit & 7);
  }

  #longCode(width: number): number {
    let zeros = 0;
    for (let more = PEEK_BITS; more === PEEK_BITS; zeros += more) {
      more = Math.min(PEEK_BITS, Math.clz32(this.#peek()));
      this.bit += more;
      if (width + zeros + more > BITS_MAX) throw new Malformed();
    }
    this.bit++;
    let number = zeros === 0 ? 0 : 1;
    for (let left = zeros === 0 ? width : width + zeros - 1; left > 0; left -= PEEK_BITS) {
      const bits = Math.min(PEEK_BITS, left);
      number = number * (1 << bits) + (this.#peek() >>> (32 - bits));
      this.bit += bits;
    }
    return number;
  }
}

/** Most time of a long query is spent here, so it repeats `Integers.code` with its state in variables. */
function readDense(integers: Integers, into: Float64Array, from: number, to: number, power: number): void {
  const { view, carry, center, factor, width } = integers;
  let integer = integers.first;
  let bit = integers.bit | 0;
  for (let at = from; at < to; at++) {
    const word = view.getInt32(bit >>> 3) << (bit & 7);
    const isShort = word >>> 31;
    const bits = width + 2 * Math.clz32(word) + isShort;
    if (bits <= PEEK_BITS) {
      const code = ((word >>> (32 - bits)) - (isShort << width)) | 0;
      bit = (bit + bits) | 0;
      integer = carry * integer + (center + factor * ((code >> 1) ^ -(code & 1)));
    } else {
      integers.bit = bit;
      integer = carry * integer + (center + factor * unzigzag(integers.code(width)));
      bit = integers.bit | 0;
    }
    into[at] = integer / power;
  }
  integers.bit = bit;
}

function readSparse(integers: Integers, into: Float64Array, from: number, to: number, power: number): void {
  const { carry, center, factor, width, zerosWidth } = integers;
  let integer = integers.first;
  for (let at = from, left = integers.exceptions; at < to; left--) {
    const end = (left === 0 ? to : Math.min(to, at + integers.code(zerosWidth))) | 0;
    // A call of `fill` costs as much as this many turns of the loop.
    if (end - at > 100 && carry * center === 0) {
      integer = carry * integer + center;
      into.fill(integer / power, at, end);
      at = end;
    }
    for (; at < end; at++) {
      integer = carry * integer + center;
      into[at] = integer / power;
    }
    if (at === to) return;
    integer = carry * integer + (center + factor * unzigzag(integers.code(width) + 1));
    into[at++] = integer / power;
  }
}

function readIntegers(input: ByteReader, view: DataView, into: Float64Array, from: number, to: number, power: number) {
  const integers = new Integers(input, view);
  if (from === to) return;
  into[from] = integers.first / power;
  if (integers.zerosWidth < 0) readDense(integers, into, from + 1, to, power);
  else readSparse(integers, into, from + 1, to, power);
  if (integers.bit > 8 * input.at) throw new Malformed();
}

let corrections: Float64Array | undefined;

/** @param half 0 for the low bits, 1 for the high ones. */
function correct(input: ByteReader, view: DataView, into: Float64Array, from: number, to: number, half: number): void {
  const amounts = (corrections ??= new Float64Array(COLUMN_MAX));
  const halves = halvesOf(into);
  readIntegers(input, view, amounts, 0, to - from, 1);
  for (let at = from; at < to; at++) halves[2 * at + half] = (halves[2 * at + half] ?? 0) + (amounts[at - from] ?? 0);
}

export const unpackColumn: Unpack = (bytes, at, end, into, from, to) => {
  if (end + 4 > bytes.length || from > to || to > into.length || to - from > COLUMN_MAX) return -1;
  // Positions of bits must fit into 31 bits, however long the buffer is.
  const own = bytes.subarray(at, end + 4);
  const view = new DataView(own.buffer, own.byteOffset, own.length);
  const input = new ByteReader(own, 0, end - at);
  try {
    const form = input.byte();
    const power = POWERS[form & DECIMALS_MASK];
    if (power === undefined || form >= 2 * HAS_HIGH) return -1;
    readIntegers(input, view, into, from, to, power);
    if ((form & HAS_LOW) !== 0) correct(input, view, into, from, to, 0);
    if ((form & HAS_HIGH) !== 0) correct(input, view, into, from, to, 1);
    return at + input.at;
  } catch (error) {
    if (error instanceof Malformed || error instanceof RangeError) return -1;
    throw error;
  }
};
