// The series that a PromQL selector matches, with or without their samples. Memory gives all samples. Files give one value for each interval,
// because they are read by a reduction.
import { CELL, momentOf, valueOf } from '../../core/compute/cells.ts';
import { parseFunction } from '../../core/compute/functions.ts';
import { mergeGroups, type PartialGroup } from '../../core/compute/partial.ts';
import { firstStepOf, type ReduceRequest } from '../../core/compute/request.ts';
import { decodeSeries } from '../../core/compute/series-group.ts';
import { cached } from '../../core/cached.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import type { Schema, SeriesDefinition } from '../../core/frame.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { instanceOf } from '../../core/prometheus/series.ts';
import {
  hostsOf,
  identityOf,
  labelsOf,
  labelTexts,
  metricsOf,
  type SeriesSelector,
} from '../../core/prometheus/selector.ts';
import { each, finish, type Work } from '../../core/work.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import type { HotWindow } from '../shard/shard.ts';
import type { HostSamples, HostSeries, ReadableShard, SampleQuery, SampleSet } from './reader.ts';
import type { SeriesQuery, SeriesSet, Thinning } from './reader.ts';
import { reduceWithFiles } from './reduce-files.ts';
import { cutAfter, evictedThrough, filesOrMemory, hasTooManyValues, type Sources, storedHosts } from './sources.ts';

/** Series in one batch, which is read without a pause. With an hour of samples each, that takes about 10 ms. */
const BATCH_SERIES = 256;

export async function readSamples(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SampleQuery,
  pace: Pace,
): Promise<SampleSet> {
  await runPaced(learnMemory(shards, query), pace);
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
    () => ({
      ...fromMemory(shards, query, pace, (window, host) => samplesInMemory(window, host, query)),
      thinning: null,
    }),
  );
}

export async function listSeries(
  sources: Sources,
  shards: readonly ReadableShard[],
  query: SeriesQuery,
  pace: Pace,
): Promise<SeriesSet<HostSeries>> {
  const { selector } = query;
  await runPaced(learnMemory(shards, query), pace);
  /** @param listed series that are left out, by host. */
  const inMemory = (range: SeriesQuery, listed: SeriesByHost = new Map()) =>
    fromMemory(shards, range, pace, (window, host) => [
      [...seriesIn(window.schemas(host, range.startMs, range.endMs), selector)]
        .filter(([identity]) => listed.get(host)?.has(identity) !== true)
        .map(([, series]) => ({ host, labels: labelsOf(series) })),
    ]);
  return filesOrMemory<SeriesSet<HostSeries>>(
    sources.files,
    evictedThrough(shards, selector.hosts, query),
    async (files, evictedMs) => {
      const request = requestFor(query, null);
      // Rows go on leaving memory while the files are read, so both sides overlap by a minute.
      const beforeMs = cutAfter(cutAfter(evictedMs));
      try {
        sources.admit(request);
        const hosts = storedHosts(shards, request.hosts);
        const stored = await files.reduce({ shards: shards.map(({ id }) => id), request, beforeMs, hosts, next: [] });
        const found = await runPaced(seriesOfGroups(stored.groups, selector), pace);
        const newer = beforeMs > query.endMs ? null : inMemory({ ...query, startMs: beforeMs }, found);
        async function* batches(): AsyncIterable<readonly HostSeries[]> {
          for (const [host, series] of found) yield Array.from(series.values(), ({ labels }) => ({ host, labels }));
          if (newer !== null) yield* newer.batches;
        }
        return { batches: batches(), missingThroughMs: () => newer?.missingThroughMs() ?? stored.missingThroughMs };
      } catch (error) {
        // Pages fill their menus from these lists, so a part is better than an error.
        const isBusy = error instanceof VedetteError && error.code === 'RESOURCE_EXHAUSTED';
        if (isBusy || hasTooManyValues(error)) return inMemory(query);
        throw error;
      }
    },
    () => inMemory(query),
  );
}

/** @param name null for the names of the labels. */
export function labelsIn(set: SeriesSet<HostSeries>, name: string | null, pace: Pace): SeriesSet<string> {
  const seen = new Set<string>();
  function* unseen(batch: readonly HostSeries[]): Work<string[]> {
    const texts: string[] = [];
    for (const { host, labels } of batch) {
      for (const text of [...labelTexts(labels, name), ...labelTexts(instanceOf(host), name)]) {
        if (!seen.has(text)) texts.push(text);
        seen.add(text);
      }
      yield 50;
    }
    return texts;
  }
  async function* batches(): AsyncIterable<readonly string[]> {
    for await (const batch of set.batches) yield await runPaced(unseen(batch), pace);
  }
  return { ...set, batches: batches() };
}

/** Matches the hosts and series that are in memory, because a read of memory cannot pause. */
function* learnMemory(shards: readonly ReadableShard[], { selector, startMs, endMs }: SeriesQuery): Work<void> {
  const schemas = new Set<Schema>();
  for (const { window } of shards)
    yield* each(yield* selector.learnHosts([...window.hosts.keys()]), 100, (host) => {
      for (const schema of window.schemas(host, startMs, endMs)) schemas.add(schema);
    });
  for (const schema of schemas) yield* selector.learnSchema(schema);
}

/** Reads host by host. Rows can leave memory during each pause, so each batch is checked for that. */
function fromMemory<Series>(
  shards: readonly ReadableShard[],
  { selector, startMs, endMs }: SeriesQuery,
  pace: Pace,
  read: (window: HotWindow, host: HostId) => Iterable<readonly Series[]>,
): SeriesSet<Series> {
  let missing: Millis | null = null;
  const hostsOfShards = shards.map((shard) => ({ shard, hosts: [...shard.window.hosts.keys()] }));

  function noteMissing({ window, hosts }: ReadableShard, host: HostId): void {
    const windowed = window.hosts.get(host);
    // Unless the host was deleted, its shard has moved to another broker.
    const lost = hosts.get(host)?.state === 'retired' ? null : endMs;
    const floor = windowed === undefined ? lost : windowed.floor;
    if (floor !== null && floor >= startMs) missing = Math.max(missing ?? 0, Math.min(floor, endMs));
  }

  async function* batches(): AsyncIterable<readonly Series[]> {
    for (const { shard, hosts } of hostsOfShards)
      for (const host of hosts) {
        const wait = pace(1);
        if (wait !== null) await wait;
        if (!selector.hosts(host)) continue;
        for (const batch of read(shard.window, host)) {
          noteMissing(shard, host);
          if (batch.length > 0) yield batch;
        }
      }
  }
  return { batches: batches(), missingThroughMs: () => missing };
}

/** The matching series of these schemas, by identity. */
function seriesIn(schemas: Iterable<Schema>, selector: SeriesSelector): Map<string, SeriesDefinition> {
  const found = new Map<string, SeriesDefinition>();
  for (const schema of schemas)
    for (const column of selector.columnsOf(schema)) {
      const series = schema.series[column];
      if (series !== undefined) found.set(identityOf(series), series);
    }
  return found;
}

/** Gives at least one batch. */
function* samplesInMemory(window: HotWindow, host: HostId, query: SeriesQuery): Iterable<readonly HostSamples[]> {
  const { selector, startMs, endMs } = query;
  const read = (columnsOf: SeriesSelector['columnsOf']) =>
    window
      .series(host, startMs, endMs, columnsOf, identityOf)
      .map(({ series, times, values }) => ({ host, labels: labelsOf(series), times, values }));
  const schemas = window.schemas(host, startMs, endMs);
  let columns = 0;
  for (const schema of schemas) columns += selector.columnsOf(schema).length;
  if (columns <= BATCH_SERIES) return yield columns === 0 ? [] : read(selector.columnsOf);
  const batchOf = new Map<string, number>();
  const batches: Map<Schema, number[]>[] = [];
  for (const schema of schemas)
    for (const column of selector.columnsOf(schema)) {
      const series = schema.series[column];
      if (series === undefined) continue;
      const batch = cached(batchOf, identityOf(series), () => Math.floor(batchOf.size / BATCH_SERIES));
      cached((batches[batch] ??= new Map()), schema, () => []).push(column);
    }
  for (const batch of batches) yield read((schema) => batch.get(schema) ?? []);
}

/** @param thinning null counts the samples of the whole range. */
function requestFor({ selector, startMs, endMs }: SeriesQuery, thinning: Thinning | null): ReduceRequest {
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
