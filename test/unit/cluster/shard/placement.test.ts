import { createHash } from 'node:crypto';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerId, HostId } from '../../../../src/core/base/ids.ts';
import { computeLayout, shardOf } from '../../../../src/core/data/cluster/placement.ts';
import { fc } from '../../../support/fast-check.ts';

const test = suite('placement');
const names = (count: number) => Array.from({ length: count }, (_, at) => `broker-${at + 1}` as BrokerId);

const tally = (ids: readonly string[]) => {
  const counts = new Map<string, number>();
  for (const name of ids) counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
};

test('replicas are on different brokers, and replicas and leaders are balanced', () => {
  fc.assert(
    fc.property(
      fc.uniqueArray(fc.stringMatching(/^[a-z][a-z0-9.-]{0,11}$/), { minLength: 1, maxLength: 12 }),
      fc.integer({ min: 0, max: 9 }),
      fc.integer({ min: 1, max: 7 }),
      (brokers, power, replicas) => {
        const shards = 2 ** power;
        const { replicas: laid, version } = computeLayout({
          shards,
          brokers: brokers as BrokerId[],
          replicas,
          version: 3,
        });
        const replicaCount = Math.min(replicas, brokers.length);
        assert.is(version, 3);
        assert.is(laid.length, shards);
        for (const members of laid) {
          assert.is(members.length, replicaCount);
          assert.is(new Set(members).size, replicaCount);
        }
        const replicasByBroker = tally(laid.flat());
        const leads = tally(laid.map(([first]) => first ?? ''));
        const limit = Math.ceil((1.1 * shards * replicaCount) / brokers.length);
        for (const [broker, count] of replicasByBroker)
          assert.ok(count <= limit, `${broker} holds ${count}, the limit is ${limit}`);
        const counts = brokers.map((name) => leads.get(name) ?? 0);
        assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `leaders ${counts}`);
      },
    ),
    { numRuns: 300 },
  );
});

test('a new broker moves little more than its share', () => {
  for (const shards of [32, 64, 256, 1024]) {
    for (let brokers = 4; brokers <= 7; brokers++) {
      const before = computeLayout({ shards, brokers: names(brokers - 1), replicas: 3, version: 1 }).replicas;
      const after = computeLayout({ shards, brokers: names(brokers), replicas: 3, version: 1 }).replicas;
      const moved = after.flatMap((members, shard) => members.filter((member) => !before[shard]?.includes(member)));
      const movedMax = (1.3 / brokers) * shards * 3;
      assert.ok(moved.length <= movedMax, `${moved.length} of ${shards * 3} replicas moved to make ${brokers} brokers`);
    }
  }
});

test('every shard finds its replicas even if the brokers that it asks last are full', () => {
  // A search found that these numbers lead to that case.
  for (const [shards, count, replicas] of [
    [16, 3, 2],
    [32, 4, 3],
    [8, 8, 5],
  ] as const)
    for (let set = 0; set < 500; set++) {
      const brokers = Array.from({ length: count }, (_, at) => `x${set}-${at}` as BrokerId);
      for (const members of computeLayout({ shards, brokers, replicas, version: 1 }).replicas)
        assert.is(new Set(members).size, replicas);
    }
});

test('the layout depends on the set of brokers, not on their order', () => {
  const forward = computeLayout({ shards: 32, brokers: names(5), replicas: 3, version: 1 });
  const reversed = computeLayout({ shards: 32, brokers: names(5).toReversed(), replicas: 3, version: 1 });
  assert.equal(forward, reversed);
});

test('without zones, or with only one, the layout is the same in every version', () => {
  const oneZone = new Map(names(9).map((id) => [id, 'cellar']));
  const digestOf = (zones: Map<BrokerId, string>) => {
    const hash = createHash('sha256');
    for (let power = 0; power <= 8; power++)
      for (let brokers = 1; brokers <= 9; brokers++)
        for (const replicas of [1, 2, 3, 5]) {
          const laid = computeLayout({ shards: 2 ** power, brokers: names(brokers), replicas, version: 1, zones });
          hash.update(JSON.stringify(laid.replicas));
        }
    return hash.digest('hex').slice(0, 16);
  };
  // Existing clusters were founded with these layouts, so the digest must never change.
  for (const zones of [new Map(), oneZone, new Map([...oneZone].slice(1))])
    assert.is(digestOf(zones), '4471acad60b3f382');
});

test('replicas are spread over zones as evenly as possible, and leaders are balanced', () => {
  fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 2, maxLength: 5 }),
      fc.integer({ min: 0, max: 6 }),
      fc.integer({ min: 1, max: 5 }),
      (sizes, power, replicas) => {
        const zones = new Map(
          sizes.flatMap((size, zone) =>
            Array.from({ length: size }, (_, at) => [`${zone}-${at}` as BrokerId, `zone ${zone}`] as const),
          ),
        );
        const brokers = [...zones.keys()];
        const { replicas: laid } = computeLayout({ shards: 2 ** power, brokers, replicas, version: 1, zones });
        for (const members of laid) {
          assert.is(new Set(members).size, Math.min(replicas, brokers.length));
          const counts = sizes.map((_, zone) => members.filter((id) => zones.get(id) === `zone ${zone}`).length);
          const most = Math.max(...counts);
          sizes.forEach((size, zone) =>
            assert.ok((counts[zone] ?? 0) >= Math.min(size, most - 1), `${sizes}: ${counts}`),
          );
        }
        const leads = tally(laid.map(([first]) => first ?? ''));
        const counts = brokers.map((name) => leads.get(name) ?? 0);
        assert.ok(Math.max(...counts) - Math.min(...counts) <= 2, `${sizes}, ${replicas} replicas: leaders ${counts}`);
      },
    ),
    { numRuns: 300 },
  );
});

test('the shard of a host never changes', () => {
  assert.is(shardOf('vm' as HostId, 32), 21);
});

test('ten thousand hosts are evenly distributed over 64 shards', () => {
  const counts = new Array<number>(64).fill(0);
  for (let at = 0; at < 10_000; at++) {
    const shard = shardOf(`host-${at}` as HostId, 64);
    counts[shard] = (counts[shard] ?? 0) + 1;
  }
  const mean = 10_000 / 64;
  // Five standard deviations.
  for (const count of counts) assert.ok(Math.abs(count - mean) < 5 * Math.sqrt(mean), `${counts}`);
});

test('the number of shards must be a power of two', () => {
  assert.throws(() => computeLayout({ shards: 12, brokers: names(3), replicas: 3, version: 1 }), /power of two/);
});

test.run();
