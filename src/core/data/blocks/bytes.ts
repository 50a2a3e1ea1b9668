// Reads and writes the bytes and integers of a block.
import { endOfVarint, VARINT_BYTES_MAX, varintAt, writeVarint } from '../../base/varint.ts';

/** Bytes that do not follow the format, although their checksum may be right. */
export class Malformed extends Error {}

export class ByteWriter {
  bytes = new Uint8Array(4096);
  length = 0;

  /** The result is valid until the next write. */
  written(from = 0): Uint8Array {
    return this.bytes.subarray(from, this.length);
  }

  reserve(room: number): void {
    if (this.length + room <= this.bytes.length) return;
    const larger = new Uint8Array(2 * (this.length + room));
    larger.set(this.written());
    this.bytes = larger;
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  byte(value: number): void {
    this.reserve(1);
    this.bytes[this.length++] = value;
  }

  varint(value: number): void {
    this.reserve(VARINT_BYTES_MAX);
    this.length = writeVarint(this.bytes, this.length, value);
  }

  uint32(value: number): void {
    for (let shift = 0; shift < 32; shift += 8) this.byte(value >>> shift);
  }
}

export function uint32At(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
  const high = (bytes[at + 2] ?? 0) | ((bytes[at + 3] ?? 0) << 8);
  return low + 65_536 * high;
}

/** Reads from `at` to before `end`. Each method throws `Malformed` beyond that. */
export class ByteReader {
  readonly bytes: Uint8Array;
  readonly end: number;
  at: number;

  constructor(bytes: Uint8Array, at: number, end: number) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  byte(): number {
    if (this.at >= this.end) throw new Malformed('a piece ends too early');
    return this.bytes[this.at++] ?? 0;
  }

  varint(): number {
    const end = endOfVarint(this.bytes, this.at, this.end);
    const value = varintAt(this.bytes, this.at, end);
    if (end < 0 || value > Number.MAX_SAFE_INTEGER) throw new Malformed('a varint is incomplete or too long');
    this.at = end;
    return value;
  }
}
