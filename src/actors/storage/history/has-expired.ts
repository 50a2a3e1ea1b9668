import type { Millis } from '../../../core/base/ids.ts';
import { type Clock, timeRange } from '../../../streams/time/clock.ts';
import type { HistoryStore } from './history-store.ts';

/** True if retention has removed all history up to this time. A file stays until its newest row has expired. */
export function hasExpired(history: HistoryStore, timeMs: Millis, clock: Clock): boolean {
  const keptMs = history.retention?.minuteMs ?? Number.POSITIVE_INFINITY;
  if (timeMs >= timeRange(clock).earliestMs - keptMs) return false;
  return history.shards().every((shard) => history.files(shard, 'minute').every(({ fromMs }) => fromMs > timeMs));
}
