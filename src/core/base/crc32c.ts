// CRC-32C (Castagnoli; RFC 3720, appendix B.4), the checksum of everything that is stored.
import { crc32c as ofAll } from '@node-rs/crc32';

/**
 * @param seed the checksum of the preceding bytes.  @param from start of the range to checksum.  @param to end of the range, exclusive.
 * @returns an unsigned 32-bit number.
 */
export function crc32c(bytes: Uint8Array, seed = 0, from = 0, to = bytes.length): number {
  return ofAll(from === 0 && to === bytes.length ? bytes : bytes.subarray(from, to), seed);
}
