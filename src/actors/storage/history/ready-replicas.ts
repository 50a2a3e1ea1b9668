// Tells the leader of a shard which replicas have the shard's history, so that it removes an old replica only when the new one has copied
// everything. The leader cannot wait, so it gets the replica's most recent answer, and the replica is asked again in the background.
// A positive answer counts for `readyValidMs`.
import type { BrokerId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';

const { readyAskMs, readyValidMs } = limits.history;

export function createReadyReplicas(
  ask: (shard: ShardId, broker: BrokerId) => Promise<boolean>,
  clock: Clock,
): (shard: ShardId, broker: BrokerId) => boolean {
  const replicas = new Map<string, { askAt: Millis; readyUntil: Millis }>();
  return (shard, broker) => {
    const now = clock.monotonic();
    const replica = replicas.get(`${shard} ${broker}`) ?? { askAt: now, readyUntil: now };
    replicas.set(`${shard} ${broker}`, replica);
    if (now >= replica.askAt) {
      replica.askAt = now + readyAskMs;
      void ask(shard, broker)
        .catch(() => false)
        .then((isReady) => {
          replica.readyUntil = clock.monotonic() + (isReady ? readyValidMs : 0);
        });
    }
    return now < replica.readyUntil;
  };
}
