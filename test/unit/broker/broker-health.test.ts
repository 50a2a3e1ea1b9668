// The conditions under which a broker is ready.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createHealth, createReadiness } from '../../../src/actors/broker/broker-health.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { type BrokerId, type ClusterId, type ShardId, shardGroup } from '../../../src/core/base/ids.ts';
import { createFakeRaft } from '../../support/fake-raft.ts';

const A = 'a' as BrokerId;
const [ZERO, ONE] = [0 as ShardId, 1 as ShardId];

function create() {
  const control = createFakeRaft('control', [A], { apply() {} });
  const rafts = [ZERO, ONE].map((shard) => createFakeRaft(shardGroup(shard), [A], { apply() {} }));
  const all = [control, ...rafts];
  const world = { state: 'joining', cluster: null as ClusterId | null, log: { full: false } };
  const health = createHealth({
    state: () => world.state,
    cluster: () => world.cluster,
    control,
    isLinked: (broker) => broker === A,
    shards: new Map(rafts.map((raft, at) => [at as ShardId, { raft } as unknown as Shard])),
    log: world.log,
  });
  return { control, rafts, all, world, health };
}

test('a broker that is not ready reports the reasons', () => {
  const { control, rafts, world, health } = create();
  assert.deepEqual(health().reasons, [
    'the cluster is not founded yet',
    'the control group has no leader',
    'no leader for 2 of 2 shards (shard-0, shard-1)',
  ]);
  world.cluster = 'c' as ClusterId;
  control.become({ leader: A, commit: 1, applied: 1 });
  rafts[0]?.become({ leader: A, commit: 3, applied: 1 });
  assert.deepEqual(health().reasons, ['no leader for 1 of 2 shards (shard-1)']);
  rafts[1]?.become({ leader: A });
  assert.deepEqual(
    health().reasons,
    ['2 of 3 logs are still being applied'],
    'a group does not know its commit index yet',
  );
  rafts[0]?.become({ applied: 3 });
  rafts[1]?.become({ commit: 2, applied: 2 });
  assert.deepEqual(health(), { ready: true, reasons: [] });
  world.state = 'serving';
  assert.ok(health().ready);
  world.log.full = true;
  assert.deepEqual(health().reasons, [
    'the disk is full or read-only, or the log has reached its limit: writes are refused',
  ]);
  world.log.full = false;
  world.state = 'stopping';
  assert.deepEqual(health().reasons, ['the broker is stopping']);
});

test('a short lag does not make a ready broker unready, but a missing leader does', () => {
  const { all, rafts, world, health } = create();
  world.cluster = 'c' as ClusterId;
  for (const raft of all) raft.become({ leader: A, commit: 1, applied: 1 });
  assert.ok(health().ready);
  rafts[0]?.become({ commit: 9 });
  assert.ok(health().ready, 'a short lag is no reason to send clients to another broker');
  rafts[0]?.become({ leader: null });
  assert.equal(health().ready, false);
});

test('a restarted broker is ready for a rolling update only when all leaders have confirmed that it has caught up', async () => {
  const { control, rafts, all, world, health } = create();
  world.cluster = 'c' as ClusterId;
  const behind = new Set(['shard-1']);
  for (const raft of all) {
    raft.become({ leader: A, commit: 1, applied: 1 });
    raft.read = (done) => done(behind.has(raft.id) ? new Error('entry 900 did not arrive in time') : null);
  }
  const shards = new Map(rafts.map((raft, at) => [at as ShardId, { raft } as unknown as Shard]));
  const readiness = createReadiness(health, { control, shards });
  assert.deepEqual(await readiness(), { ready: false, reasons: ['the broker is still catching up with shard-1'] });
  behind.clear();
  assert.deepEqual(await readiness(), { ready: true, reasons: [] });
  behind.add('control');
  assert.ok((await readiness()).ready, 'a later lag does not count');
});

test.run();
