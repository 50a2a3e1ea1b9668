// level: slow
// A broker that starts from an old copy of its disk, and brokers that only look like one.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { allReady, readRows, startAgent, started, stopSettled } from '../../support/scenes.ts';

const A = 'broker-1' as BrokerId;
const B = 'broker-2' as BrokerId;
const C = 'broker-3' as BrokerId;

async function report(world: World, host: string): Promise<number> {
  const { agent } = startAgent(world, host, 1, 200);
  await world.advance(2_000);
  const [rows = 0] = await stopSettled(world, [agent]);
  return rows;
}

const stop = (world: World, id: BrokerId) => {
  world.stop(id, () => {});
  return world.until(`${id} has stopped`, () => !world.isRunning(id));
};
const allAreReady = (world: World) => world.until('all are ready', allReady(world));
const rolesOf = (world: World, id: BrokerId) => [...new Set(world.broker(id).groups.map(({ status }) => status.role))];
const warningsOf = (world: World) => world.warnings.filter((line) => line.includes('directory is an old copy'));

/** A and C acknowledge rows while B is down. Then they die. */
async function writeWithoutB(world: World): Promise<number> {
  world.crash(B);
  const rows = await report(world, 'h');
  for (const id of [A, C]) world.crash(id);
  return rows;
}

async function assertWaitForA(world: World, rows: number): Promise<void> {
  await world.advance(4_000);
  assert.deepEqual(rolesOf(world, C), ['storageUncertain']);
  assert.ok(!rolesOf(world, B).includes('leader'));
  world.start(A);
  await allAreReady(world);
  assert.equal((await readRows(world, 'h', C)).length, rows);
  assert.deepEqual(world.failures, []);
}

test('a copy of a stopped broker waits for the one that has the rows, although its witness has lost power', async () => {
  const world = await started(1, 3, 1);
  await stop(world, C);
  const copy = world.disk(C).copy();
  world.start(C);
  await allAreReady(world);
  await world.advance(100);
  const rows = await writeWithoutB(world);

  // Starts that nobody sees do not make the copy look new.
  for (let starts = 0; starts < 3; starts++) {
    world.start(C, { disk: copy });
    await world.advance(500);
    await stop(world, C);
  }
  for (const id of [B, C]) world.start(id);
  await assertWaitForA(world, rows);
  assert.deepEqual(warningsOf(world), [
    'broker-3: the data directory is an old copy: broker-2 knows of later writes to it. It does not vote or acknowledge writes until the leaders have repaired it',
  ]);

  // It is repaired once, and counts again.
  world.crash(A);
  world.crash(C);
  world.start(C);
  await report(world, 'other');
  assert.equal(warningsOf(world).length, 1);
});

test('a copy of a running, idle broker has no vote either, also after it has lost power', async () => {
  const world = await started(2, 3, 1);
  await world.advance(5_000);
  const copy = world.disk(C).copy();
  await world.advance(2_500);
  const rows = await writeWithoutB(world);
  world.start(B);
  world.start(C, { disk: copy });
  await world.advance(500);
  world.crash(C);
  world.start(C);
  await assertWaitForA(world, rows);
});

test('it waits for the hello of a slow broker, which alone knows', async () => {
  const world = await started(3, 3, 1);
  world.crash(B);
  const copy = world.disk(C).copy();
  const rows = await report(world, 'h');
  world.crash(C);
  world.pause(A);
  world.start(B);
  world.start(C, { disk: copy });
  await world.advance(900);
  world.resume(A);
  await allAreReady(world);
  assert.equal((await readRows(world, 'h', B)).length, rows);
  assert.deepEqual(world.failures, []);
});

test('if no running broker knows, it votes, and says what that may have cost when it finds out', async () => {
  const world = await started(4, 3, 1);
  world.crash(B);
  const copy = world.disk(C).copy();
  await report(world, 'h');
  for (const id of [A, C]) world.crash(id);
  world.start(B);
  world.start(C, { disk: copy });
  await report(world, 'other');
  world.start(A);
  await world.until('it finds out', () => warningsOf(world).length > 0);
  assert.match(warningsOf(world).join(), /broker-1 knows of later writes to it.*some of these writes may be lost/);
  await allAreReady(world);
});

test('losses of power make no old copy, and neither does a witness that is an old copy itself', async () => {
  const world = await started(5, 3, 1);
  const copy = world.disk(B).copy();
  const { agent } = startAgent(world, 'h', 1, 50);
  for (let round = 0; round < 6; round++) {
    await world.advance(1_000 + 37 * round);
    for (const id of world.ids) world.crash(id);
    for (const id of world.ids) world.start(id);
    await allAreReady(world);
  }
  await stopSettled(world, [agent]);
  assert.deepEqual(warningsOf(world), []);

  world.crash(B);
  world.start(B, { disk: copy });
  await allAreReady(world);
  assert.deepEqual(
    warningsOf(world).map((line) => line.split(':')[0]),
    [B],
  );
});

test('two old copies stop the groups, until one of the brokers gets its newest directory back', async () => {
  const world = await started(6, 3, 1);
  const copies = [B, C].map((id) => [id, world.disk(id).copy()] as const);
  const rows = await report(world, 'h');
  const newest = world.disk(C);
  for (const [id] of copies) world.crash(id);
  for (const [id, disk] of copies) world.start(id, { disk });
  await world.advance(4_000);
  assert.match(world.broker(A).health().reasons.join(), /are stopped: broker-2 and broker-3 /);

  await stop(world, C);
  world.start(C, { disk: newest });
  await allAreReady(world);
  assert.equal((await readRows(world, 'h', B)).length, rows);
});

test('a shard with one replica continues with what the copy has', async () => {
  const world = createWorld({ brokers: 3, shards: 4, replicas: 1, seed: 7 });
  for (const id of world.ids) world.start(id);
  await allAreReady(world);
  const copy = world.disk(C).copy();
  await stop(world, C);
  world.start(C);
  await allAreReady(world);
  await world.advance(100);
  world.crash(C);
  world.start(C, { disk: copy });
  await world.until('it finds out', () => warningsOf(world).length > 0);
  await allAreReady(world);
});

test.run();
