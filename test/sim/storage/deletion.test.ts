// level: slow
// A deletion removes what was stored before it, and nothing else: whole brokers on virtual time, with a history.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { StartChange, World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { listFiles } from '../../../src/actors/storage/history/files/listed-files.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { CALL } from '../../support/calls.ts';
import { door, get, promql, write, writeBody } from '../../support/exporters.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

const START = Date.UTC(2026, 11, 17, 12);
const OLD = START - 5 * HOUR_MS;

async function started(options: Partial<WorldOptions> = {}, change: StartChange = {}): Promise<World> {
  const settings = { brokers: 1, replicas: 1, shards: 1, seed: 1, history: true, heartbeatMs: 1_000, startMs: START };
  const world = createWorld({ ...settings, ...options });
  for (const id of world.ids) world.start(id, change);
  await world.until('all are ready', allReady(world));
  await world.advance(5_000);
  await switchOffRulesWithoutData(world);
  return world;
}

async function restart(world: World): Promise<void> {
  await answerOf(world, 'a snapshot', world.broker(door(world, 0)).admin.snapshot('shard-0'));
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.until('all are back', allReady(world));
  await world.advance(5_000);
}

/** Sends a sample for each second, so the files have rollups. */
async function send(world: World, how: 'write' | 'import', host: string, fromMs: number, count: number, pod = 'p') {
  const labels = Object.entries({ __name__: 'load', instance: host, pod }).map(([name, value]) => ({ name, value }));
  const samples = Array.from({ length: count }, (_, at) => ({ timestamp: fromMs + 1_000 * at, value: 1 }));
  const request = { body: writeBody([{ labels, samples }]) };
  const { rejected } = await answerOf(world, how, world.broker(door(world, 0)).service[how](request, CALL));
  assert.is(rejected, 0);
}

/** An import becomes a file after half a minute. */
async function file(world: World, host: string, fromMs: number, count: number, pod?: string): Promise<void> {
  await send(world, 'import', host, fromMs, count, pod);
  await world.advance(33_000);
}

const remove = (world: World, host: string) =>
  answerOf(world, 'the deletion', world.broker(door(world, 0)).admin.forgetHost(host));

/** PromQL, rows, and aggregates from samples and from rollups must all find so many samples. */
async function assertCount(world: World, host: string, expected: number): Promise<void> {
  const { service } = world.broker(door(world, 0));
  const range = {
    startTime: { seconds: (START - DAY_MS) / 1_000 },
    endTime: { seconds: (START + 3 * DAY_MS) / 1_000 },
  };
  const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + (one || 0), 0);
  const found = [sum(await promql(world, `count_over_time(load{instance="${host}"}[9d])`))];
  for (const stepMs of [HOUR_MS, HOUR_MS + 1_000]) {
    const request = vedette.v1.AggregateRequest.create({
      metric: 'load',
      function: 'count',
      hostIds: [host],
      stepMs,
      ...range,
    });
    const { series, complete } = await answerOf(world, 'the aggregate', service.aggregate(request, CALL));
    assert.ok(complete);
    found.push(sum((series ?? []).flatMap(({ values }) => values ?? [])));
  }
  const request = vedette.v1.MetricsRequest.create({ hostId: host, ...range });
  const { frame } = await answerOf(world, 'the rows', service.getMetrics(request, CALL));
  found.push(sum((frame?.columns ?? []).flatMap(({ values }) => values ?? [])));
  assert.equal(found, [expected, expected, expected, expected]);
}

async function listed(world: World, label: string): Promise<string[]> {
  const body = await get<unknown>(
    world,
    `/prometheus/api/v1/label/${label}/values?match[]=load&start=${OLD / 1_000 - 3_600}`,
  );
  return (body instanceof Uint8Array || typeof body === 'string' ? JSON.parse(Buffer.from(body).toString()) : body)
    .data;
}

test('an import after a deletion is found, also if it has the same times, and can be deleted in turn', async () => {
  const world = await started();
  await file(world, 'back', OLD, 100, 'first');
  await file(world, 'back', OLD + HOUR_MS, 100);
  await file(world, 'other', OLD, 7);
  assert.equal(await listed(world, 'pod'), ['first', 'p']);
  await remove(world, 'back');
  await assertCount(world, 'back', 0);
  assert.equal([await listed(world, 'instance'), await listed(world, 'pod')], [['other'], ['p']]);

  await send(world, 'import', 'back', OLD + HOUR_MS + 70_000, 50);
  await assertCount(world, 'back', 50);
  await world.advance(33_000);
  await assertCount(world, 'back', 50);
  await restart(world);
  await assertCount(world, 'back', 50);
  assert.equal([await listed(world, 'instance'), await listed(world, 'pod')], [['back', 'other'], ['p']]);

  await remove(world, 'back');
  await assertCount(world, 'back', 0);
  await assertCount(world, 'other', 7);
});

test('a backlog counts in memory and in files, also in the part that has the deletion', async () => {
  const world = await started({ redis: true });
  await send(world, 'write', 'back', OLD, 100);
  const inRedis = () => world.rows?.content.get('back' as HostId)?.rows.size;
  await send(world, 'write', 'back', START - 10 * MINUTE_MS, 10);
  await world.until('Redis has rows', () => (inRedis() ?? 0) >= 10);
  await remove(world, 'back');
  await world.until('Redis has none', () => inRedis() === 0);
  await send(world, 'write', 'back', OLD + 90_000, 30);
  await assertCount(world, 'back', 30);
  await file(world, 'other', OLD, 1);
  await restart(world);
  await assertCount(world, 'back', 30);
});

test('the queue of an agent counts after a deletion, also when it has left memory', async () => {
  const world = await started({ memoryBytes: 4_000 });
  const rows = (fromMs: number, length: number) => {
    const times = Array.from({ length }, (_, at) => fromMs + 1_000 * at);
    return hostRows(
      'back',
      [{ metric: 'load', labels: {}, unit: '', kind: 'gauge' }],
      times,
      times.map(() => 1),
    );
  };
  await commit(world, rows(OLD, 300));
  await file(world, 'other', OLD, 1);
  await remove(world, 'back');
  await commit(world, rows(OLD - 500_000, 600));
  await assertCount(world, 'back', 600);
  await file(world, 'other', OLD + 1_000, 1);
  await restart(world);
  assert.ok(
    world
      .broker(door(world, 0))
      .shards.get(0)
      ?.window.floorOf('back' as HostId),
  );
  await assertCount(world, 'back', 600);
});

test('a merge leaves deleted samples out, and a replica that was away writes the same blocks', async () => {
  const world = await started({ brokers: 3, replicas: 3 });
  const away = world.ids[2] as BrokerId;
  for (const hour of [0, 1, 2]) await file(world, 'back', OLD + hour * HOUR_MS, 90);
  world.crash(away);
  await world.advance(15_000);
  await remove(world, 'back');
  for (const minute of [0, 2, 4, 6, 8]) await file(world, 'back', OLD + minute * MINUTE_MS, 20);
  await world.until('they are merged', () => storedParts(world, door(world, 0)).length === 1, 3 * MINUTE_MS);
  await assertCount(world, 'back', 100);
  await remove(world, 'back');
  await send(world, 'import', 'back', OLD, 5);
  world.start(away);
  const names = (id: BrokerId) =>
    (['raw', 'minute'] as const).map((level) => storedParts(world, id, level).map(({ name }) => name));
  await world.until('it has merged', () => world.ids.every((id) => storedParts(world, id).length === 2), 5 * MINUTE_MS);
  await world.advance(limits.history.tidyMs);
  assert.equal(names(away), names(door(world, 0)));
  await assertCount(world, 'back', 5);
  const noted = world.ids.map(
    (id) => listFiles(world.historyDisk(id), '/data')[0]?.deletions.get('back' as HostId)?.length,
  );
  assert.equal(noted, [2, 2, 2], 'for sql and export');
});

test('a deletion moves with its shard', async () => {
  const world = await started({ brokers: 2 });
  const first = world.ids.find((id) => world.broker(id).shards.has(0)) as BrokerId;
  const second = world.ids.find((id) => id !== first) as BrokerId;
  for (const host of ['back', 'gone']) await file(world, host, OLD, 100);
  for (const host of ['back', 'gone']) await remove(world, host);
  await file(world, 'back', OLD + 50_000, 30);
  await answerOf(world, 'a snapshot', world.broker(first).admin.snapshot('shard-0'));
  await answerOf(world, 'the removal', world.broker(second).admin.removeBroker(first));
  await world.until('it has left', () => world.broker(second).view.node(first)?.membership !== 'leaving', MINUTE_MS);
  if (world.isRunning(first)) world.crash(first);
  await world.advance(5_000);
  await assertCount(world, 'back', 30);
  await assertCount(world, 'gone', 0);
});

test('a host that returns after more than a day does not get its old samples back', async () => {
  const world = await started();
  await file(world, 'back', OLD, 100);
  await remove(world, 'back');
  world.clock.jump(2 * DAY_MS);
  world.clockOf(door(world, 0)).leap(2 * DAY_MS);
  for (let entry = 0; entry <= limits.shard.forgetEvery; entry++)
    await write(world, 'busy', world.clock.now(), [['other', entry]]);
  await send(world, 'import', 'back', OLD + HOUR_MS, 3);
  await assertCount(world, 'back', 3);
});

test('a deletion in the format of 0.7.0 hides what it did, and nothing that is stored after the switch', async () => {
  const world = await started({}, { holdsFormats: true });
  await file(world, 'back', START - 100_000, 100);
  await file(world, 'gone', OLD, 100);
  for (const host of ['back', 'gone']) await remove(world, host);
  await world.advance(20_000 + MINUTE_MS - (world.clock.now() % MINUTE_MS));
  const returnMs = Math.floor(world.clock.now() / 1_000) * 1_000 + 500;
  await world.advance(returnMs + 100 - world.clock.now());
  // The first rollup of its new life begins before its return.
  await send(world, 'write', 'back', returnMs - 10_000, 11);
  await world.advance(30_000);
  await send(world, 'write', 'back', returnMs + 1_000, 25);
  for (const minute of [0, 2, 4, 6, 8]) await file(world, 'other', OLD + minute * MINUTE_MS, 1);
  await world.until('they are merged', () => storedParts(world, door(world, 0)).length === 1, 3 * MINUTE_MS);
  // An import makes queries read the files.
  await file(world, 'back', returnMs + 26_000, 1);
  await assertCount(world, 'back', 26);

  await restart(world);
  await assertCount(world, 'back', 26);
  await assertCount(world, 'gone', 0);
  await file(world, 'back', START - 50_000, 40);
  await file(world, 'gone', OLD, 30);
  for (const minute of [0, 2, 4, 6, 8, 10, 12]) await file(world, 'other', OLD + HOUR_MS + minute * MINUTE_MS, 1);
  await world.advance(limits.history.tidyMs);
  await restart(world);
  await assertCount(world, 'back', 66);
  await assertCount(world, 'gone', 30);
});

test.run();
