// Decides whether the busiest broker hands over the leadership of a shard to another replica. Leading a shard costs more than following: the
// leader receives the rows, sends them to the others, and answers most queries.
//
// Invariants
//   1. Only the busiest broker hands over a shard, and only if its load is much higher than the mean.
//   2. After a move, the new leader is clearly less busy than the old one was. So under a constant load the moves come to an end.
//   3. A shard returns to the broker that should lead it (its first one in the layout) only if that does not undo such a move.
import type { BrokerId, ShardId } from '../core/base/ids.ts';

export interface LeadLoads {
  readonly self: BrokerId;
  /** Samples per second, in the shards that each broker leads. */
  readonly loads: ReadonlyMap<BrokerId, number>;
}

export interface LedShard {
  readonly shard: ShardId;
  /** Samples per second. */
  readonly load: number;
  /** The brokers that could lead it now. */
  readonly successors: readonly BrokerId[];
}

/** A broker is busy if its load is at least this many times the mean. */
const BUSY = 1.5;
/** A broker with a lower load is never busy. This many samples per second come from about thirty hosts. */
const IDLE = 5_000;
/** After a move, the new leader has at most this share of the load that the old one had. */
const GAIN = 0.8;
/** A shard with less than this share of the mean load of this broker's shards stays: moving it would hardly help. */
const WORTHWHILE = 0.5;
/** A broker may take back the shards that it should lead if its load stays below this many times the mean. */
const FAIR = 1.2;

/** The shard to hand over, and its new leader; null if the load is balanced, or no move would help. */
export function nextRebalance(
  { self, loads }: LeadLoads,
  shards: readonly LedShard[],
): { readonly shard: ShardId; readonly to: BrokerId } | null {
  const own = loads.get(self) ?? 0;
  if (own < Math.max(IDLE, BUSY * meanOf(loads)) || own < Math.max(...loads.values())) return null;
  let best: { readonly shard: ShardId; readonly to: BrokerId } | null = null;
  let lowest = own;
  for (const { shard, load, successors } of shards) {
    // The load of a broker that has just connected is not known yet.
    const loadOf = (broker: BrokerId) => loads.get(broker) ?? Number.POSITIVE_INFINITY;
    const [to] = successors.toSorted((one, other) => loadOf(one) - loadOf(other));
    if (to === undefined || load < (WORTHWHILE * own) / shards.length) continue;
    const newLoad = loadOf(to) + load;
    const highest = Math.max(own - load, newLoad);
    if (newLoad <= GAIN * own && highest < lowest) [best, lowest] = [{ shard, to }, highest];
  }
  return best;
}

/** True if the broker that should lead a shard can take it back from this one. */
export function mayReturnLeadership({ self, loads }: LeadLoads, load: number, to: BrokerId): boolean {
  const after = (loads.get(to) ?? 0) + load;
  return after <= Math.max(IDLE, FAIR * meanOf(loads), loads.get(self) ?? 0);
}

function meanOf(loads: ReadonlyMap<BrokerId, number>): number {
  let sum = 0;
  for (const load of loads.values()) sum += load;
  return sum / Math.max(1, loads.size);
}
