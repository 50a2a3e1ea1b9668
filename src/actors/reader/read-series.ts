// The samples of the series that a PromQL selector matches. Files and memory both give all their samples, and each series is joined by time.
import { invalidArgument } from '../../core/errors.ts';
import type { FoundSamples } from '../../core/history/found-series.ts';
import { hostMetrics } from '../../core/host-metrics.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { identityOf, labelsOf } from '../../core/prometheus/selector.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import { byHostAndIdentity, type FiledSeries, leftForMemory, selectFiles, withFiledHosts } from './filed-series.ts';
import { BATCH_SERIES, findSelected, type FoundHost, later, missingAt, partsOf } from './find-series.ts';
import { type SeriesParts, storedSeriesOf } from './find-series.ts';
import { promqlSamplesOf } from './join-samples.ts';
import type { HostSamples, ReadableShard, SampleQuery, SampleSet, SeriesQuery, SeriesSet } from './reader.ts';
import type { TimeRange } from './reader.ts';
import { evictedThrough, filesOrMemory, type Sources } from './sources.ts';
import { readThinned } from './thinned-series.ts';

/** A batch also ends with this many samples, which take about 2 ms to unpack. */
const BATCH_SAMPLES = 100_000;

export function readSamples(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  /** @param checked the times for which memory must have all samples. */
  async function join(found: FoundSamples | null, checked: TimeRange): Promise<SampleSet> {
    const filed = await runPaced(byHostAndIdentity(found?.series ?? []), pace);
    const hosts = withFiledHosts(await runPaced(findSelected(shards, query), pace), shards, filed);
    const read = (host: FoundHost) => samplesAt(host, query, found, filed.get(host.id));
    const { batches, missingThroughMs } = fromMemory(hosts, checked, pace, read, ({ times }) => times.length);
    return {
      batches,
      thinning: null,
      missingThroughMs: () => later(missingThroughMs(), found?.missingThroughMs ?? null),
    };
  }

  return filesOrMemory(
    sources.files,
    evictedThrough(shards, query.selector.hosts, query),
    async (files, evictedMs) => {
      sources.admit(query);
      const selection = await runPaced(selectFiles(shards, query, evictedMs), pace);
      const found = await files.samples({ ...selection, samplesMax: limits.history.samplesMax }, query.signal);
      const exact = found.kind === 'found' ? found : null;
      if (exact === null || exact.missingThroughMs !== null) {
        // Rollups are kept longer than samples. They are no help if a file is damaged.
        const thinned = await readThinned({ ...sources, files, shards, pace }, query);
        const lostMs = exact?.missingThroughMs ?? Number.POSITIVE_INFINITY;
        if (thinned !== null && (thinned.missingThroughMs() ?? Number.NEGATIVE_INFINITY) < lostMs) return thinned;
      }
      if (exact !== null) return join(exact, leftForMemory(query, selection));
      throw invalidArgument(
        'query',
        query.thinnings.length === 0
          ? 'the range is too long to read from disk: use a shorter one'
          : 'the query needs too many samples from disk: add matchers, or query a shorter time',
      );
    },
    () => join(null, query),
  );
}

/** Reads host by host. Samples can leave memory during each pause, so each batch is checked for that. */
export function fromMemory<Series>(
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

/** @param filed the host's series in `found`. Those that memory has, too, are removed from it. */
function* samplesAt(
  host: FoundHost,
  query: SeriesQuery,
  found: FoundSamples | null,
  filed: Map<string, FiledSeries> | undefined,
): Iterable<HostSamples> {
  function joined(parts: SeriesParts, inFiles: FiledSeries | undefined): HostSamples {
    const [from, to] = inFiles === undefined ? [] : [found?.ends[inFiles.at - 1] ?? 0, found?.ends[inFiles.at]];
    const older =
      found === null || to === undefined
        ? null
        : { times: found.times.subarray(from, to), values: found.values.subarray(from, to) };
    const { times, values, ends } = promqlSamplesOf(parts, older, older !== null && hasMarkers(host, parts));
    const labels = labelsOf(parts.definition);
    return ends === undefined
      ? { host: host.id, labels, times, values }
      : { host: host.id, labels, times, values, ends };
  }
  for (const parts of partsOf(host, query, query.selector.columnsOf)) {
    const inFiles = filed?.get(identityOf(parts.definition));
    filed?.delete(identityOf(parts.definition));
    const series = joined(parts, inFiles);
    if (series.times.length > 0) yield series;
  }
  for (const inFiles of filed?.values() ?? []) {
    const series = joined({ definition: inFiles.definition, rows: null, stored: null }, inFiles);
    if (series.times.length > 0) yield series;
  }
}

/** True if the sender of a series would mark its end. Files do not say whether samples came as rows, so the host and the metric decide. */
function hasMarkers(host: FoundHost, { definition, rows }: SeriesParts): boolean {
  if (rows !== null || host.inStore === undefined) return false;
  const isForwarded = host.shard.hosts.get(host.id)?.isForwarded === true;
  return (
    isForwarded || !Object.hasOwn(hostMetrics, definition.metric) || storedSeriesOf(host, definition) !== undefined
  );
}
