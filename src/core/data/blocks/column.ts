// A column holds up to 8,192 doubles without loss. docs/reference/blocks.md has the format.
//
//   column     | decimals and flags | integers | corrections of the low 32 bits | of the high 32 bits |
//   integers   x[i] = carry × x[i − 1] + center + factor × r[i]
//
// A value is an integer divided by a power of ten. The corrections turn that quotient into the exact bits, and are usually absent. They also
// hold NaN, −0 and 1/3. Constants, steady counters and regular times have r = 0 throughout, and take a few bytes in all.

export const COLUMN_MAX = 8192;

/** Exporters give durations in nanoseconds, and a few shares with twelve decimals. */
export const POWERS: readonly number[] = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12];

/** The first byte of a column. */
export const DECIMALS_MASK = 15;
export const HAS_LOW = 16;
export const HAS_HIGH = 32;

/** The byte that describes the codes of integers: these flags, and above them the width of a short code. */
export const IS_SPARSE = 1;
export const HAS_CARRY = 2;
export const WIDTH_SHIFT = 2;

/** No number in a code has more bits. */
export const BITS_MAX = 53;

/**
 * Reads the first `to - from` values of the column at `at`, which may be none. unpack-column.ts and native/unpack.cc implement it.
 * @param end the column ends at or before this position. Four more bytes must follow; a piece has its checksum there.
 * @returns the position after the column, or -1 if it is malformed.
 */
export type Unpack = (
  bytes: Uint8Array,
  at: number,
  end: number,
  into: Float64Array,
  from: number,
  to: number,
) => number;

/** The low and the high half of each double, in turn. */
export const halvesOf = (values: Float64Array): Int32Array =>
  new Int32Array(values.buffer, values.byteOffset, 2 * values.length);
