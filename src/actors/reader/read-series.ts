// The series that a PromQL selector matches, with or without their samples. Memory gives all samples. Files give one value for each interval,
// because they are read by a reduction.
import { CELL, momentOf, valueOf } from '../../core/compute/cells.ts';
import { parseFunction } from '../../core/compute/functions.ts';
import { mergeGroups, type PartialGroup } from '../../core/compute/partial.ts';
import { firstStepOf, type ReduceRequest } from '../../core/compute/request.ts';
import { decodeSeries } from '../../core/compute/series-group.ts';
import { cached } from '../../core/cached.ts';
import { invalidArgument } from '../../core/errors.ts';
import type { SeriesDefinition } from '../../core/frame.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { hostsOf, identityOf, labelsOf, metricsOf, type SeriesSelector } from '../../core/prometheus/selector.ts';
import { finish, type Work } from '../../core/work.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import { BATCH_SERIES, findSelected, type FoundHost, later, missingAt, partsOf } from './find-series.ts';
import { promqlSamplesOf } from './join-samples.ts';
import type { HostSamples, HostSeries, ReadableShard, SampleQuery, SampleSet } from './reader.ts';
import type { SeriesQuery, SeriesSet, Thinning, TimeRange } from './reader.ts';
import { reduceWithFiles } from './reduce-files.ts';
import { evictedThrough, filesOrMemory, hasTooManyValues, type Sources } from './sources.ts';

/** A batch also ends with this many samples, which take about 2 ms to unpack. */
const BATCH_SAMPLES = 100_000;

export async function readSamples(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  return filesOrMemory<SampleSet>(
    sources.files,
    evictedThrough(shards, query.selector.hosts, query),
    async (files) => {
      for (const thinning of query.thinnings) {
        const request = requestFor(query, thinning);
        sources.admit(request);
        // More rows may have left memory during the last attempt.
        const evictedMs = evictedThrough(shards, query.selector.hosts, request) ?? request.startMs;
        try {
          const { groups, missingThroughMs } = await reduceWithFiles(
            { ...sources, files, shards, evictedMs, pace },
            request,
          );
          const found = await runPaced(seriesOfGroups(groups, query.selector), pace);
          return {
            batches: thinnedSamples(found, request, thinning),
            thinning,
            missingThroughMs: () => missingThroughMs,
          };
        } catch (error) {
          if (!hasTooManyValues(error)) throw error;
        }
      }
      throw invalidArgument(
        'query',
        query.thinnings.length === 0
          ? 'the range is too long to read from disk: use a shorter one'
          : 'the query needs too many samples from disk: add matchers, or query a shorter time',
      );
    },
    async () => {
      const hosts = await runPaced(findSelected(shards, query), pace);
      const set = fromMemory(
        hosts,
        query,
        pace,
        (host) => samplesAt(host, query),
        ({ times }) => times.length,
      );
      return { ...set, thinning: null };
    },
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

function* samplesAt(host: FoundHost, query: SeriesQuery): Iterable<HostSamples> {
  for (const parts of partsOf(host, query, query.selector.columnsOf)) {
    const { times, values, ends } = promqlSamplesOf(parts);
    const labels = labelsOf(parts.definition);
    if (times.length > 0)
      yield ends === undefined
        ? { host: host.id, labels, times, values }
        : { host: host.id, labels, times, values, ends };
  }
}

/** @param thinning null counts the samples of the whole range. */
export function requestFor({ selector, startMs, endMs }: SeriesQuery, thinning: Thinning | null): ReduceRequest {
  return {
    fn: parseFunction(thinning?.keep ?? 'count'),
    metrics: metricsOf(selector.matchers),
    hosts: hostsOf(selector.matchers),
    labels: {},
    by: ['host', 'series'],
    separatesUnits: true,
    startMs: startMs - (thinning?.leadMs ?? 0),
    endMs,
    stepMs: thinning?.intervalMs ?? null,
    top: null,
  };
}

/** For each host, its series by identity. A series has several groups if its unit or kind has changed, but not its name in PromQL. */
export type SeriesByHost = ReadonlyMap<
  HostId,
  Map<string, Pick<HostSeries, 'labels'> & { readonly groups: PartialGroup[] }>
>;

export function* seriesOfGroups(groups: readonly PartialGroup[], selector: SeriesSelector): Work<SeriesByHost> {
  const found = new Map<HostId, NonNullable<ReturnType<SeriesByHost['get']>>>();
  const definitions = new Map<string, SeriesDefinition | null>();
  const hosts = new Set(yield* selector.learnHosts([...new Set(groups.map(({ key }) => key?.[0] ?? ''))]));
  for (const group of groups) {
    yield 200;
    const [host = '', name = ''] = group.key ?? [];
    if (!definitions.has(name)) {
      const decoded = decodeSeries(name);
      definitions.set(name, (yield* selector.series(labelsOf(decoded))) ? decoded : null);
    }
    const series = definitions.get(name) ?? null;
    if (series === null || !hosts.has(host) || !selector.hosts(host)) continue;
    const ofHost = cached(found, host as HostId, () => new Map());
    cached(ofHost, identityOf(series), () => ({ labels: labelsOf(series), groups: [] })).groups.push(group);
  }
  return found;
}

function* thinnedSamples(
  found: SeriesByHost,
  request: ReduceRequest,
  { keep, intervalMs }: Thinning,
): Iterable<readonly HostSamples[]> {
  const first = firstStepOf(request);
  // A sum takes only whole intervals. The other functions also see the last one, which ends with the range.
  const latestMs = keep === 'sum' || keep === 'count' ? Number.POSITIVE_INFINITY : request.endMs;
  for (const [host, series] of found)
    for (const { labels, groups } of series.values()) {
      const { cells } = finish(mergeGroups(request.fn, groups));
      const [times, values] = [new Float64Array(cells.length / CELL), new Float64Array(cells.length / CELL)];
      let count = 0;
      for (let step = 0; step < times.length; step++) {
        const at = step * CELL;
        if (cells[at] === 0) continue;
        times[count] = keep === 'last' ? momentOf(cells, at) : Math.min(latestMs, first + (step + 1) * intervalMs - 1);
        values[count++] = valueOf(request.fn, cells, at);
      }
      yield [{ host, labels, times: times.subarray(0, count), values: values.subarray(0, count) }];
    }
}
