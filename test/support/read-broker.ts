// The reader of a broker with one shard, which has some samples in memory and the others in files.
import { createMemoryHistory } from '../../scenarios/engine/world/memory-history.ts';
import { nativeReduce } from '../../src/actors/base/stores/native-functions.ts';
import { raiseFloor } from '../../src/actors/cluster/shard/series/series-memory.ts';
import type { Shard } from '../../src/actors/cluster/shard/shard.ts';
import { createHotWindow } from '../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../src/actors/cluster/shard/window/window-budget.ts';
import { createInlinePool } from '../../src/actors/query/pool/reduce-pool.ts';
import { createReader } from '../../src/actors/query/reader/create-reader.ts';
import type { Files } from '../../src/actors/query/reader/sources.ts';
import { groupBy } from '../../src/core/base/collections.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { reduce } from '../../src/core/data/compute/reduce.ts';
import type { HostEntry } from '../../src/core/data/history/host-entries.ts';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';
import { hostRecord } from './fake-shard.ts';
import { emptyStore, hostRows, sampleRecord } from './rows.ts';

export interface Sent {
  readonly host: string;
  readonly series: SeriesDefinition;
  readonly time: number;
  readonly value: number;
  /** Otherwise it comes in a record. */
  readonly isRow?: boolean;
}

const AT_ONCE = () => null;

/** The samples of a host with the same time make one row, or one record. */
function entriesOf(sent: readonly Sent[]): { readonly time: number; readonly entry: HostEntry }[] {
  const inOrder = sent.toSorted((a, b) => a.time - b.time);
  return Array.from(groupBy(inOrder, ({ host, time, isRow }) => `${host} ${time} ${isRow}`).values(), (same) => {
    const { host, time, isRow } = same[0] as Sent;
    const series = same.map((one) => one.series);
    const values = same.map(({ value }) => value);
    const samples = values.map((value, column) => [column, time, value] as const);
    return { time, entry: isRow ? hostRows(host, series, [time], values) : sampleRecord(host, series, samples) };
  });
}

async function filesOf(entries: readonly HostEntry[]): Promise<Files> {
  const history = createMemoryHistory(createVirtualClock());
  const parts = [entries];
  await history.store(0, { first: 1, last: 1 }, async () => parts.shift() ?? null);
  return {
    reduce: (query) => history.reduce({ ...query, recent: [] }, AT_ONCE),
    read: (query) => history.read({ ...query, recent: [] }, AT_ONCE),
    samples: (query) => history.samples({ ...query, recent: [] }, AT_ONCE),
    series: (query) => history.series({ ...query, recent: [] }, AT_ONCE),
    storedThroughMs: () => Number.POSITIVE_INFINITY,
    hasAll: () => true,
    hosts: async () => ({ hosts: [], missingThroughMs: null }),
  };
}

/** @param floorMs the samples up to this time have left memory; null if none have. */
export async function openBroker(
  sent: readonly Sent[],
  floorMs: number | null,
  implementation = nativeReduce ?? reduce,
) {
  const budget = createWindowBudget(() => Number.POSITIVE_INFINITY, 65_536);
  const window = createHotWindow(budget);
  const series = emptyStore();
  const entries = entriesOf(sent);
  const hosts = new Map(sent.map(({ host }) => [host as HostId, hostRecord(host, 'online', 0)]));
  for (const { time, entry } of entries) {
    const isRow = 'packed' in entry;
    if (floorMs === null || time > floorMs) isRow ? window.add(entry) : series.add(entry);
    else if (isRow) window.begin(entry.host, time, time);
    else raiseFloor(series.hostOf(entry.host), time);
  }
  const files = floorMs === null ? null : await filesOf(entries.map(({ entry }) => entry));
  const pool = createInlinePool(implementation);
  const shards = [{ id: 0, window, series, hosts } as unknown as Shard];
  return { reader: createReader({ budget, pool, files }), shards, pool, files };
}
