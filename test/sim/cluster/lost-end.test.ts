// level: slow
// A broker whose log has lost its end, and a single broker that starts on a disk that takes no writes.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { timesOf } from '../../../src/core/data/history/host-entries.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { outcomeOf, settled } from '../../support/settled.ts';
import { allReady, readRows, startAgent, started, stopSettled } from '../../support/scenes.ts';

const SEGMENT = '/data/log/00000001.log';

/** Kills the broker's process. Its host keeps running, so everything that it has written reaches the disk. */
function kill(world: World, id: BrokerId): void {
  const disk = world.disk(id);
  for (const name of disk.list('/data/log')) disk.open(`/data/log/${name}`, 'readWrite').syncSync();
  world.crash(id);
}

function cutLog(world: World, id: BrokerId, bytes: number): void {
  const file = world.disk(id).open(SEGMENT, 'readWrite');
  file.truncateSync(file.readSync(0, file.size()).findLastIndex((byte) => byte !== 0) - bytes);
}

async function report(world: World, host: string, ms: number): Promise<number> {
  const { agent } = startAgent(world, host, 1, 100);
  await world.advance(ms);
  const [rows = 0] = await stopSettled(world, [agent]);
  return rows;
}

const leaderOf = (world: World, id: BrokerId, group: string) =>
  world.broker(id).groups.find((each) => each.id === group)?.status.leader as BrokerId;

for (const isNoticed of [true, false]) {
  for (const role of ['leader', 'follower']) {
    test(`a ${role} that has lost the end of its log is repaired, ${isNoticed ? 'with' : 'without'} its end mark`, async () => {
      const world = await started(1, 3, 1);
      const rows = await report(world, 'h', 3_000);
      const leader = leaderOf(world, world.ids[0] as BrokerId, 'shard-0');
      const victim = world.ids.find((id) => (id === leader) === (role === 'leader')) as BrokerId;
      kill(world, victim);
      cutLog(world, victim, 1_000);
      if (!isNoticed) world.disk(victim).remove('/data/log/end');
      world.start(victim);
      await world.advance(3_000);
      await world.until('all are ready', allReady(world));
      assert.deepEqual(world.failures, []);
      assert.equal(/has lost its end/.test(world.warnings.join()), isNoticed);

      // The repaired broker is needed for a majority.
      world.crash(world.ids.find((id) => id !== victim) as BrokerId);
      await report(world, 'other', 3_000);
      assert.equal((await readRows(world, 'h', victim)).length, rows);
    });
  }
}

test('it does not elect a broker that lacks the rows which it has lost', async () => {
  const world = await started(1, 3, 1);
  const leader = leaderOf(world, world.ids[0] as BrokerId, 'shard-0');
  const [victim, behind] = world.ids.filter((id) => id !== leader) as [BrokerId, BrokerId];
  world.crash(behind);
  await world.advance(2_000);
  const size = world.disk(victim).open(SEGMENT, 'read').readSync(0, 1e7).findLastIndex(Boolean);
  const rows = await report(world, 'h', 3_000);
  kill(world, victim);
  world.crash(leader);
  world.disk(victim).open(SEGMENT, 'readWrite').truncateSync(size);
  for (const id of [victim, behind]) world.start(id);
  await world.advance(5_000);
  assert.equal(leaderOf(world, behind, 'shard-0'), null);

  world.start(leader);
  await world.until('all are ready', allReady(world));
  assert.equal((await readRows(world, 'h', victim)).length, rows);
});

async function single(options: Partial<Parameters<typeof createWorld>[0]> = {}): Promise<[World, BrokerId]> {
  const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, ...options });
  const id = world.ids[0] as BrokerId;
  world.start(id);
  await world.until('it is ready', allReady(world));
  return [world, id];
}

test('a single broker says what it has lost, and stores new rows, also if its snapshot is newer than its log', async () => {
  const [world, id] = await single();
  const before = await report(world, 'h', 3_000);
  await settled(world, world.broker(id).admin.snapshot('shard-0'));
  kill(world, id);
  cutLog(world, id, 1_000);
  world.start(id);
  await world.until('it is ready', allReady(world));
  assert.match(world.warnings.join(), /has lost its end.*continues without them/);
  const after = await report(world, 'other', 3_000);
  assert.equal((await readRows(world, 'h', id)).length, before);
  assert.equal((await readRows(world, 'other', id)).length, after);
});

test('a single broker writes all new rows to its history, also if that reaches beyond its log', async () => {
  const stored = new Set<number>();
  const aroundHistory = (history: HistoryStore): HistoryStore => ({
    ...history,
    store: (shard, part, next) =>
      history.store(shard, part, async () => {
        const blocks = await next();
        for (const block of blocks ?? [])
          if (block.host === 'other') for (const time of Array.from(timesOf(block))) stored.add(time);
        return blocks;
      }),
  });
  const usual = { ...limits.history };
  Object.assign(limits.history, { partValuesMin: 5, partValuesMax: 5 });
  try {
    const [world, id] = await single({ history: true, aroundHistory });
    await report(world, 'h', 3_000);
    kill(world, id);
    cutLog(world, id, 1_500);
    world.start(id);
    await world.until('it is ready', allReady(world));
    const rows = await report(world, 'other', 3_000);
    await report(world, 'last', 3_000);
    assert.equal(stored.size, rows);
    assert.match(world.warnings.join(), /the history of shard-0 reaches/);

    world.crash(id);
    world.start(id);
    await world.until('it is ready', allReady(world));
    assert.equal((await readRows(world, 'other', id)).length, rows);
    assert.deepEqual(world.failures, []);
  } finally {
    Object.assign(limits.history, usual);
  }
});

test('a single broker that starts on a full disk answers queries, refuses writes, and takes them when there is space', async () => {
  const [world, id] = await single();
  const before = await report(world, 'h', 3_000);
  const full = world.diskFaults(id).inject({ kind: 'full' });
  for (let start = 0; start < 2; start++) {
    world.crash(id);
    world.start(id);
    await world.advance(3_000);
    assert.equal((await readRows(world, 'h', id)).length, before);
  }
  const { agent, warnings } = startAgent(world, 'other', 1);
  await world.advance(5_000);
  assert.equal(agent.status.ackedRows, 0);
  assert.match(warnings.join(), /the disk is full/);
  const token = world.broker(id).access.tokens.create({ role: 'viewer', name: 'guest' });
  await outcomeOf(world, token);
  await assert.rejects(token, { code: 'UNAVAILABLE', message: /the disk is full/ });

  full.lift();
  await world.advance(5_000);
  const [after] = await stopSettled(world, [agent]);
  world.crash(id);
  world.start(id);
  await world.until('it is ready', allReady(world));
  assert.equal((await readRows(world, 'other', id)).length, after);
});

test('if only the leader has space, senders learn whose disks are full', async () => {
  const world = await started(1, 3, 1);
  const [, ...full] = world.ids;
  for (const id of full) world.diskFaults(id).inject({ kind: 'full' });
  await world.advance(3_000);
  const { warnings } = startAgent(world, 'h', 1);
  await world.advance(5_000);
  const reason = new RegExp(`the disk is full.* at ${full.join(', ')}`);
  assert.match(warnings.join(), reason);
  const token = world.broker(world.ids[0] as BrokerId).access.tokens.create({ role: 'viewer', name: 'guest' });
  await outcomeOf(world, token);
  await assert.rejects(token, reason);
});

test.run();
