// level: slow
// Admins can change the cluster and query it while a disk is full, and while the links between brokers are slow. The scenarios
// full-disk.yaml and slow-*.yaml show what happens to samples.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { outcomeOf, settled } from '../../support/settled.ts';

async function started(): Promise<World> {
  const world = createWorld({ brokers: 3, shards: 2, replicas: 3, seed: 1 });
  for (const id of world.ids) world.start(id);
  await world.until('all are ready', () => world.ids.every((id) => world.broker(id).health().ready));
  return world;
}

const leads = (world: World, id: BrokerId): string[] =>
  world.broker(id).groups.flatMap(({ id: group, status }) => (status.role === 'leader' ? [group] : []));

function controlLeader(world: World): BrokerId {
  const found = world.ids.find((id) => world.isRunning(id) && leads(world, id).includes('control'));
  assert.ok(found !== undefined, 'the control group has a leader');
  return found;
}

const tokensOf = (world: World, id: BrokerId) => world.broker(id).access.tokens;
const createToken = (world: World, at: BrokerId) =>
  settled(world, tokensOf(world, at).create({ role: 'viewer', name: 'guest' }));

/** Revokes a new token at each broker, and checks that all brokers forget it. */
async function revokeEverywhere(world: World): Promise<void> {
  for (const at of world.ids) {
    const { id } = await createToken(world, controlLeader(world));
    await settled(world, tokensOf(world, at).remove(id));
    const isKnown = (broker: BrokerId) => tokensOf(world, broker).all.some((token) => token.id === id);
    await world.until(`no broker knows the token that ${at} revoked`, () => !world.ids.some(isKnown), 5_000);
  }
}

test('a leader with a full disk hands over; tokens are revoked and silences set at every broker, and audited', async () => {
  const world = await started();
  const full = controlLeader(world);
  world.diskFaults(full).inject({ kind: 'full' });
  await world.advance(1_500);
  assert.deepEqual(leads(world, full), []);
  for (const at of world.ids) assert.deepEqual(world.broker(at).admin.status().fullDisks, [full]);

  await revokeEverywhere(world);
  for (const at of world.ids) {
    const silence = { rules: ['host-offline'], for: '1h', why: `set at ${at}` };
    await settled(world, world.broker(at).alerts.putSilence(null, silence, undefined));
  }
  void world.broker(full).access.record('admin', 'revoked a token');
  await world.advance(1_000);
  for (const at of world.ids) {
    assert.equal(world.broker(at).alerts.silences().length, 3);
    assert.equal(world.broker(at).access.audit()[0]?.what, 'revoked a token');
  }
});

test('a broker that cannot write at all still learns of revoked tokens, after many changes and another leader', async () => {
  const world = await started();
  const full = controlLeader(world);
  world.diskFaults(full).inject({ kind: 'full' });
  await world.advance(1_500);
  const leader = controlLeader(world);
  const other = world.ids.find((id) => id !== full && id !== leader) as BrokerId;
  // More entries than fit into one message.
  for (let change = 0; change < 300; change++) await settled(world, world.broker(leader).admin.openSession());
  await settled(world, world.broker(leader).admin.transfer('control', other));
  await world.advance(1_000);
  await revokeEverywhere(world);
});

test('leadership returns to a full disk neither by a request, nor by balancing, nor by an election', async () => {
  const world = await started();
  const full = world.ids.find((id) => leads(world, id).includes('shard-0')) as BrokerId;
  // Less than the reserve is left, so this broker could still vote for itself.
  world.disk(full).freeBytes = 1_000_000;
  await world.advance(1_500);
  const leader = controlLeader(world);
  const refusal = await outcomeOf(world, world.broker(leader).admin.transfer('control', full));
  assert.ok(refusal instanceof VedetteError);
  assert.match(refusal.message, /its disk is full/);

  const roles = new Set<string>();
  for (const group of world.broker(full).groups) group.statusChanges.subscribe(({ role }) => roles.add(role));
  await world.advance(65_000);
  world.crash(leader);
  await world.advance(3_000);
  assert.notEqual(controlLeader(world), full);
  assert.deepEqual([...roles], ['follower']);
});

test('if all disks are full, leaders are still elected, and reads are answered', async () => {
  const world = await started();
  for (const id of world.ids) world.disk(id).freeBytes = 1_000_000;
  await world.advance(1_500);
  world.crash(controlLeader(world));
  await world.advance(3_000);
  assert.equal((await settled(world, world.broker(controlLeader(world)).admin.config())).version, 0);
});

test('with a second of delay between all brokers, tokens are revoked and hosts listed at every broker', async () => {
  const world = await started();
  for (const from of world.addresses)
    for (const to of world.addresses) if (from !== to) world.links.inject(from, to, { delayMs: 1_000 });
  await world.advance(15_000);
  await revokeEverywhere(world);
  const request = vedette.v1.ListHostsRequest.create({ consistency: vedette.v1.Consistency.LINEARIZABLE });
  for (const id of world.ids) {
    const answer = world.broker(id).service.listHosts(request, { forwarded: false, remoteAddress: 'test' });
    assert.deepEqual((await settled(world, answer)).missingShards ?? [], []);
  }
});

test.run();
