// Reads the labels in a request of remote write, and finds their series. The labels of a series are decoded only the first time; after
// that, their bytes find it (series-blocks.ts).
import { checkCount } from '../../base/decoded-size.ts';
import { limits } from '../../base/limits.ts';
import { writeVarint } from '../../base/varint.ts';
import { fromLabelMap, fromPromqlLabels, type PromqlType } from '../prometheus/series.ts';
import { labelsText } from '../promql/samples.ts';
import { sizeText } from '../../base/text/units.ts';
import { SLICE, type Work } from '../../base/work.ts';
import { type SampleBatch, unitsToLearn } from './sample-batch.ts';
import type { KnownSeries } from './series-blocks.ts';
import { DELIMITED, MalformedMessage, tagOf, VARINT, type WireReader } from './wire-reader.ts';

/** A field of a request of version 2.0. */
const SYMBOL = tagOf(4, DELIMITED);
/** Fields of a TimeSeries. `LABELS` holds one Label in version 1.0, and the numbers of symbols in version 2.0. */
const LABELS = tagOf(1, DELIMITED);
const METADATA = tagOf(5, DELIMITED);
/** Fields of a Label. */
const LABEL_NAME = tagOf(1, DELIMITED);
const LABEL_VALUE = tagOf(2, DELIMITED);
/** The types of metrics, by their numbers in version 2.0. */
const TYPES: readonly PromqlType[] = ['unknown', 'counter', 'gauge', 'histogram', 'unknown', 'summary'];

const { definitionBytesMax } = limits.series;
const { symbolsMax } = limits.protocols;
const TOO_LARGE = `the labels of a series are larger than ${sizeText(definitionBytesMax)}, the maximum`;
/** It refuses invalid UTF-8 and keeps a byte order mark, because labels whose bytes differ must not become the same text. */
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Returns where each symbol begins and ends. The symbols are the texts of version 2.0, to which its series refer by number. */
export function* readSymbols(reader: WireReader): Work<number[]> {
  const { length } = reader.bytes;
  const bounds: number[] = [];
  for (let fields = 1; reader.at < length; fields++) {
    const tag = reader.varint(length);
    if (tag === SYMBOL) {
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
  /** The number of the symbol that names the unit, such as `seconds`; 0 if there is none. */
  unit: number;
}

/** Finds the series that a TimeSeries message is about. */
export class SeriesFinder {
  /** The units of work (core/base/work.ts) that the last call of `find` took. */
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
    return this.#batch.learnSent(host, hasUnit ? series : { ...series, unit: unitOf(word) }, key);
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
  while (bytes[labelsEnd] === LABELS) {
    const length = bytes[labelsEnd + 1] ?? 0x80;
    if (length >= 0x80 || labelsEnd + 2 + length > end) break;
    labelsEnd += 2 + length;
  }
  reader.at = labelsEnd;
  while (reader.at < end) {
    const start = reader.at;
    const tag = reader.varint(end);
    reader.skip(tag, end);
    if (tag !== LABELS) continue;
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
    if (tag !== LABELS) {
      reader.skip(tag, end);
      continue;
    }
    const labelEnd = reader.endOfField(end);
    const first = bounds.push(0, 0, 0, 0) - 4;
    if (bounds.length > BOUNDS_MAX) return TOO_MANY_LABELS;
    while (reader.at < labelEnd) {
      const part = reader.varint(labelEnd);
      if (part !== LABEL_NAME && part !== LABEL_VALUE) {
        reader.skip(part, labelEnd);
        continue;
      }
      const at = part === LABEL_NAME ? first : first + 2;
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
    if (tag === LABELS || tag === tagOf(1, VARINT)) {
      // The numbers may be packed into one field, or each have their own.
      const packedEnd = tag === LABELS ? reader.endOfField(end) : reader.at + 1;
      while (reader.at < packedEnd) {
        const symbol = readSymbol(reader, tag === LABELS ? packedEnd : end, symbols);
        if (bounds.push(symbols[2 * symbol] ?? 0, symbols[2 * symbol + 1] ?? 0) > BOUNDS_MAX) return TOO_MANY_LABELS;
      }
    } else if (tag === METADATA) {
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
