// The samples of the series that a PromQL selector matches. Files and memory both give their samples, and each series is joined by time.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Work } from '../../../core/base/work.ts';
import { minuteOf } from '../../../core/data/history/detail.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import { labelsOf } from '../../../core/data/prometheus/selector.ts';
import { asOtlpCounter, OTLP_LEAD_MS } from '../../../core/data/promql/windows/otlp-windows.ts';
import { temporalityOf } from '../../../core/data/series/otlp-counters.ts';
import { between, filtered, type TimesAndValues } from '../../../core/data/series/sorted-samples.ts';
import type { SelectedInMemory, StoreQuery } from '../../../core/data/series/store.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { FileStore, leftForMemory, queryForFiles, type SelectedInFiles, type SeriesInFiles } from './file-store.ts';
import { BATCH_SERIES, findHosts, type FoundHost, type SeriesInMemory, later, matchingHosts } from './find-series.ts';
import { missingAt, partsOf, type SeriesParts, seriesOf } from './find-series.ts';
import { copyOf, promqlSamplesOf, withGuessedEnds } from './join-samples.ts';
import { type Merge, mergeWith } from './merge-series.ts';
import type { HostSamples, ReadableShard, ReadFigures, SampleQuery, SampleSet, TimeRange } from './reader.ts';
import { evictedThrough, type Files, filesOrMemory, type Sources } from './sources.ts';

/** A batch also ends with this many samples, which take about 2 ms to unpack. */
const BATCH_SAMPLES = 100_000;

type Batches = AsyncIterable<readonly HostSamples[]>;

export async function readSamples(
  { files, admit, figures }: Sources,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  const evictedMs = evictedThrough(shards, query.selector.hosts, query);
  const read = new SampleRead(query, figures, pace);
  if (files !== null && evictedMs !== null) admit(query);
  const reads: ShardRead[] = [];
  // The hosts are noted first, because the record of a target may be dropped during the query.
  for (const shard of shards) reads.push(await runPaced(read.find(shard, files, evictedMs), pace));
  const batches = read.fromShards(files, reads);
  return { batches, missingThroughMs: () => read.missingThroughMs, isEstimate: () => read.isEstimate };
}

interface ShardRead {
  readonly shard: ReadableShard;
  /** Also those that only the files have. Without the files, their samples are missing. */
  readonly hosts: readonly FoundHost[];
  /** Null if memory has all samples. */
  readonly filed: StoreQuery | null;
}

/** A host whose series come from the files, in batches. */
interface Joining {
  readonly host: FoundHost;
  readonly inMemory: Merge<SeriesInMemory>;
  /** What is read from memory. */
  readonly range: TimeRange;
  /** An import may have replaced values of this range, and only the files and the log know of it. */
  readonly superseded: TimeRange;
}

const outside = (samples: TimesAndValues, { startMs, endMs }: TimeRange): TimesAndValues =>
  (samples.times[0] ?? endMs) > endMs ? samples : filtered(samples, (_, time) => time < startMs || time > endMs);

const isOfOtlp = ({ id, shard }: FoundHost, definition: SeriesDefinition): boolean =>
  temporalityOf(shard.series.otlpCounters, id, definition) !== undefined;

class SampleRead {
  missingThroughMs: Millis | null = null;
  isEstimate = false;
  readonly #query: SampleQuery;
  readonly #range: TimeRange;
  /** If the caller takes a lead at all, a counter of OTLP gets a longer one. */
  readonly #otlpRange: TimeRange;
  readonly #figures: ReadFigures;
  readonly #pace: Pace;
  /** Series from memory that wait for a full batch. */
  #batch: HostSamples[] = [];
  #batchSamples = 0;

  constructor(query: SampleQuery, figures: ReadFigures, pace: Pace) {
    this.#query = query;
    this.#range = { startMs: query.startMs - (query.leadMs ?? 0), endMs: query.endMs };
    const otlpLeadMs = query.leadMs === undefined ? 0 : OTLP_LEAD_MS;
    this.#otlpRange = { startMs: this.#range.startMs - otlpLeadMs, endMs: query.endMs };
    this.#figures = figures;
    this.#pace = pace;
  }

  *find(shard: ReadableShard, files: Files | null, evictedMs: Millis | null): Work<ShardRead> {
    const { selector, endMs, prefersFiles } = this.#query;
    const usesFiles = files !== null && evictedMs !== null;
    const isFiled = usesFiles && prefersFiles === true && files.storedThroughMs(shard.id) >= endMs;
    const filed = usesFiles ? yield* queryForFiles(shard, selector, this.#query, isFiled ? endMs : evictedMs) : null;
    const ids = new Set([...(yield* matchingHosts(shard, selector)), ...(filed?.hosts ?? [])]);
    const unread: SelectedInMemory = { seriesOf: () => [], floorOf: () => endMs };
    const onlyFiled = (isFiled ? (filed?.hosts ?? []) : []).filter((id) => shard.window.has(id));
    for (const id of onlyFiled) ids.delete(id);
    const hosts = yield* findHosts(shard, [...ids], selector, this.#range);
    for (const id of onlyFiled) hosts.push({ id, shard, rows: unread, records: unread });
    return { shard, hosts, filed: filed?.hosts.length === 0 ? null : filed };
  }

  async *fromShards(files: Files | null, reads: readonly ShardRead[]): Batches {
    const hostCount = reads.reduce((sum, { filed }) => sum + (filed?.hosts.length ?? 0), 0);
    const detail = hostCount === 0 ? undefined : this.#query.detail?.();
    for (const { shard, hosts, filed } of reads) {
      const range = shard.series.otlpCounters.size > 0 ? this.#otlpRange : this.#range;
      const startMs = detail === undefined ? this.#query.startMs : minuteOf(range.startMs);
      const asked = filed && { ...filed, startMs };
      const workMax = (limits.history.exactSamplesMax * (filed?.hosts.length ?? 0)) / hostCount;
      const select = (own: Files) =>
        new FileStore(own, shard, this.#query.signal).select(asked as StoreQuery, { detail, workMax });
      const inFiles = asked && (await filesOrMemory<SelectedInFiles | null>(files, 0, select, () => null));
      try {
        yield* asked === null || inFiles === null
          ? this.#fromMemory(hosts, this.#query)
          : this.#joined(hosts, asked, inFiles);
      } finally {
        inFiles?.close();
      }
    }
    if (this.#batch.length > 0) yield this.#batch;
  }

  /**
   * Reads host by host. Samples can leave memory during each pause, so each host is checked for that.
   * @param owed the range that no other store has given.
   * @param rest what is left of the only host, if the files have given its other series.
   */
  async *#fromMemory(hosts: Iterable<FoundHost>, owed: TimeRange, rest?: Joining): Batches {
    for (const host of hosts) {
      for (const series of rest?.inMemory.rest() ?? (await runPaced(seriesOf(host), this.#pace))) {
        const { definition } = series;
        const isOtlp = isOfOtlp(host, definition);
        const range = rest?.range ?? (isOtlp ? this.#otlpRange : this.#range);
        const { times, values, ends } = promqlSamplesOf(this.#read(series, range));
        if (!this.#hasAny(times)) continue;
        const labels = labelsOf(definition);
        const found: HostSamples =
          ends === undefined
            ? { host: host.id, definition, labels, times, values }
            : { host: host.id, definition, labels, times, values, ends };
        this.#batch.push(isOtlp ? asOtlpCounter(found, host.records.floorOf(host.id)) : found);
        this.#batchSamples += times.length;
        if (this.#batch.length < BATCH_SERIES && this.#batchSamples < BATCH_SAMPLES) continue;
        yield this.#takeBatch();
      }
      this.missingThroughMs = later(this.missingThroughMs, missingAt(host, owed));
    }
  }

  #takeBatch(): readonly HostSamples[] {
    const batch = this.#batch;
    this.#batch = [];
    this.#batchSamples = 0;
    return batch;
  }

  async *#joined(hosts: readonly FoundHost[], asked: StoreQuery, inFiles: SelectedInFiles): Batches {
    const owed = leftForMemory(this.#query, asked);
    const left = new Map(hosts.map((host) => [host.id, host]));
    for (const id of inFiles.hosts) {
      const host = left.get(id) as FoundHost;
      left.delete(id);
      if (this.#batch.length > 0) yield this.#takeBatch();
      const joining = await runPaced(this.#joining(host, asked, inFiles.floorOf() === null), this.#pace);
      for await (const batch of inFiles.seriesOf(id)) yield await runPaced(this.#join(batch, joining), this.#pace);
      yield* this.#fromMemory([host], owed, joining);
    }
    // The files have nothing of these hosts, or were not asked for them.
    const wasAsked = new Set<HostId>(asked.hosts);
    yield* this.#fromMemory(
      [...left.values()].filter(({ id }) => wasAsked.has(id)),
      owed,
    );
    yield* this.#fromMemory(
      [...left.values()].filter(({ id }) => !wasAsked.has(id)),
      this.#query,
    );
    this.missingThroughMs = later(this.missingThroughMs, this.#inRange(inFiles.floorOf()));
  }

  /** @param isWhole true if no file is missing. */
  *#joining(host: FoundHost, asked: TimeRange, isWhole: boolean): Work<Joining> {
    // The ends of a series that came as rows are guessed from its rows, so those are all read.
    const range = isWhole && !host.shard.window.has(host.id) ? leftForMemory(this.#query, asked) : this.#range;
    const floor = (isWhole ? host.records.floorOf(host.id) : null) ?? Number.NEGATIVE_INFINITY;
    const superseded = { startMs: asked.startMs, endMs: Math.min(floor, asked.endMs) };
    const inMemory = yield* mergeWith(range.startMs > range.endMs ? [] : yield* seriesOf(host));
    return { host, inMemory, range, superseded };
  }

  *#join(batch: readonly SeriesInFiles[], { host, inMemory, range, superseded }: Joining): Work<HostSamples[]> {
    const joined: HostSamples[] = [];
    for (const filed of batch) {
      const series = inMemory.take(filed) ?? { definition: filed.definition, inRows: null, inRecords: null };
      const parts = this.#read(series, range);
      const storedFromMs = parts.stored?.times[0] ?? Number.POSITIVE_INFINITY;
      const newer = copyOf(parts);
      const { ends: markers, ...samples } = yield* filed.read(this.#range, outside(newer, superseded));
      if (!this.#hasAny(samples.times)) continue;
      this.#figures.fileSamples += between(samples, 0, (newer.times[0] ?? Number.POSITIVE_INFINITY) - 1).times.length;
      this.isEstimate ||= this.#inRange(samples.estimatedThroughMs ?? null) !== null;
      const hasEnds = markers.length > 0 || Number.isFinite(storedFromMs) || hasMarkers(host, parts);
      const olderTimes = () => between(samples, 0, storedFromMs - 1).times;
      const found: HostSamples = {
        host: host.id,
        definition: parts.definition,
        labels: labelsOf(parts.definition),
        ...samples,
        values: this.#query.mayBorrow === true ? samples.values : samples.values.slice(),
        ...(hasEnds && { ends: parts.rows === null ? markers : withGuessedEnds(markers, olderTimes(), storedFromMs) }),
      };
      joined.push(isOfOtlp(host, parts.definition) ? asOtlpCounter(found, null) : found);
      yield 200 + 3 * newer.times.length;
    }
    return joined;
  }

  /** The longer lead must not add series to the result. */
  #hasAny(times: Float64Array): boolean {
    return (times.at(-1) ?? Number.NEGATIVE_INFINITY) >= this.#range.startMs;
  }

  #read(series: SeriesInMemory, range: TimeRange): SeriesParts {
    const parts = partsOf(series, range);
    this.#figures.memorySamples += (parts.rows?.times.length ?? 0) + (parts.stored?.times.length ?? 0);
    return parts;
  }

  #inRange(time: Millis | null): Millis | null {
    return time !== null && time >= this.#query.startMs ? time : null;
  }
}

/** True if the sender of a series would mark its end. Files do not say whether samples came as rows, so the host and the metric decide. */
function hasMarkers({ id, shard }: FoundHost, { definition, rows }: SeriesParts): boolean {
  if (rows !== null) return false;
  if (!shard.series.has(id)) return shard.gone?.has(id) === true && !shard.window.has(id);
  const isForwarded = shard.hosts.get(id)?.isForwarded === true;
  return isForwarded || !Object.hasOwn(hostMetrics, definition.metric) || shard.series.has(id, definition);
}
