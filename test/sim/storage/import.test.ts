// level: slow
// Old samples that an admin imports beside live ones: whole brokers on virtual time, with a history.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { describeError, unavailable, type VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { DAY_MS, HOUR_MS } from '../../../src/core/base/text/units.ts';
import { door, firing, promql, write } from '../../support/exporters.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, listHosts } from '../../support/scenes.ts';
import { CALL } from '../../support/calls.ts';
import { storedParts } from '../../support/stored-parts.ts';

const test = suite('import');

async function started(options: Partial<WorldOptions> = {}): Promise<World> {
  const world = createWorld({
    brokers: 3,
    shards: 1,
    replicas: 3,
    seed: 1,
    history: true,
    heartbeatMs: 500,
    ...options,
  });
  for (const id of world.ids) world.start(id);
  await world.until('all are ready', allReady(world));
  await world.advance(5_000);
  if (!options.ownRows) await switchOffRulesWithoutData(world);
  return world;
}

function bodyOf(instance: string, times: readonly number[]): Uint8Array {
  const labels = Object.entries({ __name__: 'up', instance, job: 'node' }).map(([name, value]) => ({ name, value }));
  const samples = times.map((timestamp) => ({ timestamp, value: Math.sin(timestamp) }));
  return compressSnappy(prometheus.WriteRequest.encode({ timeseries: [{ labels, samples }] }).finish());
}

function importUp(world: World, instance: string, times: readonly number[], at = 0) {
  const body = bodyOf(instance, times);
  return answerOf(world, 'the import', world.broker(door(world, at)).service.import({ body }, CALL));
}

const count = (world: World, instance: string) => promql(world, `count_over_time(up{instance="${instance}"}[30d])`);

test('imported days are found at once, count once, get files of their own, and survive a restart', async () => {
  const world = await started();
  const today = Math.floor(world.clock.now() / DAY_MS) * DAY_MS;
  await write(world, 'web-1', world.clock.now(), [['up', 1]]);
  for (const run of [1, 2]) {
    for (let day = 5; day > 1; day--) {
      const times = [1, 2, 3].map((hour) => today - day * DAY_MS + hour * HOUR_MS);
      assert.is((await importUp(world, 'web-1', times, day)).stored, 3);
    }
    assert.equal(await count(world, 'web-1'), [13], `run ${run}`);
    await world.advance(130_000);
  }
  for (const id of world.ids) {
    const days = storedParts(world, id).map(({ fromMs, toMs }) => [
      ...new Set([fromMs, toMs].map((time) => Math.floor((time - today) / DAY_MS))),
    ]);
    assert.equal(days.slice(0, 5), [[0], [-5], [-4], [-3], [-2]], id);
  }
  await answerOf(world, 'a snapshot', world.broker(door(world, 0)).admin.snapshot('shard-0'));
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.until('all are back', allReady(world));
  await world.advance(5_000);
  assert.equal(await count(world, 'web-1'), [13]);
});

test('the last samples of an import become a file half a minute later, also in a shard without live samples', async () => {
  const world = await started();
  await importUp(world, 'gone', [world.clock.now() - DAY_MS]);
  await world.advance(35_000);
  assert.equal(
    world.ids.map((id) => storedParts(world, id).length),
    [1, 1, 1],
  );
});

test('even its newest samples bring no host online, raise no alert, and take no room from live series', async () => {
  const world = await started();
  for (const round of [0, 1, 2]) {
    await importUp(world, 'gone', [world.clock.now() - DAY_MS, world.clock.now()], round);
    await world.advance(15_000);
  }
  const states = (await listHosts(world, door(world, 0))).map(({ hostId, state }) => `${hostId} ${state}`);
  assert.equal(states, ['gone unseen']);
  assert.is(world.broker(door(world, 0)).shards.get(0)?.series.index.size, 0);
  for (let minute = 0; minute < 8; minute++) {
    await world.advance(60_000);
    assert.equal(firing(world), []);
  }
  assert.equal(await count(world, 'gone'), [6]);
});

test('its age limit is the retention, and it needs its format', async () => {
  const retention = { rawMs: 10 * DAY_MS, minuteMs: 400 * DAY_MS, bytesMax: Number.POSITIVE_INFINITY };
  const one: Partial<WorldOptions> = { brokers: 1, replicas: 1, aroundHistory: (store) => ({ ...store, retention }) };
  const world = await started(one);
  const { stored, rejected, reason } = await importUp(
    world,
    'old',
    [12, 9].map((days) => world.clock.now() - days * DAY_MS),
  );
  assert.equal([stored, rejected], [1, 1]);
  assert.match(reason ?? '', '--retention');
});

test('it waits while files cannot be written, and live samples do not', async () => {
  let isBroken = true;
  const world = await started({
    ...{ brokers: 1, replicas: 1, shards: 128 },
    aroundHistory: (store) => ({
      ...store,
      store: (...all) => (isBroken ? Promise.reject(unavailable('broken')) : store.store(...all)),
    }),
  });
  const startMs = world.clock.now() - 3 * DAY_MS;
  const send = (round: number) =>
    importUp(
      world,
      'big',
      Array.from({ length: 50_000 }, (_, at) => startMs + 50_000 * round + at),
    );
  let round = 0;
  while (round < 20 && (await send(round).then(Boolean, () => false))) round++;
  assert.ok(round > 2 && round < 20, `it has stopped in round ${round}`);
  await write(world, 'big', world.clock.now(), [['up', 1]]);
  isBroken = false;
  await world.until('the files are written', () => storedParts(world, world.ids[0] as BrokerId).length >= 2, 120_000);
  assert.is((await send(round)).stored, 50_000);
});

const MB = 1024 ** 2;

/** Three brokers, of which only the last has a size limit. These samples cannot be compressed, so each takes about 8 bytes. */
function startedWithLimit(bytesMax: number): Promise<World> {
  let opened = 0;
  return started({
    aroundHistory(store) {
      const limit = ++opened >= 3 ? bytesMax : Number.POSITIVE_INFINITY;
      return { ...store, retention: { rawMs: 30 * DAY_MS, minuteMs: 400 * DAY_MS, bytesMax: limit } };
    },
  });
}

const bytesAt = (world: World, id: BrokerId): number =>
  [...storedParts(world, id), ...storedParts(world, id, 'minute')].reduce((sum, { bytes }) => sum + bytes, 0);

const secondsFrom = (startMs: number, length: number): number[] =>
  Array.from({ length }, (_, at) => startMs + 1_000 * at);

/** Imports up to 2.4 MB, and waits when it is told to, as the command does. Returns the error that has ended it. */
async function importUntilRefused(world: World, instance: string, at: number): Promise<string> {
  const startMs = world.clock.now() - 9 * DAY_MS;
  for (let sent = 0, attempts = 0; sent < 300_000 && attempts < 100; attempts++) {
    const error = await importUp(world, instance, secondsFrom(startMs + 1_000 * sent, 5_000), at).then(
      () => null,
      (thrown: VedetteError) => thrown,
    );
    if (error === null) sent += 5_000;
    else if (error.code === 'UNAVAILABLE') await world.advance(10_000);
    else return error.message;
  }
  return 'it was not refused';
}

test('it stops before the size limit of any broker is reached, and so does a second one', async () => {
  const world = await startedWithLimit(MB);
  const limited = world.ids[2] as BrokerId;
  for (const at of [0, 1]) {
    assert.match(await importUntilRefused(world, `web-${at}`, at), new RegExp(`${limited} .* --retention-bytes`));
    await world.advance(100_000);
    assert.ok(bytesAt(world, limited) > 0.75 * MB && bytesAt(world, limited) < MB, `${bytesAt(world, limited)} bytes`);
  }
});

test('it does not run ahead of a broker with a size limit that has gone down', async () => {
  const world = await startedWithLimit(MB);
  const limited = world.ids[2] as BrokerId;
  await importUp(world, 'web-1', [world.clock.now() - 10 * DAY_MS]);
  world.crash(limited);
  await world.advance(5_000);
  let refusal = '';
  for (let round = 0; round < 30 && refusal === ''; round++) {
    const times = secondsFrom(world.clock.now() - 9 * DAY_MS + round * 2 * HOUR_MS, 5_000);
    refusal = await importUp(world, 'web-1', times).then(() => '', describeError);
    await world.advance(3_000);
  }
  assert.match(refusal, `${limited} does not answer`);
});

test('a backfill waits for a broker that has never answered, and the live samples beside it are stored', async () => {
  const world = await startedWithLimit(MB);
  const limited = world.ids[2] as BrokerId;
  const { admin, service } = world.broker(door(world, 0));
  await answerOf(world, 'the setting', admin.setConfig(0, { 'frames.pastMaxMs': 7 * DAY_MS }));
  world.crash(limited);
  await world.advance(5_000);
  const body = bodyOf('web-1', [world.clock.now() - 3 * DAY_MS, world.clock.now()]);
  const backfill = () => answerOf(world, 'the write', service.write({ body }, CALL));
  assert.match(await backfill().then(() => 'stored', describeError), `${limited} does not answer`);
  assert.equal(await count(world, 'web-1'), [1]);
  world.start(limited);
  await world.until('all are back', allReady(world));
  await world.advance(5_000);
  await backfill();
  assert.equal(await count(world, 'web-1'), [2]);
});

test('a restarted broker tells its room only when that includes the old samples that it has missed', async () => {
  const world = await startedWithLimit(MB);
  const limited = world.ids[2] as BrokerId;
  await importUp(world, 'web-1', [world.clock.now() - 10 * DAY_MS]);
  world.crash(limited);
  await world.advance(5_000);
  await importUp(world, 'web-1', secondsFrom(world.clock.now() - 9 * DAY_MS, 5_000));
  world.start(limited);
  const { HistoryRequest, HistoryResponse } = vedette.v1;
  const request = HistoryRequest.encode({ room: true }).finish();
  let answer: Uint8Array | null = null;
  for (let attempt = 0; attempt < 1_000 && answer === null; attempt++) {
    const asked = world.broker(limited).service.readHistory(request, CALL);
    answer = await answerOf(world, 'the room', asked).catch(() => null);
    await world.advance(10);
  }
  const { room } = HistoryResponse.decode(answer ?? new Uint8Array());
  assert.ok((room?.bytesUsed ?? 0) + (room?.bytesWaiting ?? 0) >= 8 * 5_000, JSON.stringify(room));
});

test('a backfill by remote write is refused when the history is nearly full, and live samples are not', async () => {
  const world = await startedWithLimit(MB);
  const { admin, service } = world.broker(door(world, 0));
  await answerOf(world, 'the setting', admin.setConfig(0, { 'frames.pastMaxMs': 7 * DAY_MS }));
  const backfill = (instance: string) => {
    const body = bodyOf(instance, [world.clock.now() - 3 * DAY_MS, world.clock.now()]);
    return answerOf(world, 'the write', service.write({ body }, CALL));
  };
  assert.is((await backfill('early')).stored, 2);
  await importUntilRefused(world, 'web-1', 0);
  const { stored, rejected, reason } = await backfill('late');
  assert.equal([stored, rejected], [1, 1]);
  assert.match(reason ?? '', '--retention-bytes');
});

test('an alert says that the size limit removes samples early, and ordinary expiry is quiet', async () => {
  let removedEarlyAtMs = 0;
  const world = await started({
    brokers: 1,
    replicas: 1,
    ownRows: true,
    retentionMs: HOUR_MS,
    aroundHistory: (store) => ({ ...store, usage: () => ({ ...store.usage(), removedEarlyAtMs }) }),
  });
  await write(world, 'web-1', world.clock.now() - 3 * HOUR_MS, [['up', 1]]);
  await importUp(world, 'web-1', [world.clock.now() - 3 * DAY_MS]);
  await world.advance(130_000);
  const aboutHistory = () => firing(world).filter((alert) => alert.startsWith('history'));
  assert.equal(aboutHistory(), []);
  removedEarlyAtMs = world.clock.now();
  await world.advance(60_000);
  assert.equal(aboutHistory(), [`history-removed-early vedette/${world.ids[0]}`]);
  removedEarlyAtMs -= 2 * DAY_MS;
  await world.advance(130_000);
  assert.equal(aboutHistory(), []);
});

test.run();
