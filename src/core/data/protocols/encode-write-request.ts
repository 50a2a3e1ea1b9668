// Encodes samples as WriteRequests for Prometheus's remote write.
//
//   series of a host: | labels before `instance` | instance | labels after it | samples |
//
// The labels are encoded once for each definition of a series. Hosts with the same series differ only in `instance`.
//
// Invariants
//   1. Native histograms have requests of their own, so a receiver that refuses them loses no other samples.
//   2. The parts in which a histogram is stored are never sent as series.
import { cached } from '../../base/cached.ts';
import { describeError } from '../../base/errors.ts';
import { writeVarint } from '../../base/varint.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { instanceOf, type PromqlLabels, toPromqlLabels } from '../prometheus/series.ts';
import { prometheus } from '../proto/proto.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { partOf } from '../histograms/parts.ts';
import { isMeasured, STALE } from '../series/sample-record.ts';
import { encodeHistograms, type TimedHistogram, weightOf } from './encode-histograms.ts';
import { asSent, isMarked } from '../prometheus/host-label.ts';
import { NO_HOST } from '../../base/instances.ts';

interface EncodedLabels {
  readonly before: Uint8Array;
  readonly after: Uint8Array;
  readonly isPart: boolean;
  readonly hasInstance: boolean;
}

const { TimeSeries } = prometheus;
const encoded = new WeakMap<SeriesDefinition, EncodedLabels>();

function sentLabels(host: HostId, series: SeriesDefinition): PromqlLabels {
  const labels = { ...toPromqlLabels('', series), ...instanceOf(host) };
  return isMarked(labels) ? asSent(labels) : labels;
}

/** The labels are sorted by name, as Prometheus wants them. */
function encodeLabels(series: SeriesDefinition): EncodedLabels {
  const labels = Object.entries(sentLabels(NO_HOST, series))
    .map(([name, value]) => ({ name, value }))
    .filter(({ name, value }) => name !== 'instance' && value !== '')
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const part = (isWanted: (name: string) => boolean) =>
    TimeSeries.encode({ labels: labels.filter(({ name }) => isWanted(name)) }).finish();
  return {
    before: part((name) => name < 'instance'),
    after: part((name) => name > 'instance'),
    isPart: partOf(series) !== undefined,
    hasInstance: !isMarked(series.labels),
  };
}

const encodeInstance = (host: HostId): Uint8Array =>
  TimeSeries.encode({ labels: Object.entries(instanceOf(host)).map(([name, value]) => ({ name, value })) }).finish();

/** A sample has a tag and a length, a value with its tag, and a timestamp with its tag. */
const SAMPLE_BYTES = 18;
const TIMESTAMP_BYTES = 6;

/** Prometheus tells a stale marker from other NaNs by its bits. */
const STALE_BITS = 0x7ff0000000000002n;
const NAN_BITS = 0x7ff8000000000001n;

/** The same object stands for the same series. */
export interface HostSeries {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
}

/** Changes the labels of a series. Returns false if it must not be sent. */
export type WriteFilter = (labels: Map<string, string>) => boolean;

/** Returns the encoded labels of a series, or null if it is not sent. */
export type FilteredLabels = (series: HostSeries) => Uint8Array | null;

/** Applies the filter once for each series. One for which the filter fails is not sent. @param failed gets the reason. */
export function filteredLabels(filter: WriteFilter, failed: (problem: string) => void): FilteredLabels {
  const known = new WeakMap<HostSeries, { readonly definition: SeriesDefinition; readonly bytes: Uint8Array | null }>();

  function encode({ host, definition }: HostSeries): Uint8Array | null {
    const all = sentLabels(host, definition);
    const labels = new Map(Object.entries(all).filter(([, value]) => value !== ''));
    const name = JSON.stringify(labels.get('__name__'));
    try {
      if (!filter(labels) || labels.size === 0) return null;
      // The receiver would refuse the whole request.
      if (!labels.has('__name__')) throw new Error('the filter has removed its name');
    } catch (error) {
      failed(`a series of ${name} is not sent: ${describeError(error)}`);
      return null;
    }
    const sorted = [...labels].sort(([a], [b]) => (a < b ? -1 : 1));
    return TimeSeries.encode({ labels: sorted.map(([label, value]) => ({ name: label, value })) }).finish();
  }

  return (series) => {
    const before = known.get(series);
    if (before?.definition === series.definition) return before.bytes;
    const bytes = encode(series);
    known.set(series, { definition: series.definition, bytes });
    return bytes;
  };
}

export interface WriteRequest {
  readonly body: Uint8Array;
  /** The rows (hosts and times) that begin in this request. */
  readonly rows: number;
  /** The number of its native histograms, with their stale markers. A request that has some has no other samples. */
  readonly histograms: number;
}

/** For each series, its values by their time. If two have the same time, the later one counts. */
type Samples<Value> = Map<HostSeries, Map<Millis, Value>>;

/** Collects the samples of several log entries, so that the labels of a series are sent once for all its samples. */
export class WriteRequestDraft {
  readonly #numbers: Samples<number> = new Map();
  readonly #histograms: Samples<NativeHistogram | null> = new Map();
  /** A histogram counts as all its parts. */
  samples = 0;

  /** @param value may be NaN or `STALE`. */
  add(series: HostSeries, time: Millis, value: number): void {
    cached(this.#numbers, series, () => new Map()).set(time, value);
    this.samples++;
  }

  /** @param histogram null is a stale marker. */
  addHistogram(series: HostSeries, time: Millis, histogram: NativeHistogram | null): void {
    const histograms = cached(this.#histograms, series, () => new Map());
    histograms.set(time, histogram ?? histograms.get(time) ?? null);
    this.samples += weightOf(histogram);
  }

  /** Encodes each request when it is needed. A series is sent in order: Prometheus refuses a whole request if one goes back in time. */
  *requests(filtered?: FilteredLabels): Generator<WriteRequest, void> {
    const encoder = new RequestEncoder(filtered);
    const later = this.#takeLaterNumbers();
    yield* encoder.requests(this.#numbers, writeNumbers);
    yield* encoder.requests(this.#histograms, writeHistograms);
    yield* encoder.requests(later, writeNumbers);
  }

  /**
   * A series may change between numbers and histograms, or end with the markers of both. Each time keeps one sample, as in PromQL, and the
   * numbers after its first histogram wait for the histograms.
   */
  #takeLaterNumbers(): Samples<number> {
    const later: Samples<number> = new Map();
    for (const [series, histograms] of this.#histograms) {
      const numbers = this.#numbers.get(series);
      if (numbers === undefined) continue;
      const firstMs = [...histograms.keys()].reduce((a, b) => Math.min(a, b));
      for (const [time, value] of numbers) {
        if (time < firstMs) continue;
        numbers.delete(time);
        if (value !== STALE && histograms.get(time) === null) histograms.delete(time);
        if (!histograms.has(time)) cached(later, series, () => new Map()).set(time, value);
      }
    }
    return later;
  }
}

/** Writes a TimeSeries. @returns the number of its native histograms. */
type WriteSeries<Value> = (
  writer: ByteWriter,
  labels: readonly Uint8Array[],
  samples: readonly (readonly [Millis, Value])[],
) => number;

function writeNumbers(
  writer: ByteWriter,
  labels: readonly Uint8Array[],
  samples: readonly (readonly [Millis, number])[],
): number {
  writer.beginSeries(labels, samples.length * SAMPLE_BYTES);
  for (const [time, value] of samples) writer.sample(time, value);
  return 0;
}

function writeHistograms(
  writer: ByteWriter,
  labels: readonly Uint8Array[],
  samples: readonly TimedHistogram[],
): number {
  writer.beginSeries([...labels, encodeHistograms(samples)], 0);
  return samples.length;
}

class RequestEncoder {
  readonly #filtered: FilteredLabels | undefined;
  readonly #hosts = new Map<HostId, { readonly instance: Uint8Array; readonly times: Set<Millis> }>();

  constructor(filtered: FilteredLabels | undefined) {
    this.#filtered = filtered;
  }

  *requests<Value>(all: Samples<Value>, write: WriteSeries<Value>): Generator<WriteRequest, void> {
    if (all.size === 0) return;
    let writer = new ByteWriter();
    let rows = 0;
    let histograms = 0;
    for (const [series, samples] of all) {
      const { host, definition } = series;
      const own = this.#filtered?.(series);
      if (own === null || samples.size === 0) continue;
      const { before, after, isPart, hasInstance } = cached(encoded, definition, encodeLabels);
      if (isPart) continue;
      const { instance, times } = cached(this.#hosts, host, () => ({
        instance: encodeInstance(host),
        times: new Set<Millis>(),
      }));
      const sorted = [...samples].sort(([a], [b]) => a - b);
      const labels = own !== undefined ? [own] : hasInstance ? [before, instance, after] : [before, after];
      histograms += write(writer, labels, sorted);
      rows -= times.size;
      for (const [time, value] of sorted) if (value !== STALE && value !== null) times.add(time);
      rows += times.size;
      if (writer.length < limits.remoteWrite.requestBytes) continue;
      yield { body: writer.finish(), rows, histograms };
      writer = new ByteWriter();
      rows = histograms = 0;
    }
    if (writer.length > 0) yield { body: writer.finish(), rows, histograms };
  }
}

class ByteWriter {
  #buffer = new Uint8Array(1 << 14);
  #view = new DataView(this.#buffer.buffer);
  #at = 0;

  get length(): number {
    return this.#at;
  }

  /** @param sampleBytes the size of the samples that follow these fields. */
  beginSeries(fields: readonly Uint8Array[], sampleBytes: number): void {
    const length = fields.reduce((sum, field) => sum + field.length, sampleBytes);
    this.#reserve(length + 10);
    this.#buffer[this.#at++] = (1 << 3) | 2;
    this.#at = writeVarint(this.#buffer, this.#at, length);
    for (const field of fields) {
      this.#buffer.set(field, this.#at);
      this.#at += field.length;
    }
  }

  sample(time: number, value: number): void {
    this.#buffer[this.#at++] = (2 << 3) | 2;
    this.#buffer[this.#at++] = SAMPLE_BYTES - 2;
    this.#buffer[this.#at++] = (1 << 3) | 1;
    if (isMeasured(value)) this.#view.setFloat64(this.#at, value, true);
    else this.#view.setBigUint64(this.#at, value === STALE ? STALE_BITS : NAN_BITS, true);
    this.#at += 8;
    this.#buffer[this.#at++] = 2 << 3;
    this.#at = writeVarint(this.#buffer, this.#at, time, TIMESTAMP_BYTES);
  }

  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#at);
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes <= this.#buffer.length) return;
    const grown = new Uint8Array(Math.max(this.#buffer.length * 2, this.#at + bytes));
    grown.set(this.#buffer.subarray(0, this.#at));
    this.#buffer = grown;
    this.#view = new DataView(grown.buffer);
  }
}
