// Adds the losses of restores and recoveries to every result of a reader. A shard that was restored empty does not know of them itself.
import type { Millis } from '../../../core/base/ids.ts';
import { isGap, type Loss, lostThrough } from '../../../core/features/upkeep/recovery.ts';
import { later } from './find-series.ts';
import { withMissing } from './gone-targets.ts';
import type { ReadableShard, Reader, TimeRange } from './reader.ts';

export const withLosses = (reader: Reader, losses: () => readonly Loss[]): Reader => ({
  ...reporting(reader, losses),
  overGaps: reporting(reader, () => losses().filter((loss) => !isGap(loss))),
});

function reporting(reader: Reader, losses: () => readonly Loss[]): Reader {
  const lostIn = (shards: readonly ReadableShard[], range: TimeRange) => lostThrough(losses(), shards, range);
  /** A shard that has lost its hosts cannot say that one never existed. */
  const hostsLost = ({ id }: ReadableShard) =>
    losses().find(({ fromMs, shards }) => fromMs === 0 && shards.includes(id));

  function marked<Result extends { readonly missingThroughMs: Millis | null }>(
    result: Result,
    lostMs: Millis | null,
  ): Result {
    return lostMs === null ? result : { ...result, missingThroughMs: later(result.missingThroughMs, lostMs) };
  }

  return {
    ...reader,
    rows: async (shard, query, pace) => marked(await reader.rows(shard, query, pace), lostIn([shard], query)),
    reduce: async (shards, request, pace) =>
      marked(await reader.reduce(shards, request, pace), lostIn(shards, request)),
    series: async (shards, query, pace) => withMissing(await reader.series(shards, query, pace), lostIn(shards, query)),
    labels: async (shards, query, name, pace) =>
      withMissing(await reader.labels(shards, query, name, pace), lostIn(shards, query)),
    samples: async (shards, query, pace) =>
      withMissing(await reader.samples(shards, query, pace), lostIn(shards, query)),
    windows: async (shards, query, pace) =>
      withMissing(await reader.windows(shards, query, pace), lostIn(shards, query)),
    hasAll: (shards, range) => lostIn(shards, range) === null && reader.hasAll(shards, range),
    isInFiles: async (shard, host) => hostsLost(shard) !== undefined || reader.isInFiles(shard, host),
    newestRow: async (shard, host, metrics, pace) =>
      (await reader.newestRow(shard, host, metrics, pace)) ??
      (shard.hosts.has(host) ? undefined : hostsLost(shard)?.toMs),
  };
}
