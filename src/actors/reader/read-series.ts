// The samples of the series that a PromQL selector matches. Files and memory both give their samples, and each series is joined by time.
import type { SeriesDefinition } from '../../core/frame.ts';
import { countsAt } from '../../core/history/collect-samples.ts';
import { minuteOf } from '../../core/history/detail.ts';
import { type FoundSamples, isInSlice, type SelectedHost } from '../../core/history/found-series.ts';
import { PackedReader } from '../../core/history/packed-samples.ts';
import { hostMetrics } from '../../core/host-metrics.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { identityOf, labelsOf } from '../../core/prometheus/selector.ts';
import type { TimesAndValues } from '../../core/series/sorted-samples.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import { byHostAndIdentity, type FiledSeries, leftForMemory, selectFiles } from './filed-series.ts';
import { type FiledSlice, readSlices } from './filed-slices.ts';
import { BATCH_SERIES, type ColumnsOf, findSelected, type FoundHost, foundHost, later } from './find-series.ts';
import { missingAt, partsOf, type SeriesParts, storedSeriesOf } from './find-series.ts';
import { mergeByTime, promqlSamplesOf } from './join-samples.ts';
import type {
  HostSamples,
  ReadableShard,
  ReadFigures,
  SampleQuery,
  SampleSet,
  SeriesSet,
  TimeRange,
} from './reader.ts';
import { evictedThrough, type Files, type Sources, storedHosts } from './sources.ts';

/** A batch also ends with this many samples, which take about 2 ms to unpack. */
const BATCH_SAMPLES = 100_000;

const samplesIn = ({ times }: HostSamples): number => times.length;

export async function readSamples(
  { files, admit, figures }: Sources,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  const evictedMs = evictedThrough(shards, query.selector.hosts, query);
  if (files !== null && evictedMs !== null) {
    admit(query);
    return withFiles({ files, figures }, evictedMs, shards, query, pace);
  }
  const range = withLead(query);
  const read = (host: FoundHost) => samplesAt(host, range, query.selector.columnsOf, null, figures);
  const hosts = await runPaced(findSelected(shards, query), pace);
  return { ...fromMemory(hosts, query, pace, read, samplesIn), isEstimate: () => false };
}

const withLead = ({ startMs, endMs, leadMs = 0 }: SampleQuery): TimeRange => ({ startMs: startMs - leadMs, endMs });

async function withFiles(
  { files, figures }: { readonly files: Files; readonly figures: ReadFigures },
  evictedMs: Millis,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  // The record of a target may be dropped during the query.
  const shardOf = new Map(
    shards.flatMap((shard) => storedHosts([shard], []).map(({ host }) => [host, shard] as const)),
  );
  const selection = await runPaced(selectFiles(shards, query, evictedMs), pace);
  const inMemory = new Map((await runPaced(findSelected(shards, query), pace)).map((host) => [host.id, host]));
  const hostOf = (id: HostId, shard = shardOf.get(id)): FoundHost[] =>
    shard === undefined ? [] : [inMemory.get(id) ?? foundHost(shard, id)];
  const detail = query.detail?.();
  const startMs = detail === undefined ? query.startMs : minuteOf(withLead(query).startMs);
  const slices = readSlices({
    ...{ files, pace, signal: query.signal },
    query: { ...selection, startMs, detail, mayPack: true },
    shardsOf: (hosts) =>
      shards.filter((shard) => hosts.some(({ host }) => shardOf.get(host) === shard)).map(({ id }) => id),
  });
  const inRange = (time: Millis | null = null) => (time !== null && time >= query.startMs ? time : null);
  let missing: Millis | null = null;
  let isEstimate = false;

  async function* join(hosts: readonly FoundHost[], slice: FiledSlice | null): AsyncIterable<readonly HostSamples[]> {
    const found = slice?.found ?? null;
    const packed = found?.packed === undefined ? null : new PackedReader(found.packed);
    const filed = await runPaced(byHostAndIdentity(found?.series ?? [], packed?.series()), pace);
    const parts = new Map(slice?.hosts.map((part) => [part.host, part]));
    const rest = found === null ? query : leftForMemory(query, selection);
    // Summaries stand for all samples of their time, so memory must not add any to them.
    const summarizedMs = detail?.rollups === 'uncut' ? found && selection.endMs : found?.estimatedThroughMs;
    const range = { ...query, startMs: (summarizedMs ?? withLead(query).startMs - 1) + 1 };
    function read(host: FoundHost): Iterable<HostSamples> {
      const [own, columnsOf] = narrowed(host, query.selector.columnsOf, parts.get(host.id));
      // The ends of a series that came as rows are guessed from its rows, so those are all read.
      const needed = found?.missingThroughMs === null && !host.isWindowed ? rest : range;
      return samplesAt(
        own,
        needed,
        columnsOf,
        found && { found, packed, series: filed.get(host.id) ?? new Map() },
        figures,
      );
    }
    const set = fromMemory(hosts, rest, pace, read, samplesIn);
    yield* set.batches;
    missing = later(missing, later(set.missingThroughMs(), inRange(found?.missingThroughMs)));
    isEstimate ||= inRange(found?.estimatedThroughMs) !== null;
  }

  async function* batches(): AsyncIterable<readonly HostSamples[]> {
    for await (const slice of slices)
      yield* join(
        slice.hosts.flatMap(({ host }) => hostOf(host)),
        slice,
      );
    for (const { host } of selection.hosts) inMemory.delete(host);
    yield* join([...inMemory.values()], null);
  }
  return { batches: batches(), missingThroughMs: () => missing, isEstimate: () => isEstimate };
}

/** Keeps the series of a host that are in a slice. */
function narrowed(host: FoundHost, columnsOf: ColumnsOf, part: SelectedHost | undefined): [FoundHost, ColumnsOf] {
  if (part === undefined || (part.from === undefined && part.before === undefined)) return [host, columnsOf];
  return [
    { ...host, stored: host.stored.filter(({ indexed }) => isInSlice(part, indexed.definition)) },
    (schema) => columnsOf(schema).filter((column) => isInSlice(part, schema.series[column] as SeriesDefinition)),
  ];
}

/** Reads host by host. Samples can leave memory during each pause, so each batch is checked for that. */
function fromMemory<Series>(
  hosts: readonly FoundHost[],
  range: TimeRange,
  pace: Pace,
  read: (host: FoundHost) => Iterable<Series>,
  samplesOf: (series: Series) => number = () => 0,
): SeriesSet<Series> {
  let missing: Millis | null = null;
  async function* batches(): AsyncIterable<readonly Series[]> {
    let batch: Series[] = [];
    let samples = 0;
    for (const host of hosts) {
      const wait = pace(1);
      if (wait !== null) await wait;
      for (const series of read(host)) {
        samples += samplesOf(series);
        if (batch.push(series) < BATCH_SERIES && samples < BATCH_SAMPLES) continue;
        yield batch;
        [batch, samples] = [[], 0];
      }
      missing = later(missing, missingAt(host, range));
    }
    if (batch.length > 0) yield batch;
  }
  return { batches: batches(), missingThroughMs: () => missing };
}

/** The answer of the files, and a host's series in it. */
interface FiledAtHost {
  readonly found: FoundSamples;
  readonly packed: PackedReader | null;
  readonly series: Map<string, FiledSeries>;
}

/** The arrays are valid only until the next call. */
function samplesInFiles({ found, packed }: FiledAtHost, { at, packedAt }: FiledSeries): TimesAndValues {
  const own = (all: Float64Array) => all.subarray(found.ends[at - 1] ?? 0, found.ends[at]);
  const flat = at < 0 ? null : { times: own(found.times), values: own(found.values) };
  return mergeByTime(packedAt < 0 ? null : (packed?.read(packedAt) ?? null), flat);
}

/** @param filed the series that memory has, too, are removed from it. */
function* samplesAt(
  host: FoundHost,
  range: TimeRange,
  columnsOf: ColumnsOf,
  filed: FiledAtHost | null,
  figures: ReadFigures,
): Iterable<HostSamples> {
  function joined(parts: SeriesParts, inFiles: FiledSeries | undefined): HostSamples {
    const { definition } = parts;
    const labels = labelsOf(definition);
    figures.memorySamples += (parts.rows?.times.length ?? 0) + (parts.stored?.times.length ?? 0);
    if (filed === null || inFiles === undefined) {
      const { times, values, ends } = promqlSamplesOf(parts, null, false);
      return ends === undefined
        ? { host: host.id, definition, labels, times, values }
        : { host: host.id, definition, labels, times, values, ends };
    }
    const { ends, counts: all } = filed.found;
    const older = samplesInFiles(filed, inFiles);
    figures.fileSamples += older.times.length;
    const samples = promqlSamplesOf(parts, older, hasMarkers(host, parts));
    const counts =
      all && countsAt(samples.times, older.times, all.subarray(ends[inFiles.at - 1] ?? 0, ends[inFiles.at]));
    return { host: host.id, definition, labels, ...samples, ...(counts === null ? {} : { counts }) };
  }
  const estimatedThroughMs = filed?.found.estimatedThroughMs ?? null;
  const marked = (series: HostSamples) => (estimatedThroughMs === null ? series : { ...series, estimatedThroughMs });
  for (const parts of range.startMs > range.endMs ? [] : partsOf(host, range, columnsOf)) {
    const inFiles = filed?.series.get(identityOf(parts.definition));
    filed?.series.delete(identityOf(parts.definition));
    const series = joined(parts, inFiles);
    if (series.times.length > 0) yield marked(series);
  }
  for (const inFiles of filed?.series.values() ?? []) {
    const series = joined({ definition: inFiles.definition, rows: null, stored: null }, inFiles);
    if (series.times.length > 0) yield marked(series);
  }
}

/** True if the sender of a series would mark its end. Files do not say whether samples came as rows, so the host and the metric decide. */
function hasMarkers(host: FoundHost, { definition, rows }: SeriesParts): boolean {
  if (rows !== null) return false;
  if (host.inStore === undefined) return host.shard.gone?.has(host.id) === true && !host.isWindowed;
  const isForwarded = host.shard.hosts.get(host.id)?.isForwarded === true;
  return (
    isForwarded || !Object.hasOwn(hostMetrics, definition.metric) || storedSeriesOf(host, definition) !== undefined
  );
}
