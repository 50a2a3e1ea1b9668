// The labels of a large host do not fit into one response, even with a single row. Its series are then read in groups. A hash of the series
// decides its group, so all brokers agree on that, and series that come or go move no other one.
import { limits } from '../../../core/base/limits.ts';
import { identityHash, isInGroup, type SeriesGroup } from '../../../core/data/series/series-index.ts';
import { each, type Work } from '../../../core/base/work.ts';
import type { WindowRead } from '../../cluster/shard/shard.ts';
import { addMetrics, foundHost } from './find-series.ts';
import type { ReadableShard, RowQuery } from './reader.ts';

export const onlyGroup = (read: WindowRead, group: SeriesGroup | undefined): WindowRead =>
  group === undefined
    ? read
    : { ...read, columns: read.columns.filter(({ series }) => isInGroup(identityHash(series), group)) };

/** The number of groups that a query needs, judged by the series in memory. */
export function* countGroups(shard: ReadableShard, query: RowQuery): Work<number> {
  const host = foundHost(shard, query.host);
  if (host.inStore === undefined) return 1;
  yield* addMetrics([host], query.metrics, query);
  let bytes = 0;
  yield* each(host.stored, 5, ({ indexed }) => (bytes += indexed.bytes));
  return Math.max(1, Math.ceil(bytes / limits.queries.labelBytesMax));
}
