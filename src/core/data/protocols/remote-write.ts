// Reads Prometheus's remote write, versions 1.0 and 2.0 (proto/prometheus). The labels of a series are decoded only the first time; after
// that, their bytes find it (series-blocks.ts). Fields may come in any order.
import { checkCount } from '../../base/decoded-size.ts';
import { limits } from '../../base/limits.ts';
import { writeVarint } from '../../base/varint.ts';
import { fromLabelMap, fromPromqlLabels, type PromqlType } from '../prometheus/series.ts';
import { labelsText } from '../promql/samples.ts';
import { STALE } from '../series/sample-record.ts';
import { sizeText } from '../../base/text/units.ts';
import { SLICE, type Work } from '../../base/work.ts';
import { readHistogram } from './native-histogram.ts';
import { hostIdFrom } from './reported-series.ts';
import { TIME_AT, TIME_END, valuePlaces } from './request-shape.ts';
import { type SampleBatch, unitsToLearn } from './sample-batch.ts';
import type { KnownSeries } from './series-blocks.ts';
import { DELIMITED, FIXED64, MalformedMessage, tagOf, VARINT, WireReader } from './wire-reader.ts';

const [FIELD_1, FIELD_2, FIELD_3, FIELD_4, FIELD_5] = [1, 2, 3, 4, 5].map((field) => tagOf(field, DELIMITED));
const SAMPLE = FIELD_2;
const SAMPLE_VALUE = tagOf(1, FIXED64);
const SAMPLE_TIME = tagOf(2, VARINT);
/** The two halves of the NaN with which Prometheus ends a series. */
const [STALE_LOW, STALE_HIGH] = [2, 0x7ff00000];
const ENDED = { count: 0, sum: null, buckets: [], isStale: true, isGauge: false };
/** By their numbers in version 2.0. */
const TYPES: readonly PromqlType[] = ['unknown', 'counter', 'gauge', 'histogram', 'unknown', 'summary'];

const { definitionBytesMax } = limits.series;
const { seriesMax, histogramsMax, symbolsMax } = limits.protocols;
/** A shape is read without a pause. */
const SHAPE_BYTES_MAX = 256 * 1024;
const TOO_LARGE = `the labels of a series are larger than ${sizeText(definitionBytesMax)}, the maximum`;
/** Bytes that differ must not become the same text. */
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @param message the decompressed body. @throws MalformedMessage, and the errors of `batch`. */
export function* readRemoteWrite(message: Uint8Array, version: 1 | 2, batch: SampleBatch): Work<void> {
  const scrape = version === 2 && message.length <= SHAPE_BYTES_MAX ? readScrape(message) : null;
  const known = scrape && batch.findByShape(shapeOf(scrape));
  if (scrape && known) {
    addScrape(scrape, known, batch);
    yield 10 * known.length;
    return;
  }
  const found: KnownSeries[] = [];
  const reader = new WireReader(message);
  const symbols = version === 1 ? null : yield* readSymbols(new WireReader(message));
  const labels = new SeriesFinder(message, symbols, batch);
  const [seriesTag, histogramTag] = version === 1 ? [FIELD_1, FIELD_4] : [FIELD_5, FIELD_3];
  let units = 0;
  while (reader.at < message.length) {
    const tag = reader.varint(message.length);
    if (tag === seriesTag) {
      const end = reader.endOfField(message.length);
      checkCount(++batch.seen.series, seriesMax, 'series');
      const series = labels.find(reader, end);
      if (scrape !== null && typeof series !== 'string') found.push(series);
      units += labels.units;
      while (reader.at < end) {
        units += readSamples(reader, end, histogramTag, series, batch);
        if (reader.at < end) yield SLICE;
      }
    } else reader.skip(tag, message.length);
    if (++units < SLICE) continue;
    yield units;
    units = 0;
  }
  // Another request may have overwritten the shape during a pause.
  if (scrape?.places.length === found.length) batch.noteShape(shapeOf(scrape), found);
}

/** A request with one sample for each series. */
interface ScrapeRequest {
  readonly message: Uint8Array;
  readonly view: DataView;
  /** Where its values begin. */
  readonly places: readonly number[];
  readonly time: number;
}

/** Returns null unless all samples have the same time, and none is a stale marker. */
function readScrape(message: Uint8Array): ScrapeRequest | null {
  const places = valuePlaces(message);
  if (places?.[0] === undefined) return null;
  const reader = new WireReader(message);
  const { view } = reader;
  const first = (reader.at = places[0] + TIME_AT);
  const time = reader.varint(message.length);
  const isUsual = (place: number): boolean =>
    view.getInt32(place + TIME_AT) === view.getInt32(first) &&
    view.getInt16(place + TIME_AT + 4) === view.getInt16(first + 4) &&
    !isStale(view, place);
  if (reader.at !== places[0] + TIME_END || !places.every(isUsual)) return null;
  return { message, view, places, time };
}

/** All requests share it, because an allocation costs more than the look-up. */
const shapeBytes = new Uint8Array(SHAPE_BYTES_MAX);

/** The request without its values and times. The next call overwrites it. */
function shapeOf({ message, places }: ScrapeRequest): DataView {
  const shape = new DataView(shapeBytes.buffer, 0, message.length);
  shapeBytes.set(message);
  for (const place of places) {
    shape.setFloat64(place, 0);
    shape.setFloat64(place + TIME_END - 8, 0);
  }
  return shape;
}

function addScrape({ view, places, time }: ScrapeRequest, known: readonly KnownSeries[], batch: SampleBatch): void {
  for (let at = 0; at < known.length; at++) {
    const value = view.getFloat64(places[at] ?? 0, true);
    batch.add(known[at] as KnownSeries, time, Number.isNaN(value) ? Number.NaN : value);
  }
}

/**
 * Reads one slice, because one series may fill a request.
 * @param series a text is the reason why it cannot be stored. @returns the units of work.
 */
function readSamples(
  reader: WireReader,
  end: number,
  histogramTag: number | undefined,
  series: KnownSeries | string,
  batch: SampleBatch,
): number {
  let units = 0;
  for (; reader.at < end && units < SLICE; units += 10) {
    const tag = reader.varint(end);
    if (typeof series === 'string' || (tag !== SAMPLE && tag !== histogramTag)) {
      reader.skip(tag, end);
      if (typeof series === 'string' && (tag === SAMPLE || tag === histogramTag)) batch.reject(1, series);
    } else if (tag === SAMPLE) readSample(reader, reader.endOfField(end), series, batch);
    else {
      const histogramEnd = reader.endOfField(end);
      checkCount(++batch.seen.histograms, histogramsMax, 'native histograms');
      units += readHistogram(reader.bytes.subarray(reader.at, histogramEnd), series, batch);
      reader.at = histogramEnd;
    }
  }
  return units;
}

const isStale = (view: DataView, at: number): boolean =>
  view.getUint32(at, true) === STALE_LOW && view.getUint32(at + 4, true) === STALE_HIGH;

function readSample(reader: WireReader, end: number, series: KnownSeries, batch: SampleBatch): void {
  const { view } = reader;
  let [time, value] = [0, 0];
  while (reader.at < end) {
    const tag = reader.varint(end);
    if (tag === SAMPLE_VALUE) {
      const at = reader.take(8, end);
      value = view.getFloat64(at, true);
      if (Number.isNaN(value)) value = isStale(view, at) ? STALE : Number.NaN;
    } else if (tag === SAMPLE_TIME) time = reader.varint(end);
    else reader.skip(tag, end);
  }
  if (time >= 2 ** 63) time -= 2 ** 64;
  // Some senders end a native histogram with the marker of a float.
  if (value === STALE && series.parts !== undefined) batch.addHistogram(series, time, ENDED);
  batch.add(series, time, value);
}

/** Returns where each symbol begins and ends. */
function* readSymbols(reader: WireReader): Work<number[]> {
  const { length } = reader.bytes;
  const bounds: number[] = [];
  for (let fields = 1; reader.at < length; fields++) {
    const tag = reader.varint(length);
    if (tag === FIELD_4) {
      const end = reader.endOfField(length);
      checkCount(bounds.push(reader.at, end) / 2, symbolsMax, 'symbols');
      reader.at = end;
    } else reader.skip(tag, length);
    if (fields % SLICE === 0) yield 2 * SLICE;
  }
  return bounds;
}

/** The labels of a series, and its metadata in version 2.0. */
interface Described {
  /** Where each text begins and ends in the message: a name, its value, the next name, and so on. */
  readonly bounds: number[];
  type: number;
  /** The number of a symbol. */
  unit: number;
}

/** Finds the series that a TimeSeries message is about. */
class SeriesFinder {
  /** The work of the last call. */
  units = 0;
  readonly #message: Uint8Array;
  readonly #symbols: readonly number[] | null;
  readonly #batch: SampleBatch;
  /** Holds a key that is not in the message in one piece. */
  #key = new Uint8Array(0);
  #keyView = new DataView(this.#key.buffer);

  constructor(message: Uint8Array, symbols: readonly number[] | null, batch: SampleBatch) {
    this.#message = message;
    this.#symbols = symbols;
    this.#batch = batch;
  }

  /** Returns the series, or the reason why it cannot be stored. It leaves the reader before the first sample. */
  find(reader: WireReader, end: number): KnownSeries | string {
    const start = reader.at;
    const labelsEnd = this.#symbols === null ? endOfLeadingLabels(reader, end) : -1;
    this.units = 10 + (end - start) / 8;
    const known = labelsEnd < 0 ? undefined : this.#batch.findByLabels(reader.view, start, labelsEnd);
    reader.at = known === undefined ? start : labelsEnd;
    if (known !== undefined) return known;
    const described = this.#symbols === null ? readLabels(reader, end) : readReferences(reader, end, this.#symbols);
    reader.at = start;
    if (typeof described === 'string') return described;
    const length = labelsEnd < 0 ? this.#writeKey(described) : labelsEnd - start;
    if (length > definitionBytesMax) return TOO_LARGE;
    if (labelsEnd >= 0) return this.#learn(described, [reader.view, start, labelsEnd]);
    return this.#batch.findByLabels(this.#keyView, 0, length) ?? this.#learn(described, [this.#keyView, 0, length]);
  }

  /**
   * | 0 | 0 | unit | name | value | …   Each text is a field of protobuf, so that keys can share it. The tag of the unit is the type. No
   * message begins with 0, so this is never the key of other labels.
   */
  #writeKey({ bounds, type, unit }: Described): number {
    const [unitFrom, unitTo] = this.#boundsOfUnit(unit);
    let length = 6 + unitTo - unitFrom;
    for (let at = 0; at < bounds.length; at += 2) length += 4 + (bounds[at + 1] ?? 0) - (bounds[at] ?? 0);
    if (length > definitionBytesMax) return length;
    this.#batch.countLabels(length);
    this.units += length / 4;
    if (length > this.#key.length) {
      this.#key = new Uint8Array(2 * length);
      this.#keyView = new DataView(this.#key.buffer);
    }
    let end = this.#writeText(2, unitFrom, unitTo);
    this.#key[2] = type < TYPES.length ? type : 0;
    for (let at = 0; at < bounds.length; at += 2) end = this.#writeText(end, bounds[at] ?? 0, bounds[at + 1] ?? 0);
    return length;
  }

  #writeText(start: number, from: number, to: number): number {
    const key = this.#key;
    const message = this.#message;
    key[start] = 0;
    // A varint of three bytes holds `definitionBytesMax`.
    let end = writeVarint(key, start + 1, to - from, 3);
    for (let at = from; at < to; at++) key[end++] = message[at] ?? 0;
    return end;
  }

  #boundsOfUnit(unit: number): [from: number, to: number] {
    return unit === 0 ? [0, 0] : [this.#symbols?.[2 * unit] ?? 0, this.#symbols?.[2 * unit + 1] ?? 0];
  }

  #learn({ bounds, type, unit }: Described, key: readonly [DataView, number, number]): KnownSeries | string {
    this.units += unitsToLearn(key[2] - key[1]);
    const labels = new Map<string, string>();
    for (let at = 0; at < bounds.length; at += 4) {
      const name = this.#text(bounds[at], bounds[at + 1]);
      const value = this.#text(bounds[at + 2], bounds[at + 3]);
      const metric = labels.get('__name__') ?? 'a series';
      if (name === null) return `the name of a label of ${metric} is not valid UTF-8`;
      if (value === null) return `label ${name} of ${metric} is not valid UTF-8`;
      if ((labels.get(name) ?? value) !== value) return `${metric} has the label ${name} twice`;
      labels.set(name, value);
    }
    if (!labels.get('__name__'))
      return `the series ${labelsText(Object.fromEntries(labels)).slice(0, 200)} has no label __name__, which names its metric`;
    const word = this.#text(...this.#boundsOfUnit(unit));
    if (word === null) return `the unit of ${labels.get('__name__') ?? 'a series'} is not valid UTF-8`;
    const { host, series } = fromLabelMap(labels, TYPES[type]);
    const hasUnit = word === '' || series.unit !== '' || /_(?:bucket|count)$/.test(series.metric);
    return this.#batch.learn(hostIdFrom(host), hasUnit ? series : { ...series, unit: unitOf(word) }, key);
  }

  #text(from = 0, to = 0): string | null {
    try {
      return utf8.decode(this.#message.subarray(from, to));
    } catch {
      return null;
    }
  }
}

/** Metadata has the word that a name would end with, such as `seconds`. */
const unitOf = (word: string): string => fromPromqlLabels({ __name__: `any_${word}` }).series.unit || word;

/** Returns the end of the labels if they come before all other fields, as they do from every known sender; otherwise -1. */
function endOfLeadingLabels(reader: WireReader, end: number): number {
  const { bytes } = reader;
  let labelsEnd = reader.at;
  // Most labels have a length of one byte.
  while (bytes[labelsEnd] === FIELD_1) {
    const length = bytes[labelsEnd + 1] ?? 0x80;
    if (length >= 0x80 || labelsEnd + 2 + length > end) break;
    labelsEnd += 2 + length;
  }
  reader.at = labelsEnd;
  while (reader.at < end) {
    const start = reader.at;
    const tag = reader.varint(end);
    reader.skip(tag, end);
    if (tag !== FIELD_1) continue;
    if (start !== labelsEnd) return -1;
    labelsEnd = reader.at;
  }
  return labelsEnd;
}

/** A series with more is refused before its labels are decoded. It is far above the limit on labels. */
const BOUNDS_MAX = 4 * 1_000;
const TOO_MANY_LABELS = `a series has more than ${BOUNDS_MAX / 4} labels`;

/** Reads the labels of version 1.0. */
function readLabels(reader: WireReader, end: number): Described | string {
  const bounds: number[] = [];
  while (reader.at < end) {
    const tag = reader.varint(end);
    if (tag !== FIELD_1) {
      reader.skip(tag, end);
      continue;
    }
    const labelEnd = reader.endOfField(end);
    const first = bounds.push(0, 0, 0, 0) - 4;
    if (bounds.length > BOUNDS_MAX) return TOO_MANY_LABELS;
    while (reader.at < labelEnd) {
      const part = reader.varint(labelEnd);
      if (part !== FIELD_1 && part !== FIELD_2) {
        reader.skip(part, labelEnd);
        continue;
      }
      const at = part === FIELD_1 ? first : first + 2;
      const textEnd = reader.endOfField(labelEnd);
      bounds[at] = reader.at;
      bounds[at + 1] = textEnd;
      reader.at = textEnd;
    }
  }
  return { bounds, type: 0, unit: 0 };
}

/** Reads the labels and the metadata of version 2.0. */
function readReferences(reader: WireReader, end: number, symbols: readonly number[]): Described | string {
  const described: Described = { bounds: [], type: 0, unit: 0 };
  const { bounds } = described;
  while (reader.at < end) {
    const tag = reader.varint(end);
    if (tag === FIELD_1 || tag === tagOf(1, VARINT)) {
      // The numbers may be packed into one field, or each have their own.
      const packedEnd = tag === FIELD_1 ? reader.endOfField(end) : reader.at + 1;
      while (reader.at < packedEnd) {
        const symbol = readSymbol(reader, tag === FIELD_1 ? packedEnd : end, symbols);
        if (bounds.push(symbols[2 * symbol] ?? 0, symbols[2 * symbol + 1] ?? 0) > BOUNDS_MAX) return TOO_MANY_LABELS;
      }
    } else if (tag === FIELD_5) {
      for (const metadataEnd = reader.endOfField(end); reader.at < metadataEnd; ) {
        const part = reader.varint(metadataEnd);
        if (part === tagOf(1, VARINT)) described.type = reader.varint(metadataEnd);
        else if (part === tagOf(4, VARINT)) described.unit = readSymbol(reader, metadataEnd, symbols);
        else reader.skip(part, metadataEnd);
      }
    } else reader.skip(tag, end);
  }
  return bounds.length % 4 === 0 ? described : 'a series has an odd number of labels_refs; each label needs a value';
}

function readSymbol(reader: WireReader, end: number, symbols: readonly number[]): number {
  const symbol = reader.varint(end);
  if (2 * symbol < symbols.length) return symbol;
  throw new MalformedMessage(`a series refers to symbol ${symbol}, but there are only ${symbols.length / 2}`);
}
