// The samples of one request, on their way from a parser to records (`SampleRecord` in frame.ts). It counts those that cannot be stored.
import { cached } from '../../base/cached.ts';
import { tooLargeBody } from '../../base/decoded-size.ts';
import type { SampleRecord, Schema, SeriesDefinition } from '../model/frame.ts';
import { type AcceptedTimes, type InternSchema, problemWithTime } from '../model/frame-check.ts';
import { problemWithSeries } from '../model/series-check.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { hostIdFrom, instanceName, NO_HOST } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { definitionHash } from '../series/definition-map.ts';
import { isMeasured, STALE } from '../series/sample-record.ts';
import { sizeText } from '../../base/text/units.ts';
import { each, mapped, SLICE, sorted, type Work } from '../../base/work.ts';
import { bucketCount, type NativeHistogram } from '../histograms/native-histogram.ts';
import { COUNT_PART, PART_LABEL, partOf, splitHistogram } from '../histograms/parts.ts';
import { type Attempt, type Delta, DeltaList, inAttempt } from './otlp-deltas.ts';
import type { Sender } from './otlp-sender.ts';
import { type Cause, Refusals } from './refusals.ts';
import type { ReportedSeries } from './reported-series.ts';
import { type Block, type KnownSeries, partsMaxOf, sealBlock, SeriesBlocks } from './series-blocks.ts';
import { byHostLabel, INSTANCE_MARK, isMarked } from '../prometheus/host-label.ts';

export interface SampleBatchPorts {
  readonly blocks: SeriesBlocks;
  readonly times: AcceptedTimes;
  /** @throws VedetteError PERMISSION_DENIED if the sender may not report for this host. That ends the request. */
  readonly checkHost: (host: HostId) => void;
  /** The memory for its hosts, and for the series that are not known yet. */
  readonly newBytesMax?: number;
  readonly attempt?: Attempt | undefined;
  /** An import takes no deltas, because its samples are never in memory, where the totals are. */
  readonly isImport?: boolean | undefined;
  /** True if the records of OTLP say who has sent them. */
  readonly namesSenders?: boolean;
  /** True while older brokers would show an `instance` for a series that is stored by its label `host`. */
  readonly holdsHostLabels?: boolean | undefined;
}

/** The samples of one block, in the order of their arrival. */
interface Draft {
  readonly block: Block;
  readonly times: number[];
  readonly columns: number[];
  readonly values: number[];
  readonly sent: { readonly sender: Sender; readonly starts: number[] } | null;
  /** True if they ascend by time, and then by column. So no series has a time twice. */
  isOrdered: boolean;
  hasMeasured: boolean;
}

const { recordSamples, labelBytesPerRequestMax, histogramSamplesPerRequestMax } = limits.protocols;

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
  /** Those of remote write, which are only counted. */
  exemplars = 0;
  readonly refusals = new Refusals();
  /** Something that the sender should change, although its samples are stored. */
  warning = '';
  readonly namesSenders: boolean;
  /** The series and native histograms that a remote write has, including those that are empty or rejected. */
  readonly seen = { series: 0, histograms: 0 };
  /** The last current value of each series called `up`. */
  readonly ups = new Map<KnownSeries, number>();
  readonly #ports: SampleBatchPorts;
  readonly #earliest: Millis;
  readonly #latest: Millis;
  /** Older samples do not show that their host is alive. */
  readonly #currentFrom: Millis;
  readonly #drafts: Draft[] = [];
  /** The drafts of the present sender. */
  readonly #open = new Map<Block, Draft>();
  readonly #histogramTimes = new Map<KnownSeries, Set<Millis>>();
  readonly #deltas = new DeltaList();
  readonly #allowed = new Set<HostId>();
  #draft: Draft | null = null;
  #sender: Sender | null = null;
  /** That of the series which is being added. */
  #startMs = 0;
  /** Holds the new series of this request while the cache is full. */
  #overflow: SeriesBlocks | null = null;
  #labelBytes = 0;
  #newBytes = 0;
  /** True while a request with a shape has only new series. Its shape will find them, so their labels need no memory. */
  #isFirstScrape = false;
  /** True if a series will get another host later. The cache must not lead to it by its labels, or by the shape of the request. */
  #hasHeldSeries = false;

  constructor(ports: SampleBatchPorts) {
    const { now, earliestMs = now, pastMaxMs, futureMaxMs } = ports.times;
    this.#ports = ports;
    this.namesSenders = ports.namesSenders === true;
    this.#earliest = now - pastMaxMs;
    this.#latest = now + futureMaxMs;
    this.#currentFrom = earliestMs - limits.protocols.blockIdleMs;
  }

  /** The hosts of which it has current measurements. */
  get hosts(): HostId[] {
    const drafts = this.#drafts.filter(({ hasMeasured }) => hasMeasured);
    const deltas = this.deltas.filter(({ timeMs }) => timeMs >= this.#currentFrom);
    return drafts.map(({ block }) => block.host).concat(deltas.map(({ host }) => host));
  }

  get deltas(): readonly Delta[] {
    return this.#deltas.all;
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
    if (this.#overflow === null && !this.#hasHeldSeries) this.#ports.blocks.noteShape(shape, all, this.#isFirstScrape);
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

  /** Like `learn`, for remote write. @param instance '' if the series has none. Its label `host` may then name its host. */
  learnSent(
    instance: string,
    definition: SeriesDefinition,
    labels: readonly [view: DataView, from: number, to: number],
  ): KnownSeries | string {
    if (isMarked(definition.labels))
      return `${definition.metric} has the label ${INSTANCE_MARK}, which vedette keeps for series without an instance; rename it`;
    const placed = instance === '' ? byHostLabel(definition) : null;
    if (placed === null) return this.learn(hostIdFrom(instance), definition, labels);
    if (this.#ports.holdsHostLabels !== true) return this.learn(placed.host, placed.series, labels);
    this.#hasHeldSeries = true;
    return this.learn(NO_HOST, definition);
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

  /** The samples that follow get records of their own, which name this sender. */
  beginSender(sender: Sender): void {
    if (!this.namesSenders) return;
    this.#sender = sender;
    this.#draft = null;
    this.#open.clear();
    this.#histogramTimes.clear();
  }

  add(series: KnownSeries, time: Millis, value: number): void {
    if (!this.#isInTime(time)) return this.#rejectTime(series, time);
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
    draft.sent?.starts.push(this.#startMs);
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
    const { blocks } = this.#ports;
    const { names, values } = histogram === null ? { names: [COUNT_PART], values: [STALE] } : splitHistogram(histogram);
    if (!this.#admits('native histogram', series, time, names.length)) return 10 * names.length;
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

  /** Adds a data point of OTLP that has only a change, or rejects it. */
  *addDelta(delta: Delta): Work<void> {
    const all: KnownSeries[] = [];
    for (const definition of delta.series) {
      const known = this.learn(delta.host, definition);
      if (typeof known === 'string') return this.refusals.add('labels', 1, known);
      all.push(known);
      yield unitsToLearn(known.shared.bytes);
    }
    const first = all[0] as KnownSeries;
    if (this.#ports.isImport === true)
      return this.refusals.add('value', 1, `${first.shared.definition.metric} has deltas; import cumulative values`);
    if (!this.#admits('delta of', first, delta.timeMs, all.length)) return;
    this.#deltas.add(first, {
      ...inAttempt(delta, this.#ports.attempt),
      series: all.map(({ shared }) => shared.definition),
    });
    if (delta.histogram === undefined) this.accepted += all.length;
    else this.#countHistogram(bucketCount(delta.histogram));
  }

  /** Rejects a histogram or a delta that cannot be stored. @param parts the series that it becomes. */
  #admits(what: string, series: KnownSeries, time: Millis, parts: number): boolean {
    const { definition, bytes } = series.shared;
    const partsMax = partsMaxOf(bytes);
    if (!this.#isInTime(time)) this.#rejectTime(series, time);
    else if (parts <= partsMax) return true;
    else {
      const size = `the ${what} ${definition.metric} has ${parts} parts, one for each used bucket and up to four more`;
      this.refusals.add(
        'value',
        1,
        `${size}; with its labels, the maximum is ${partsMax}. Let the sender use fewer buckets`,
      );
    }
    return false;
  }

  #isInTime(time: Millis): boolean {
    return time >= this.#earliest && time <= this.#latest;
  }

  #rejectTime({ shared, block }: KnownSeries, time: Millis): void {
    const cause: Cause = time > this.#latest ? 'too-new' : 'too-old';
    // Writing the reason takes far longer than reading a sample.
    if (this.refusals.has(cause)) return this.refusals.add(cause, 1, '');
    const of = block.host === NO_HOST ? '' : ` of ${JSON.stringify(instanceName(block.host))}`;
    const reason = `${problemWithTime(time, this.#ports.times)}. The series is ${shared.definition.metric}${of}`;
    this.refusals.add(cause, 1, reason);
  }

  /** Adds series that are already decoded. */
  *addSeries(series: readonly ReportedSeries[]): Work<void> {
    for (const { host, definition, times, values, isUncounted, histogram, startMs = 0 } of series) {
      this.#startMs = startMs;
      const known = this.learn(host, definition);
      const isCounted = isUncounted !== true;
      if (typeof known === 'string') this.refusals.add('labels', isCounted ? times.length : 0, known);
      else if (histogram !== undefined) yield this.addHistogram(known, times[0] ?? 0, histogram);
      else
        times.forEach(
          (time, at) => (isCounted || this.#isInTime(time)) && this.add(known, time, values[at] ?? Number.NaN),
        );
      const bytes = typeof known === 'string' ? 0 : known.shared.bytes;
      this.countLabels(bytes);
      yield unitsToLearn(bytes) + 5 * times.length;
    }
  }

  /** Call it once. If a series has a time twice, the later value counts, as it would in a later request. */
  *records(intern: InternSchema): Work<SampleRecord[]> {
    const records: SampleRecord[] = [];
    let units = 0;
    for (const arrived of this.#drafts) {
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
    let draft = this.#open.get(block);
    if (draft === undefined) {
      // The series may have entered the cache with another token.
      this.#checkHost(block.host);
      const sent = this.#sender && { sender: this.#sender, starts: [] };
      draft = { block, times: [], columns: [], values: [], sent, isOrdered: true, hasMeasured: false };
      this.#open.set(block, draft);
      this.#drafts.push(draft);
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
  const sent = draft.sent && { sender: draft.sent.sender, starts: [] };
  const result: Draft = { ...draft, times: [], columns: [], values: [], sent, isOrdered: true };
  let before = -1;
  yield* each(order, 5, (at) => {
    if (before >= 0 && compare(before, at) === 0) result.values.pop();
    else {
      result.times.push(times[at] ?? 0);
      result.columns.push(columns[at] ?? 0);
    }
    result.values.push(values[at] ?? Number.NaN);
    if (result.sent !== null) result.sent.starts[result.values.length - 1] = draft.sent?.starts[at] ?? 0;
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
  const record = { host: draft.block.host, schema, times, columns, values };
  if (draft.sent === null) return record;
  return { sent: { sender: draft.sent.sender, starts: draft.sent.starts.slice(from, to) }, ...record };
}
