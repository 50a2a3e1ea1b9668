// Moving the shards that a broker leads: one step at a time for each shard, and limits for transfers of data and of leadership.
import { Subject } from 'rxjs';
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createShardMover } from '../../../../src/actors/cluster/shard/placement/shard-mover.ts';
import type { RaftGroup } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { Shard } from '../../../../src/actors/cluster/shard/shard.ts';
import type { BrokerId, LogIndex, ShardId } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import type { Outcome } from '../../../../src/core/data/cluster/outcome.ts';
import { foundedBy, inForce, type MembershipTarget } from '../../../../src/machines/raft/membership.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createFakeReplica, FakeLog, type FakeReplica } from '../../../support/fake-shard.ts';

const test = suite('shard mover');
const [a, b, c, d] = ['a', 'b', 'c', 'd'] as [BrokerId, BrokerId, BrokerId, BrokerId];
const { everyMs, fetchesMax, quietMs, rebalanceEveryMs } = limits.moving;

interface Change {
  readonly shard: ShardId;
  readonly target: MembershipTarget;
  readonly done: (outcome: Outcome<LogIndex>) => void;
}
interface Transfer {
  readonly shard: ShardId;
  readonly to: BrokerId;
  readonly done: (error: Error | null) => void;
}

/** Creates shards that broker a leads, with replicas on b and c. `wanted` lists the brokers that should hold each shard. */
function world(wanted: BrokerId[][]) {
  const clock = createVirtualClock();
  const changes: Change[] = [];
  const transfers: Transfer[] = [];
  const replicas = new Map<ShardId, FakeReplica>();
  const shards = new Map<ShardId, Shard>();
  const links = new Set<BrokerId>([b, c, d]);
  const state = { wanted, knows: true };
  const loads = new Map<ShardId, number>();
  wanted.forEach((_, id) => {
    const replica = createFakeReplica({ log: new FakeLog(id), clock, members: [a, b, c] });
    const raft: Partial<RaftGroup> = {
      keepsUp: () => true,
      changeMembership: (_seen, target, _timeout, done) => void changes.push({ shard: id, target, done }),
      transfer: (to, done) => void transfers.push({ shard: id, to, done }),
    };
    replica.setStatus({ role: 'leader', leader: a, serving: true, term: 2, commit: 9 });
    Object.assign(replica.raft, raft);
    Object.assign(replica, { load: () => loads.get(id) ?? 0 });
    replicas.set(id, replica);
    shards.set(id, replica);
  });
  const said: string[] = [];
  const mover = createShardMover({
    say: (message) => void said.push(message),
    isLagging: () => false,
    isFit: () => true,
    self: a,
    shards,
    layouts: {
      get current() {
        return { version: 2, replicas: state.wanted };
      },
    },
    knowsMembers: () => state.knows,
    hasHistory: () => true,
    isLayoutShared: () => true,
    peers: {
      changes: new Subject<void>(),
      get views() {
        return [b, c, d].map((id) => ({
          id,
          state: links.has(id) ? 'up' : 'down',
          grpcAddress: '',
          httpAddress: '',
          incarnation: '',
          zone: '',
          refuses: false,
          cluster: null,
        }));
      },
    },
    loads: () =>
      new Map([
        [a, [...loads.values()].reduce((sum, load) => sum + load, 0)],
        [b, 1_000],
        [c, 4_000],
      ]),
    clock,
  });
  return { clock, changes, transfers, replicas, links, loads, state, said, mover };
}

test('each shard takes one step at a time, and only a few replicas fetch data at the same time', () => {
  const many = fetchesMax + 3;
  const { clock, changes, replicas, mover } = world(Array.from({ length: many }, () => [a, b, d]));
  clock.advance(5 * everyMs);
  assert.equal(changes.length, fetchesMax, 'the other shards wait, and no change is repeated');
  assert.ok(changes.every(({ target }) => target.joining.includes(d)));
  // The first change is complete, but its replica still fetches data, and counts towards the limit.
  const fetching = { ...inForce(foundedBy([a, b, c])).configuration, learners: [d], joining: [d] };
  replicas.get(0)?.setStatus({ configuration: { index: 9, configuration: fetching } });
  changes[0]?.done({ outcome: 'done', value: 9 });
  clock.advance(2 * everyMs);
  assert.deepEqual(
    changes.map(({ shard }) => shard),
    Array.from({ length: fetchesMax }, (_, shard) => shard),
  );
  mover.stop();
});

test('leadership moves to the preferred broker after a quiet time, one shard at a time; a failed move is not retried at once', () => {
  const { clock, transfers, said, mover } = world([
    [b, a, c],
    [c, a, b],
  ]);
  clock.advance(quietMs);
  assert.equal(transfers.length, 0, 'the leader and its connections are too new');
  clock.advance(2 * everyMs);
  assert.deepEqual(
    transfers.map(({ shard, to }) => [shard, to]),
    [[0, 'b']],
  );
  assert.deepEqual(said, ['a hands shard 0 over to b, because that is its usual leader']);
  transfers[0]?.done(new Error('it does not answer'));
  clock.advance(everyMs);
  assert.deepEqual(
    transfers.map(({ shard, to }) => [shard, to]),
    [
      [0, 'b'],
      [1, 'c'],
    ],
    'the next shard follows',
  );
  transfers[1]?.done(null);
  clock.advance(quietMs - 2 * everyMs);
  assert.equal(transfers.filter(({ shard }) => shard === 0).length, 1);
  mover.stop();
});

test('a broker that is too busy gives its busiest shards to less busy ones, one after another', () => {
  const { clock, transfers, loads, said, mover } = world([
    [a, b, c],
    [a, b, c],
    [a, b, c],
  ]);
  clock.advance(quietMs + everyMs);
  assert.equal(transfers.length, 0, 'all is as it should be');
  [50_000, 40_000, 500].forEach((load, shard) => loads.set(shard, load));
  clock.advance(everyMs);
  const transferred = () => transfers.map(({ shard, to }) => [shard, to]);
  assert.deepEqual(transferred(), [[1, 'b']], 'the highest load is lowest then');
  loads.set(1, 0);
  transfers[0]?.done(null);
  clock.advance(2 * rebalanceEveryMs);
  assert.deepEqual(transferred(), [[1, 'b']], 'the first shard alone would be as busy elsewhere');
  assert.deepEqual(said, ['a hands shard 1 over to b, because a gets more than its share of the samples']);
  mover.stop();
});

test('a leader whose replica moves away says why it hands over', () => {
  const { clock, said, mover } = world([[b, c]]);
  clock.advance(everyMs);
  assert.deepEqual(said, ['a hands shard 0 over to b, because the shard moves away from a']);
  mover.stop();
});

test.run();
