// Reads rows and samples from memory, and returns them in a form that they may have in the log.
import { cached } from '../../../core/base/cached.ts';
import type { Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import { type HostEntry, temporarySchema } from '../../../core/data/history/host-entries.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import type { SeriesPredicate } from '../../../core/data/series/predicate.ts';
import type { Work } from '../../../core/base/work.ts';
import type { Shard } from '../../cluster/shard/shard.ts';

/** Selects among the samples that are not stored yet. The result may have others of the same series, too. */
export interface Unstored {
  readonly hosts: ReadonlySet<HostId>;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly wanted: SeriesPredicate;
}

type Memory = Pick<Shard, 'window' | 'series'>;

/** The time up to which samples of these hosts may have left memory. */
export function floorOfHosts({ window, series }: Memory, hosts: ReadonlySet<HostId>): Millis {
  let latest = Number.NEGATIVE_INFINITY;
  for (const store of [window, series])
    store.eachFloor((host, floor) => {
      if (floor > latest && hosts.has(host)) latest = floor;
    });
  return latest;
}

/** The selected samples in memory. Null if samples that are newer than `storedMs` have left it. */
export function* rowsSinceStored(
  shard: Memory,
  selection: Unstored,
  storedMs: Millis,
): Work<readonly HostEntry[] | null> {
  const { hosts } = selection;
  const { window, series: records } = shard;
  const entries: HostEntry[] = [];
  const schemas = new Map<SeriesDefinition, Schema>();
  for (const store of [window, records]) {
    const ids = [...store.hostIds()].filter((id) => hosts.has(id));
    const selected = yield* store.select({ ...selection, hosts: ids });
    for (const host of ids)
      for (const series of selected.seriesOf(host)) {
        const { times, values } = series.read(selection);
        const { definition } = series;
        if (times.length > 0) {
          const schema = cached(schemas, definition, () => temporarySchema([definition]));
          entries.push({
            host,
            schema,
            times: times.slice(),
            columns: new Uint16Array(times.length),
            values: values.slice(),
          });
        }
        yield 200 + 5 * times.length;
      }
  }
  // This comes last, because samples may have left memory during a pause.
  return shard.series !== records || floorOfHosts(shard, hosts) > storedMs ? null : entries;
}
