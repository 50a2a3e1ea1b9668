// Writes a column (column.ts).
import { zigzag } from '../../base/varint.ts';
import type { ByteWriter } from './bytes.ts';
import {
  BITS_MAX,
  COLUMN_MAX,
  HAS_CARRY,
  HAS_HIGH,
  HAS_LOW,
  halvesOf,
  IS_SPARSE,
  POWERS,
  WIDTH_SHIFT,
} from './column.ts';

/** Below this, the zigzag of a difference of differences has at most `BITS_MAX` bits. */
const INTEGER_MAX = 2 ** 49;
/** A value that is this close to a quotient is at most one rounding away, and its correction is short. */
const NEAR = 3e-16;
/** The center is the median of this many steps. */
const PROBES = 15;
/** Bits are written in pieces that fit into 31 bits together with the rest of a byte. */
const PIECE_BITS = 24;
const PIECE_MASK = (1 << PIECE_BITS) - 1;
/** Below this, the arithmetic is that of 32-bit integers, which is several times as quick. */
const SMALL = 2 ** 30;

const bitsOf = (number: number): number =>
  number < 2 ** 32 ? 32 - Math.clz32(number) : 64 - Math.clz32(number / 2 ** 32);

function greatestDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestDivisor(b, a % b);
}

/** Finds the width of a short code with which some numbers take the fewest bits. */
class Widths {
  /** For each length in bits, how many numbers have it. */
  readonly counts = new Int32Array(BITS_MAX + 1);
  width = 0;
  bits = 0;

  /** No length is above `longest`. Leaves the counts at 0. */
  choose(longest: number): void {
    const { counts } = this;
    let short = 0;
    let long = 0;
    let longBits = 0;
    for (let length = 0; length <= longest; length++) {
      long += counts[length] ?? 0;
      longBits += 2 * length * (counts[length] ?? 0);
    }
    this.bits = longBits + long + 1;
    for (let width = 0; width <= longest; width++) {
      const count = counts[width] ?? 0;
      if (width > 0 && count === 0) continue;
      counts[width] = 0;
      short += count;
      long -= count;
      longBits -= 2 * width * count;
      const bits = short * (width + 1) + longBits - long * width;
      if (bits >= this.bits) continue;
      this.bits = bits;
      this.width = width;
    }
  }
}

/** One way to write some integers. */
class Plan {
  readonly carry: number;
  /** The zigzag of each r that is not 0, and the number of zeros before it. */
  readonly codes = new Float64Array(COLUMN_MAX);
  readonly runs = new Int32Array(COLUMN_MAX);
  readonly dense = new Widths();
  readonly sparse = new Widths();
  readonly zeros = new Widths();
  readonly #probes = new Float64Array(PROBES);
  center = 0;
  factor = 0;
  /** The number of residues that are not 0. */
  exceptions = 0;

  constructor(carry: number) {
    this.carry = carry;
  }

  get isSparse(): boolean {
    return this.sparse.bits + this.zeros.bits < this.dense.bits;
  }

  get bits(): number {
    return Math.min(this.sparse.bits + this.zeros.bits, this.dense.bits);
  }

  fill(integers: Float64Array, count: number): void {
    const { carry, codes, runs } = this;
    const center = this.#median(integers, count - 1);
    let factor = 0;
    let exceptions = 0;
    for (let at = 1, runFrom = 1; at < count; at++) {
      const rest = (integers[at] ?? 0) - carry * (integers[at - 1] ?? 0) - center;
      if (rest === 0) continue;
      codes[exceptions] = rest;
      runs[exceptions++] = at - runFrom;
      runFrom = at + 1;
      if (factor !== 1 && Math.floor(rest / factor) * factor !== rest) factor = greatestDivisor(Math.abs(rest), factor);
    }
    this.center = center;
    this.factor = factor;
    this.exceptions = exceptions;
    this.#chooseWidths(count - 1);
  }

  #median(integers: Float64Array, steps: number): number {
    const probes = this.#probes;
    const count = Math.min(PROBES, steps);
    for (let probe = 0; probe < count; probe++) {
      const at = 1 + ((((2 * probe + 1) * steps) / (2 * count)) | 0);
      const step = (integers[at] ?? 0) - this.carry * (integers[at - 1] ?? 0);
      let place = probe;
      for (; place > 0 && (probes[place - 1] ?? 0) > step; place--) probes[place] = probes[place - 1] ?? 0;
      probes[place] = step;
    }
    return probes[count >> 1] ?? 0;
  }

  #chooseWidths(steps: number): void {
    const { codes, runs, factor, exceptions } = this;
    const dense = this.dense.counts;
    const sparse = this.sparse.counts;
    const zeros = this.zeros.counts;
    // With so few zeros, the code for each run costs more than all of them.
    const mayBeSparse = 4 * exceptions <= 3 * steps;
    let longest = 0;
    for (let at = 0; at < exceptions; at++) {
      const residue = (codes[at] ?? 0) / factor;
      const small = residue | 0;
      // The sign is random, so a branch for it would be slow.
      const code =
        Math.abs(residue) < SMALL ? (small << 1) ^ (small >> 31) : 2 * Math.abs(residue) - Number(residue < 0);
      const length = bitsOf(code);
      codes[at] = code;
      longest = Math.max(longest, length);
      countIn(dense, length);
      if (!mayBeSparse) continue;
      countIn(sparse, bitsOf(code - 1));
      countIn(zeros, 32 - Math.clz32(runs[at] ?? 0));
    }
    dense[0] = steps - exceptions;
    this.dense.choose(longest);
    if (mayBeSparse) {
      this.sparse.choose(longest);
      this.zeros.choose(32 - Math.clz32(steps));
    } else this.sparse.bits = this.dense.bits;
  }
}

function countIn(counts: Int32Array, length: number): void {
  counts[length] = (counts[length] ?? 0) + 1;
}

/** Writes up to `PIECE_BITS` bits, the highest first. The rest of the byte at `bit` must be 0, and so is that of the next position. */
function put(view: DataView, bit: number, value: number, bits: number): number {
  const at = bit >>> 3;
  view.setInt32(at, (view.getUint8(at) << 24) | (value << (32 - bits - (bit & 7))));
  return bit + bits;
}

/** Writes the code of a number. `low` has its lowest `PIECE_BITS` bits, because V8 would allocate memory to pass a double. */
function putCode(view: DataView, bit: number, high: number, low: number, width: number): number {
  const length = high === 0 ? 32 - Math.clz32(low) : PIECE_BITS + 32 - Math.clz32(high);
  const isShort = (length - width - 1) >>> 31;
  const bits = isShort * (width + 1) + (1 - isShort) * (2 * length - width);
  if (bits <= PIECE_BITS) return put(view, bit, low | (isShort << width), bits);
  let next = isShort === 1 ? put(view, bit, 1, 1) : bit;
  for (let zeros = length - width; zeros > 0; zeros -= PIECE_BITS)
    next = put(view, next, 0, Math.min(PIECE_BITS, zeros));
  const digits = Math.max(length, width);
  if (digits > 2 * PIECE_BITS) next = put(view, next, high >> PIECE_BITS, digits - 2 * PIECE_BITS);
  if (digits > PIECE_BITS) next = put(view, next, high & PIECE_MASK, Math.min(PIECE_BITS, digits - PIECE_BITS));
  return put(view, next, low, Math.min(PIECE_BITS, digits));
}

function writeCodes(view: DataView, plan: Plan, steps: number): void {
  const { codes, runs, exceptions, isSparse } = plan;
  const { width } = isSparse ? plan.sparse : plan.dense;
  const least = isSparse ? 1 : 0;
  let bit = 0;
  let left = steps;
  view.setUint8(0, 0);
  for (let at = 0; at < exceptions; at++) {
    const run = runs[at] ?? 0;
    const code = (codes[at] ?? 0) - least;
    if (isSparse) bit = putCode(view, bit, 0, run, plan.zeros.width);
    else for (let zero = 0; zero < run; zero++) bit = putCode(view, bit, 0, 0, width);
    bit = putCode(view, bit, (code / (PIECE_MASK + 1)) | 0, code & PIECE_MASK, width);
    left -= run + 1;
  }
  if (!isSparse) for (; left > 0; left--) bit = putCode(view, bit, 0, 0, width);
}

/** Room for one column at a time. Most brokers never write one themselves, so it is created on demand. */
const createScratch = () => ({
  integers: new Float64Array(COLUMN_MAX),
  quotients: new Float64Array(COLUMN_MAX),
  lows: new Float64Array(COLUMN_MAX),
  highs: new Float64Array(COLUMN_MAX),
  withCarry: new Plan(1),
  withoutCarry: new Plan(0),
  /** The best width never needs more than a short code of the longest number. */
  codes: new DataView(new ArrayBuffer((COLUMN_MAX * (BITS_MAX + 1)) / 8 + 4)),
});
let scratch: ReturnType<typeof createScratch> | undefined;

/** Returns null if all steps are equal. */
function planFor(integers: Float64Array, count: number): Plan | null {
  const { withCarry, withoutCarry } = (scratch ??= createScratch());
  const first = integers[0] ?? 0;
  const step = (integers[1] ?? 0) - first;
  let even = 2;
  while (even < count && (integers[even] ?? 0) - (integers[even - 1] ?? 0) === step) even++;
  if (even >= count) return null;
  withCarry.fill(integers, count);
  const isCounter =
    withCarry.center !== 0 && Math.abs((integers[count - 1] ?? 0) - first) >= 8 * Math.abs(withCarry.center);
  if (isCounter) return withCarry;
  withoutCarry.fill(integers, count);
  // Without exceptions, the format implies a carry.
  return withoutCarry.exceptions > 0 && withoutCarry.bits < withCarry.bits ? withoutCarry : withCarry;
}

function packIntegers(out: ByteWriter, integers: Float64Array, count: number): void {
  const plan = planFor(integers, count);
  const first = integers[0] ?? 0;
  out.varint(plan?.exceptions ?? 0);
  out.varint(zigzag(first));
  out.varint(zigzag(plan?.center ?? (count === 1 ? 0 : (integers[1] ?? 0) - first)));
  if (plan === null) return;
  const { isSparse } = plan;
  const { width } = isSparse ? plan.sparse : plan.dense;
  const bytes = Math.ceil(plan.bits / 8);
  out.varint(plan.factor);
  out.byte((width << WIDTH_SHIFT) | (plan.carry * HAS_CARRY) | (isSparse ? IS_SPARSE : 0));
  if (isSparse) out.byte(plan.zeros.width);
  out.varint(bytes);
  const { codes } = (scratch ??= createScratch());
  writeCodes(codes, plan, count - 1);
  out.append(new Uint8Array(codes.buffer, 0, bytes));
}

/** The fewest decimals, from `least` on, with which an integer comes near the value; -1 if there are none. */
function decimalsFor(value: number, least: number): number {
  for (let decimals = least; decimals < POWERS.length; decimals++) {
    const power = POWERS[decimals] ?? 1;
    const integer = Math.floor(value * power + 0.5);
    if (!(Math.abs(integer) < INTEGER_MAX)) break;
    if (Math.abs(integer / power - value) <= Math.abs(value) * NEAR) return decimals;
  }
  return -1;
}

/** The decimals that suit most values; -1 if the corrections had better hold everything. */
function decimalsOf(values: Float64Array, from: number, to: number): number {
  let decimals = 0;
  let power = 1;
  let changes = 0;
  let misfits = 0;
  for (let at = from; at < to; at++) {
    const value = values[at] ?? 0;
    if (at > from && value === values[at - 1]) continue;
    changes++;
    if (Math.floor(value * power + 0.5) / power === value && Math.abs(value * power) < INTEGER_MAX - 1) continue;
    const own = decimalsFor(value, decimals);
    if (own < 0 && ++misfits > 16 && 2 * misfits > changes) break;
    decimals = Math.max(decimals, own);
    power = POWERS[decimals] ?? 1;
  }
  return 2 * misfits > changes ? -1 : decimals;
}

/** Returns false if a value is not exactly the quotient of its integer. */
function scale(values: Float64Array, from: number, count: number, decimals: number, integers: Float64Array): boolean {
  const power = POWERS[decimals] ?? 1;
  const most = decimals < 0 ? 0 : INTEGER_MAX;
  let integer = 0;
  let isExact = true;
  for (let at = 0; at < count; at++) {
    const value = values[from + at] ?? 0;
    const scaled = Math.floor(value * power + 0.5);
    // A value that does not fit repeats the integer before it.
    if (Math.abs(scaled) < most) integer = scaled;
    integers[at] = integer;
    if (integer / power !== value || Object.is(value, -0)) isExact = false;
  }
  return isExact;
}

/** Returns the flags of the corrections that are needed. */
function findCorrections(values: Float64Array, from: number, count: number, power: number): number {
  const { integers, quotients, lows, highs } = (scratch ??= createScratch());
  for (let at = 0; at < count; at++) quotients[at] = (integers[at] ?? 0) / power;
  const wanted = halvesOf(values);
  const given = halvesOf(quotients);
  let lowBits = 0;
  let highBits = 0;
  for (let at = 0; at < count; at++) {
    const low = ((wanted[2 * (from + at)] ?? 0) - (given[2 * at] ?? 0)) | 0;
    const high = ((wanted[2 * (from + at) + 1] ?? 0) - (given[2 * at + 1] ?? 0)) | 0;
    lows[at] = low;
    highs[at] = high;
    lowBits |= low;
    highBits |= high;
  }
  return (lowBits === 0 ? 0 : HAS_LOW) | (highBits === 0 ? 0 : HAS_HIGH);
}

function isConstant(values: Float64Array, from: number, to: number): boolean {
  if (values[from] !== values[to - 1]) return false;
  const halves = halvesOf(values);
  const low = halves[2 * from];
  const high = halves[2 * from + 1];
  for (let at = from + 1; at < to; at++) if (halves[2 * at] !== low || halves[2 * at + 1] !== high) return false;
  return true;
}

/** Writes from one to `COLUMN_MAX` values. */
export function packColumn(out: ByteWriter, values: Float64Array, from = 0, to = values.length): void {
  const { integers, lows, highs } = (scratch ??= createScratch());
  // A constant has the same bytes as a single value.
  const count = isConstant(values, from, to) ? 1 : to - from;
  const decimals = decimalsOf(values, from, from + count);
  const isExact = scale(values, from, count, decimals, integers);
  const flags = isExact ? 0 : findCorrections(values, from, count, POWERS[decimals] ?? 1);
  out.byte(Math.max(0, decimals) | flags);
  packIntegers(out, integers, count);
  if ((flags & HAS_LOW) !== 0) packIntegers(out, lows, count);
  if ((flags & HAS_HIGH) !== 0) packIntegers(out, highs, count);
}
