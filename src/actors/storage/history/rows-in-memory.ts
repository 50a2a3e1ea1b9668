// Reads rows and samples from memory, and returns them in a form that they may have in the log.
import { cached } from '../../../core/base/cached.ts';
import type { Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import { type HostEntry, type SeriesTest, temporarySchema } from '../../../core/data/history/host-entries.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { identityOf } from '../../../core/data/prometheus/selector.ts';
import { resolved } from '../../../core/data/promql/matchers.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import type { Work } from '../../../core/base/work.ts';
import type { TimesAndValues } from '../../cluster/shard/series/series-memory.ts';
import type { Shard } from '../../cluster/shard/shard.ts';

/** Selects among the samples that are not stored yet. The result may have others of the same series, too. */
export interface Unstored {
  readonly hosts: ReadonlySet<HostId>;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly isWanted: SeriesTest;
  /** All wanted series match these, so the index of labels can find them. */
  readonly matchers?: readonly Matcher[];
}

type Memory = Pick<Shard, 'window' | 'series'>;

/** The time up to which samples of these hosts may have left memory. */
export function floorOfHosts({ window, series }: Memory, hosts: ReadonlySet<HostId>): Millis {
  let latest = Number.NEGATIVE_INFINITY;
  for (const all of [window.hosts, series.hosts])
    all.forEach(({ floor }, host) => {
      if (floor !== null && floor > latest && hosts.has(host)) latest = floor;
    });
  return latest;
}

/** The selected samples in memory. Null if samples that are newer than `storedMs` have left it. */
export function* rowsSinceStored(
  shard: Memory,
  selection: Unstored,
  storedMs: Millis,
): Work<readonly HostEntry[] | null> {
  const { hosts, startMs, endMs, isWanted, matchers = [] } = selection;
  const { window, series: store } = shard;
  const entries: HostEntry[] = [];
  const schemas = new Map<SeriesDefinition, Schema>();
  const add = (host: HostId, definition: SeriesDefinition, { times, values }: TimesAndValues) => {
    if (times.length === 0) return 50;
    const schema = cached(schemas, definition, () => temporarySchema([definition]));
    entries.push({
      host,
      schema,
      times: times.slice(),
      columns: new Uint16Array(times.length),
      values: values.slice(),
    });
    return 200 + 5 * times.length;
  };
  const wanted = new Map<Schema, number[]>();
  for (const host of [...window.hosts.keys()].filter((id) => hosts.has(id))) {
    for (const schema of window.schemas(host, startMs, endMs)) {
      if (wanted.has(schema)) continue;
      const columns = cached(wanted, schema, () => []);
      for (const [column, series] of schema.series.entries())
        if (yield* resolved(isWanted(series))) columns.push(column);
      yield 50 * schema.series.length;
    }
    for (const rows of window.series(host, startMs, endMs, (schema) => wanted.get(schema) ?? [], identityOf))
      yield add(host, rows.series, rows);
  }
  const hasStored = [...store.hosts.keys()].some((id) => hosts.has(id));
  for (const { definition, series: all } of hasStored ? store.index.candidates(matchers) : []) {
    yield 50 + all.length;
    if (!(yield* resolved(isWanted(definition)))) continue;
    for (const series of all)
      if (hosts.has(series.host.id) && store.hosts.get(series.host.id) === series.host)
        yield add(series.host.id, definition, store.samples(series, startMs, endMs));
  }
  // This comes last, because samples may have left memory during a pause.
  return shard.series !== store || floorOfHosts(shard, hosts) > storedMs ? null : entries;
}
