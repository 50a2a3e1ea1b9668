// Varints, as in protobuf: seven bits in each byte, the lowest first. The eighth bit says that another byte follows.
// The numbers are not negative, and exact up to 2^53. QUIC has another format: net/http3/varint.ts.

/** A varint of this many bytes holds every integer below 2^53. */
export const VARINT_BYTES_MAX = 8;
/** Other programs write integers of 64 bits. */
export const INT64_BYTES_MAX = 10;

export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes++;
  return bytes;
}

/** Returns the position after the varint. @param bytesMin pads a smaller number to this length, which protobuf and Snappy allow. */
export function writeVarint(bytes: Uint8Array, from: number, value: number, bytesMin = 1): number {
  const last = from + bytesMin - 1;
  let at = from;
  let rest = value;
  for (; rest >= 128 || at < last; rest = Math.floor(rest / 128)) bytes[at++] = (rest & 127) | 128;
  bytes[at] = rest;
  return at + 1;
}

/** Returns the position after the varint at `from`; -1 if it does not end before `end` and within `bytesMax`. */
export function endOfVarint(bytes: Uint8Array, from: number, end: number, bytesMax = VARINT_BYTES_MAX): number {
  const last = Math.min(end, from + bytesMax);
  for (let at = from; at < last; at++) if ((bytes[at] ?? 128) < 128) return at + 1;
  return -1;
}

/** @param end the result of `endOfVarint`. */
export function varintAt(bytes: Uint8Array, from: number, end: number): number {
  let value = 0;
  for (let at = end - 1; at >= from; at--) value = 128 * value + ((bytes[at] ?? 0) & 127);
  return value;
}

/** Moves the sign into the lowest bit, so that small negative numbers have short varints. */
export const zigzag = (integer: number): number => (integer < 0 ? -2 * integer - 1 : 2 * integer);

export function unzigzag(code: number): number {
  const half = Math.floor(code / 2);
  return code === 2 * half ? half : -half - 1;
}
