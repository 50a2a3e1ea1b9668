// Leadership of shards moves away from a busy broker. The moves come to an end, and never raise the highest load.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { BrokerId, ShardId } from '../../../../src/core/base/ids.ts';
import { type LedShard, mayReturnLeadership, nextRebalance } from '../../../../src/machines/lead-balance.ts';
import { fc } from '../../../support/fast-check.ts';

interface Placed {
  readonly load: number;
  /** The first replica is the preferred leader. */
  readonly replicas: readonly BrokerId[];
  leader: BrokerId;
}

const [a, b, c] = ['a', 'b', 'c'] as [BrokerId, BrokerId, BrokerId];
const shard = (id: ShardId, load: number, successors: BrokerId[]): LedShard => ({ shard: id, load, successors });

test('nothing moves in an idle cluster, or when all brokers are busy', () => {
  assert.equal(
    nextRebalance(
      {
        self: a,
        loads: new Map([
          [a, 4000],
          [b, 0],
        ]),
      },
      [shard(0, 2000, [b])],
    ),
    null,
  );
  assert.equal(
    nextRebalance(
      {
        self: a,
        loads: new Map([
          [a, 90000],
          [b, 80000],
        ]),
      },
      [shard(0, 5000, [b])],
    ),
    null,
  );
});

test('a single hot shard stays, because it would be as hot elsewhere', () => {
  const loads = new Map([
    [a, 91000],
    [b, 1000],
    [c, 1000],
  ]);
  assert.equal(nextRebalance({ self: a, loads }, [shard(0, 90000, [b, c]), shard(1, 1000, [b, c])]), null);
});

test('a broker with many shards gives some away, although each has only a small part of the load', () => {
  const shards = Array.from({ length: 15 }, (_, id) => shard(id, 1_200, [b, c]));
  const loads = new Map([
    [a, 18_000],
    [b, 1_200],
    [c, 0],
  ]);
  assert.equal(nextRebalance({ self: a, loads }, shards)?.to, c);
});

test('under a constant load the moves come to an end, and the busiest broker is never busier than before', () => {
  const brokers = ['a', 'b', 'c', 'd', 'e'] as BrokerId[];
  const drawn = fc.record({
    replicas: fc.shuffledSubarray(brokers, { minLength: 1, maxLength: 3 }),
    load: fc.oneof(fc.integer({ min: 0, max: 2_000 }), fc.integer({ min: 0, max: 200_000 })),
  });
  fc.assert(
    fc.property(fc.array(drawn, { minLength: 1, maxLength: 16 }), fc.infiniteStream(fc.nat(15)), (shards, order) => {
      const placed = shards.map((placement): Placed => ({ ...placement, leader: placement.replicas[0] ?? a }));
      const loadsNow = () => {
        const loads = new Map(brokers.map((id) => [id, 0]));
        for (const { leader, load } of placed) loads.set(leader, (loads.get(leader) ?? 0) + load);
        return loads;
      };
      const before = Math.max(...loadsNow().values());
      const step = (self: BrokerId): boolean => {
        const balance = { self, loads: loadsNow() };
        const own = placed.flatMap((placement, id) => (placement.leader === self ? [{ ...placement, id }] : []));
        const home = own.find(
          ({ load, replicas: [first = self] }) => first !== self && mayReturnLeadership(balance, load, first),
        );
        const relief = nextRebalance(
          balance,
          own.map(({ id, load, replicas }) =>
            shard(
              id,
              load,
              replicas.filter((other) => other !== self),
            ),
          ),
        );
        const moved = placed[home?.id ?? relief?.shard ?? -1];
        if (moved === undefined) return false;
        moved.leader = home?.replicas[0] ?? relief?.to ?? self;
        return true;
      };
      let moves = 0;
      for (const start of order) {
        const turn = [...brokers.slice(start % 5), ...brokers.slice(0, start % 5)];
        if (!turn.some(step)) break;
        assert.ok(++moves < 60, 'the moves come to an end');
        assert.ok(
          Math.max(...loadsNow().values()) <= Math.max(before, 5_000),
          'nobody gets busier than the busiest was',
        );
      }
    }),
    { numRuns: 2_000 },
  );
});

test.run();
