// Creates readers for the shards of this broker. All readers of a shard share one copy of its newest entries. New entries are announced
// together every few milliseconds.
import type { ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Directory } from './directory.ts';
import { type ReaderPorts, ShardReader } from './shard-reader.ts';
import { Tail } from './window/tail.ts';

export interface ShardReaders {
  /** Null if this broker has no replica of the shard. */
  open(shard: ShardId, ports: Omit<ReaderPorts, 'tail' | 'clock'>): ShardReader | null;
  /**
   * Calls `listener` with the shards that have new entries, a few milliseconds after they were applied. Every reader needs a listener:
   * entries are kept only while there is one. @returns a function that removes the listener.
   */
  onNewEntries(listener: (shards: readonly ShardId[]) => void): () => void;
}

export function createShardReaders(directory: Pick<Directory, 'shards'>, clock: Clock): ShardReaders {
  const tails = new Map<ShardId, Tail>();
  const listeners = new Set<(shards: readonly ShardId[]) => void>();
  const changedShards = new Set<ShardId>();
  let gathering: Timer | null = null;

  function noteNewEntries(shard: ShardId): void {
    changedShards.add(shard);
    gathering ??= clock.after(limits.subscriptions.gatherMs, () => {
      gathering = null;
      const shards = [...changedShards];
      changedShards.clear();
      for (const listener of [...listeners]) listener(shards);
      for (const id of shards) tails.get(id)?.dropTaken();
    });
  }

  function drop(shard: ShardId): void {
    tails.get(shard)?.close();
    tails.delete(shard);
  }

  function tailOf(id: ShardId): Tail | null {
    const shard = directory.shards.get(id);
    let tail = tails.get(id);
    if (tail !== undefined && tail.shard !== shard) drop(id);
    if (shard === undefined) return null;
    if (tail === undefined || tail.shard !== shard) {
      tail = new Tail(shard, () => noteNewEntries(id));
      tails.set(id, tail);
    }
    return tail;
  }

  return {
    open(shard, ports) {
      const tail = tailOf(shard);
      return tail === null ? null : new ShardReader({ ...ports, tail, clock });
    },
    onNewEntries(listener) {
      listeners.add(listener);
      return () => {
        listeners.delete(listener);
        if (listeners.size > 0) return;
        gathering?.cancel();
        gathering = null;
        changedShards.clear();
        for (const id of [...tails.keys()]) drop(id);
      };
    },
  };
}
