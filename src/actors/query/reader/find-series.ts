// Finds the hosts and series of a query in memory: in the window of their shard, and in its series store.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { mapped, type Work } from '../../../core/base/work.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { Selector } from '../../../core/data/prometheus/selector.ts';
import type { SeriesPredicate } from '../../../core/data/series/predicate.ts';
import type { TimesAndValues } from '../../../core/data/series/sorted-samples.ts';
import type { MemorySeries, SelectedInMemory, TimeRange } from '../../../core/data/series/store.ts';
import { mergeWith } from './merge-series.ts';
import type { ReadableShard } from './reader.ts';
import { goneFloor, hostsInMemory } from './sources.ts';

/** Series in one batch, which is read without a pause. With an hour of samples each, that takes about 10 ms. */
export const BATCH_SERIES = 256;

export interface FoundHost {
  readonly id: HostId;
  readonly shard: ReadableShard;
  /** What the query has selected of the shard's window, and of its series store. */
  readonly rows: SelectedInMemory;
  readonly records: SelectedInMemory;
}

/** The hosts of a shard that are in memory, and that a selector matches. */
export function* matchingHosts(shard: ReadableShard, selector: Selector): Work<HostId[]> {
  return (yield* selector.learnHosts(hostsInMemory(shard))).filter(selector.hosts);
}

/** @param onlyStored leaves out the hosts that have no wanted series in the series store. */
export function* findHosts(
  shard: ReadableShard,
  ids: readonly HostId[],
  wanted: SeriesPredicate,
  { startMs, endMs }: TimeRange,
  onlyStored = false,
): Work<FoundHost[]> {
  const records = yield* shard.series.select({ hosts: ids, wanted, startMs, endMs });
  const hosts = onlyStored ? ids.filter((id) => records.seriesOf(id).length > 0) : ids;
  if (hosts.length === 0) return [];
  const rows = yield* shard.window.select({ hosts, wanted, startMs, endMs });
  return hosts.map((id) => ({ id, shard, rows, records }));
}

/** The time up to which memory may lack samples of the host in the range; null if it has all. Call it after reading them. */
export function missingAt({ id, shard, rows, records }: FoundHost, range: TimeRange): Millis | null {
  return missingBelow(shard, id, later(rows.floorOf(id), records.floorOf(id)), range);
}

/** Like `missingAt`, for a host whose series are not selected. */
export const missingNow = (shard: ReadableShard, id: HostId, range: TimeRange): Millis | null =>
  missingBelow(shard, id, later(shard.window.floorOf(id), shard.series.floorOf(id)), range);

function missingBelow(shard: ReadableShard, id: HostId, own: Millis | null, range: TimeRange): Millis | null {
  const floor = later(own, goneFloor(shard, id));
  if (floor === null || floor < range.startMs) return null;
  return Math.min(floor, range.endMs);
}

export const later = (a: Millis | null, b: Millis | null): Millis | null =>
  a === null || b === null ? (a ?? b) : Math.max(a, b);

/** A series in the window, in the series store, or in both. */
export interface SeriesInMemory {
  readonly definition: SeriesDefinition;
  readonly inRows: MemorySeries | null;
  readonly inRecords: MemorySeries | null;
}

const onlyInRecords = (series: MemorySeries): SeriesInMemory => ({
  definition: series.definition,
  inRows: null,
  inRecords: series,
});

export function* seriesOf({ id, rows, records }: FoundHost): Work<SeriesInMemory[]> {
  const inRows = rows.seriesOf(id);
  if (inRows.length === 0) return yield* mapped(records.seriesOf(id), 3, onlyInRecords);
  const merge = yield* mergeWith(records.seriesOf(id));
  const merged = inRows.map(
    (one): SeriesInMemory => ({ definition: one.definition, inRows: one, inRecords: merge.take(one) }),
  );
  yield 100 * merged.length;
  return merged.concat(yield* mapped(merge.rest(), 3, onlyInRecords));
}

/** The samples of one series in memory. */
export interface SeriesParts {
  readonly definition: SeriesDefinition;
  readonly rows: TimesAndValues | null;
  /** Includes NaN and stale markers. The arrays are valid only until the next series is read, or the caller pauses. */
  readonly stored: TimesAndValues | null;
}

export function partsOf({ definition, inRows, inRecords }: SeriesInMemory, range: TimeRange): SeriesParts {
  const rows = inRows?.read(range);
  return {
    definition,
    rows: rows === undefined || rows.times.length === 0 ? null : rows,
    stored: inRecords?.read(range) ?? null,
  };
}
