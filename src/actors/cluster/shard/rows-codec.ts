// The format of rows in messages between brokers, in the log and in snapshots. The agent packs the values. After that, they are only copied.
//
//   message:   | length of the head (4) | head, a protobuf message | record | record | …
//   record:    | length (4) | length of the host's id (2) | rows (2) | schema's hash (8) | host's id | times, float64 | values |
//   samples:   | length (4) | length of the host's id (2) | kind (2) | schema's hash (8) | host's id | times | values | columns, uint16 |
//
// The kinds of a record of samples are numbers that `rows` never has.
// Numbers are little-endian. The head includes the series of schemas (schemas.ts) that the reader may not know.
import type { HostRows, SampleRecord, Schema } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';

const RECORD_HEAD_BYTES = 16;
const ONE_TIME = 0xffff;
const TIME_FOR_EACH = 0xfffe;

export interface Records {
  readonly rows: readonly HostRows[];
  readonly samples: readonly SampleRecord[];
}

export const sampleRecordBytes = ({ host, times, values }: SampleRecord): number =>
  RECORD_HEAD_BYTES + host.length + 8 * times.length + 10 * values.length;

export const recordsBytes = ({ rows, samples }: Records): number =>
  rows.reduce((sum, block) => sum + recordBytes(block), 0) +
  samples.reduce((sum, record) => sum + sampleRecordBytes(record), 0);

export const recordBytes = ({ host, timestamps, packed }: HostRows): number =>
  RECORD_HEAD_BYTES + host.length + 8 * timestamps.length + packed.length;

/** Encodes a message. @param prefix the number of bytes to leave free at the start. */
export function encodeRecords(head: Uint8Array, records: Records, prefix = 0): Buffer {
  const message = Buffer.allocUnsafeSlow(prefix + 4 + head.length + recordsBytes(records));
  message.writeUInt32LE(head.length, prefix);
  message.set(head, prefix + 4);
  let at = prefix + 4 + head.length;
  for (const block of records.rows) at = writeRows(message, at, block);
  for (const record of records.samples) at = writeSamples(message, at, record);
  return message;
}

function writeRows(message: Buffer, start: number, rows: HostRows): number {
  const { timestamps, packed } = rows;
  let at = writeRecordHead(message, start, recordBytes(rows), timestamps.length, rows);
  for (const time of timestamps) at = message.writeDoubleLE(time, at);
  message.set(packed, at);
  return at + packed.length;
}

function writeSamples(message: Buffer, start: number, record: SampleRecord): number {
  const { times, values, columns } = record;
  let at = writeRecordHead(
    message,
    start,
    sampleRecordBytes(record),
    times.length === 1 ? ONE_TIME : TIME_FOR_EACH,
    record,
  );
  for (const { buffer, byteOffset, byteLength } of [times, values, columns]) {
    message.set(new Uint8Array(buffer, byteOffset, byteLength), at);
    at += byteLength;
  }
  return at;
}

function writeRecordHead(
  message: Buffer,
  start: number,
  length: number,
  rowsOrKind: number,
  { host, schema }: HostRows | SampleRecord,
): number {
  message.writeUInt32LE(length, start);
  message.writeUInt16LE(host.length, start + 4);
  message.writeUInt16LE(rowsOrKind, start + 6);
  message.write(schema.hash, start + 8, 'latin1');
  return start + RECORD_HEAD_BYTES + message.write(host, start + RECORD_HEAD_BYTES, 'latin1');
}

/** The head of the message, and the position of the rows. */
export function decodeHead(bytes: Uint8Array, prefix = 0): { readonly head: Uint8Array; readonly rowsOffset: number } {
  const rowsOffset = prefix + 4 + asBuffer(bytes).readUInt32LE(prefix);
  return { head: bytes.subarray(prefix + 4, rowsOffset), rowsOffset };
}

/**
 * Decodes the records from `rowsOffset`. The values of rows are not copied, but refer to `bytes`.
 * @throws UnknownSchema if `find` does not know a hash.
 */
export function decodeRecords(
  bytes: Uint8Array,
  rowsOffset: number,
  find: (hash: string) => Schema | undefined,
): Records {
  const message = asBuffer(bytes);
  const rows: HostRows[] = [];
  const samples: SampleRecord[] = [];
  let schema: Schema | undefined;
  for (let at = rowsOffset; at < message.length; ) {
    const end = at + message.readUInt32LE(at);
    const hostEnd = at + RECORD_HEAD_BYTES + message.readUInt16LE(at + 4);
    const rowsOrKind = message.readUInt16LE(at + 6);
    const isSamples = rowsOrKind >= TIME_FOR_EACH;
    const valuesAt = hostEnd + (isSamples ? 0 : 8 * rowsOrKind);
    if (end > message.length || valuesAt > end) throw new Error(`the record at byte ${at} is longer than the message`);
    const hash = message.toString('latin1', at + 8, at + RECORD_HEAD_BYTES);
    if (schema?.hash !== hash) schema = find(hash);
    if (schema === undefined) throw new UnknownSchema(hash);
    const host = message.toString('latin1', at + RECORD_HEAD_BYTES, hostEnd) as HostId;
    if (isSamples) samples.push(readSamples(host, schema, message.subarray(hostEnd, end), rowsOrKind === ONE_TIME));
    else {
      const timestamps: Millis[] = [];
      for (let time = hostEnd; time < valuesAt; time += 8) timestamps.push(message.readDoubleLE(time));
      rows.push({ host, schema, timestamps, packed: message.subarray(valuesAt, end) });
    }
    at = end;
  }
  return { rows, samples };
}

/** Copies the bytes, because typed arrays must be aligned. */
function readSamples(host: HostId, schema: Schema, bytes: Uint8Array, hasOneTime: boolean): SampleRecord {
  const count = hasOneTime ? (bytes.length - 8) / 10 : bytes.length / 18;
  if (!Number.isInteger(count) || count < 1) throw new Error(`a record of samples cannot have ${bytes.length} bytes`);
  const { buffer } = new Uint8Array(bytes);
  const times = new Float64Array(buffer, 0, hasOneTime ? 1 : count);
  const values = new Float64Array(buffer, times.byteLength, count);
  const columns = new Uint16Array(buffer, times.byteLength + values.byteLength);
  for (const column of columns)
    if (column >= schema.series.length)
      throw new Error(`a record has column ${column} of ${schema.series.length} series`);
  // The store packs times as integers, and would never finish with an infinite one.
  for (const time of times) if (!Number.isSafeInteger(time)) throw new Error(`a record has the time ${time}`);
  return { host, schema, times, columns, values };
}

/** The receiver does not know a schema. The sender must include its series. */
export class UnknownSchema extends Error {
  constructor(hash: string) {
    super(`unknown schema ${Buffer.from(hash, 'latin1').toString('hex')}`);
  }
}

export const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
