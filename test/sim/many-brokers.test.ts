// level: full
// watchdog: 180s
// In a cluster of ten brokers with four shards, most links rest.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { BrokerId } from '../../src/core/ids.ts';

test('ten brokers need under half of the heartbeats, and replace each hanging leader within a second', async () => {
  const sent: string[] = [];
  const onPeerMessage = (_ends: unknown, { kind }: { kind: string }) => sent.push(kind);
  const world = createWorld({ brokers: 3, joiners: 7, shards: 4, replicas: 3, seed: 1, onPeerMessage });
  const ids = Array.from({ length: 10 }, (_, at) => `broker-${at + 1}` as BrokerId);
  for (const id of world.ids) world.start(id);
  await world.advance(3_000);
  for (const id of ids.slice(3)) await world.join(id, ids[0] as BrokerId);
  await world.advance(40_000);
  const ledBy = (id: BrokerId) => world.broker(id).groups.filter(({ status }) => status.serving);
  const terms = () => ids.flatMap(ledBy).map(({ id, status }) => `${id} ${status.term}`);

  const before = terms();
  sent.length = 0;
  await world.advance(5_000);
  const perSecond = (kind: string) => sent.filter((each) => each === kind).length / 5;
  assert.ok(perSecond('brokerHeartbeat') < (10 * 9 * 20) / 2, `${perSecond('brokerHeartbeat')} heartbeats`);
  assert.ok(perSecond('raft') < 20, `the groups do not send them instead: ${perSecond('raft')}`);
  assert.deepEqual(terms(), before);

  // The second leader of a group depends on links that have just woken.
  for (const group of ['shard-0', 'shard-0', 'control', 'control']) {
    const leads = (id: BrokerId) => ledBy(id).some((led) => led.id === group);
    const leader = ids.find(leads);
    assert.ok(leader);
    world.pause(leader);
    await world.until(`${group} has another leader`, () => ids.some((id) => id !== leader && leads(id)), 1_000);
    world.resume(leader);
    await world.advance(500);
  }
  assert.deepEqual(world.failures, []);
});

test.run();
