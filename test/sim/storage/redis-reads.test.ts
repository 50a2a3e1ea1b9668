// level: full
// Rows and aggregates of a cluster with `?read=redis`. Redis keeps rows for 15 minutes.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { allReady, answerOf, commit, startSubscriber } from '../../support/scenes.ts';

const MINUTE = 60_000;
const NOW = Date.UTC(2026, 11, 17, 12, 30);
const LOAD = { metric: 'load', labels: {}, unit: '1', kind: 'gauge' } as const;
const timestamp = (ms: number) => ({ seconds: Math.floor(ms / 1_000), nanos: (ms % 1_000) * 1e6 });
const RANGE = { startTime: timestamp(NOW - 61 * MINUTE), endTime: timestamp(NOW) };
/** A row every ten seconds for an hour. */
const TIMES = Array.from({ length: 360 }, (_, row) => NOW - 60 * MINUTE + row * 10_000);

async function open(options: Partial<WorldOptions> = {}) {
  const world = createWorld({ brokers: 1, shards: 1, replicas: 3, seed: 1, startMs: NOW, redis: 'read', ...options });
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready', allReady(world));
  await send(world, 'a', TIMES);
  return { world, redis: world.rows ?? assert.fail() };
}

async function send(world: World, host: string, times: readonly number[]): Promise<void> {
  await commit(
    world,
    hostRows(
      host,
      [LOAD],
      times,
      times.map(() => 1),
    ),
  );
  await world.advance(200);
}

const clientOf = (world: World) =>
  world.client(world.addresses[world.ids.findIndex((id) => world.isRunning(id))] ?? '');

async function readRows(world: World, maxRows = 0) {
  const [times, values]: [number[], number[]] = [[], []];
  let complete = true;
  for (let pageToken: string | null = ''; pageToken !== null; ) {
    const asked = clientOf(world).getMetrics({ hostId: 'a', ...RANGE, maxRows, pageToken });
    const page: vedette.v1.MetricsResponse = await answerOf(world, 'the rows', asked);
    times.push(...(page.frame?.timestampsMs ?? []));
    values.push(...(page.frame?.columns?.[0]?.values ?? []));
    complete &&= page.complete;
    pageToken = page.nextPageToken || null;
  }
  return { times, values, complete };
}

const ALL = { times: TIMES, values: TIMES.map(() => 1), complete: true };
const NEWEST = NOW - 10_000;

test('rows older than the TTL come from the history, and the newer ones from Redis', async () => {
  const { world, redis } = await open({ history: true, memoryBytes: 2_000 });
  assert.deepEqual(await readRows(world), ALL);
  assert.deepEqual(await readRows(world, 100), ALL);
  redis.content.get('a' as HostId)?.rows.set(NEWEST / 1_000, `{"t":[${NEWEST}],"m":{"load":[7]}}`);
  assert.equal((await readRows(world)).values.at(-1), 7);
});

test('if Redis fails, or has lost rows, they come from the history and from memory', async () => {
  const { world, redis } = await open({ history: true, memoryBytes: 2_000 });
  redis.failure = new Error('away');
  assert.deepEqual(await readRows(world), ALL);
  redis.failure = null;
  const rows = redis.content.get('a' as HostId)?.rows ?? assert.fail();
  for (const second of [...rows.keys()].slice(0, 20)) rows.delete(second);
  assert.deepEqual(await readRows(world), ALL);
  rows.delete(NEWEST / 1_000);
  assert.deepEqual(await readRows(world), ALL);
});

test('without a history, an answer that lacks rows says so', async () => {
  const { world } = await open({ memoryBytes: 2_000 });
  const { times, complete } = await readRows(world);
  assert.ok(times.length >= 85 && times.length < TIMES.length && !complete);
});

const SUM = { metric: 'load', function: 'sum', hostIds: ['a', 'b'], ...RANGE };

async function sum(world: World, change: vedette.v1.IAggregateRequest = {}): Promise<number> {
  const { series, complete } = await answerOf(world, 'the sum', clientOf(world).aggregate({ ...SUM, ...change }));
  assert.ok(complete);
  return series.flatMap(({ values }) => values ?? []).reduce((total, value) => total + value, 0);
}

/** The sum, and whether it was computed: then a new result is written to Redis. */
async function sumAndSource(world: World, change?: vedette.v1.IAggregateRequest): Promise<[number, string]> {
  const ids = () => [...(world.rows?.results.content.keys() ?? [])];
  const before = ids();
  const value = await sum(world, change);
  return [value, ids().every((id) => before.includes(id)) ? 'cached' : 'computed'];
}

test('an aggregate comes from Redis until a row arrives in its range', async () => {
  const { world, redis } = await open();
  assert.deepEqual(await sumAndSource(world), [360, 'computed']);
  assert.deepEqual(await sumAndSource(world), [360, 'cached']);
  assert.deepEqual(await sumAndSource(world, { stepMs: MINUTE }), [360, 'computed']);
  await send(world, 'a', [NOW - 62 * MINUTE, NOW + 1]);
  await send(world, 'other', [NOW - MINUTE]);
  assert.deepEqual(await sumAndSource(world), [360, 'cached']);
  await send(world, 'a', [NOW - 30 * MINUTE + 1]);
  assert.equal(redis.results.content.size, 0);
  assert.deepEqual(await sumAndSource(world), [361, 'computed']);
  await send(world, 'b', [NOW]);
  assert.deepEqual(await sumAndSource(world), [362, 'computed']);
});

test('samples of other programs are in rows and aggregates, and replace a cached result', async () => {
  const { world } = await open();
  assert.deepEqual(await sumAndSource(world), [360, 'computed']);
  await commit(world, sampleRecord('a', [LOAD], [[0, NOW - 1, 5]]), sampleRecord('a', [LOAD], [[0, NOW, Number.NaN]]));
  await world.advance(200);
  assert.deepEqual(await sumAndSource(world), [365, 'computed']);
  assert.deepEqual(await readRows(world), { times: [...TIMES, NOW - 1], values: [...ALL.values, 5], complete: true });
});

test('an aggregate is computed again if Redis was flushed, fails, or has something else', async () => {
  const { world, redis } = await open();
  const { content } = redis.results;
  await sum(world);
  content.clear();
  assert.deepEqual(await sumAndSource(world), [360, 'computed']);
  for (const id of content.keys()) content.set(id, Uint8Array.of(1, 2, 3));
  assert.deepEqual(await sumAndSource(world), [360, 'computed']);
  // The old result stays in Redis, because it cannot be removed.
  redis.failure = new Error('away');
  await send(world, 'a', [NOW]);
  assert.equal(await sum(world), 361);
  redis.failure = null;
  assert.deepEqual(await sumAndSource(world), [361, 'computed']);
});

test('a cached aggregate does not outlive its leader, a change of labels, or a deleted host', async () => {
  const { world } = await open({ brokers: 3 });
  const leader = () => world.ids.find((id) => world.isRunning(id) && shardAt(id)?.raft.status.serving);
  const shardAt = (id: BrokerId) => world.broker(id).shards.get(0);
  const atLeader = (act: (shard: NonNullable<ReturnType<typeof shardAt>>) => void) => {
    const id = leader() ?? assert.fail();
    world.clockOf(id).enter(() => act(shardAt(id) ?? assert.fail()));
    return world.advance(200);
  };
  assert.equal(await sum(world), 360);
  world.crash(leader() ?? assert.fail());
  await send(world, 'a', [NOW]);
  assert.equal(await sum(world), 361);

  const inZone = { labelFilters: { zone: 'eu' } };
  assert.equal(await sum(world, inZone), 0);
  await atLeader((shard) =>
    shard.propose({ rows: [], hosts: [{ host: 'a' as HostId, labels: { zone: 'eu' } }] }, () => {}),
  );
  assert.equal(await sum(world, inZone), 361);

  assert.deepEqual(await sumAndSource(world), [361, 'cached']);
  await atLeader((shard) => shard.forget('a' as HostId, () => {}));
  assert.equal(await sum(world), 0);
});

test('a second that arrives in many records is one row without NaN and markers, and all its series are described', async () => {
  const { world, redis } = await open();
  const time = Math.floor(world.clock.now() / 1000) * 1000;
  const expected: Record<string, (number | null)[]> = {};
  for (let block = 0; block < 12; block++) {
    const series = Array.from({ length: 250 }, (_, at) => ({ ...LOAD, labels: { n: `${at}-${block}` } }));
    const samples = series.map((_, at) => [at, time + (block % 2), [Number.NaN, STALE][at] ?? at] as const);
    await commit(world, sampleRecord('big', series, samples));
    for (let at = 2; at < 250; at++) expected[`load{n=${at}-${block}}`] = block % 2 === 0 ? [at, null] : [null, at];
  }
  await world.advance(500);
  const keys = [time / 1000, 'series' as const].map((what) => ({ host: 'big' as HostId, what }));
  const read = new Promise<readonly (string | null)[]>((resolve) => redis.readExisting(keys, (_, all) => resolve(all)));
  const [row, described] = await answerOf(world, 'the row', read);
  const m = Object.fromEntries(Object.entries(expected).sort(([a], [b]) => (a < b ? -1 : 1)));
  assert.equal(row, JSON.stringify({ t: [time, time + 1], m }));
  assert.equal(Object.keys(JSON.parse(described ?? '')).length, 3_000);
});

test('subscribers hear once when the storage of each broker is degraded, and when it is ready again', async () => {
  const { world, redis } = await open({ brokers: 3 });
  const { events } = startSubscriber(world, vedette.v1.Delivery.LATEST);
  const failFor = async (ms: number) => {
    redis.failure = new Error('no answer');
    await world.advance(ms);
    redis.failure = null;
    await world.advance(12_000);
    return events.filter((message) => message.startsWith('the storage')).sort();
  };
  assert.deepEqual(await failFor(500), []);
  assert.deepEqual(
    await failFor(6_000),
    world.ids.flatMap((id) => [
      `the storage of ${id} is degraded: Redis: no answer`,
      `the storage of ${id} is ready again`,
    ]),
  );
});

test('if Redis keeps answering reads too late, the alert timeouts fires', async () => {
  const { world, redis } = await open({ ownRows: true });
  redis.delayMs = 1_000;
  const firing = () =>
    world
      .broker(world.ids[0] as BrokerId)
      .alerts.list()
      .alerts.filter(({ state }) => state === 'firing');
  for (let round = 0; round < 6; round++) {
    await answerOf(world, 'the hosts', clientOf(world).listHosts({ consistency: vedette.v1.Consistency.EVENTUAL }));
    await world.advance(20_000);
  }
  assert.deepEqual(
    firing()
      .map(({ rule }) => rule)
      .filter((rule) => rule !== 'redis-away'),
    ['timeouts'],
  );
});

test.run();
