// The client's side of Prometheus's remote read, with streamed chunks (https://prometheus.io/docs/prometheus/latest/querying/remote_read_api/).
//
//   answer   | length, varint | CRC-32C (4, big-endian) | ChunkedReadResponse | …
//   message  series { labels, chunks { first time, last time, type, data } }
//
// The other kind of answer holds a whole range in Prometheus's memory. Version 2.42 leaves native histograms out of it, and 3.5 the bounds
// of custom buckets.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Crc32c } from '../raft-log/log-format.ts';
import { prometheus } from '../proto/proto.ts';
import type { Chunk } from './chunk-bits.ts';
import { hasStartTimes } from './histogram-chunks.ts';
import { DELIMITED, MalformedMessage, tagOf, VARINT, WireReader } from './wire-reader.ts';

/** A series with many chunks comes in several messages. */
export interface ChunkedSeries {
  /** The fields `labels` as they came. A TimeSeries of remote write has the same ones. */
  readonly labels: Uint8Array;
  readonly chunks: readonly Chunk[];
}

const [FIELD_1, FIELD_2, FIELD_4] = [1, 2, 4].map((field) => tagOf(field, DELIMITED));
const CHUNK_TYPE = tagOf(3, VARINT);
/** By the type of a chunk. Histograms have whole or float counts, and each kind comes with start times, too. */
const ENCODINGS = ['unknown', 'xor', 'histogram', 'histogram', 'xor2', 'histogram', 'histogram'] as const;
const [MATCHES, STREAMED_XOR_CHUNKS] = [2, 1];

/** Both ends are inclusive. @param patterns a regular expression for each label. @returns the body before its compression. */
export function encodeReadRequest(startMs: Millis, endMs: Millis, patterns: Readonly<Record<string, string>>) {
  const all = Object.entries({ __name__: '.+', ...patterns });
  const matchers = all.map(([name, value]) => ({ type: MATCHES, name, value }));
  return prometheus.ReadRequest.encode({
    queries: [{ startTimestampMs: startMs, endTimestampMs: endMs, matchers }],
    acceptedResponseTypes: [STREAMED_XOR_CHUNKS],
  }).finish();
}

/** Reads the frames that are complete. @returns their series, and the number of their bytes. @throws MalformedMessage */
export function readFrames(bytes: Uint8Array, crc32c: Crc32c): { series: ChunkedSeries[]; length: number } {
  const reader = new WireReader(bytes);
  const series: ChunkedSeries[] = [];
  let length = 0;
  // No frame is shorter than its checksum and a varint with up to four bytes.
  while (bytes.length - length >= 5) {
    const size = reader.varint(bytes.length);
    if (size > limits.imports.frameBytesMax) throw new MalformedMessage(`a frame has ${size} bytes`);
    const end = reader.at + 4 + size;
    if (end > bytes.length) break;
    if (reader.view.getUint32(reader.take(4, end)) !== crc32c(bytes.subarray(reader.at, end), 0) >>> 0)
      throw new MalformedMessage('a frame has the wrong checksum');
    while (reader.at < end) {
      const tag = reader.varint(end);
      if (tag === FIELD_1) series.push(readSeries(reader, reader.endOfField(end)));
      else reader.skip(tag, end);
    }
    length = end;
  }
  return { series, length };
}

function readSeries(reader: WireReader, end: number): ChunkedSeries {
  const start = reader.at;
  const chunks: Chunk[] = [];
  let labelsEnd = start;
  while (reader.at < end) {
    const at = reader.at;
    const tag = reader.varint(end);
    if (tag === FIELD_2) chunks.push(readChunk(reader, reader.endOfField(end)));
    else reader.skip(tag, end);
    if (tag !== FIELD_1) continue;
    if (at !== labelsEnd) throw new MalformedMessage('the labels of a series are not at its beginning');
    labelsEnd = reader.at;
  }
  return { labels: reader.bytes.subarray(start, labelsEnd), chunks };
}

function readChunk(reader: WireReader, end: number): Chunk {
  let [type, data] = [0, reader.bytes.subarray(0, 0)];
  while (reader.at < end) {
    const tag = reader.varint(end);
    if (tag === CHUNK_TYPE) type = reader.varint(end);
    else if (tag === FIELD_4) {
      const dataEnd = reader.endOfField(end);
      data = reader.bytes.subarray(reader.at, dataEnd);
      reader.at = dataEnd;
    } else reader.skip(tag, end);
  }
  const encoding = ENCODINGS[type] ?? 'unknown';
  const count = 256 * (data[0] ?? 0) + (data[1] ?? 0);
  // The count of an unknown encoding is a guess. It must not make the chunk seem empty.
  if (encoding === 'unknown') return { encoding, type, samples: Math.max(1, count), data };
  return { encoding, type, samples: hasStartTimes(type) ? count & 0x3fff : count, data };
}
