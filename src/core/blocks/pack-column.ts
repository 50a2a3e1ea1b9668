// Writes a column (column.ts).
import { type ByteWriter, zigzag } from './bytes.ts';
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
const TWO_TO = Float64Array.from({ length: BITS_MAX + 2 }, (_, bits) => 2 ** bits);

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

  choose(): void {
    const { counts } = this;
    let longest = BITS_MAX;
    while (longest > 0 && counts[longest] === 0) longest--;
    this.bits = Number.POSITIVE_INFINITY;
    for (let width = 0; width <= longest; width++) {
      if (width > 0 && counts[width] === 0) continue;
      let bits = 0;
      for (let length = 0; length <= longest; length++)
        bits += (counts[length] ?? 0) * (length <= width ? width + 1 : 2 * length - width);
      if (bits >= this.bits) continue;
      this.bits = bits;
      this.width = width;
    }
  }
}

/** One way to write some integers. */
class Plan {
  readonly carry: number;
  /** The zigzag of each r. */
  readonly residues = new Float64Array(COLUMN_MAX);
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
    const { carry, residues } = this;
    const center = this.#median(integers, count - 1);
    let factor = 0;
    let exceptions = 0;
    for (let at = 1; at < count; at++) {
      const rest = (integers[at] ?? 0) - carry * (integers[at - 1] ?? 0) - center;
      residues[at - 1] = rest;
      if (rest === 0) continue;
      exceptions++;
      if (factor !== 1 && !Number.isInteger(rest / factor)) factor = greatestDivisor(Math.abs(rest), factor);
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
      const at = 1 + Math.floor(((probe + 0.5) * steps) / count);
      const step = (integers[at] ?? 0) - this.carry * (integers[at - 1] ?? 0);
      let place = probe;
      for (; place > 0 && (probes[place - 1] ?? 0) > step; place--) probes[place] = probes[place - 1] ?? 0;
      probes[place] = step;
    }
    return probes[count >> 1] ?? 0;
  }

  #chooseWidths(steps: number): void {
    const { residues, factor } = this;
    const dense = this.dense.counts.fill(0);
    const sparse = this.sparse.counts.fill(0);
    const zeros = this.zeros.counts.fill(0);
    for (let at = 0, runFrom = 0; at < steps; at++) {
      const rest = residues[at] ?? 0;
      if (rest === 0) continue;
      const code = zigzag(rest / factor);
      residues[at] = code;
      countIn(dense, code);
      countIn(sparse, code - 1);
      countIn(zeros, at - runFrom);
      runFrom = at + 1;
    }
    dense[0] = steps - this.exceptions;
    this.dense.choose();
    this.sparse.choose();
    this.zeros.choose();
  }
}

function countIn(counts: Int32Array, number: number): void {
  const length = bitsOf(number);
  counts[length] = (counts[length] ?? 0) + 1;
}

/** Writes codes, the highest bit first. There must be room for them. */
class BitWriter {
  readonly #out: ByteWriter;
  #rest = 0;
  #restBits = 0;

  constructor(out: ByteWriter) {
    this.#out = out;
  }

  code(number: number, width: number): void {
    const length = bitsOf(number);
    let bits = length <= width ? width + 1 : 2 * length - width;
    let rest = length <= width ? number + (TWO_TO[width] ?? 0) : number;
    for (; bits > PIECE_BITS; bits -= PIECE_BITS) {
      const below = TWO_TO[bits - PIECE_BITS];
      const top = below === undefined ? 0 : Math.floor(rest / below);
      this.#put(top, PIECE_BITS);
      rest -= top * (below ?? 0);
    }
    this.#put(rest, bits);
  }

  finish(): void {
    if (this.#restBits > 0) this.#put(0, 8 - this.#restBits);
  }

  #put(value: number, bits: number): void {
    const out = this.#out;
    const all = (this.#rest << bits) | value;
    let left = this.#restBits + bits;
    for (; left >= 8; left -= 8) out.bytes[out.length++] = all >>> (left - 8);
    this.#rest = all & 127;
    this.#restBits = left;
  }
}

/** Room for one column at a time. Most brokers never write one themselves, so it is created on demand. */
const createScratch = () => ({
  integers: new Float64Array(COLUMN_MAX),
  lows: new Float64Array(COLUMN_MAX),
  highs: new Float64Array(COLUMN_MAX),
  withCarry: new Plan(1),
  withoutCarry: new Plan(0),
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
  const { residues, isSparse } = plan;
  const { width } = isSparse ? plan.sparse : plan.dense;
  const bytes = Math.ceil(plan.bits / 8);
  out.varint(plan.factor);
  out.byte((width << WIDTH_SHIFT) | (plan.carry * HAS_CARRY) | (isSparse ? IS_SPARSE : 0));
  if (isSparse) out.byte(plan.zeros.width);
  out.varint(bytes);
  out.reserve(bytes);
  const bits = new BitWriter(out);
  for (let at = 0, runFrom = 0; at < count - 1; at++) {
    const code = residues[at] ?? 0;
    if (!isSparse) bits.code(code, width);
    else if (code !== 0) {
      bits.code(at - runFrom, plan.zeros.width);
      bits.code(code - 1, width);
      runFrom = at + 1;
    }
  }
  bits.finish();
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
  let changes = 0;
  let misfits = 0;
  for (let at = from; at < to; at++) {
    const value = values[at] ?? 0;
    if (at > from && value === values[at - 1]) continue;
    changes++;
    const own = decimalsFor(value, decimals);
    if (own >= 0) decimals = own;
    else if (++misfits > 16 && 2 * misfits > changes) break;
  }
  return 2 * misfits > changes ? -1 : decimals;
}

const quotient = new Float64Array(1);
const quotientHalves = halvesOf(quotient);

/** Writes from one to `COLUMN_MAX` values. */
export function packColumn(out: ByteWriter, values: Float64Array, from = 0, to = values.length): void {
  const { integers, lows, highs } = (scratch ??= createScratch());
  const decimals = decimalsOf(values, from, to);
  const power = POWERS[decimals] ?? 1;
  const halves = halvesOf(values);
  const count = to - from;
  let integer = 0;
  let lowBits = 0;
  let highBits = 0;
  for (let at = 0; at < count; at++) {
    const scaled = Math.floor((values[from + at] ?? 0) * power + 0.5);
    // A value that does not fit repeats the integer before it.
    if (decimals >= 0 && Math.abs(scaled) < INTEGER_MAX) integer = scaled;
    integers[at] = integer;
    quotient[0] = integer / power;
    const low = ((halves[2 * (from + at)] ?? 0) - (quotientHalves[0] ?? 0)) | 0;
    const high = ((halves[2 * (from + at) + 1] ?? 0) - (quotientHalves[1] ?? 0)) | 0;
    lows[at] = low;
    highs[at] = high;
    lowBits |= low;
    highBits |= high;
  }
  out.byte(Math.max(0, decimals) | (lowBits === 0 ? 0 : HAS_LOW) | (highBits === 0 ? 0 : HAS_HIGH));
  packIntegers(out, integers, count);
  if (lowBits !== 0) packIntegers(out, lows, count);
  if (highBits !== 0) packIntegers(out, highs, count);
}
