// Reads the length at the start of data in Snappy's block format, so that a limit applies before the data is decompressed.
import { MalformedMessage, WireReader } from './wire-reader.ts';

/** One byte of input gives at most this many bytes: a copy of 64 bytes takes three. */
const RATIO_MAX = 22;

/** Returns the decompressed length that the data claims. @throws MalformedMessage if the data is too short for it. */
export function snappyLength(compressed: Uint8Array): number {
  const length = new WireReader(compressed).varint(compressed.length);
  if (length > compressed.length * RATIO_MAX)
    throw new MalformedMessage('this is not valid Snappy data: it ends too early');
  return length;
}
