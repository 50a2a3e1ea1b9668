// The samples of the series that a PromQL selector matches. Files and memory both give their samples, and each series is joined by time.
import { invalidArgument } from '../../../core/base/errors.ts';
import { minuteOf } from '../../../core/data/history/detail.ts';
import type { FiledSeries, FoundSamples, TooMany } from '../../../core/data/history/found-series.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { identityOf, labelsOf } from '../../../core/data/prometheus/selector.ts';
import { between, filtered, type TimesAndValues } from '../../../core/data/series/sorted-samples.ts';
import { each, type Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { HistorySamples } from '../../storage/history/history-store.ts';
import type { StoredSeries } from '../../cluster/shard/series/series-store.ts';
import { leftForMemory, selectFiles } from './filed-series.ts';
import { BATCH_SERIES, findSelected, type FoundHost, foundHost, later } from './find-series.ts';
import { missingAt, partsOf, type SeriesParts, storedSeriesOf } from './find-series.ts';
import { copyOf, promqlSamplesOf, withGuessedEnds } from './join-samples.ts';
import type { HostSamples, ReadableShard, ReadFigures, SampleQuery, SampleSet, TimeRange } from './reader.ts';
import { evictedThrough, type Files, filesOrMemory, type Sources } from './sources.ts';

/** A batch also ends with this many samples, which take about 2 ms to unpack. */
const BATCH_SAMPLES = 100_000;

export async function readSamples(
  { files, admit, figures }: Sources,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  const evictedMs = evictedThrough(shards, query.selector.hosts, query);
  const read = new SampleRead(query, figures, pace);
  if (files !== null && evictedMs !== null) admit(query);
  const batches =
    files === null || evictedMs === null
      ? read.fromMemory(await runPaced(findSelected(shards, query), pace))
      : await read.withFiles(files, evictedMs, shards);
  return { batches, missingThroughMs: () => read.missingThroughMs, isEstimate: () => read.isEstimate };
}

/** The series in memory of a host that is read from files, by their identities. Each leaves when it is joined. */
interface Unjoined {
  readonly host: FoundHost;
  readonly range: TimeRange;
  /** An import may have replaced values of this range, and only the files and the log know of it. */
  readonly superseded: TimeRange;
  readonly rows: Map<string, SeriesParts>;
  readonly stored: Map<string, StoredSeries>;
}

/** Also those that memory no longer knows. Without the files, their samples are missing. */
function allHostsOf({ shard, inMemory, selection }: ShardRead): FoundHost[] {
  const known = new Set(inMemory.map(({ id }) => id));
  return [...inMemory, ...selection.hosts.flatMap(({ host }) => (known.has(host) ? [] : foundHost(shard, host)))];
}

const outside = (samples: TimesAndValues, { startMs, endMs }: TimeRange): TimesAndValues =>
  (samples.times[0] ?? endMs) > endMs ? samples : filtered(samples, (_, time) => time < startMs || time > endMs);

class SampleRead {
  missingThroughMs: Millis | null = null;
  isEstimate = false;
  readonly #query: SampleQuery;
  readonly #range: TimeRange;
  readonly #figures: ReadFigures;
  readonly #pace: Pace;

  constructor(query: SampleQuery, figures: ReadFigures, pace: Pace) {
    this.#query = query;
    this.#range = { startMs: query.startMs - (query.leadMs ?? 0), endMs: query.endMs };
    this.#figures = figures;
    this.#pace = pace;
  }

  /**
   * Reads host by host. Samples can leave memory during each pause, so each host is checked for that.
   * @param owed the range that no other source has given.
   */
  async *fromMemory(
    hosts: readonly FoundHost[],
    owed: TimeRange = this.#query,
    read = (host: FoundHost) => partsOf(host, this.#range, this.#query.selector.columnsOf),
  ): AsyncIterable<readonly HostSamples[]> {
    let batch: HostSamples[] = [];
    let samples = 0;
    for (const host of hosts) {
      const wait = this.#pace(1);
      if (wait !== null) await wait;
      for (const parts of read(host)) {
        const { times, values, ends } = promqlSamplesOf(this.#counted(parts));
        if (times.length === 0) continue;
        const { definition } = parts;
        const labels = labelsOf(definition);
        batch.push(
          ends === undefined
            ? { host: host.id, definition, labels, times, values }
            : { host: host.id, definition, labels, times, values, ends },
        );
        samples += times.length;
        if (batch.length < BATCH_SERIES && samples < BATCH_SAMPLES) continue;
        yield batch;
        batch = [];
        samples = 0;
      }
      this.missingThroughMs = later(this.missingThroughMs, missingAt(host, owed));
    }
    if (batch.length > 0) yield batch;
  }

  async withFiles(
    files: Files,
    evictedMs: Millis,
    shards: readonly ReadableShard[],
  ): Promise<AsyncIterable<readonly HostSamples[]>> {
    const query = this.#query;
    const detail = query.detail?.();
    const startMs = detail === undefined ? query.startMs : minuteOf(this.#range.startMs);
    const reads: ShardRead[] = [];
    // The hosts are noted first, because the record of a target may be dropped during the query.
    for (const shard of shards) {
      const selection = await runPaced(selectFiles([shard], query, evictedMs), this.#pace);
      const inMemory = await runPaced(findSelected([shard], query), this.#pace);
      reads.push({ shard, inMemory, selection: { ...selection, shard: shard.id, startMs, detail } });
    }
    return this.#fromShards(files, reads);
  }

  async *#fromShards(files: Files, reads: readonly ShardRead[]): AsyncIterable<readonly HostSamples[]> {
    const hostCount = reads.reduce((sum, { selection }) => sum + selection.hosts.length, 0);
    for (const read of reads) {
      const { selection } = read;
      const workMax = (limits.history.exactSamplesMax * selection.hosts.length) / hostCount;
      const ask = () => files.samples({ ...selection, workMax }, this.#query.signal);
      const found =
        selection.hosts.length === 0
          ? null
          : await filesOrMemory<FoundSamples | TooMany | null>(files, 0, ask, () => null);
      if (found?.kind === 'tooMany') throw refusal(found, selection.seriesMax);
      try {
        yield* found === null ? this.fromMemory(allHostsOf(read)) : this.#joined(read, found);
      } finally {
        found?.close();
      }
    }
  }

  async *#joined(
    { shard, inMemory, selection }: ShardRead,
    found: FoundSamples,
  ): AsyncIterable<readonly HostSamples[]> {
    const rest = leftForMemory(this.#query, selection);
    const left = new Map(inMemory.map((host) => [host.id, host]));
    const leftovers = ({ host, range, rows, stored }: Unjoined) =>
      this.fromMemory([host], rest, function* () {
        yield* rows.values();
        yield* partsOf({ ...host, isWindowed: false, stored: [...stored.values()] }, range, () => []);
      });
    let current: Unjoined | null = null;
    for await (const batch of found.batches) {
      const { host: id } = batch[0] as FiledSeries;
      if (current?.host.id !== id) {
        if (current !== null) yield* leftovers(current);
        const host: FoundHost = left.get(id) ?? foundHost(shard, id);
        left.delete(id);
        // The ends of a series that came as rows are guessed from its rows, so those are all read.
        const isWhole = found.missingThroughMs() === null;
        const range = isWhole && !host.isWindowed ? rest : this.#range;
        const floor = (isWhole ? host.inStore?.floor : null) ?? Number.NEGATIVE_INFINITY;
        const superseded = { startMs: selection.startMs, endMs: Math.min(floor, selection.endMs) };
        current = await runPaced(this.#unjoined(host, range, superseded), this.#pace);
      }
      yield await runPaced(this.#join(batch, current), this.#pace);
    }
    if (current !== null) yield* leftovers(current);
    // The files have nothing of these hosts, or were not asked for them.
    const asked = new Set(selection.hosts.map(({ host }) => host));
    yield* this.fromMemory(
      [...left.values()].filter(({ id }) => asked.has(id)),
      rest,
    );
    yield* this.fromMemory([...left.values()].filter(({ id }) => !asked.has(id)));
    this.missingThroughMs = later(this.missingThroughMs, this.#inRange(found.missingThroughMs()));
  }

  *#unjoined(host: FoundHost, range: TimeRange, superseded: TimeRange): Work<Unjoined> {
    const all: Unjoined = { host, range, superseded, rows: new Map(), stored: new Map() };
    if (range.startMs > range.endMs) return all;
    yield* each(host.stored, 10, (series) => all.stored.set(identityOf(series.indexed.definition), series));
    for (const parts of partsOf({ ...host, stored: [] }, range, this.#query.selector.columnsOf)) {
      const identity = identityOf(parts.definition);
      all.stored.delete(identity);
      all.rows.set(identity, { ...parts, stored: parts.stored && copyOf({ ...parts, rows: null }) });
      yield 100 + (parts.rows?.times.length ?? 0);
    }
    return all;
  }

  *#join(batch: readonly FiledSeries[], { host, range, superseded, rows, stored }: Unjoined): Work<HostSamples[]> {
    const joined: HostSamples[] = [];
    for (const filed of batch) {
      const identity = identityOf(filed.definition);
      const series = stored.get(identity);
      const parts = rows.get(identity) ?? {
        definition: series?.indexed.definition ?? filed.definition,
        rows: null,
        stored: series === undefined ? null : host.store.samples(series, range.startMs, range.endMs),
      };
      rows.delete(identity);
      stored.delete(identity);
      const storedFromMs = parts.stored?.times[0] ?? Number.POSITIVE_INFINITY;
      const inMemory = copyOf(this.#counted(parts));
      const { ends: markers, ...samples } = yield* filed.read(outside(inMemory, superseded));
      if (samples.times.length === 0) continue;
      this.#figures.fileSamples += between(
        samples,
        0,
        (inMemory.times[0] ?? Number.POSITIVE_INFINITY) - 1,
      ).times.length;
      this.isEstimate ||= this.#inRange(samples.estimatedThroughMs ?? null) !== null;
      const hasEnds = markers.length > 0 || Number.isFinite(storedFromMs) || hasMarkers(host, parts);
      const olderTimes = () => between(samples, 0, storedFromMs - 1).times;
      joined.push({
        host: host.id,
        definition: parts.definition,
        labels: labelsOf(parts.definition),
        ...samples,
        values: this.#query.mayBorrow === true ? samples.values : samples.values.slice(),
        ...(hasEnds && { ends: parts.rows === null ? markers : withGuessedEnds(markers, olderTimes(), storedFromMs) }),
      });
      yield 200;
    }
    return joined;
  }

  #counted(parts: SeriesParts): SeriesParts {
    this.#figures.memorySamples += (parts.rows?.times.length ?? 0) + (parts.stored?.times.length ?? 0);
    return parts;
  }

  #inRange(time: Millis | null): Millis | null {
    return time !== null && time >= this.#query.startMs ? time : null;
  }
}

interface ShardRead {
  readonly shard: ReadableShard;
  readonly inMemory: readonly FoundHost[];
  readonly selection: Omit<HistorySamples, 'recent'>;
}

const refusal = ({ of }: TooMany, seriesMax: number) =>
  invalidArgument(
    'query',
    of === 'series'
      ? `the query needs more than ${seriesMax} series from disk: add matchers, or query a shorter time`
      : 'the range is too long to read from disk: use a shorter one',
  );

/** True if the sender of a series would mark its end. Files do not say whether samples came as rows, so the host and the metric decide. */
function hasMarkers(host: FoundHost, { definition, rows }: SeriesParts): boolean {
  if (rows !== null) return false;
  if (host.inStore === undefined) return host.shard.gone?.has(host.id) === true && !host.isWindowed;
  const isForwarded = host.shard.hosts.get(host.id)?.isForwarded === true;
  return (
    isForwarded || !Object.hasOwn(hostMetrics, definition.metric) || storedSeriesOf(host, definition) !== undefined
  );
}
