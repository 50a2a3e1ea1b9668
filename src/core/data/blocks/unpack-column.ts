// Reads a column (column.ts) in TypeScript. native/unpack.cc must have the same results, also for malformed bytes, so both compute alike.
import { unzigzag } from '../../base/varint.ts';
import { ByteReader, Malformed } from './bytes.ts';
import { BITS_MAX, COLUMN_MAX, DECIMALS_MASK, HAS_CARRY, HAS_HIGH, HAS_LOW, halvesOf } from './column.ts';
import { IS_SPARSE, POWERS, type Unpack, WIDTH_SHIFT } from './column.ts';

/** Four bytes have at least this many bits from any position in the first one on. */
const PEEK_BITS = 25;
/** A call of `fill` costs as much as this many turns of a loop. */
const FILL_MIN = 100;
/** Factors from these keep the arithmetic in doubles. V8 would try integers first, and discard its code at the first overflow. */
const TWO_TO = Float64Array.from({ length: PEEK_BITS }, (_, bits) => 2 ** bits);
const SIGNS = Float64Array.of(1, -1);

/** Making a view takes as long as reading twenty values, and many columns are in the same bytes. */
const views = new WeakMap<Uint8Array, DataView>();

function viewOf(bytes: Uint8Array): DataView {
  const known = views.get(bytes);
  if (known !== undefined) return known;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  views.set(bytes, view);
  return view;
}

/** The codes of some integers, and the position in them. Reading beyond the bytes throws a RangeError. */
class Codes {
  readonly view: DataView;
  readonly exceptions: number;
  readonly factor: number;
  readonly carry: number;
  readonly width: number;
  /** -1 if each residue has a code. */
  readonly zerosWidth: number;
  readonly start: number;
  /** Counted from `start`, so that it fits into 31 bits however long the buffer is. */
  bit = 0;

  /** Moves the input past all codes. */
  constructor(input: ByteReader, exceptions: number) {
    this.exceptions = exceptions;
    this.view = viewOf(input.bytes);
    this.factor = input.varint();
    const form = input.byte();
    this.carry = (form & HAS_CARRY) === 0 ? 0 : 1;
    this.width = form >> WIDTH_SHIFT;
    this.zerosWidth = (form & IS_SPARSE) === 0 ? -1 : input.byte();
    const bytes = input.varint();
    if (bytes > input.end - input.at || this.width > BITS_MAX || this.zerosWidth > BITS_MAX) throw new Malformed();
    this.start = input.at;
    input.at += bytes >>> 0;
  }

  next(width: number): number {
    const word = this.#peek();
    const isShort = word >>> 31;
    const bits = width + 2 * Math.clz32(word) + isShort;
    if (bits > PEEK_BITS) return this.#long(width);
    this.bit += bits;
    return (word >>> (32 - bits)) - (isShort << width);
  }

  #peek(): number {
    return this.view.getInt32(this.start + (this.bit >>> 3)) << (this.bit & 7);
  }

  #long(width: number): number {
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

/** Puts `before + step`, `before + 2 × step`, and so on. */
function putSteps(into: Float64Array, from: number, to: number, before: number, step: number, power: number): void {
  if (step === 0) {
    const value = before / power;
    if (to - from > FILL_MIN) into.fill(value, from, to);
    else for (let at = from; at < to; at++) into[at] = value;
  } else if (power === 1) for (let at = from; at < to; at++) into[at] = before + (at - from + 1) * step;
  else for (let at = from; at < to; at++) into[at] = (before + (at - from + 1) * step) / power;
}

/** Most time of a long query is spent here, so it repeats `Codes.next` with its state in variables. */
function readDense(
  codes: Codes,
  into: Float64Array,
  from: number,
  to: number,
  first: number,
  center: number,
  power: number,
): void {
  const { view, factor, width, start } = codes;
  const carries = codes.carry === 1;
  let integer = first;
  let bit = 0;
  for (let at = from; at < to; at++) {
    const word = view.getInt32(start + (bit >>> 3)) << (bit & 7);
    const isShort = word >>> 31;
    const bits = (width + isShort + (Math.clz32(word) << 1)) | 0;
    let step = center;
    if (bits <= PEEK_BITS) {
      const code = ((word >>> (32 - bits)) - (isShort << width)) | 0;
      bit = (bit + bits) | 0;
      step += factor * ((code >> 1) ^ -(code & 1));
    } else if (bits <= 2 * PEEK_BITS - 1 && bits - width < PEEK_BITS) {
      // The code is read in two halves. Its lowest bit is the sign.
      const next = (bit + PEEK_BITS) | 0;
      const lowBits = bits - PEEK_BITS;
      const low = (view.getInt32(start + (next >>> 3)) << (next & 7)) >>> (32 - lowBits);
      const high = (word << isShort) >>> (32 - PEEK_BITS + isShort);
      const sign = low & 1;
      bit = (bit + bits) | 0;
      step += factor * ((high * (TWO_TO[lowBits - 1] ?? 0) + (low >>> 1) + sign) * (SIGNS[sign] ?? 0));
    } else {
      codes.bit = bit;
      step += factor * unzigzag(codes.next(width));
      bit = codes.bit | 0;
    }
    integer = carries ? integer + step : step;
    into[at] = integer / power;
  }
  codes.bit = bit;
}

function readSparse(
  codes: Codes,
  into: Float64Array,
  from: number,
  to: number,
  first: number,
  center: number,
  power: number,
): void {
  const { carry, factor, width, zerosWidth } = codes;
  let integer = first;
  for (let at = from, left = codes.exceptions; at < to; left--) {
    const run = (left === 0 ? to - at : Math.min(to - at, codes.next(zerosWidth))) | 0;
    const end = (at + run) | 0;
    if (carry * center === 0 && run <= FILL_MIN) {
      const value = (carry * integer + center) / power;
      for (; at < end; at++) into[at] = value;
    } else putSteps(into, at, end, carry === 1 ? integer : center, carry * center, power);
    if (end === to) return;
    integer = carry * (integer + run * center) + (center + factor * unzigzag(codes.next(width) + 1));
    into[end] = integer / power;
    at = end + 1;
  }
}

function readIntegers(input: ByteReader, into: Float64Array, from: number, to: number, power: number): void {
  const exceptions = input.varint();
  const first = unzigzag(input.varint());
  const center = unzigzag(input.varint());
  const codes = exceptions === 0 ? null : new Codes(input, exceptions);
  if (from === to) return;
  into[from] = first / power;
  if (codes === null) return putSteps(into, from + 1, to, first, center, power);
  if (codes.zerosWidth < 0) readDense(codes, into, from + 1, to, first, center, power);
  else readSparse(codes, into, from + 1, to, first, center, power);
  if (codes.bit > 8 * (input.at - codes.start)) throw new Malformed();
}

let corrections: Float64Array | undefined;

/** @param half 0 for the low bits, 1 for the high ones. */
function correct(input: ByteReader, into: Float64Array, from: number, to: number, half: number): void {
  const amounts = (corrections ??= new Float64Array(COLUMN_MAX));
  const halves = halvesOf(into);
  readIntegers(input, amounts, 0, to - from, 1);
  for (let at = from; at < to; at++) {
    const amount = amounts[at - from] ?? 0;
    if ((amount | 0) !== amount) throw new Malformed();
    halves[2 * at + half] = (halves[2 * at + half] ?? 0) + (amount | 0);
  }
}

export const unpackColumn: Unpack = (bytes, at, end, into, from, to) => {
  if (at < 0 || end + 4 > bytes.length || from < 0 || from > to || to > into.length || to - from > COLUMN_MAX)
    return -1;
  const input = new ByteReader(bytes, at, end);
  try {
    const form = input.byte();
    const power = POWERS[form & DECIMALS_MASK];
    if (power === undefined || form >= 2 * HAS_HIGH) return -1;
    readIntegers(input, into, from, to, power);
    if ((form & HAS_LOW) !== 0) correct(input, into, from, to, 0);
    if ((form & HAS_HIGH) !== 0) correct(input, into, from, to, 1);
    return input.at;
  } catch (error) {
    if (error instanceof Malformed || error instanceof RangeError) return -1;
    throw error;
  }
};
