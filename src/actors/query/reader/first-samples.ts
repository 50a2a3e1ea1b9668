// The first samples that each series has in memory after the cut (sources.ts). The growth of a counter across the cut needs them, however
// long the series was silent.
import { groupBy } from '../../../core/base/collections.ts';
import type { ReduceRequest } from '../../../core/data/compute/request.ts';
import type { SampleRecord, SeriesDefinition } from '../../../core/data/model/frame.ts';
import { temporarySchema } from '../../../core/data/history/host-entries.ts';
import { firstAtLeast } from '../../../core/data/history/series-runs.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { seriesKey } from '../../../core/data/model/names.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import { predicateOf } from '../../../core/data/series/predicate.ts';
import type { Work } from '../../../core/base/work.ts';
import type { TimesAndValues } from '../../cluster/shard/series/series-memory.ts';
import { findHosts, type FoundHost, type FoundSeries, later, missingAt, partsOf, seriesOf } from './find-series.ts';
import { measuredOf } from './join-samples.ts';
import type { ReadableShard, TimeRange } from './reader.ts';
import { hostsInMemory } from './sources.ts';

/** Most series have a sample within this time. Only the others are read further. */
export const SOON_MS = 60_000;
/** A schema of this many series takes about 2 ms to make. */
const BLOCK_SERIES = 1_024;

/** The first sample of a series. If that is not soon after the cut, also the others of its step. */
export interface FirstSamples extends TimesAndValues {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
}

export interface FoundFirsts {
  readonly series: readonly FirstSamples[];
  /** Not null if some of them may have left memory meanwhile. */
  readonly missingThroughMs: Millis | null;
}

/** @param lateFromMs a series that begins at this time or later gets its whole step. @param onlyLate leaves the other series out. */
export function* findFirsts(
  shards: readonly ReadableShard[],
  request: ReduceRequest,
  cut: Millis,
  { lateFromMs = Number.POSITIVE_INFINITY, onlyLate = false } = {},
): Work<FoundFirsts> {
  const { metrics, endMs, stepMs } = request;
  const isWanted = matchHostNames(request.hosts);
  const wanted = predicateOf(metrics, 'metric');
  const soon = { startMs: cut, endMs: Math.min(cut + SOON_MS - 1, lateFromMs - 1, endMs) };
  const series: FirstSamples[] = [];
  let missingThroughMs: Millis | null = null;

  function* read(
    host: FoundHost,
    all: readonly FoundSeries[],
    range: TimeRange,
    found: Map<string, FirstSamples>,
  ): Work<void> {
    for (const one of all) {
      const parts = partsOf(one, range);
      const { times, values } = measuredOf(parts);
      const [key, [time = Number.POSITIVE_INFINITY]] = [seriesKey(parts.definition), times];
      if (time < (found.get(key)?.times[0] ?? Number.POSITIVE_INFINITY)) {
        const end = time < lateFromMs || stepMs === null ? 1 : firstAtLeast(times, time - (time % stepMs) + stepMs);
        const { definition } = parts;
        found.set(key, { host: host.id, definition, times: times.slice(0, end), values: values.slice(0, end) });
      }
      yield 200 + 4 * times.length;
    }
  }

  for (const shard of shards) {
    const ids = hostsInMemory(shard).filter(isWanted);
    for (const host of yield* findHosts(shard, ids, wanted, { startMs: cut, endMs })) {
      const found = new Map<string, FirstSamples>();
      const all = yield* seriesOf(host);
      yield* read(host, all, soon, found);
      const others = all.filter(({ definition }) => !found.has(seriesKey(definition)));
      if (soon.endMs < endMs) yield* read(host, others, { startMs: soon.endMs + 1, endMs }, found);
      const count = series.length;
      for (const one of found.values()) if (!onlyLate || (one.times[0] ?? 0) >= lateFromMs) series.push(one);
      if (!onlyLate || series.length > count)
        missingThroughMs = later(missingThroughMs, missingAt(host, { startMs: cut, endMs }));
      yield 200;
    }
  }
  return { series, missingThroughMs };
}

/** The first sample of each series, in the form that the history takes. */
export function* recordsOfFirsts(series: readonly FirstSamples[]): Work<SampleRecord[]> {
  const byHost = groupBy(series, (one) => one.host);
  const records: SampleRecord[] = [];
  for (const [host, own] of byHost)
    for (let from = 0; from < own.length; from += BLOCK_SERIES) {
      const some = own.slice(from, from + BLOCK_SERIES).sort((a, b) => (a.times[0] ?? 0) - (b.times[0] ?? 0));
      records.push({
        host,
        schema: temporarySchema(some.map(({ definition }) => definition)),
        columns: Uint16Array.from(some.keys()),
        times: Float64Array.from(some, ({ times }) => times[0] ?? 0),
        values: Float64Array.from(some, ({ values }) => values[0] ?? 0),
      });
      yield 200 * some.length;
    }
  return records;
}
