// The samples of one request, on their way from a parser to records (`SampleRecord` in frame.ts). It counts those that cannot be stored.
import { cached } from '../../base/cached.ts';
import { tooLargeBody } from '../../base/decoded-size.ts';
import type { SampleRecord, Schema, SeriesDefinition } from '../model/frame.ts';
import { type AcceptedTimes, type InternSchema, problemWithTime } from '../model/frame-check.ts';
import { problemWithSeries } from '../model/series-check.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { instanceName, NO_HOST } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { definitionHash } from '../series/definition-map.ts';
import { isMeasured, STALE } from '../series/sample-record.ts';
import { sizeText } from '../../base/text/units.ts';
import { each, mapped, SLICE, sorted, type Work } from '../../base/work.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { COUNT_PART, PART_LABEL, partOf, splitHistogram } from '../histograms/parts.ts';
import type { Report } from './reported-series.ts';
import { type Block, type KnownSeries, sealBlock, SeriesBlocks } from './series-blocks.ts';

export interface SampleBatchPorts {
  readonly blocks: SeriesBlocks;
  readonly times: AcceptedTimes;
  /** @throws VedetteError PERMISSION_DENIED if the sender may not report for this host. That ends the request. */
  readonly checkHost: (host: HostId) => void;
  /** The memory for its hosts, and for the series that are not known yet. */
  readonly newBytesMax?: number;
  /** Set while the cluster cannot store what an older broker would misread. It returns the reason, with `what` as its subject. */
  readonly heldFormat?: ((what: string) => string) | undefined;
}

/** The samples of one block, in the order of their arrival. */
interface Draft {
  readonly block: Block;
  readonly times: number[];
  readonly columns: number[];
  readonly values: number[];
  /** True if they ascend by time, and then by column. So no series has a time twice. */
  isOrdered: boolean;
  hasMeasured: boolean;
}

const { recordSamples, labelBytesPerRequestMax, histogramSamplesPerRequestMax, histogramPartsMax } = limits.protocols;

/** The label of a part takes at most this much of its definition. */
const PART_BYTES = 48;

/** The memory of a host in its shard, with its statechart. */
const HOST_BYTES = 10_000;

/** The units of work for a series that is not found by the bytes of its labels. */
export const unitsToLearn = (labelBytes: number): number => 1_000 + 5 * labelBytes;

/** @param bytes the labels of all series of a request, so far. @throws VedetteError RESOURCE_EXHAUSTED */
export function checkLabelBytes(bytes: number): void {
  if (bytes <= labelBytesPerRequestMax) return;
  const message = `the labels of all series are larger than ${sizeText(labelBytesPerRequestMax)}; send fewer series in a request`;
  throw tooLargeBody(message);
}

export class SampleBatch {
  /** The accepted samples that are numbers, and those that are native histograms. */
  accepted = 0;
  histograms = 0;
  /** The samples that these histograms became. */
  parts = 0;
  rejected = 0;
  /** The reason why the first rejected sample cannot be stored. */
  reason = '';
  /** Something that the sender should change, although its samples are stored. */
  warning = '';
  /** The series and native histograms that a remote write has, including those that are empty or rejected. */
  readonly seen = { series: 0, histograms: 0 };
  /** The last current value of each series called `up`. */
  readonly ups = new Map<KnownSeries, number>();
  readonly #ports: SampleBatchPorts;
  readonly #earliest: Millis;
  readonly #latest: Millis;
  /** Older samples do not show that their host is alive. */
  readonly #currentFrom: Millis;
  readonly #drafts = new Map<Block, Draft>();
  readonly #histogramTimes = new Map<KnownSeries, Set<Millis>>();
  readonly #allowed = new Set<HostId>();
  #draft: Draft | null = null;
  /** Holds the new series of this request while the cache is full. */
  #overflow: SeriesBlocks | null = null;
  #labelBytes = 0;
  #newBytes = 0;
  /** True while a request with a shape has only new series. Its shape will find them, so their labels need no memory. */
  #isFirstScrape = false;

  constructor(ports: SampleBatchPorts) {
    const { now, earliestMs = now, pastMaxMs, futureMaxMs } = ports.times;
    this.#ports = ports;
    this.#earliest = now - pastMaxMs;
    this.#latest = now + futureMaxMs;
    this.#currentFrom = earliestMs - limits.protocols.blockIdleMs;
  }

  /** The hosts of which it has current measurements. */
  get hosts(): HostId[] {
    return [...this.#drafts.values()].filter(({ hasMeasured }) => hasMeasured).map(({ block }) => block.host);
  }

  findByLabels(view: DataView, from: number, to: number): KnownSeries | undefined {
    const series = this.#ports.blocks.findByLabels(view, from, to);
    if (series !== undefined) this.#isFirstScrape = false;
    return series;
  }

  findByShape(shape: DataView): readonly KnownSeries[] | undefined {
    this.#isFirstScrape = true;
    return this.#ports.blocks.findByShape(shape);
  }

  noteShape(shape: DataView, all: readonly KnownSeries[]): void {
    if (this.#overflow === null) this.#ports.blocks.noteShape(shape, all, this.#isFirstScrape);
  }

  /**
   * Returns the series, or the reason why it cannot be stored.
   * @param labels the bytes by which `findByLabels` finds it from now on.
   */
  learn(
    host: HostId,
    definition: SeriesDefinition,
    labels?: readonly [view: DataView, from: number, to: number],
  ): KnownSeries | string {
    const { blocks } = this.#ports;
    this.#checkHost(host);
    const problem = problemWithSeries(definition);
    if (problem !== '') return problem;
    if (partOf(definition) !== undefined)
      return `${definition.metric} has the label ${PART_LABEL}, which vedette keeps for native histograms; rename it`;
    const hash = definitionHash(definition);
    const known = blocks.find(host, definition, hash);
    if (known !== undefined) this.#isFirstScrape = false;
    const series = known ?? (blocks.isFull ? undefined : this.#addTo(blocks, host, definition, hash));
    if (series === undefined) {
      this.#overflow ??= new SeriesBlocks(0);
      return this.#overflow.find(host, definition, hash) ?? this.#addTo(this.#overflow, host, definition, hash);
    }
    if (labels !== undefined && !this.#isFirstScrape) blocks.noteLabels(...labels, series);
    return series;
  }

  #addTo(blocks: SeriesBlocks, host: HostId, definition: SeriesDefinition, hash: number): KnownSeries {
    const before = blocks.bytes;
    const series = blocks.add(host, definition, hash);
    this.#countMemory(blocks.bytes - before);
    return series;
  }

  #countMemory(bytes: number): void {
    const { newBytesMax = Number.POSITIVE_INFINITY } = this.#ports;
    this.#newBytes += bytes;
    if (this.#newBytes <= newBytesMax) return;
    const what = 'the hosts and the new series of the request';
    throw tooLargeBody(`${what} take more than ${sizeText(newBytesMax)} of memory; send fewer in a request`);
  }

  /**
   * In remote write 2.0 and OTLP, many series can refer to one long text. So a small request can stand for gigabytes of labels.
   * @throws VedetteError RESOURCE_EXHAUSTED if the request has too many.
   */
  countLabels(bytes: number): void {
    checkLabelBytes((this.#labelBytes += bytes));
  }

  add(series: KnownSeries, time: Millis, value: number): void {
    if (!(time >= this.#earliest && time <= this.#latest))
      return this.reject(1, this.reason || this.#problemWithTime(series, time));
    this.#put(series, time, value);
    this.accepted++;
    // Some senders end a native histogram with the marker of a number.
    if (value === STALE) this.#endParts(series, time);
  }

  #put(series: KnownSeries, time: Millis, value: number): void {
    const { block, column } = series;
    const draft = this.#draft?.block === block ? this.#draft : this.#draftOf(block);
    const { times, columns } = draft;
    if (times.length > 0) {
      const before = times[times.length - 1] ?? 0;
      if (time < before || (time === before && column <= (columns[columns.length - 1] ?? 0))) draft.isOrdered = false;
    }
    times.push(time);
    columns.push(column);
    draft.values.push(value);
    if (time < this.#currentFrom || !isMeasured(value)) return;
    draft.hasMeasured = true;
    if (series.upOfJob !== null) this.ups.set(series, value);
  }

  /**
   * Adds all parts of a native histogram, or rejects it as one sample.
   * @param series gets no sample itself. @param histogram null is a stale marker. @returns the units of work.
   * @throws VedetteError RESOURCE_EXHAUSTED if the request has too many histograms.
   */
  addHistogram(series: KnownSeries, time: Millis, histogram: NativeHistogram | null): number {
    const { blocks, heldFormat } = this.#ports;
    const { names, values } = histogram === null ? { names: [COUNT_PART], values: [STALE] } : splitHistogram(histogram);
    const problem =
      heldFormat?.(`the native histogram ${series.shared.definition.metric}`) ??
      (this.#problemWithTime(series, time) || problemWithSize(series, names.length));
    if (problem !== '') {
      this.reject(1, problem);
      return 10 * names.length;
    }
    this.#countHistogram(names.length);
    // A second histogram for a time would mix its parts with those of the first. The leader of the shard keeps the first, too.
    const times = cached(this.#histogramTimes, series, () => new Set<Millis>());
    if (times.size === times.add(time).size) return 10 * names.length;
    const known = blocks.isFull ? blocks.knownParts(series) : undefined;
    const fits = !blocks.isFull || names.every((name) => known?.has(name));
    const cache = fits ? blocks : (this.#overflow ??= new SeriesBlocks(0));
    const before = cache.bytes;
    cache.partsInOneBlock(series, names).forEach((part, at) => this.#put(part, time, values[at] ?? Number.NaN));
    const newBytes = cache.bytes - before;
    this.#countMemory(newBytes);
    if (histogram === null) this.#endParts(series, time);
    return 30 * names.length + 10 * newBytes;
  }

  /** A part that has ended no longer counts toward the limits on series. */
  #endParts(series: KnownSeries, time: Millis): void {
    for (const part of this.#ports.blocks.knownParts(series)?.values() ?? []) this.#put(part, time, STALE);
  }

  #problemWithTime({ shared, block }: KnownSeries, time: Millis): string {
    const problem = problemWithTime(time, this.#ports.times);
    if (problem === '') return '';
    const of = block.host === NO_HOST ? '' : ` of ${JSON.stringify(instanceName(block.host))}`;
    return `${problem}. The series is ${shared.definition.metric}${of}`;
  }

  reject(samples: number, reason: string): void {
    if (samples === 0) return;
    this.rejected += samples;
    this.reason ||= reason;
  }

  /** Adds series that are already decoded. */
  *addReport({ series, rejected, reason }: Report): Work<void> {
    this.reject(rejected, reason);
    for (const { host, definition, times, values, isUncounted, histogram } of series) {
      const before = [this.rejected, this.reason] as const;
      const known = this.learn(host, definition);
      if (typeof known === 'string') this.reject(times.length, known);
      else if (histogram !== undefined) yield this.addHistogram(known, times[0] ?? 0, histogram);
      else for (let at = 0; at < times.length; at++) this.add(known, times[at] ?? 0, values[at] ?? Number.NaN);
      if (isUncounted === true) [this.rejected, this.reason] = before;
      const bytes = typeof known === 'string' ? 0 : known.shared.bytes;
      this.countLabels(bytes);
      yield unitsToLearn(bytes) + 5 * times.length;
    }
  }

  /** Call it once. If a series has a time twice, the later value counts, as it would in a later request. */
  *records(intern: InternSchema): Work<SampleRecord[]> {
    const records: SampleRecord[] = [];
    let units = 0;
    for (const arrived of this.#drafts.values()) {
      const { block } = arrived;
      if (block.schema === null) units += 5 * block.bytes;
      const schema = sealBlock(block, intern);
      const draft = arrived.isOrdered ? arrived : yield* ordered(arrived);
      for (let from = 0, to = 0; from < draft.times.length; from = to) {
        to = recordEnd(draft.times, from);
        const record = recordOf(draft, schema, from, to);
        records.push(record);
        units += 100 + record.values.length;
        if (units < SLICE) continue;
        yield units;
        units = 0;
      }
      // The batch lives until the brokers answer. Its arrays would reach the old generation of the heap, and pile up there.
      arrived.times.length = arrived.columns.length = arrived.values.length = 0;
    }
    return records;
  }

  #countHistogram(parts: number): void {
    this.histograms++;
    this.parts += parts;
    if (this.parts <= histogramSamplesPerRequestMax) return;
    const message = `the histograms become more than ${histogramSamplesPerRequestMax} samples; send fewer in a request`;
    throw tooLargeBody(message);
  }

  #draftOf(block: Block): Draft {
    let draft = this.#drafts.get(block);
    if (draft === undefined) {
      // The series may have entered the cache with another token.
      this.#checkHost(block.host);
      draft = { block, times: [], columns: [], values: [], isOrdered: true, hasMeasured: false };
      this.#drafts.set(block, draft);
    }
    this.#draft = draft;
    return draft;
  }

  #checkHost(host: HostId): void {
    if (this.#allowed.has(host)) return;
    this.#ports.checkHost(host);
    this.#allowed.add(host);
    this.#countMemory(HOST_BYTES);
  }
}

/** All parts of a histogram must fit into one record, and their definitions into one proposal. */
function problemWithSize({ shared }: KnownSeries, parts: number): string {
  const partsMax = Math.min(histogramPartsMax, Math.floor(limits.frames.seriesBytesMax / (shared.bytes + PART_BYTES)));
  if (parts <= partsMax) return '';
  return `a histogram of ${shared.definition.metric} has ${parts} parts, one for each used bucket and up to four more; with its labels, the maximum is ${partsMax}. Let the sender use fewer buckets`;
}

/** A record ends between two times, so that it has whole histograms. No block has as many series as a record has samples. */
function recordEnd(times: readonly number[], from: number): number {
  let to = Math.min(times.length, from + recordSamples);
  while (times[to] === times[to - 1]) to--;
  return to;
}

function* ordered(draft: Draft): Work<Draft> {
  const { times, columns, values } = draft;
  const compare = (a: number, b: number) => (times[a] ?? 0) - (times[b] ?? 0) || (columns[a] ?? 0) - (columns[b] ?? 0);
  const order = yield* sorted(yield* mapped(times.keys(), 2, Number), 2, compare);
  const result: Draft = { ...draft, times: [], columns: [], values: [], isOrdered: true };
  let before = -1;
  yield* each(order, 5, (at) => {
    if (before >= 0 && compare(before, at) === 0) result.values.pop();
    else {
      result.times.push(times[at] ?? 0);
      result.columns.push(columns[at] ?? 0);
    }
    result.values.push(values[at] ?? Number.NaN);
    before = at;
  });
  return result;
}

function recordOf(draft: Draft, schema: Schema, from: number, to: number): SampleRecord {
  const count = to - from;
  const timeCount = draft.times[from] === draft.times[to - 1] ? 1 : count;
  // One buffer, because allocating one costs as much as copying a hundred samples.
  const buffer = new ArrayBuffer(8 * timeCount + 10 * count);
  const times = new Float64Array(buffer, 0, timeCount);
  const values = new Float64Array(buffer, 8 * timeCount, count);
  const columns = new Uint16Array(buffer, 8 * (timeCount + count), count);
  for (let at = 0; at < timeCount; at++) times[at] = draft.times[from + at] ?? 0;
  for (let at = 0; at < count; at++) {
    values[at] = draft.values[from + at] ?? Number.NaN;
    columns[at] = draft.columns[from + at] ?? 0;
  }
  return { host: draft.block.host, schema, times, columns, values };
}
