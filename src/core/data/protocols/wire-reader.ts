// Reads the fields of a protobuf message in place, for messages that are too frequent to decode into objects.
import { endOfVarint, INT64_BYTES_MAX, varintAt } from '../../base/varint.ts';

export const VARINT = 0;
export const FIXED64 = 1;
export const DELIMITED = 2;
const FIXED32 = 5;

export const tagOf = (field: number, type: number): number => field * 8 + type;

/** The bytes are not a valid message. */
export class MalformedMessage extends Error {}

/** Methods that take `end` check that they stay before it. All throw MalformedMessage. */
export class WireReader {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** Exact up to 2^53. A negative number is read as a very large one. */
  varint(end: number): number {
    const first = this.bytes[this.at] ?? 0x80;
    if (first >= 0x80 || this.at >= end) return this.#longVarint(end);
    this.at++;
    return first;
  }

  /** Reads the length of a delimited field, and returns the position after the field. */
  endOfField(end: number): number {
    const length = this.varint(end);
    if (length > end - this.at) throw new MalformedMessage(`a field at byte ${this.at} ends after its message`);
    return this.at + length;
  }

  /** Passes this many bytes, and returns the position of the first. */
  take(length: number, end: number): number {
    if (length > end - this.at) throw new MalformedMessage(`a field at byte ${this.at} ends after its message`);
    this.at += length;
    return this.at - length;
  }

  /** Passes the value of the field whose tag was just read. */
  skip(tag: number, end: number): void {
    const type = tag < 8 ? -1 : tag % 8;
    if (type === DELIMITED) this.at = this.endOfField(end);
    else if (type === VARINT) this.varint(end);
    else if (type === FIXED64 || type === FIXED32) this.take(type === FIXED64 ? 8 : 4, end);
    else throw new MalformedMessage(`the tag ${tag} before byte ${this.at} is invalid`);
  }

  #longVarint(end: number): number {
    const from = this.at;
    const to = endOfVarint(this.bytes, from, end, INT64_BYTES_MAX);
    if (to < 0) throw new MalformedMessage(`a number at byte ${from} has no end`);
    this.at = to;
    return varintAt(this.bytes, from, to);
  }
}
