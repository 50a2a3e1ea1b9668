// Writes the rows of all shards that this broker leads to the additional storage.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import { createShardWriters, type ShardWriters, type ShardWritersPorts } from '../../cluster/shard/shard-writers.ts';
import { createRowEncoder } from './row-json.ts';
import type { RowStore } from './row-store.ts';
import { createShardWriter, type ShardWriter } from './shard-writer.ts';

export interface RowWritersPorts
  extends Pick<ShardWritersPorts<ShardWriter>, 'directory' | 'readers' | 'clock' | 'isHeld'> {
  readonly store: RowStore;
  readonly ttlMs: Millis;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

export type RowWriters = ShardWriters<ShardWriter>;

export function createRowWriters({ directory, ...ports }: RowWritersPorts): RowWriters {
  const encoder = createRowEncoder();
  return createShardWriters({
    ...ports,
    directory,
    pollMs: limits.redis.comparePositionsMs,
    open: (shard, cluster) =>
      createShardWriter({ ...ports, id: `${directory.self}/writer/shard-${shard.id}`, cluster, shard, encoder }),
  });
}
