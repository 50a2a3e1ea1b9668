// Aggregates over blocks. Whole minutes come from rollups where a series has them, and the rest from samples (core/data/history/spans.ts).
import { type Chunk, countOf } from '../../../../core/data/blocks/format.ts';
import { byFirstTime, type LoadedChunks, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { type FirstStretch, isGrowth } from '../../../../core/data/compute/growth.ts';
import { type PartialResult, widened } from '../../../../core/data/compute/partial.ts';
import { endOfHost } from '../../../../core/data/compute/request.ts';
import { type AddedSeries, REDUCED_FIELDS, SeriesCells } from '../../../../core/data/compute/series-cells.ts';
import { cached } from '../../../../core/base/cached.ts';
import { invalidArgument } from '../../../../core/base/errors.ts';
import {
  correctRollups,
  fieldsFor,
  isMarks,
  measuredChunks,
  measuredSamples,
  withLater,
} from '../../../../core/data/history/corrections.ts';
import { minuteOf, type Minutes, withRanges } from '../../../../core/data/history/detail.ts';
import type { SeriesChunks } from '../../../../core/data/history/found-series.ts';
import {
  asRollups,
  deletionCuts,
  expiredThrough,
  isIn,
  isLasting,
  isRolledUp,
  isRollups,
} from '../../../../core/data/history/spans.ts';
import { samplesIn, spansOf, without } from '../../../../core/data/history/spans.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { seriesKey } from '../../../../core/data/model/names.ts';
import { between, NO_SAMPLES, overlaid, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { each, mapped, type Work } from '../../../../core/base/work.ts';
import { runPaced } from '../../../../streams/run-work.ts';
import type { HistoryReduce, StoredHost } from '../history-store.ts';
import { type BlockRead, SeriesTable } from './block-read.ts';
import { addRecent, filterOf, metricTests } from './filters.ts';
import { byHost } from './select-samples.ts';
import { latest, type ShardBlocks } from './shard-blocks.ts';

interface Planned {
  readonly series: SeriesChunks;
  readonly chunks: readonly Chunk[];
  /** The minutes that are read from samples; null for all. */
  readonly sampled: Minutes | null;
}

/** The first moment after the requested range. */
const endOf = ({ request, beforeMs }: HistoryReduce): Millis => Math.min(beforeMs, request.endMs + 1);

/** The whole minutes that touch the range, with an inclusive end. */
export const minutesOf = (query: HistoryReduce): readonly [Millis, Millis] => [
  minuteOf(query.request.startMs),
  minuteOf(endOf(query) - 1) + MINUTE_MS - 1,
];

/** @throws VedetteError INVALID_ARGUMENT if the result would be too large, or a quantile needs expired samples. */
export async function reduceBlocks(
  read: BlockRead,
  shards: readonly ShardBlocks[],
  query: HistoryReduce,
): Promise<PartialResult> {
  const { request, hosts } = query;
  const tests = metricTests(request.metrics, 'metric');
  const filter = filterOf(tests, hosts, ...minutesOf(query));
  const recent = tableFor(request);
  const reduction = new Reduction(query);
  await runPaced(
    addRecent(recent, query.recent, { ...filter, startMs: request.startMs, endMs: endOf(query) - 1 }),
    read.pace,
  );
  await runPaced(reduction.noteNext(), read.pace);
  const onlyRecent = new Set(recent.all);
  async function reduceAll(all: readonly SeriesChunks[], shard: ShardBlocks): Promise<void> {
    function plan(series: SeriesChunks): Planned {
      const own = recent.get(series.host, series.definition);
      if (own !== undefined) onlyRecent.delete(own);
      series.recent = own?.recent ?? NO_SAMPLES;
      return reduction.plan(series, shard);
    }
    const planned = await runPaced(
      mapped(await runPaced(byHost(all), read.pace), ({ chunks }) => 50 + 10 * chunks.length, plan),
      read.pace,
    );
    for await (const [some, loaded] of read.load(planned)) await runPaced(reduction.addAll(some, loaded), read.pace);
  }
  for (const shard of shards) await reduceAll((await read.find(shard.blocks, filter, tableFor(request))).all, shard);
  await reduceAll([...onlyRecent], NO_BLOCKS);
  await runPaced(reduction.addOnlyNext(), read.pace);
  const missingThroughMs = latest(reduction.expiredMs, ...shards.map((shard) => shard.missingThroughMs()));
  return {
    ...(await runPaced(reduction.cells.finish(), read.pace)),
    missingThroughMs: missingThroughMs === null ? null : Math.min(missingThroughMs, request.endMs),
    ...widened(reduction.isWidened),
  };
}

/** As in memory, a counter goes on growing when its unit changes. */
const tableFor = ({ fn }: HistoryReduce['request']): SeriesTable =>
  isGrowth(fn) ? new SeriesTable(({ series, labels }) => `${series.metric} ${labels}`) : new SeriesTable();

const NO_BLOCKS: ShardBlocks = { blocks: [], samplesFromMs: 0, hasAllRollups: true, missingThroughMs: () => null };

class Reduction {
  readonly cells: SeriesCells;
  /** The last time whose samples were needed, and have expired. */
  expiredMs: Millis | null = null;
  /** True if a rollup at either end has samples from beyond the range. */
  isWidened = false;
  readonly #query: HistoryReduce;
  readonly #hosts: ReadonlyMap<HostId, StoredHost>;
  /** The stretches of `HistoryReduce.next` that are not added yet, by host and series. */
  readonly #next = new Map<HostId, Map<string, FirstStretch>>();
  readonly #samples = new Unpacker();
  readonly #lasting = new Unpacker();

  constructor(query: HistoryReduce) {
    this.cells = new SeriesCells(query.request);
    this.#query = query;
    this.#hosts = new Map(query.hosts.map((one) => [one.host, one]));
  }

  noteNext(): Work<void> {
    return each(this.#query.next, 100, (next) =>
      cached(this.#next, next.host, () => new Map()).set(seriesKey(next.definition), next),
    );
  }

  /** Adds the counters that begin in memory. */
  *addOnlyNext(): Work<void> {
    for (const ofHost of this.#next.values())
      for (const { host, definition } of ofHost.values()) {
        yield* this.cells.addSamples(this.#take(host, definition), NO_SAMPLES);
        yield 200;
      }
  }

  #take(host: HostId, filed: SeriesDefinition): AddedSeries {
    const ofHost = this.#next.get(host);
    const next = ofHost?.get(seriesKey(filed));
    ofHost?.delete(seriesKey(filed));
    const { labels, otlpCounters } = this.#hosts.get(host) ?? {};
    return { host, hostLabels: labels, otlpCounters, definition: next?.definition ?? filed, next };
  }

  /** The end of a host counts in whole minutes, so that rollups can answer. */
  #endOf(host: HostId): Millis {
    return Math.min(endOf(this.#query), minuteOf(endOfHost(this.#query.request, host)));
  }

  plan(series: SeriesChunks, { samplesFromMs, hasAllRollups }: ShardBlocks): Planned {
    const { fn, startMs, stepMs } = this.#query.request;
    const beforeMs = this.#endOf(series.host);
    if (beforeMs <= startMs) return { series, chunks: [], sampled: null };
    const { chunks } = series;
    const isLong = startMs < samplesFromMs || beforeMs - startMs >= limits.history.minutesFromMs;
    const usesMinutes = fn.kind !== 'quantile' && (stepMs === null ? isLong : stepMs % MINUTE_MS === 0);
    if (!usesMinutes || !chunks.some(isRollups)) {
      const expiredMs = expiredThrough(chunks, startMs, samplesFromMs);
      if (expiredMs !== null && fn.kind === 'quantile') throw needsSamples(fn.name, samplesFromMs);
      this.expiredMs = latest(this.expiredMs, expiredMs);
      return checked({ series, chunks: measuredChunks(series), sampled: null });
    }
    const cuts = [startMs, beforeMs].filter((time) => time % MINUTE_MS !== 0);
    const ranges = [...cuts.map((time) => [time, time] as const), ...deletionCuts(chunks)];
    const { times } = series.recent;
    if (times.length > 0) ranges.push([times[0] ?? 0, times.at(-1) ?? 0]);
    // Earlier releases wrote a mark without those for the rest of its minute.
    for (const { timeline } of chunks.filter(isMarks)) ranges.push([timeline.firstMs, timeline.lastMs]);
    if (!hasAllRollups) ranges.push([startMs, beforeMs]);
    // If the samples at either end have expired, the whole minute at that end is included.
    const sampled = withRanges(new Float64Array(0), ranges).map((bound) => Math.max(bound, samplesFromMs));
    this.isWidened ||= cuts.some(
      (time) => time < samplesFromMs && expiredThrough(chunks, minuteOf(time), minuteOf(time) + MINUTE_MS) !== null,
    );
    const isWanted = (chunk: Chunk) => !isRolledUp(chunk) || isIn(sampled, chunk);
    return checked({ series, chunks: chunks.filter(isWanted), sampled });
  }

  *addAll(some: readonly Planned[], loaded: LoadedChunks): Work<void> {
    for (const planned of some) {
      this.#samples.reuse();
      this.#lasting.reuse();
      yield* this.#add(planned, loaded);
    }
  }

  *#add({ series, sampled, chunks: planned }: Planned, loaded: LoadedChunks): Work<void> {
    const { host, definition } = series;
    const { fn, startMs } = this.#query.request;
    const endMs = this.#endOf(host) - 1;
    if (endMs < startMs) return;
    const within = (all: TimesAndValues) => between(all, startMs, endMs);
    if (sampled === null) {
      const samples = within(yield* measuredSamples(this.#samples, loaded, { ...series, chunks: planned }, endMs));
      if (samples.times.length > 0) yield* this.cells.addSamples(this.#take(host, definition.series), samples);
      return;
    }
    const found = planned.filter((chunk) => loaded.has(chunk));
    const marks = yield* this.#lasting.samples(loaded, found.filter(isMarks));
    const chunks = found.sort(byFirstTime);
    const rolledUp = samplesIn(yield* this.#samples.samples(loaded, chunks.filter(isRolledUp), endMs), sampled);
    const { rollups, samples: others } = correctRollups(
      yield* this.#samples.rollups(loaded, chunks.filter(isRollups), fieldsFor(marks, REDUCED_FIELDS[fn.kind])),
      yield* this.#lasting.samples(loaded, chunks.filter(isLasting), endMs),
      marks,
    );
    const samples = within(withLater(overlaid(rolledUp, others), overlaid(samplesIn(marks, sampled), series.recent)));
    const minutes = without(sampled, minuteOf(startMs), minuteOf(endMs) + MINUTE_MS);
    const spans = [...spansOf(rollups, minutes, asRollups(samples))];
    if (spans.length > 0) yield* this.cells.addSpans(this.#take(host, definition.series), spans);
  }
}

function checked(planned: Planned): Planned {
  const { samplesMax } = limits.history;
  if (countOf(planned.chunks) <= samplesMax) return planned;
  throw invalidArgument(
    'start',
    `a series has more than ${samplesMax} samples in the range: start later, or use steps of whole minutes`,
  );
}

function needsSamples(name: string, samplesFromMs: Millis) {
  const since = new Date(samplesFromMs).toISOString();
  return invalidArgument(
    'start',
    `${name} needs all samples, and they are complete only since ${since}: start later, or use avg, min or max`,
  );
}
