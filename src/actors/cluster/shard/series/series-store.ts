// The recent samples of other programs in one shard: series by series, packed, and with an index of labels. Agents' rows are in the window.
//
//   first sample ─▶ active ──a stale marker, or no samples──▶ ended ──old, and in a file──▶ dropped; the floor of its host rises
//                     ▲──────────────a sample──────────────────┘
//
// Each replica decides by itself when series end and leave memory. That changes where a query finds samples, but not which it finds.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import { cached } from '../../../../core/base/cached.ts';
import { hash32 } from '../../../../core/base/hash.ts';
import { COUNT_PART, partOf, withoutPart } from '../../../../core/data/histograms/parts.ts';
import { unpack } from '../../../../core/data/model/series-codec.ts';
import type { HostRows, SampleRecord, Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { identityOf } from '../../../../core/data/prometheus/selector.ts';
import { SENDER_LABEL } from '../../../../core/data/protocols/otlp-sender.ts';
import { definitionHash } from '../../../../core/data/series/definition-map.ts';
import { definitionHeapMax } from '../../../../core/data/series/definition-pool.ts';
import { deltaMetricOf } from '../../../../core/data/series/otlp-counters.ts';
import { STALE, timeAt } from '../../../../core/data/series/sample-record.ts';
import { type Indexed, SeriesIndex } from '../../../../core/data/series/series-index.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import type { SelectedInMemory, StoreQuery } from '../../../../core/data/series/store.ts';
import type { Texts } from '../../../../core/data/series/texts.ts';
import type { Work } from '../../../../core/base/work.ts';
import type { RecordStore } from '../shard.ts';
import { listFromStore, selectFromStore } from './select-series.ts';
import { isImpossible } from '../../../../core/base/trusted-time.ts';
import { type ChainSlots, SampleChain } from './sample-chain.ts';
import type { SeriesLimits, SeriesUse } from './series-limits.ts';
import { raiseFloor, type SeriesMemory } from './series-memory.ts';

const { idleMs, endedKeptMs, leftMax, sweepSeriesMax } = limits.series;
/** An estimate of the memory for a series with its columns in schemas. */
const SERIES_BYTES = 250;

export class StoredSeries extends SampleChain<SeriesHost> {
  readonly indexed: Indexed<StoredSeries>;

  constructor(host: SeriesHost, indexed: Indexed<StoredSeries>, slots: ChainSlots) {
    super(host, slots);
    this.indexed = indexed;
  }
}

export class SeriesHost {
  readonly id: HostId;
  readonly series = new Map<Indexed<StoredSeries>, StoredSeries>();
  /** The parts of each series of native histograms, by the identity of that series and their names. Null until it is first needed. */
  parts: Map<string, Map<string, StoredSeries>> | null = null;
  activeSeries = 0;
  newest: Millis = Number.NEGATIVE_INFINITY;
  /** As in `SampleChain`. */
  proposedMs: Millis = Number.NEGATIVE_INFINITY;
  /** Samples up to this time may have left memory. Null if none have. */
  floor: Millis | null;
  /** The series of each column, for the schemas that the host uses. */
  bindings = new WeakMap<Schema, (StoredSeries | undefined)[]>();
  /** The monotonic time of the first sweep after its last sample; null until then. */
  silentSince: Millis | null = null;

  constructor(id: HostId, floor: Millis | null) {
    this.id = id;
    this.floor = floor;
  }

  /** True if all its series have left memory, and their samples are in files. */
  hasLeft(inFilesBeforeMs: Millis): boolean {
    return this.series.size === 0 && (this.floor === null || this.floor < inFilesBeforeMs);
  }
}

export class SeriesStore implements RecordStore {
  readonly index = new SeriesIndex<StoredSeries>();
  floor: Millis | null = null;
  readonly otlpCounters = new BoundedMap<number, true>(limits.deltas.metricsMax);
  /** See `leftAt`. */
  readonly left = new BoundedMap<number, Millis>(leftMax);
  readonly #hosts = new Map<HostId, SeriesHost>();
  readonly #memory: SeriesMemory;
  /** This store's share of the memory's `otherBytes`. */
  #bytes = 0;
  /** Likewise for `definitionBytes` and `schemaBytes`. */
  #definitionBytes = 0;
  #schemaBytes = 0;
  /** Series of forgotten hosts that the next sweeps drop. Queries do not find them, because they begin with the hosts. */
  #forgotten: StoredSeries[] = [];

  /** @param memory shared by all shards of the broker. */
  constructor(memory: SeriesMemory) {
    this.#memory = memory;
  }

  get hosts(): ReadonlyMap<HostId, SeriesHost> {
    return this.#hosts;
  }

  select(query: StoreQuery): Work<SelectedInMemory> {
    return selectFromStore(this, query);
  }

  list(query: StoreQuery, texts: Texts): Work<void> {
    return listFromStore(this, query, texts);
  }

  hostIds(): Iterable<HostId> {
    return this.#hosts.keys();
  }

  has(id: HostId, definition?: SeriesDefinition): boolean {
    return definition === undefined ? this.#hosts.has(id) : this.find(id, definition) !== undefined;
  }

  find(id: HostId, definition: SeriesDefinition): StoredSeries | undefined {
    const host = this.#hosts.get(id);
    const indexed = host && this.index.find(definition);
    return indexed && host?.series.get(indexed);
  }

  /** The time of the last sample of a series that has left memory. It is known only for totals of deltas, and for series with `SENDER_LABEL`. */
  leftAt(id: HostId, definition: SeriesDefinition): Millis | undefined {
    return this.left.size === 0 ? undefined : this.left.get(leftKey(id, definition));
  }

  /** The key that a series gets in `left`; null if it need not be remembered. */
  leftKeyOf({ host, indexed: { definition }, newest }: StoredSeries): number | null {
    if (!Number.isFinite(newest) || (partOf(definition) ?? COUNT_PART) !== COUNT_PART) return null;
    const isTotal = this.otlpCounters.size > 0 && this.otlpCounters.has(deltaMetricOf(definition));
    return isTotal || SENDER_LABEL in definition.labels ? leftKey(host.id, definition) : null;
  }

  /** The parts that the native histograms of a series have, by their names. */
  partsOf(id: HostId, whole: SeriesDefinition): ReadonlyMap<string, StoredSeries> {
    const host = this.#hosts.get(id);
    if (host?.parts === null) {
      host.parts = new Map();
      for (const series of host.series.values()) notePart(series, true);
    }
    return host?.parts?.get(identityOf(whole)) ?? new Map();
  }

  seriesCount(id: HostId): number {
    return this.#hosts.get(id)?.series.size ?? 0;
  }

  newest(id: HostId): Millis | undefined {
    const newest = this.#hosts.get(id)?.newest;
    return newest === Number.NEGATIVE_INFINITY ? undefined : newest;
  }

  floorOf(id: HostId): Millis | null {
    return this.#hosts.get(id)?.floor ?? null;
  }

  eachFloor(visit: (host: HostId, floor: Millis) => void): void {
    this.#hosts.forEach(({ floor }, id) => floor === null || visit(id, floor));
  }

  /** The figures that the limits on series apply to. */
  useOf(id: HostId): SeriesUse {
    const { heads, otherBytes } = this.#memory;
    return { host: id, ofHost: this.#hosts.get(id)?.activeSeries ?? 0, ofBroker: heads, bytes: otherBytes };
  }

  /** For each host, the share of the broker's limits that it uses. */
  *shares({ perBroker, bytes }: SeriesLimits): Generator<[HostId, number]> {
    for (const { id, series, activeSeries } of this.#hosts.values()) {
      let held = series.size * SERIES_BYTES;
      for (const indexed of series.keys()) held += indexed.heapBytes / indexed.series.length;
      yield [id, Math.max(activeSeries / perBroker, held / bytes)];
    }
  }

  /** Adding a record again changes no answer. */
  add(record: SampleRecord): void {
    const { host, schema, columns, values } = record;
    const seriesAt = this.bind(host, schema);
    for (let at = 0; at < values.length; at++)
      this.addSample(seriesAt(columns[at] ?? 0), timeAt(record, at), values[at] ?? Number.NaN);
  }

  /** Notes the samples of a log entry that the store does not keep. They may replace values that it has. */
  noteOthers(rows: readonly HostRows[], imported: readonly SampleRecord[]): void {
    for (const one of rows)
      if ((one.timestamps[0] ?? 0) <= (this.#hosts.get(one.host)?.newest ?? Number.NEGATIVE_INFINITY))
        this.#replace(one);
    // Imported samples count as evicted at once, so queries look for them in the files and the log.
    for (const { host, times } of imported) raiseFloor(this.hostOf(host), times[times.length - 1] ?? 0);
  }

  /** Queries prefer the store to the window, so it needs the later value, too. */
  #replace({ host, schema, timestamps, packed }: HostRows): void {
    const seriesAt = this.lookUp(host, schema);
    let values: Float64Array | undefined;
    for (let column = 0; column < schema.series.length; column++) {
      const series = seriesAt(column);
      if (series === undefined) continue;
      values ??= unpack(packed);
      for (const [row, time] of timestamps.entries()) {
        const value = values[column * timestamps.length + row] ?? Number.NaN;
        if (!Number.isNaN(value) && this.samples(series, time, time).times.length > 0)
          this.addSample(series, time, value);
      }
    }
  }

  /** Returns a function that gives the series of a column, and adds it if it is new. */
  bind(id: HostId, schema: Schema): (column: number) => StoredSeries {
    const host = this.hostOf(id);
    const bound = bindingOf(host, schema);
    return (column) => (bound[column] ??= this.seriesOf(host, definitionAt(schema, column)));
  }

  /** A series is active from its first proposal, so that limits count the series that are on their way. */
  noteProposed(series: StoredSeries, time: Millis): void {
    const { host } = series;
    this.#activate(series);
    if (time > series.proposedMs) series.proposedMs = time;
    if (time > host.proposedMs) host.proposedMs = time;
  }

  addSample(series: StoredSeries, time: Millis, value: number): void {
    const { host } = series;
    this.#activate(series);
    this.#memory.add(series, time, value);
    if (time > host.newest) host.newest = time;
    if (value === STALE && time === series.newest) this.#end(series);
  }

  /** Adds the host if it is new. */
  hostOf(id: HostId): SeriesHost {
    return cached(this.#hosts, id, () => new SeriesHost(id, this.floor));
  }

  /** Adds the series if it is new. */
  seriesOf(host: SeriesHost, definition: SeriesDefinition): StoredSeries {
    let indexed = this.index.find(definition);
    if (indexed === undefined) {
      const before = this.index.bytes;
      indexed = this.index.add(definition);
      this.#account(0, this.index.bytes - before, definitionHeapMax(indexed.bytes));
    }
    let series = host.series.get(indexed);
    if (series === undefined) {
      series = new StoredSeries(host, indexed, this.#memory.slots);
      host.series.set(indexed, series);
      indexed.add(series);
      notePart(series, true);
      this.#account(1, SERIES_BYTES);
    }
    return series;
  }

  /** Returns a function that finds the series of a column, without adding it. */
  lookUp(id: HostId, schema: Schema): (column: number) => StoredSeries | undefined {
    const host = this.#hosts.get(id);
    if (host === undefined) return () => undefined;
    const bound = bindingOf(host, schema);
    return (column) => {
      if (bound[column] !== undefined) return bound[column];
      const indexed = this.index.find(definitionAt(schema, column));
      return (bound[column] = indexed === undefined ? undefined : host.series.get(indexed));
    };
  }

  /** Includes NaN and `STALE`. Both ends are inclusive. The arrays are valid only until the next call at any store. */
  samples(series: StoredSeries, startMs: Millis, endMs: Millis): TimesAndValues {
    return this.#memory.read(series, startMs, endMs);
  }

  /** Like `samples`, but it may stop after more than `count`, so that its work does not grow with the rest. */
  firstSamples(series: StoredSeries, startMs: Millis, endMs: Millis, count: number): TimesAndValues {
    const fromMs = Math.max(startMs, series.oldest);
    for (let spanMs = 1_000 * count; ; spanMs *= 4) {
      const found = this.samples(series, fromMs, Math.min(endMs, fromMs + spanMs));
      if (found.times.length > count || fromMs + spanMs >= endMs) return found;
    }
  }

  /**
   * Ends idle series, and drops those that ended long ago. Age is measured against the host's own samples and the monotonic clock, so neither
   * a backfill nor a wrong clock ends series.
   * @param now a monotonic time. @param inFilesBeforeMs all samples before this time are in files.
   * @returns true if it has stopped early, so as not to hold the event loop.
   */
  sweep(now: Millis, inFilesBeforeMs: Millis): boolean {
    const isShort = !this.#memory.makeRoom();
    const dropped = this.#forgotten.splice(-sweepSeriesMax);
    let ended = 0;
    const isEnough = () => ended + dropped.length >= sweepSeriesMax;
    for (const host of this.#hosts.values()) {
      const hostNow = Math.max(host.newest, host.proposedMs) + now - (host.silentSince ??= now);
      for (const series of host.series.values()) {
        if (isEnough()) break;
        // Without any time, as after `forgetFuture`, this is infinite or NaN. Both count as old.
        const age = hostNow - Math.max(series.newest, series.proposedMs);
        if (series.isActive && age <= idleMs) continue;
        if (series.isActive) {
          this.#end(series);
          ended++;
        }
        // A series whose proposal has failed has no samples at all.
        const isGone = series.highest <= (host.floor ?? Number.NEGATIVE_INFINITY);
        if (isShort || isGone || (age > endedKeptMs && series.highest < inFilesBeforeMs)) {
          dropped.push(series);
          const key = this.leftKeyOf(series);
          if (key !== null) this.left.set(key, series.newest);
        }
      }
    }
    this.#drop(dropped);
    return isEnough();
  }

  /** Forgets the hosts that have left memory, and have no record any more. */
  dropHosts(hasRecord: (id: HostId) => boolean, inFilesBeforeMs: Millis): void {
    const dropped = new Set<SeriesHost>();
    for (const host of this.#hosts.values()) {
      if (!host.hasLeft(inFilesBeforeMs) || hasRecord(host.id)) continue;
      if (host.floor !== null) raiseFloor(this, host.floor);
      this.#hosts.delete(host.id);
      dropped.add(host);
    }
    if (dropped.size > 0) this.#memory.dropHosts(dropped);
  }

  /** Keeps samples that a wrong clock has put far ahead of `latestMs` from counting as the newest ones, or hiding all others once evicted. */
  forgetFuture(latestMs: Millis): void {
    if (this.floor !== null && isImpossible(this.floor, latestMs)) this.floor = latestMs;
    for (const host of this.#hosts.values()) {
      if (host.floor !== null && isImpossible(host.floor, latestMs)) host.floor = latestMs;
      if (!isImpossible(Math.max(host.newest, host.proposedMs), latestMs)) continue;
      host.newest = host.floor ?? Number.NEGATIVE_INFINITY;
      host.proposedMs = Number.NEGATIVE_INFINITY;
      for (const series of host.series.values()) {
        if (isImpossible(series.proposedMs, latestMs)) series.proposedMs = Number.NEGATIVE_INFINITY;
        if (isImpossible(series.newest, latestMs)) this.#memory.forgetAfter(series, latestMs + limits.clock.aheadMaxMs);
        host.newest = Math.max(host.newest, series.newest);
        host.proposedMs = Math.max(host.proposedMs, series.proposedMs);
      }
    }
  }

  /** Removes a host with all its samples. @returns true if its series are so many that sweeps must free their memory. */
  forget(id: HostId): boolean {
    const series = [...(this.#hosts.get(id)?.series.values() ?? [])];
    this.#hosts.delete(id);
    if (series.length <= sweepSeriesMax) this.#drop(series);
    else this.#forgotten = this.#forgotten.concat(series);
    return series.length > sweepSeriesMax;
  }

  /** Gives all memory back. The store must not be used afterwards: the index is left to the garbage collector, which takes far less time. */
  clear(): void {
    let count = this.#forgotten.length;
    for (const series of this.#forgotten.splice(0)) this.#memory.drop(series);
    for (const host of this.#hosts.values()) {
      for (const series of host.series.values()) this.#memory.drop(series);
      // A query or a snapshot may still be reading.
      if (host.newest > Number.NEGATIVE_INFINITY) raiseFloor(host, host.newest);
      count += host.series.size;
    }
    this.#hosts.clear();
    this.#account(-count, -this.#bytes, -this.#definitionBytes);
    this.countSchemas(0);
  }

  /** Notes the bytes of the shard's packed schemas. */
  countSchemas(bytes: number): void {
    this.#memory.schemaBytes += bytes - this.#schemaBytes;
    this.#schemaBytes = bytes;
  }

  #account(series: number, bytes: number, definitionBytes = 0): void {
    this.#definitionBytes += definitionBytes;
    this.#memory.definitionBytes += definitionBytes;
    this.#bytes += bytes;
    this.#memory.otherBytes += bytes;
    this.#memory.series += series;
  }

  #activate(series: StoredSeries): void {
    series.host.silentSince = null;
    if (series.isActive) return;
    this.#memory.giveHead(series);
    series.host.activeSeries++;
  }

  #end(series: StoredSeries): void {
    this.#memory.rest(series);
    series.host.activeSeries--;
  }

  #drop(dropped: readonly StoredSeries[]): void {
    const definitions = new Set<Indexed<StoredSeries>>();
    for (const series of dropped) {
      const { host, indexed } = series;
      if (series.isActive) host.activeSeries--;
      this.#memory.drop(series);
      if (series.oldest <= series.newest) raiseFloor(host, series.newest);
      host.series.delete(indexed);
      notePart(series, false);
      definitions.add(indexed);
    }
    for (const host of new Set(dropped.map((series) => series.host))) host.bindings = new WeakMap();
    const before = this.index.bytes;
    this.index.remove(definitions, ({ host, indexed }) => !host.series.has(indexed));
    this.#account(-dropped.length, this.index.bytes - before - dropped.length * SERIES_BYTES);
    for (const indexed of definitions)
      if (indexed.series.length === 0) this.#account(0, 0, -definitionHeapMax(indexed.bytes));
  }
}

/** It has 53 bits, which a number keeps exactly. Snapshots depend on it. */
const leftKey = (host: HostId, definition: SeriesDefinition): number =>
  (hash32(host) >>> 9) * 2 ** 30 + definitionHash(definition);

/** Keeps `parts` of the host up to date, if it has them. */
function notePart(series: StoredSeries, isStored: boolean): void {
  const { parts } = series.host;
  const { definition } = series.indexed;
  const name = parts === null ? undefined : partOf(definition);
  if (parts === null || name === undefined) return;
  const identity = identityOf({ ...definition, labels: withoutPart(definition.labels) });
  const ofWhole = cached(parts, identity, () => new Map<string, StoredSeries>());
  if (isStored) ofWhole.set(name, series);
  else if (ofWhole.delete(name) && ofWhole.size === 0) parts.delete(identity);
}

const bindingOf = (host: SeriesHost, schema: Schema): (StoredSeries | undefined)[] =>
  cached(host.bindings, schema, () => new Array<StoredSeries | undefined>(schema.series.length).fill(undefined));

function definitionAt({ series }: Schema, column: number): SeriesDefinition {
  const definition = series[column];
  if (definition === undefined)
    throw new RangeError(`a record has column ${column}, but its schema has ${series.length} series`);
  return definition;
}
