// A request of an import to the brokers.
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { writeVarint } from '../../core/base/varint.ts';
import type { Chunk } from '../../core/data/protocols/chunk-bits.ts';
import { encodeHistograms, type TimedHistogram, weightOf } from '../../core/data/protocols/encode-histograms.ts';
import { visitSamples } from '../../core/data/protocols/float-chunks.ts';

/** A sample is | tag | length | tag | value (8) | tag | time (6) |. Six bytes hold any time up to the year 2109. */
const SAMPLE_BYTES = 18;
const LENGTH_BYTES = 4;
const TIME_BYTES = 6;
/** | length (4) | the tag of a long literal | its length - 1 (4) | */
const SNAPPY_BYTES = 9;

/** A WriteRequest in Snappy's format, as one literal. Compressing it would take longer than sending it through a local network. */
export class Body {
  #bytes = Buffer.allocUnsafe(limits.imports.requestBytes + 64 * 1024);
  #at = SNAPPY_BYTES;
  #parts = 0;

  /** Its size, with each part of a histogram as one more sample. A bucket takes a byte or two here, but the brokers store it as a sample. */
  get weight(): number {
    return this.#at - SNAPPY_BYTES + this.#parts * SAMPLE_BYTES;
  }

  /** Each chunk becomes a TimeSeries of its own. @param take returns false for a sample that is left out. */
  add(labels: Uint8Array, chunk: Chunk, take: (time: Millis, value: number) => boolean): void {
    const start = this.#beginSeries(labels, chunk.samples * SAMPLE_BYTES);
    const bytes = this.#bytes;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let at = start;
    visitSamples(chunk, (time, high, low) => {
      bytes[at] = 0x12;
      bytes[at + 1] = SAMPLE_BYTES - 2;
      bytes[at + 2] = 0x09;
      view.setUint32(at + 3, low, true);
      view.setUint32(at + 7, high, true);
      if (!take(time, view.getFloat64(at + 3, true))) return;
      bytes[at + 11] = 0x10;
      writeVarint(bytes, at + 12, time, TIME_BYTES);
      at += SAMPLE_BYTES;
    });
    if (at > start) this.#endSeries(at);
  }

  addHistograms(labels: Uint8Array, all: readonly TimedHistogram[]): void {
    const fields = encodeHistograms(all);
    const start = this.#beginSeries(labels, fields.length);
    this.#bytes.set(fields, start);
    this.#endSeries(start + fields.length);
    for (const [, histogram] of all) this.#parts += weightOf(histogram);
  }

  /** Returns the place for its samples. The series counts only when it is ended. */
  #beginSeries(labels: Uint8Array, sampleBytesMax: number): number {
    const start = this.#at + 1 + LENGTH_BYTES;
    const endMax = start + labels.length + sampleBytesMax;
    if (endMax > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], endMax);
    this.#bytes.set(labels, start);
    return start + labels.length;
  }

  #endSeries(end: number): void {
    this.#bytes[this.#at] = 0x0a;
    writeVarint(this.#bytes, this.#at + 1, end - this.#at - 1 - LENGTH_BYTES, LENGTH_BYTES);
    this.#at = end;
  }

  finish(): Uint8Array {
    const length = this.#at - SNAPPY_BYTES;
    writeVarint(this.#bytes, 0, length, LENGTH_BYTES);
    this.#bytes[LENGTH_BYTES] = 63 << 2;
    this.#bytes.writeUInt32LE(length - 1, LENGTH_BYTES + 1);
    return this.#bytes.subarray(0, this.#at);
  }
}
