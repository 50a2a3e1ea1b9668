// The format of segments, the log's files. Each is a header and batches. A batch holds what one sync made durable, for any number of groups.
//
//   segment   | magic 8 | version u32 | store id 16 | number u32 | crc u32 |
//   batch     | magic u32 | number u32 | meta bytes u32 | payload bytes u32 | crc of meta u32 | previous batch's crc u32 | crc u32 |
//             | meta: groups, then records | payloads, one after another |
//   groups    | count u32 |, each | group u32 | chain before u32 | chain after u32 |
//   record    of one group: see log-records.ts
//
// All numbers are little-endian. After the last batch of a segment there may be zeros: preallocated space.
//
// Invariants
//   1. A batch is valid only if the checksums of its header, its meta and all its payloads are right.
//   2. A batch contains the checksum of the batch before it, so old bytes of a reused file are never taken for new batches. The
//      checksums are nested (the header's covers those of meta and payloads), so this one covers everything written so far.
//   3. The records of each group form a chain of checksums, in the order of writing. A batch tells for each group in it where its chain
//      stood before and after the batch. So a gap in one group is found whatever happened to the others. State records are not part
//      of the chain, because they repeat what is known: losing only them loses nothing.
//   4. The first batch of every segment but segment 1 begins with the state of every group, and with one state that stands for all groups
//      that were never written (ALL_OTHER_GROUPS). So a log may begin with any segment, and after damage each group's state is known again.
//   5. In every version of the format, segments begin with a header of these 36 bytes. So a newer version is not taken for damage.
import { assert } from '../../base/assert.ts';
import { crc32c as portableCrc32c } from '../../base/crc32c.ts';
import { decodeRecords, type LogRecord, recordBytes, writeRecord } from './log-records.ts';

const LOG_FORMAT = 2;
export const SEGMENT_HEADER_BYTES = 36;
export const BATCH_HEADER_BYTES = 28;
const SEGMENT_MAGIC = 'VEDLOG\r\n';
const BATCH_MAGIC = 0x54414256;
const GROUP_BYTES = 12;
const ENCODER = new TextEncoder();

/** Stands for every group that was never written. */
export const ALL_OTHER_GROUPS = 0xffffffff;

/** See core/base/crc32c.ts. */
export type Crc32c = (bytes: Uint8Array, seed?: number, from?: number, to?: number) => number;

export interface SegmentHeader {
  readonly storeId: Uint8Array;
  readonly number: number;
}

export function encodeSegmentHeader({ storeId, number }: SegmentHeader): Uint8Array {
  assert(storeId.length === 16, 'a store id has 16 bytes');
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  bytes.set(ENCODER.encode(SEGMENT_MAGIC), 0);
  view.setUint32(8, LOG_FORMAT, true);
  bytes.set(storeId, 12);
  view.setUint32(28, number, true);
  view.setUint32(32, portableCrc32c(bytes.subarray(0, 32)), true);
  return bytes;
}

export type SegmentHeaderVerdict =
  | { readonly verdict: 'good'; readonly header: SegmentHeader }
  /**
   * `foreign`: not a log segment. `newer`: in a later format. `unwritten`: the file holds only the beginning of a header, or zeros, as
   * after an interrupted creation.
   */
  | { readonly verdict: 'foreign' | 'newer' | 'damaged' | 'unwritten' };

/** @param bytes the first bytes of the file. @param size the size of the file. */
export function decodeSegmentHeader(bytes: Uint8Array, size: number): SegmentHeaderVerdict {
  const magic = new TextDecoder().decode(bytes.subarray(0, 8));
  if (size <= SEGMENT_HEADER_BYTES && isZero(bytes)) return { verdict: 'unwritten' };
  if (!SEGMENT_MAGIC.startsWith(magic))
    return { verdict: isZero(bytes) || hasOnlyWrongMagic(bytes) ? 'damaged' : 'foreign' };
  if (bytes.length < SEGMENT_HEADER_BYTES) return { verdict: 'unwritten' };
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (portableCrc32c(bytes.subarray(0, 32)) !== view.getUint32(32, true)) return { verdict: 'damaged' };
  if (view.getUint32(8, true) > LOG_FORMAT) return { verdict: 'newer' };
  return { verdict: 'good', header: { storeId: bytes.slice(12, 28), number: view.getUint32(28, true) } };
}

/** True if the header would be valid with the right magic. */
function hasOnlyWrongMagic(bytes: Uint8Array): boolean {
  if (bytes.length < SEGMENT_HEADER_BYTES) return false;
  const repaired = bytes.slice(0, SEGMENT_HEADER_BYTES);
  repaired.set(ENCODER.encode(SEGMENT_MAGIC), 0);
  return portableCrc32c(repaired.subarray(0, 32)) === new DataView(repaired.buffer).getUint32(32, true);
}

export function isZero(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) return false;
  return true;
}

export interface BatchHeader {
  readonly number: number;
  readonly metaBytes: number;
  readonly payloadBytes: number;
  readonly metaCrc: number;
  readonly previousCrc: number;
  readonly crc: number;
}

/** Undefined if the bytes are not a complete and valid batch header. */
export function decodeBatchHeader(bytes: Uint8Array, crc32c: Crc32c): BatchHeader | undefined {
  if (bytes.length < BATCH_HEADER_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, BATCH_HEADER_BYTES);
  if (view.getUint32(0, true) !== BATCH_MAGIC) return undefined;
  const crc = view.getUint32(24, true);
  if (crc32c(bytes.subarray(0, 24)) !== crc) return undefined;
  return {
    number: view.getUint32(4, true),
    metaBytes: view.getUint32(8, true),
    payloadBytes: view.getUint32(12, true),
    metaCrc: view.getUint32(16, true),
    previousCrc: view.getUint32(20, true),
    crc,
  };
}

/** The distance from `last` to `number`; negative if `number` comes before. Batch numbers wrap around at 2^32. */
export function batchesAhead(number: number, last: number): number {
  return (number - last) | 0;
}

export interface EncodedBatch {
  /** Header and meta. The payloads follow, in the order of the entries in the records. */
  readonly head: Uint8Array;
  readonly crc: number;
  /** Each group in the batch, once. `chains` has the checksum of each group's chain after this batch. */
  readonly groups: readonly number[];
  readonly chains: readonly number[];
}

/** @param chainOf the checksum of a group's chain before this batch; 0 for a group never written. */
export function encodeBatch(
  records: readonly LogRecord[],
  batch: { readonly number: number; readonly previousCrc: number; readonly payloadBytes: number },
  chainOf: (group: number) => number,
  crc32c: Crc32c,
): EncodedBatch {
  const { groups, placeOf, recordsBytes } = groupsIn(records);
  const chains = groups.map(chainOf);
  const metaBytes = 4 + groups.length * GROUP_BYTES + recordsBytes;
  const head = new Uint8Array(BATCH_HEADER_BYTES + metaBytes);
  const view = new DataView(head.buffer);
  const table = BATCH_HEADER_BYTES + 4;
  view.setUint32(BATCH_HEADER_BYTES, groups.length, true);
  for (let g = 0; g < groups.length; g++) {
    view.setUint32(table + g * GROUP_BYTES, groups[g] ?? 0, true);
    view.setUint32(table + g * GROUP_BYTES + 4, chains[g] ?? 0, true);
  }
  let at = table + groups.length * GROUP_BYTES;
  let r = 0;
  for (const record of records) {
    const end = writeRecord(record, view, head, at);
    const place = placeOf[r++] ?? 0;
    if (record.type !== 'state') chains[place] = crc32c(head, chains[place], at, end);
    at = end;
  }
  for (let g = 0; g < groups.length; g++) view.setUint32(table + g * GROUP_BYTES + 8, chains[g] ?? 0, true);
  view.setUint32(0, BATCH_MAGIC, true);
  view.setUint32(4, batch.number, true);
  view.setUint32(8, metaBytes, true);
  view.setUint32(12, batch.payloadBytes, true);
  view.setUint32(16, crc32c(head, 0, BATCH_HEADER_BYTES), true);
  view.setUint32(20, batch.previousCrc, true);
  const crc = crc32c(head, 0, 0, 24);
  view.setUint32(24, crc, true);
  return { head, crc, groups, chains };
}

/** Each group in `records` once; for each record, the position of its group in that list; and the encoded size of all records. */
function groupsIn(records: readonly LogRecord[]) {
  const places = new Map<number, number>();
  const groups: number[] = [];
  const placeOf: number[] = [];
  let recordsBytes = 0;
  for (const record of records) {
    recordsBytes += recordBytes(record);
    let place = places.get(record.group);
    if (place === undefined) {
      place = groups.push(record.group) - 1;
      places.set(record.group, place);
    }
    placeOf.push(place);
  }
  return { groups, placeOf, recordsBytes };
}

export interface DecodedMeta {
  readonly groups: readonly { readonly group: number; readonly before: number; readonly after: number }[];
  readonly records: readonly LogRecord[];
}

/** @param meta must have a correct checksum. @throws AssertionError if it is malformed nevertheless. */
export function decodeMeta(meta: Uint8Array): DecodedMeta {
  const view = new DataView(meta.buffer, meta.byteOffset, meta.byteLength);
  const count = view.getUint32(0, true);
  const groups: { group: number; before: number; after: number }[] = [];
  let at = 4;
  for (let g = 0; g < count; g++, at += GROUP_BYTES) {
    groups.push({
      group: view.getUint32(at, true),
      before: view.getUint32(at + 4, true),
      after: view.getUint32(at + 8, true),
    });
  }
  return { groups, records: decodeRecords(meta.subarray(at)) };
}
