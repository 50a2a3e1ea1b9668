// Writes JSON with points such as `[1700000000.5,"3"]` straight into bytes. A long answer consists of little else, and joining a string for
// each point takes several times as long.
import type { Millis } from '../../base/ids.ts';
import { joinBytes, type Work } from '../../base/work.ts';
import { numberText } from './literals.ts';

const PART_BYTES = 64 * 1024;
/** Neither number of a point has more than 25 characters. */
const POINT_BYTES_MAX = 64;
const [COMMA, QUOTE, DOT, ZERO, OPEN, CLOSE] = [0x2c, 0x22, 0x2e, 0x30, 0x5b, 0x5d];
const encoder = new TextEncoder();

export class PointOutput {
  readonly #parts: Uint8Array[] = [];
  #partsLength = 0;
  /** Most answers of instant queries are short. */
  #bytes = new Uint8Array(2048);
  #at = 0;
  /** Many series repeat their value. */
  #value = 0;
  #valueText = '0';

  /** The bytes written so far. */
  get length(): number {
    return this.#partsLength + this.#at;
  }

  write(text: string): void {
    this.#reserve(3 * text.length);
    this.#at += encoder.encodeInto(text, this.#bytes.subarray(this.#at)).written;
  }

  writePoint(timeMs: Millis, value: number, needsComma: boolean): void {
    this.#reserve(POINT_BYTES_MAX);
    const bytes = this.#bytes;
    let at = this.#at;
    if (needsComma) bytes[at++] = COMMA;
    bytes[at++] = OPEN;
    at = writeSeconds(bytes, at, timeMs);
    bytes[at++] = COMMA;
    bytes[at++] = QUOTE;
    at =
      value > 0 && Number.isSafeInteger(value)
        ? writeInteger(bytes, at, value)
        : writeAscii(bytes, at, this.#textOf(value));
    bytes[at++] = QUOTE;
    bytes[at++] = CLOSE;
    this.#at = at;
  }

  *bytes(): Work<Uint8Array> {
    const last = this.#bytes.subarray(0, this.#at);
    return this.#parts.length === 0 ? last : yield* joinBytes([...this.#parts, last]);
  }

  #textOf(value: number): string {
    if (!Object.is(value, this.#value)) {
      this.#value = value;
      this.#valueText = numberText(value);
    }
    return this.#valueText;
  }

  #reserve(room: number): void {
    if (this.#at + room <= this.#bytes.length) return;
    this.#parts.push(this.#bytes.subarray(0, this.#at));
    this.#partsLength += this.#at;
    this.#bytes = new Uint8Array(Math.max(PART_BYTES, room));
    this.#at = 0;
  }
}

/** These functions return the position after what they have written. */
function writeAscii(bytes: Uint8Array, from: number, text: string): number {
  for (let at = 0; at < text.length; at++) bytes[from + at] = text.charCodeAt(at);
  return from + text.length;
}

/** Counts and bytes are whole numbers. Above 32 bits, `String` would take the slow way for fractions. @param value positive. */
function writeInteger(bytes: Uint8Array, from: number, value: number): number {
  let end = from + 1;
  for (let power = 10; power <= value; power *= 10) end++;
  const lowDigits = value % 1e8;
  let low = lowDigits | 0;
  let high = ((value - lowDigits) / 1e8) | 0;
  let at = end - 1;
  for (; at >= from && at >= end - 8; at--, low = (low / 10) | 0) bytes[at] = ZERO + (low % 10);
  for (; at >= from; at--, high = (high / 10) | 0) bytes[at] = ZERO + (high % 10);
  return end;
}

/** Writes the same as `String(timeMs / 1000)`. It is fast for the times whose seconds have ten digits and 32 bits: from 2001 to 2106. */
function writeSeconds(bytes: Uint8Array, from: number, timeMs: Millis): number {
  if (!(timeMs >= 1e12 && timeMs < 2 ** 32 * 1000 && Number.isInteger(timeMs)))
    return writeAscii(bytes, from, String(timeMs / 1000));
  const seconds = Math.floor(timeMs / 1000);
  let high = (seconds / 100_000) | 0;
  let low = (seconds - high * 100_000) | 0;
  for (let digit = 4; digit >= 0; digit--, high = (high / 10) | 0, low = (low / 10) | 0) {
    bytes[from + digit] = ZERO + (high % 10);
    bytes[from + 5 + digit] = ZERO + (low % 10);
  }
  let at = from + 10;
  let rest = (timeMs - seconds * 1000) | 0;
  if (rest > 0) bytes[at++] = DOT;
  for (; rest > 0; rest = (rest % 100) * 10) bytes[at++] = ZERO + ((rest / 100) | 0);
  return at;
}
