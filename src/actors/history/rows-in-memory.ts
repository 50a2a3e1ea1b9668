// Reads rows and samples from memory, and returns them in the form that they have in the log.
import type { HostRows } from '../../core/frame.ts';
import { type Block, createBlockFilter, type SeriesTest, temporarySchema } from '../../core/history/blocks.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { matchSeries } from '../../core/names.ts';
import { resolved } from '../../core/promql/matchers.ts';
import type { Work } from '../../core/work.ts';
import type { HotWindow, Shard } from '../shard/shard.ts';

/** Selects among the samples that are not stored yet. The result may have others of the same series, too. */
export interface Unstored {
  readonly hosts: ReadonlySet<HostId>;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly isWanted: SeriesTest;
}

/** The first rows of a host in a range, both ends included; null if there are none. */
function rowsInWindow(
  window: HotWindow,
  host: HostId,
  { startMs, endMs }: { readonly startMs: Millis; readonly endMs: Millis },
  isWanted: ReturnType<typeof matchSeries>,
  maxRows: number,
): HostRows | null {
  const { timestamps, columns } = window.read(host, startMs, endMs, isWanted, maxRows);
  if (timestamps.length === 0) return null;
  const values = new Float64Array(timestamps.length * columns.length);
  columns.forEach((column, at) => values.set(column.values, at * timestamps.length));
  const schema = temporarySchema(columns.map((column) => column.series));
  return { host, schema, timestamps: [...timestamps], packed: new Uint8Array(values.buffer) };
}

/**
 * The samples that may not be stored yet. After a shard has moved here, they are not in this broker's log, but they came with the snapshot.
 * Null if samples that are newer than `storedMs`, the end of the last file, have left memory.
 */
export function* rowsSinceStored(
  shard: Pick<Shard, 'window' | 'series'>,
  { hosts, startMs, endMs, isWanted }: Unstored,
  storedMs: Millis,
): Work<readonly Block[] | null> {
  const { window, series: store } = shard;
  const select = createBlockFilter(isWanted);
  const blocks: Block[] = [];
  // Samples that arrived late are older than `storedMs`, and may not be stored either.
  for (const host of hosts) {
    const rows = rowsInWindow(window, host, { startMs, endMs }, matchSeries([]), Number.MAX_SAFE_INTEGER);
    const selected = rows && (yield* select(rows));
    if (selected !== null) blocks.push(selected);
    for (const series of store.hosts.get(host)?.series.values() ?? []) {
      yield 50;
      const { definition } = series.indexed;
      if (!(yield* resolved(isWanted(definition)))) continue;
      const { times, values } = store.samples(series, startMs, endMs);
      if (times.length === 0) continue;
      const columns = new Uint16Array(times.length);
      const schema = temporarySchema([definition]);
      blocks.push({ host, schema, times: times.slice(), columns, values: values.slice() });
      yield 5 * times.length;
    }
  }
  // This comes last, because samples may have left memory during a pause.
  const floorOf = (host: HostId) => Math.max(window.hosts.get(host)?.floor ?? 0, store.hosts.get(host)?.floor ?? 0);
  return shard.series !== store || [...hosts].some((host) => floorOf(host) > storedMs) ? null : blocks;
}
