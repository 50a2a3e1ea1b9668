// Reads one batch of a segment, and tells an interrupted write from damage.
//
// An interrupted write leaves a batch in one of two states: the file ends within the batch, or some of its sectors never arrived and
// read as zeros. (No old data can be there, because segments only grow.) Everything else is damage. So is an interrupted write that is
// followed by another batch, because a batch is written only after the sync of the one before.
//
// Known limit: if a bit flips in a payload of the very last batch, and that payload has a sector of zeros of its own, the damage looks like an
// interrupted write. etcd's log has the same rule and the same limit.
import { assert } from '../../base/assert.ts';
import {
  BATCH_HEADER_BYTES,
  batchesAhead,
  type BatchHeader,
  type Crc32c,
  decodeBatchHeader,
  decodeMeta,
  type DecodedMeta,
  isZero,
} from './log-format.ts';
import type { LastBatch } from './log-opening.ts';

/** The smallest unit that disks write atomically. */
const SECTOR_BYTES = 512;

/** Up to `length` bytes at `at`; fewer at the end of the file. */
export type ReadAt = (at: number, length: number) => Uint8Array;

/** A batch whose records could be read. */
export interface ReadBatch extends DecodedMeta {
  readonly header: BatchHeader;
  readonly payloads: Uint8Array;
  /** The entries with a wrong checksum, by their position among all entries of the batch. */
  readonly lost: ReadonlySet<number>;
  readonly end: number;
}

export type FoundBatch =
  | ({ readonly found: 'whole' } & ReadBatch)
  /** The end of the file, or of the written part of it. */
  | { readonly found: 'nothing' }
  /**
   * `torn`: it looks like an interrupted write.
   * @property read the batch, if only payloads are lost.
   * @property next where to look for the next batch.
   */
  | { readonly found: 'torn' | 'damaged'; readonly read: ReadBatch | null; readonly next: number };

export function readBatch(read: ReadAt, at: number, size: number, crc32c: Crc32c): FoundBatch {
  const headerBytes = read(at, BATCH_HEADER_BYTES);
  const header = decodeBatchHeader(headerBytes, crc32c);
  if (header === undefined) {
    if (isZero(headerBytes) && allZero(read, at, size)) return { found: 'nothing' };
    const torn = headerBytes.length < BATCH_HEADER_BYTES || hasLostSector(read, at, size, at, at + BATCH_HEADER_BYTES);
    return { found: torn ? 'torn' : 'damaged', read: null, next: at + 1 };
  }
  const metaAt = at + BATCH_HEADER_BYTES;
  const payloadsAt = metaAt + header.metaBytes;
  const end = payloadsAt + header.payloadBytes;
  const body = read(metaAt, end - metaAt);
  const meta = body.subarray(0, header.metaBytes);
  const causeOf = (from: number, to: number) =>
    end > size || hasLostSector(read, at, end, from, to) ? 'torn' : 'damaged';
  if (crc32c(meta) !== header.metaCrc)
    return { found: causeOf(metaAt, payloadsAt), read: null, next: Math.min(end, size) };
  const decoded = decodeMeta(meta);
  const payloads = body.subarray(header.metaBytes);
  const lost = new Map<number, 'torn' | 'damaged'>();
  let offset = 0;
  let count = 0;
  for (const record of decoded.records) {
    if (record.type !== 'entries' && record.type !== 'copied') continue;
    for (const { bytes, crc } of record.entries) {
      if (crc32c(payloads.subarray(offset, offset + bytes)) !== crc) {
        lost.set(count, causeOf(payloadsAt + offset, payloadsAt + offset + bytes));
      }
      offset += bytes;
      count++;
    }
  }
  assert(offset === header.payloadBytes, 'the entries must add up to the payload bytes of the batch');
  const all = { ...decoded, header, payloads, lost: new Set(lost.keys()), end };
  if (lost.size === 0 && end <= size) return { found: 'whole', ...all };
  const found = [...lost.values()].includes('damaged') ? 'damaged' : 'torn';
  return { found, read: all, next: Math.min(end, size) };
}

/** The offset of the next intact batch, from `from` on, that is later than `last`; -1 if there is none. */
export function findBatch(read: ReadAt, from: number, size: number, last: LastBatch, crc32c: Crc32c): number {
  const PIECE = 1024 * 1024;
  for (let at = from; at < size; at += PIECE) {
    // Pieces overlap, so that a magic number across their boundary is found.
    const piece = read(at, PIECE + 3);
    for (let p = piece.indexOf(0x56); p !== -1 && p < PIECE; p = piece.indexOf(0x56, p + 1)) {
      if (piece[p + 1] !== 0x42 || piece[p + 2] !== 0x41 || piece[p + 3] !== 0x54) continue;
      const found = readBatch(read, at + p, size, crc32c);
      if (found.found === 'whole' && isLater(found.header.number, last)) return at + p;
    }
  }
  return -1;
}

const isLater = (number: number, last: LastBatch): boolean => last === null || batchesAhead(number, last.number) > 0;

/** True if some sector that overlaps `from` … `to` never arrived. The batch goes from `begin` to `end`. */
function hasLostSector(read: ReadAt, begin: number, end: number, from: number, to: number): boolean {
  for (let sector = from - (from % SECTOR_BYTES); sector < Math.min(to, end); sector += SECTOR_BYTES) {
    const first = Math.max(begin, sector);
    if (isZero(read(first, Math.min(end, sector + SECTOR_BYTES) - first))) return true;
  }
  return false;
}

function allZero(read: ReadAt, from: number, size: number): boolean {
  const PIECE = 64 * 1024;
  for (let at = from; at < size; at += PIECE) if (!isZero(read(at, Math.min(PIECE, size - at)))) return false;
  return true;
}
