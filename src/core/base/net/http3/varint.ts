// Integers of variable length in QUIC and HTTP/3 (RFC 9000, section 16). The two highest bits of the first byte give the length: 1, 2, 4
// or 8 bytes.

export interface Varint {
  /** Values above 2^53 are rounded. */
  readonly value: number;
  /** The position after the integer. */
  readonly end: number;
}

/** Null if the bytes end before the integer does. */
export function readVarint(bytes: Uint8Array, at = 0): Varint | null {
  const first = bytes[at];
  if (first === undefined) return null;
  const end = at + 2 ** (first >> 6);
  if (end > bytes.length) return null;
  let value = first & 0x3f;
  for (let next = at + 1; next < end; next++) value = value * 256 + (bytes[next] ?? 0);
  return { value, end };
}

/** @param value below 2^53. */
export function varint(value: number): Uint8Array {
  const size = value < 2 ** 6 ? 1 : value < 2 ** 14 ? 2 : value < 2 ** 30 ? 4 : 8;
  const bytes = new Uint8Array(size);
  let left = value;
  for (let at = size - 1; at >= 0; at--) {
    bytes[at] = left % 256;
    left = Math.floor(left / 256);
  }
  bytes[0] = (bytes[0] ?? 0) | (Math.log2(size) << 6);
  return bytes;
}
