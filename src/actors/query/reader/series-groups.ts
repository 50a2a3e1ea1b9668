// The labels of a large host do not fit into one response, even with a single row. Its series are then read in groups. A hash of the series
// decides its group, so all brokers agree on that, and series that come or go move no other one.
import { limits } from '../../../core/base/limits.ts';
import { identityHash, isInGroup, type SeriesGroup } from '../../../core/data/series/series-index.ts';
import { definitionBytes } from '../../../core/data/model/series-codec.ts';
import { predicateOf } from '../../../core/data/series/predicate.ts';
import { each, type Work } from '../../../core/base/work.ts';
import type { WindowRead } from '../../cluster/shard/shard.ts';
import type { ReadableShard, RowQuery } from './reader.ts';

export const onlyGroup = (read: WindowRead, group: SeriesGroup | undefined): WindowRead =>
  group === undefined
    ? read
    : { ...read, columns: read.columns.filter(({ series }) => isInGroup(identityHash(series), group)) };

/** The number of groups that a query needs, judged by the series in memory. */
export function* countGroups(shard: ReadableShard, query: RowQuery): Work<number> {
  const { host, metrics, startMs, endMs } = query;
  const stored = yield* shard.series.select({ hosts: [host], wanted: predicateOf(metrics), startMs, endMs });
  let bytes = 0;
  yield* each(stored.seriesOf(host), 30, ({ definition }) => (bytes += definitionBytes(definition)));
  return Math.max(1, Math.ceil(bytes / limits.queries.labelBytesMax));
}
