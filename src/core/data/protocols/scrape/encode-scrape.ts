// Encodes the samples of a scrape as requests of remote write 2.0 (proto/prometheus/remote-v2.proto), which has the types of the series.
// The generated encoder cannot write a stale marker, because that is a NaN with certain bits.
import { cached } from '../../../base/cached.ts';
import type { Millis } from '../../../base/ids.ts';
import { limits } from '../../../base/limits.ts';
import { varintBytes, writeVarint } from '../../../base/varint.ts';
import type { PromqlType } from '../../prometheus/series.ts';
import { prometheus } from '../../proto/proto.ts';
import { STALE } from '../../series/sample-record.ts';
import { each, type Work } from '../../../base/work.ts';
import type { Series, Word } from './known-series.ts';

const { requestSeries, requestLabelsSize } = limits.scrape;
const { COUNTER, GAUGE, HISTOGRAM, SUMMARY, UNSPECIFIED } = prometheus.v2.MetricType;
const TYPES: Readonly<Record<PromqlType, number>> = {
  counter: COUNTER,
  gauge: GAUGE,
  histogram: HISTOGRAM,
  summary: SUMMARY,
  unknown: UNSPECIFIED,
};

// The first byte of each field: its number × 8 + its wire type.
const [SYMBOL, TIME_SERIES] = [0x22, 0x2a];
const [LABELS, SAMPLE, METADATA] = [0x0a, 0x12, 0x2a];
const [VALUE, TIMESTAMP, METRIC_TYPE] = [0x09, 0x10, 0x08];
const NATIVE_HISTOGRAM = 0x1a;
const HISTOGRAM_SUM = 0x19;
const HISTOGRAM_TIMESTAMP = 0x78;
const STALE_MARKER = 0x7ff0000000000002n;

/** Units of work (core/base/work.ts) to find the place of a sample. */
const ORDER_UNITS = 100;

/** A histogram becomes many samples in a broker, about one for this many bytes of its message. */
const PART_BYTES = 4;
/** The message of a stale marker has only the sum, which is added like the time. */
const NO_HISTOGRAM = new Uint8Array(0);

const utf8 = new TextEncoder();

/**
 * Returns the positions of samples in the order that makes their requests small. A page lists one metric of all containers, and then the next
 * one, so each request would repeat the long labels of all containers. Here, the series that share their rarest word come together.
 */
export function* compactOrder(samples: readonly Series[]): Work<number[]> {
  if (samples.length <= requestSeries) return [...samples.keys()];
  const groups = new Map<Word | undefined, number[]>();
  yield* each(samples.keys(), ORDER_UNITS, (position) => {
    const { words } = samples[position] as Series;
    let rarest: Word | undefined;
    for (let at = 1; at < words.length; at += 2) {
      const word = words[at] as Word;
      if (word.uses > 1 && (rarest === undefined || word.uses < rarest.uses)) rarest = word;
    }
    cached(groups, rarest, () => []).push(position);
  });
  return [...groups.values()].flat();
}

/** Collects samples. A full request is encoded, and given to `send`. */
export class ScrapeEncoder {
  readonly #send: (request: Uint8Array) => void;
  readonly #histograms: readonly Uint8Array[] | undefined;
  #draft: Draft | null = null;

  /**
   * @param send must copy the bytes that it keeps.
   * @param histograms messages without a time. With them, all samples are native histograms, and a value is a position in this list.
   */
  constructor(send: (request: Uint8Array) => void, histograms?: readonly Uint8Array[]) {
    this.#send = send;
    this.#histograms = histograms;
  }

  /** @param value `STALE` for a stale marker. */
  add(series: Series, time: Millis, value: number): void {
    const draft = this.#draft;
    if (draft !== null && (draft.samples >= requestSeries || draft.size + series.size > requestLabelsSize))
      this.flush();
    const histogram = this.#histograms && (this.#histograms[value] ?? NO_HISTOGRAM);
    (this.#draft ??= new Draft()).add(series, time, value, histogram);
  }

  flush(): void {
    this.#draft?.finish(this.#send);
    this.#draft = null;
  }
}

/** The writers of the last request. New buffers for each request would make V8 collect the whole heap more often. */
let spare: Writer[] = [];
let drafts = 0;

class Draft {
  samples = 0;
  size = 0;
  /** Words refer to this number. With an object, each minor collection would have to visit them. */
  readonly #id = (drafts = (drafts % 2 ** 30) + 1);
  readonly #symbols = spare.pop()?.emptied() ?? new Writer();
  readonly #series = spare.pop()?.emptied() ?? new Writer();
  #symbolCount = 1;

  constructor() {
    this.#symbols.text(SYMBOL, '');
  }

  add({ words, type, size }: Series, time: Millis, value: number, histogram: Uint8Array | undefined): void {
    this.samples++;
    this.size += size;
    const out = this.#series;
    out.reserve(64 + 5 * words.length + (histogram?.length ?? 0));
    const series = out.begin(TIME_SERIES);
    const labels = out.begin(LABELS);
    for (let at = 0; at < words.length; at++) {
      const word = words[at] as Word;
      if (word.request !== this.#id) this.#addSymbol(word);
      out.varint(word.position);
    }
    out.end(labels);
    if (histogram === undefined) {
      const sample = out.begin(SAMPLE);
      out.varint(VALUE);
      out.double(value);
      out.varint(TIMESTAMP);
      out.varint(time);
      out.end(sample);
    } else this.#addHistogram(histogram, time);
    const metadata = out.begin(METADATA);
    out.varint(METRIC_TYPE);
    out.varint(TYPES[type]);
    out.end(metadata);
    out.end(series);
  }

  #addHistogram(histogram: Uint8Array, time: Millis): void {
    this.samples += Math.ceil(histogram.length / PART_BYTES);
    const out = this.#series;
    const start = out.begin(NATIVE_HISTOGRAM);
    out.append(histogram);
    if (histogram === NO_HISTOGRAM) {
      out.varint(HISTOGRAM_SUM);
      out.double(STALE);
    }
    out.varint(HISTOGRAM_TIMESTAMP);
    out.varint(time);
    out.end(start);
  }

  #addSymbol(word: Word): void {
    word.request = this.#id;
    word.position = this.#symbolCount++;
    this.#symbols.text(SYMBOL, word.text);
  }

  finish(send: (request: Uint8Array) => void): void {
    this.#symbols.append(this.#series.bytes);
    send(this.#symbols.bytes);
    spare = [this.#series, this.#symbols];
  }
}

/** Writes protobuf. Call `reserve` before `begin`, `varint` and `double`. */
class Writer {
  #buffer = new Uint8Array(32 * 1024);
  #view = new DataView(this.#buffer.buffer);
  #at = 0;

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#at);
  }

  emptied(): this {
    this.#at = 0;
    return this;
  }

  reserve(bytes: number): void {
    if (this.#at + bytes <= this.#buffer.length) return;
    const grown = new Uint8Array(2 * (this.#at + bytes));
    grown.set(this.bytes);
    this.#buffer = grown;
    this.#view = new DataView(grown.buffer);
  }

  /** Begins a field with a length, and leaves one byte for that. Pass the result to `end`. */
  begin(field: number): number {
    this.#buffer[this.#at] = field;
    this.#at += 2;
    return this.#at;
  }

  end(start: number): void {
    const length = this.#at - start;
    if (length < 0x80) {
      this.#buffer[start - 1] = length;
      return;
    }
    const more = varintBytes(length) - 1;
    this.#buffer.copyWithin(start + more, start, this.#at);
    this.#at = start - 1;
    this.varint(length);
    this.#at += length;
  }

  varint(number: number): void {
    this.#at = writeVarint(this.#buffer, this.#at, number);
  }

  double(value: number): void {
    if (value === STALE) this.#view.setBigUint64(this.#at, STALE_MARKER, true);
    else this.#view.setFloat64(this.#at, value, true);
    this.#at += 8;
  }

  text(field: number, text: string): void {
    this.reserve(8 + 3 * text.length);
    const start = this.begin(field);
    this.#at += utf8.encodeInto(text, this.#buffer.subarray(start)).written;
    this.end(start);
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }
}
