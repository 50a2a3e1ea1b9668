// Series with one value for each interval, from a reduction. PromQL gets these if the real samples are too many to read, or have expired.
// Reductions see neither NaN nor stale markers.
import { cached } from '../../core/cached.ts';
import { CELL, momentOf, valueOf } from '../../core/compute/cells.ts';
import { parseFunction } from '../../core/compute/functions.ts';
import { mergeGroups, type PartialGroup } from '../../core/compute/partial.ts';
import { firstStepOf, type ReduceRequest } from '../../core/compute/request.ts';
import { decodeSeries } from '../../core/compute/series-group.ts';
import type { SeriesDefinition } from '../../core/frame.ts';
import type { HostId } from '../../core/ids.ts';
import { hostsOf, identityOf, labelsOf, metricsOf, type SeriesSelector } from '../../core/prometheus/selector.ts';
import { finish, type Work } from '../../core/work.ts';
import { runPaced } from '../../streams/run-work.ts';
import type { HostSamples, HostSeries, SampleQuery, SampleSet, SeriesQuery, Thinning } from './reader.ts';
import { type LongReduction, reduceWithFiles } from './reduce-files.ts';
import { evictedThrough, hasTooManyValues } from './sources.ts';

/** Null if every thinning gives too many values. */
export async function readThinned(
  reduction: Omit<LongReduction, 'evictedMs'>,
  query: SampleQuery,
): Promise<SampleSet | null> {
  for (const thinning of query.thinnings) {
    const request = requestFor(query, thinning);
    // More rows may have left memory during the last attempt.
    const evictedMs = evictedThrough(reduction.shards, query.selector.hosts, request) ?? request.startMs;
    try {
      const { groups, missingThroughMs } = await reduceWithFiles({ ...reduction, evictedMs }, request);
      const found = await runPaced(seriesOfGroups(groups, query.selector), reduction.pace);
      return { batches: thinnedSamples(found, request, thinning), thinning, missingThroughMs: () => missingThroughMs };
    } catch (error) {
      if (!hasTooManyValues(error)) throw error;
    }
  }
  return null;
}

function requestFor({ selector, startMs, endMs }: SeriesQuery, thinning: Thinning): ReduceRequest {
  return {
    fn: parseFunction(thinning.keep),
    metrics: metricsOf(selector.matchers),
    hosts: hostsOf(selector.matchers),
    labels: {},
    by: ['host', 'series'],
    separatesUnits: true,
    startMs: startMs - thinning.leadMs,
    endMs,
    stepMs: thinning.intervalMs,
    top: null,
  };
}

/** For each host, its series by identity. A series has several groups if its unit or kind has changed, but not its name in PromQL. */
type SeriesByHost = ReadonlyMap<HostId, Map<string, Pick<HostSeries, 'labels'> & { readonly groups: PartialGroup[] }>>;

function* seriesOfGroups(groups: readonly PartialGroup[], selector: SeriesSelector): Work<SeriesByHost> {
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
