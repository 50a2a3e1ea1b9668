// Decides how many replicas of each shard are in each zone, such as a rack or a data centre.
//
//   3 replicas, zones of 2, 2 and 1 brokers    one in each zone
//   3 replicas, zones of 2 and 2 brokers       one in each zone, and the third in the first zone for half of the shards
//   3 replicas, zones of 3 and 1 brokers       two and one
//
// Invariants
//   1. Replicas of a shard are spread as evenly as the sizes of the zones allow. This has priority over an even load on the brokers.
//   2. Within that, brokers in different zones get nearly the same load.

/**
 * @param sizes the number of brokers in each zone. Together they have at least `replicas`.
 * @returns the number of replicas, indexed by zone and then by shard.
 */
export function spreadOverZones(sizes: readonly number[], shards: number, replicas: number): number[][] {
  /** The maximum number of replicas that one shard has in one zone. */
  const perZoneMax = least((count) => sum(sizes.map((size) => Math.min(size, count))) >= replicas);
  const spread = sizes.map((size) => new Array<number>(shards).fill(Math.min(size, perZoneMax - 1)));
  /** The number of replicas that each zone can have in addition to `spread`, if a broker may have at most `load` replicas. */
  const roomFor = (load: number): number[] =>
    sizes.map((size) =>
      size < perZoneMax ? 0 : Math.min(Math.max(load * size - (perZoneMax - 1) * shards, 0), shards),
    );
  const needed = shards * replicas - sum(spread.flat());
  const load = least((each) => sum(roomFor(each)) >= needed);
  const lighter = roomFor(load - 1);
  let missing = needed - sum(lighter);
  let dealt = 0;
  roomFor(load).forEach((room, zone) => {
    const added = Math.min(room - (lighter[zone] ?? 0), missing);
    missing -= added;
    // Dealt like cards: no zone has more places than there are shards, so none gets a shard twice.
    for (let left = (lighter[zone] ?? 0) + added; left > 0; left--) {
      const counts = spread[zone] ?? [];
      const shard = dealt++ % shards;
      counts[shard] = (counts[shard] ?? 0) + 1;
    }
  });
  return spread;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** The smallest positive integer for which the condition is true. */
function least(isEnough: (count: number) => boolean): number {
  let count = 1;
  while (!isEnough(count)) count++;
  return count;
}
