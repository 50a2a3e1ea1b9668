// Reduces the hosts that have selected series in a series store. Worker threads cannot read the store, so this runs on the main thread, with
// pauses, series by series. It includes the rows of these hosts, because a series may have samples in both places.
import { isGrowth } from '../../../core/data/compute/growth.ts';
import type { PartialResult } from '../../../core/data/compute/partial.ts';
import { hasFallenIdle } from '../../../core/data/compute/rate.ts';
import { endOfHost, type ReduceRequest } from '../../../core/data/compute/request.ts';
import { SeriesCells, SLICE_SAMPLES } from '../../../core/data/compute/series-cells.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { temporalityOf } from '../../../core/data/series/otlp-counters.ts';
import type { TimeRange } from '../../../core/data/series/store.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { predicateOf } from '../../../core/data/series/predicate.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import type { TimesAndValues } from '../../../core/data/series/sorted-samples.ts';
import type { Work } from '../../../core/base/work.ts';
import { findHosts, type FoundHost, later, missingAt, partsOf, type SeriesInMemory, seriesOf } from './find-series.ts';
import { measuredOf } from './join-samples.ts';
import type { ReadableShard } from './reader.ts';

/** The hosts of the request that have stored series for it. */
export function* findStoredHosts(shards: readonly ReadableShard[], request: ReduceRequest): Work<FoundHost[]> {
  const isWanted = matchHostNames(request.hosts);
  const found: FoundHost[][] = [];
  const wanted = predicateOf(request.metrics, 'metric');
  for (const shard of shards) {
    const ids = [...shard.series.hostIds()].filter(isWanted);
    found.push(yield* findHosts(shard, ids, wanted, withIdleTime(shard, request) ?? request, true));
  }
  return found.flat();
}

/** A counter of deltas has the growth 0 in a range without samples. Returns the range in which to look for one; null if none is needed. */
function withIdleTime({ series }: ReadableShard, { fn, holdsFirsts, startMs, endMs }: ReduceRequest): TimeRange | null {
  const isNeeded = isGrowth(fn) && holdsFirsts !== true && series.otlpCounters.size > 0;
  return isNeeded ? { startMs: startMs - limits.series.endedKeptMs, endMs } : null;
}

function isIdle({ id, shard }: FoundHost, series: SeriesInMemory, request: ReduceRequest): boolean {
  const range = withIdleTime(shard, request);
  if (range === null || temporalityOf(shard.series.otlpCounters, id, series.definition) !== 'deltas') return false;
  const { times } = measuredOf(partsOf(series, range));
  const lastMs = times.at(-1);
  return (
    lastMs !== undefined && hasFallenIdle(request.endMs - lastMs, lastMs - (times.at(-2) ?? Number.NEGATIVE_INFINITY))
  );
}

/** The result has all hosts of a top k. @throws VedetteError INVALID_ARGUMENT if it has too many values. */
export function* reduceStored(hosts: readonly FoundHost[], request: ReduceRequest): Work<PartialResult> {
  const cells = new SeriesCells(request);
  let missingThroughMs: Millis | null = null;
  for (const host of hosts) {
    const labels = host.shard.goneLabels?.get(host.id) ?? labelsOfHost(host.shard.hosts.get(host.id));
    const range = { startMs: request.startMs, endMs: Math.min(request.endMs, endOfHost(request, host.id) - 1) };
    for (const series of range.endMs < range.startMs ? [] : yield* seriesOf(host)) {
      const parts = partsOf(series, range);
      const samples = measuredOf(parts);
      const { otlpCounters } = host.shard.series;
      const added = { host: host.id, hostLabels: labels, definition: parts.definition, otlpCounters };
      if (samples.times.length > 0 || isIdle(host, series, request)) yield* cells.addSamples(added, lasting(samples));
      else yield 200;
    }
    missingThroughMs = later(missingThroughMs, missingAt(host, request));
  }
  return { ...(yield* cells.finish()), missingThroughMs };
}

/** The store's arrays are valid only until the next pause, which comes within a long series. */
const lasting = (samples: TimesAndValues): TimesAndValues =>
  samples.times.length <= SLICE_SAMPLES ? samples : { times: samples.times.slice(), values: samples.values.slice() };
