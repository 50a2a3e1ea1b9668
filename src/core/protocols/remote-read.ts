// The client's side of Prometheus's remote read, with streamed chunks (https://prometheus.io/docs/prometheus/latest/querying/remote_read_api/).
//
//   answer   | length, varint | CRC-32C (4, big-endian) | ChunkedReadResponse | …
//   message  series { labels, chunks { first time, last time, type, data } }
//
// The other kind of answer holds a whole range in Prometheus's memory, and version 2.42 leaves native histograms out of it without a word.
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import type { Crc32c } from '../log/log-format.ts';
import { prometheus } from '../proto.ts';
import { DELIMITED, MalformedMessage, tagOf, VARINT, WireReader } from './wire-reader.ts';

export interface Chunk {
  /** False for native histograms, and for encodings that are newer than this program. */
  readonly isXor: boolean;
  readonly isHistogram: boolean;
  readonly samples: number;
  readonly data: Uint8Array;
}

/** A series with many chunks comes in several messages. */
export interface ChunkedSeries {
  /** The fields `labels` as they came. A TimeSeries of remote write has the same ones. */
  readonly labels: Uint8Array;
  readonly chunks: readonly Chunk[];
}

const [FIELD_1, FIELD_2, FIELD_4] = [1, 2, 4].map((field) => tagOf(field, DELIMITED));
const CHUNK_TYPE = tagOf(3, VARINT);
const [XOR, HISTOGRAM, FLOAT_HISTOGRAM] = [1, 2, 3];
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
  const samples = 256 * (data[0] ?? 0) + (data[1] ?? 0);
  return { isXor: type === XOR, isHistogram: type === HISTOGRAM || type === FLOAT_HISTOGRAM, samples, data };
}

/** The most significant bit comes first. */
class BitReader {
  readonly #bytes: Uint8Array;
  #at: number;

  constructor(bytes: Uint8Array, fromByte: number) {
    this.#bytes = bytes;
    this.#at = 8 * fromByte;
  }

  /** @param count at most 32. */
  read(count: number): number {
    if (this.#at + count > 8 * this.#bytes.length) throw new MalformedMessage('a chunk ends before its last sample');
    let value = 0;
    for (let left = count; left > 0; ) {
      const unread = 8 - (this.#at & 7);
      const taken = Math.min(left, unread);
      value = (value << taken) | (((this.#bytes[this.#at >> 3] ?? 0) >> (unread - taken)) & ((1 << taken) - 1));
      this.#at += taken;
      left -= taken;
    }
    return value >>> 0;
  }

  varint(): number {
    let value = 0;
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 128) value += ((byte = this.read(8)) & 0x7f) * factor;
    return value;
  }

  /** By how much the time between two samples has changed. Up to four leading ones give its width. */
  timeChange(): number {
    let ones = 0;
    while (ones < 4 && this.read(1) === 1) ones++;
    if (ones === 0) return 0;
    if (ones === 4) return (this.read(32) | 0) * 2 ** 32 + this.read(32);
    const width = 11 + 3 * ones;
    const change = this.read(width);
    return change > 1 << (width - 1) ? change - (1 << width) : change;
  }
}

/**
 * Decodes a chunk of floats. A value is given as the two halves of its bits, because only these tell a stale marker from another NaN.
 * @throws MalformedMessage
 */
export function visitSamples({ data, samples }: Chunk, visit: (time: Millis, high: number, low: number) => void): void {
  const bits = new BitReader(data, 2);
  let [time, step, high, low] = [0, 0, 0, 0];
  /** A value differs from the one before only in some bits of each half. `shift` is the number of equal bits after them. */
  let [highBits, highShift, lowBits, lowShift] = [0, 0, 0, 0];
  for (let at = 0; at < samples; at++) {
    if (at === 0) {
      const zigzag = bits.varint();
      time = zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
      [high, low] = [bits.read(32), bits.read(32)];
    } else {
      time += step = at === 1 ? bits.varint() : step + bits.timeChange();
      if (bits.read(1) === 1) {
        if (bits.read(1) === 1) {
          const leading = bits.read(5);
          const end = leading + (bits.read(6) || 64);
          if (end > 64) throw new MalformedMessage('a value of a chunk has more than 64 bits');
          highBits = Math.min(end, 32) - leading;
          highShift = Math.max(0, 32 - end);
          lowBits = Math.max(0, end - 32);
          lowShift = 32 - lowBits;
        }
        high ^= bits.read(highBits) << highShift;
        low ^= bits.read(lowBits) << lowShift;
      }
    }
    visit(time, high >>> 0, low >>> 0);
  }
}
