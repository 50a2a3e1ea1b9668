// Headers of HTTP/3 (QPACK, RFC 9204), without the dynamic table: our settings forbid it.
import { invalidArgument } from '../../errors.ts';
import { endOfVarint, varintAt, varintBytes, writeVarint } from '../../varint.ts';
import { decodeHuffman } from './huffman.ts';

export type Headers = ReadonlyMap<string, string>;

/** The entries of the static table that a request for a WebTransport session may need. The others are ignored. */
const STATIC: Readonly<Record<number, readonly [name: string, value: string]>> = {
  0: [':authority', ''],
  1: [':path', '/'],
  15: [':method', 'CONNECT'],
  17: [':method', 'GET'],
  20: [':method', 'POST'],
  22: [':scheme', 'http'],
  23: [':scheme', 'https'],
  90: ['origin', ''],
};
const UNKNOWN = ['', ''] as const;
const INTEGER_MAX = 2 ** 31;

/** @throws VedetteError INVALID_ARGUMENT */
export function decodeHeaders(block: Uint8Array): Headers {
  let at = 0;

  function byte(): number {
    const next = block[at++];
    if (next === undefined) throw invalidArgument('headers', 'the headers are cut off');
    return next;
  }
  /** An integer that begins in the lowest `bits` of `first` (RFC 7541, section 5.1). */
  function integer(first: number, bits: number): number {
    const most = 2 ** bits - 1;
    if ((first & most) < most) return first & most;
    const end = endOfVarint(block, at, block.length);
    const value = most + varintAt(block, at, end);
    if (end < 0 || value > INTEGER_MAX)
      throw invalidArgument('headers', 'a number in the headers is cut off, or too large');
    at = end;
    return value;
  }
  /** The bit above the length says whether the text is Huffman-coded. */
  function text(first: number, bits: number): string {
    const length = integer(first, bits);
    const start = at;
    at += length;
    if (at > block.length) throw invalidArgument('headers', 'the headers are cut off');
    const bytes = block.subarray(start, at);
    return (first & (2 ** bits)) === 0 ? String.fromCharCode(...bytes) : decodeHuffman(bytes);
  }
  const entry = (index: number) => STATIC[index] ?? UNKNOWN;
  const dynamic = () => invalidArgument('headers', 'the headers use the dynamic table, which is off');

  if (integer(byte(), 8) !== 0) throw dynamic();
  integer(byte(), 7);
  const headers = new Map<string, string>();
  while (at < block.length) {
    const first = byte();
    let name: string;
    let value: string;
    if (first >= 0xc0) [name, value] = entry(integer(first, 6));
    else if ((first & 0xd0) === 0x50) {
      [name] = entry(integer(first, 4));
      value = text(byte(), 7);
    } else if ((first & 0xe0) === 0x20) {
      name = text(first, 3);
      value = text(byte(), 7);
    } else throw dynamic();
    if (headers.has(name) && name.startsWith(':')) throw invalidArgument('headers', `${name} occurs twice`);
    headers.set(name, value);
  }
  headers.delete('');
  return headers;
}

/** Writes every header in full, without compression. Names and values must be ASCII. */
export function encodeHeaders(headers: Readonly<Record<string, string>>): Uint8Array {
  const bytes = [0, 0];
  const integer = (first: number, bits: number, value: number) => {
    const most = 2 ** bits - 1;
    if (value < most) return bytes.push(first | value);
    const rest = new Uint8Array(varintBytes(value - most));
    writeVarint(rest, 0, value - most);
    return bytes.push(first | most, ...rest);
  };
  const text = (first: number, bits: number, value: string) => {
    integer(first, bits, value.length);
    for (const character of value) bytes.push(character.charCodeAt(0));
  };
  for (const [name, value] of Object.entries(headers)) {
    text(0x20, 3, name);
    text(0, 7, value);
  }
  return Uint8Array.from(bytes);
}
