// level: slow
// watchdog: 240s
// Subscriptions to brokers: which rows come, in which order, and what happens to slow subscribers. Every shard has two replicas, so each broker gets
// the rows of some shards from another one.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createMemoryStream } from '../../../scenarios/engine/world/memory-stream.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { createRowEncoder } from '../../../src/actors/query/subscriptions/row-encoder.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { unpack } from '../../../src/core/data/model/series-codec.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { allReady, answerOf, commit } from '../../support/scenes.ts';

const { EVERY, LATEST } = vedette.v1.Delivery;
const bounds = limits.subscriptions;
const SHARDS = 4;
const series = (metric: string, labels = {}): SeriesDefinition => ({ metric, labels, unit: '1', kind: 'gauge' });
const CPU = series('system.cpu.utilization');
const RECEIVED = series('system.network.io', { direction: 'receive' });
const SENT = series('system.network.io', { direction: 'transmit' });
/** Rows of 16 KB: a hundred of them are more than a shard keeps in memory for subscribers. */
const WIDE = Array.from({ length: 2_000 }, (_, n) => series(`m${n}`));

async function open(brokers = 3, replicas = 2, seed = 1): Promise<World> {
  const world = createWorld({ brokers, shards: SHARDS, replicas, seed });
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready', allReady(world));
  return world;
}

/** Most tests share a cluster. Each has its own hosts. */
let shared: World;
test.before(async () => {
  shared = await open();
});

/** Commits a row for each time, with the time as its value. */
const rows = (host: string, ...times: number[]) => commit(shared, hostRows(host, [CPU], times, times));
const wideRow = (host: string, time: number) => hostRows(host, WIDE, [time], Array(WIDE.length).fill(time));
const count = (length: number, first = 1) => Array.from({ length }, (_, n) => first + n);

interface SeenRow {
  readonly host: string;
  readonly time: number;
  /** By `metric` or `metric/label`. */
  readonly values: Record<string, number>;
}

/** @param at the index of the broker to subscribe at. */
function subscribe(request: vedette.v1.ISubscribeRequest, at = 0, cluster = shared) {
  const source = cluster.client(cluster.addresses[at] ?? '').subscribe(request);
  const responses: vedette.v1.SubscribeResponse[] = [];
  const seen: SeenRow[] = [];
  const schemas = new Map<number, readonly vedette.v1.ISeries[]>();
  const end = { error: null as VedetteError | null, completed: false };
  source.inbox.subscribe({
    next(response) {
      responses.push(response);
      for (const { schemaId, series: definitions } of response.schemas) {
        assert.ok(!schemas.has(schemaId ?? 0), 'a schema is announced once');
        schemas.set(schemaId ?? 0, definitions ?? []);
      }
      for (const { hostId, schemaId, timestampsMs, packed } of response.frames) {
        const columns = schemas.get(schemaId ?? 0) ?? assert.fail('a frame comes after its schema');
        const values = unpack(packed ?? new Uint8Array());
        const times = timestampsMs ?? [];
        const nameOf = ({ metric, labels }: vedette.v1.ISeries) => [metric, ...Object.values(labels ?? {})].join('/');
        const valuesAt = (r: number) =>
          columns.map((column, s) => [nameOf(column), values[s * times.length + r] ?? Number.NaN]);
        times.forEach((time, r) => seen.push({ host: hostId ?? '', time, values: Object.fromEntries(valuesAt(r)) }));
      }
    },
    error: (error: VedetteError) => (end.error = error),
    complete: () => (end.completed = true),
  });
  return {
    source,
    responses,
    rows: seen,
    end,
    get cursor() {
      return responses.at(-1)?.cursor ?? '';
    },
    times: (host?: string) => seen.flatMap((row) => (host === undefined || row.host === host ? [row.time] : [])),
    conflated: () => responses.reduce((sum, { conflatedRows }) => sum + conflatedRows, 0),
  };
}

// ---------------------------------------------------------------- rows

test('a subscriber gets a cursor at once, and then the rows of the selected hosts and series', async () => {
  const metrics = ['system.network.io{direction=receive}', 'nothing.such'];
  const subscriber = subscribe({ hostIds: ['web-*'], metrics, delivery: EVERY });
  await shared.until('a cursor', () => subscriber.cursor !== '');
  const both = [CPU, RECEIVED, SENT];
  await commit(shared, hostRows('web-1', both, [10, 20], [1, 2, 3, 4, 5, 6]));
  await commit(shared, hostRows('db-1', both, [10], [7, 8, 9]), hostRows('web-2', [CPU], [10], [9]));
  await commit(shared, hostRows('web-1', both, [30, 40], [1, 1, Number.NaN, 7, 1, 1]));
  await shared.advance(200);
  const row = (time: number, value: number) => ({
    host: 'web-1',
    time,
    values: { 'system.network.io/receive': value },
  });
  assert.deepEqual(subscriber.rows, [row(10, 3), row(20, 4), row(40, 7)]);
});

test('labels and the other spelling of a name also select the rows that come from another broker', async () => {
  const labelFilters = { direction: 'rec*', host: 'tagged-?', rack: '' };
  const subscriber = subscribe({ metrics: ['system_network_io'], labelFilters, delivery: EVERY });
  await shared.until('a cursor', () => subscriber.cursor !== '');
  for (const n of count(12)) await commit(shared, hostRows(`tagged-${n}`, [CPU, RECEIVED, SENT], [10], [1, 2, 3]));
  await shared.advance(200);
  assert.deepEqual(
    subscriber.rows.map(({ values }) => values),
    Array(9).fill({ 'system.network.io/receive': 2 }),
  );
  subscriber.source.close();
});

test('rows are encoded once for all subscribers with the same selection', async () => {
  const sent: vedette.v1.ISubscribeResponse[] = [];
  const { service, shards } = shared.broker('broker-1' as BrokerId);
  const [local = '', other = ''] = count(50)
    .map((n) => `once-${n}`)
    .filter((host) => shards.has(shardOf(host as HostId, SHARDS)));
  for (const hostIds of [
    [local, other],
    [other, local],
  ]) {
    const { sink } = createMemoryStream(shared.clock);
    const send = (response: vedette.v1.ISubscribeResponse) => sent.push(response) > 0;
    const request = vedette.v1.SubscribeRequest.create({ hostIds });
    service.subscribe(request, { ...sink, send }, { forwarded: false, remoteAddress: '' });
  }
  await shared.advance(100);
  await rows(local, 1);
  await shared.advance(100);
  const packed = sent.flatMap(({ frames }) => frames ?? []).map((frame) => frame.packed);
  assert.equal(packed.length, 2);
  assert.equal(packed[0], packed[1], 'both share the same buffer');
});

test('a backfill starts at the requested time, and continues with live rows', async () => {
  for (const time of count(5)) {
    await rows('back', time);
    await shared.advance(1_000);
  }
  const subscriber = subscribe({ hostIds: ['back'], backfillMs: 2_500, delivery: EVERY });
  await shared.advance(100);
  await rows('back', 6);
  await shared.until('the last row', () => subscriber.times().includes(6));
  assert.deepEqual(subscriber.times(), [4, 5, 6]);
});

test('a large backfill comes in messages of limited size, and each cursor continues exactly there, at any broker', async () => {
  for (const time of count(60)) await commit(shared, wideRow('large', time));
  const request = { hostIds: ['large'], delivery: EVERY };
  const subscriber = subscribe({ ...request, backfillMs: 60_000 });
  await shared.until('all rows', () => subscriber.rows.length === 60);
  const sizes = subscriber.responses.map((response) => vedette.v1.SubscribeResponse.encode(response).finish().length);
  // The first message with a schema also has the names of its series.
  assert.ok(sizes.length > 3 && Math.max(...sizes) < bounds.responseBytes * 1.5, sizes.join());
  let taken = 0;
  for (const [n, { cursor, frames }] of subscriber.responses.entries()) {
    taken += frames.reduce((sum, { timestampsMs }) => sum + (timestampsMs ?? []).length, 0);
    if (taken === 0 || taken === 60) continue;
    const next = subscribe({ ...request, cursor }, n % 3);
    await shared.until('the next row', () => next.rows.length > 0);
    assert.equal(next.times()[0], taken + 1);
    next.source.close();
  }
});

test('a subscription with an end sends exactly what that cursor covers', async () => {
  const hosts = count(20).map((n) => `part-${n}`);
  const all = (...times: number[]) => commit(shared, ...hosts.map((host) => hostRows(host, [CPU], times, times)));
  const request = { hostIds: ['part-*'], delivery: EVERY };
  const first = subscribe(request);
  await shared.advance(100);
  await all(1, 2);
  await shared.until('two rows of each host', () => first.rows.length === 40);
  const begin = first.cursor;
  await all(3);
  await shared.until('one more', () => first.rows.length === 60);
  const untilCursor = first.cursor;
  await all(4);
  const part = subscribe({ ...request, cursor: begin, untilCursor }, 1);
  const history = subscribe({ ...request, backfillMs: 60_000, untilCursor }, 2);
  const ignored = subscribe({ ...request, cursor: untilCursor, untilCursor: begin });
  await shared.until('both have ended', () => part.end.completed && history.end.completed);
  assert.deepEqual(part.times(), Array(20).fill(3));
  assert.deepEqual(history.times('part-7'), [1, 2, 3]);
  await shared.until('an end before the start is ignored', () => ignored.rows.length === 20);
});

// ---------------------------------------------------------------- slow subscribers

test('EVERY: a subscriber that stalls gets all rows later, and does not affect the others', async () => {
  const request = { hostIds: ['slow'], delivery: EVERY };
  const [slow, quick] = [subscribe(request), subscribe(request)];
  await shared.advance(100);
  slow.source.pause();
  for (const time of count(120)) await commit(shared, wideRow('slow', time));
  await shared.until('the other one has all', () => quick.rows.length === 120);
  assert.ok(slow.rows.length < 10);
  slow.source.resume();
  await shared.until('all rows', () => slow.rows.length === 120);
  assert.deepEqual([slow.times(), slow.conflated()], [count(120), 0]);
});

test('LATEST: a subscriber that stalls gets the newest row of each host, and the number of those that it missed', async () => {
  const subscriber = subscribe({ hostIds: ['last-*'], delivery: LATEST });
  await shared.advance(100);
  subscriber.source.pause();
  for (const time of count(60)) await rows(time % 10 === 0 ? 'last-b' : 'last-a', time);
  await rows('last-a', 50);
  subscriber.source.resume();
  await shared.until('the newest rows', () => subscriber.rows.length + subscriber.conflated() === 61);
  assert.deepEqual([subscriber.times('last-a').at(-1), subscriber.times('last-b').at(-1)], [59, 60]);
  assert.ok(subscriber.conflated() > 30, `${subscriber.conflated()} rows were left out`);
  await rows('last-a', 61);
  await shared.until('the next row', () => subscriber.times().at(-1) === 61);
});

test('with a maximum rate, the rows of a host are a period apart, and the cursor does not cover those that wait', async () => {
  const subscriber = subscribe({ hostIds: ['rate'], maxRateHz: 4 });
  const arrivals: number[] = [];
  subscriber.source.inbox.subscribe(
    ({ frames }) => void (frames.length > 0 && arrivals.push(shared.clock.monotonic())),
  );
  await shared.advance(100);
  for (const time of count(200)) await rows('rate', time);
  const cursorWhileWaiting = subscriber.cursor;
  const last = subscriber.times().at(-1) ?? 0;
  await shared.until('the newest row', () => subscriber.times().at(-1) === 200);
  assert.equal(subscriber.rows.length + subscriber.conflated(), 200);
  arrivals.slice(1).forEach((at, n) => assert.ok(at - (arrivals[n] ?? 0) >= 245, `${at} after ${arrivals[n]}`));
  const resumed = subscribe({ hostIds: ['rate'], cursor: cursorWhileWaiting, delivery: EVERY }, 1);
  await shared.until('the rows that waited', () => resumed.times().at(-1) === 200);
  assert.ok((resumed.times()[0] ?? 0) <= last + 1);
  const history = subscribe({ hostIds: ['rate'], backfillMs: 60_000, maxRateHz: 100 });
  await shared.until('a backfill', () => history.times().at(-1) === 200);
  assert.ok(history.rows.length <= 21, 'it is reduced by the times of the rows');
});

test('with a maximum rate, a backfill has rows of all times, with all their parts, at every broker', async () => {
  for (const time of [1_000, 5_000, 9_000])
    for (const part of [CPU, RECEIVED, SENT]) await commit(shared, hostRows('parts', [part], [time], [time]));
  for (const at of [0, 1, 2]) {
    const history = subscribe({ hostIds: ['parts'], backfillMs: 60_000, maxRateHz: 1 }, at);
    await shared.until('a backfill', () => history.rows.length + history.conflated() === 9);
    assert.equal(history.conflated(), 0);
  }
});

// ---------------------------------------------------------------- failures

test('whatever fails, EVERY sends each row once and in order, and LATEST the newest', async () => {
  const hosts = ['a', 'b', 'c', 'd'];
  for (let seed = 1; seed <= 2; seed++) {
    const random = createRandom(`delivery/${seed}`);
    const cluster = await open(3, 3, seed);
    const viewers = [EVERY, EVERY, LATEST].map((delivery) => ({
      delivery,
      past: [] as SeenRow[],
      now: subscribe({ delivery }, 0, cluster),
    }));
    type Viewer = (typeof viewers)[number];
    const reconnect = (viewer: Viewer) => {
      const { now, delivery } = viewer;
      now.source.close();
      viewer.past.push(...now.rows);
      const running = cluster.ids.flatMap((id, at) => (cluster.isRunning(id) ? [at] : []));
      const at = running[random.integer(0, running.length - 1)];
      viewer.now = subscribe({ delivery, cursor: now.cursor }, at, cluster);
    };
    await cluster.until('all have begun', () => viewers.every(({ now }) => now.cursor !== ''));
    let time = 0;
    for (let step = 0; step < 80; step++) {
      for (const viewer of viewers) if (viewer.now.end.error !== null) reconnect(viewer);
      const viewer = viewers[random.integer(0, 2)] as Viewer;
      const what = random.next();
      if (what < 0.6) await commit(cluster, ...hosts.map((host) => hostRows(host, [CPU], [++time], [time])));
      else if (what < 0.7) viewer.now.source.pause();
      else if (what < 0.85) viewer.now.source.resume();
      else if (what < 0.92) {
        if (viewer.now.cursor !== '') reconnect(viewer);
      } else {
        const victim = cluster.ids[random.integer(0, 2)] as BrokerId;
        if (!cluster.isRunning(victim)) cluster.start(victim);
        else if (cluster.ids.every((id) => cluster.isRunning(id))) cluster.crash(victim);
      }
      await cluster.advance(random.integer(0, 300));
    }
    for (const id of cluster.ids) if (!cluster.isRunning(id)) cluster.start(id);
    const isDone = (viewer: Viewer) => {
      if (viewer.now.end.error !== null) reconnect(viewer);
      viewer.now.source.resume();
      return hosts.every((host) =>
        [...viewer.past, ...viewer.now.rows].some((row) => row.host === host && row.time > time - 4),
      );
    };
    await cluster.until('all have the newest rows', () => viewers.every(isDone));
    for (const { delivery, past, now } of viewers)
      for (const [h, host] of hosts.entries()) {
        const times = [...past, ...now.rows].filter((row) => row.host === host).map((row) => row.time);
        const expected = count(time / 4, 0).map((n) => 4 * n + h + 1);
        if (delivery === EVERY) assert.deepEqual(times, expected, `seed ${seed}, ${host}`);
        else assert.equal(Math.max(...times), expected.at(-1), `seed ${seed}, ${host}`);
      }
  }
});

test('if nobody serves a shard, the others start after a timeout, and its rows follow later', async () => {
  const cluster = await open(3, 1);
  const gone = 'broker-2' as BrokerId;
  const hosts = count(40).map((n) => `host-${n}`);
  const theirs = [...cluster.broker(gone).shards.keys()];
  const isGone = (host: string) => theirs.includes(shardOf(host as HostId, SHARDS));
  assert.ok(hosts.some(isGone) && !hosts.every(isGone));
  cluster.crash(gone);
  const subscriber = subscribe({ delivery: EVERY }, 0, cluster);
  await cluster.until('a cursor', () => subscriber.cursor !== '', bounds.openTimeoutMs + 500);
  const report = (some: readonly string[]) => commit(cluster, ...some.map((host) => hostRows(host, [CPU], [1], [1])));
  await report(hosts.filter((host) => !isGone(host)));
  await cluster.until(
    'the rows of the others',
    () => subscriber.rows.length === hosts.filter((host) => !isGone(host)).length,
  );
  cluster.start(gone);
  await report(hosts.filter(isGone));
  await cluster.until('all rows', () => subscriber.rows.length === hosts.length);
});

test('if a broker sends nonsense, another one is used', async () => {
  const cluster = await open(4, 2);
  const frames = [{ hostId: 'a', schemaId: 7, timestampsMs: [1], packed: new Uint8Array(8) }];
  for (const [id, nonsense] of [
    ['broker-2', { cursor: 'nonsense' }],
    ['broker-3', { frames }],
  ] as const) {
    const { service } = cluster.broker(id as BrokerId);
    const subscribeWrongly: typeof service.subscribe = (_, sink) =>
      void sink.send({ ...nonsense, frames: [...frames] });
    Object.assign(service, { subscribe: subscribeWrongly });
  }
  const subscriber = subscribe({ delivery: EVERY }, 0, cluster);
  await cluster.advance(2_000);
  const hosts = count(40).map((n) => `host-${n}`);
  await commit(cluster, ...hosts.map((host) => hostRows(host, [CPU], [1], [1])));
  const good = ['broker-1', 'broker-4'].flatMap((id) => [...cluster.broker(id as BrokerId).shards.keys()]);
  const served = hosts.filter((host) => good.includes(shardOf(host as HostId, SHARDS)));
  await cluster.until('the rows of the others', () => subscriber.rows.length === served.length);
  assert.equal(subscriber.end.error, null);
});

test('if the log cannot be read, the subscription tries again, and then ends', async () => {
  const cluster = await open(1, 1);
  const [shard] = [...cluster.broker('broker-1' as BrokerId).shards.values()].filter(
    ({ id }) => id === shardOf('a' as HostId, SHARDS),
  );
  assert.ok(shard);
  for (const time of count(3)) await commit(cluster, sampleRecord('a', [CPU], [[0, time, time]]));
  const { readEntries } = shard;
  let reads = 0;
  shard.readEntries = (_from, _bytes, done) => {
    reads++;
    cluster.clock.defer(() => done(new Error('EIO'), []));
  };
  const request = { hostIds: ['a'], backfillMs: 60_000, delivery: EVERY };
  const ended = subscribe(request, 0, cluster);
  await cluster.until('it has ended', () => ended.end.error !== null);
  assert.equal(reads, bounds.readFailuresMax);
  assert.match(`${ended.end.error?.code} ${ended.end.error?.message}`, /UNAVAILABLE .*EIO/);
  const patient = subscribe(request, 0, cluster);
  await cluster.advance(1.5 * bounds.readRetryMs);
  shard.readEntries = readEntries;
  await cluster.until('the rows', () => patient.rows.length === 3);
});

// ---------------------------------------------------------------- refusals and ends

test('an invalid request is refused, with an error that names the field', async () => {
  for (const [field, request, message] of [
    ['host_ids', { hostIds: Array.from({ length: 201 }, (_, n) => `h${n}`) }, /limit is 200/],
    ['host_ids', { hostIds: [''] }, /empty/],
    ['host_ids', { hostIds: ['no spaces'] }, /letters, digits/],
    ['metrics', { metrics: Array.from({ length: 201 }, (_, n) => `m${n}`) }, /limit is 200/],
    ['metrics', { metrics: ['cpu{open=1'] }, /closing brace/],
    ['max_rate_hz', { maxRateHz: -1 }, /must be from 0/],
    ['max_rate_hz', { maxRateHz: Number.NaN }, /must be from 0/],
    ['max_rate_hz', { maxRateHz: Number.POSITIVE_INFINITY }, /must be from 0/],
    ['max_rate_hz', { maxRateHz: 1, delivery: EVERY }, /works only with LATEST/],
    ['delivery', { delivery: 7 as vedette.v1.Delivery }, /must be LATEST/],
    ['shards', { shards: [SHARDS] }, /the shards are 0 to/],
    ['cursor', { cursor: 'nonsense' }, /malformed/],
  ] as const) {
    const { end } = subscribe({ ...request } as vedette.v1.ISubscribeRequest);
    await shared.until(`an answer to ${JSON.stringify(request).slice(0, 60)}`, () => end.error !== null);
    assert.deepEqual([end.error?.code, end.error?.field], ['INVALID_ARGUMENT', field]);
    assert.match(end.error?.message ?? '', message);
  }
});

test('a broker refuses subscriptions above its limit; when it stops, it ends all and accepts no more', async () => {
  const cluster = await open(1, 1);
  const broker = cluster.broker('broker-1' as BrokerId);
  await answerOf(cluster, 'the limit is set', broker.admin.setConfig(0, { 'subscriptions.perBrokerMax': 1 }));
  const ended = async (subscriber: ReturnType<typeof subscribe>) => {
    await cluster.until('it has ended', () => subscriber.end.error !== null);
    return `${subscriber.end.error?.code}: ${subscriber.end.error?.message}`;
  };
  const first = subscribe({}, 0, cluster);
  await cluster.until('a cursor', () => first.cursor !== '');
  assert.equal(
    await ended(subscribe({}, 0, cluster)),
    'RESOURCE_EXHAUSTED: broker-1 has 1 subscriptions; the limit is 1',
  );
  first.source.close();
  await cluster.advance(100);
  const next = subscribe({}, 0, cluster);
  await cluster.until('there is room again', () => next.cursor !== '');
  cluster.stop('broker-1' as BrokerId, () => {});
  const late = subscribe({}, 0, cluster);
  assert.equal(await ended(next), 'UNAVAILABLE: this broker is stopping');
  assert.match(await ended(late), /^UNAVAILABLE/);
});

test('a subscription ends if too much data is waiting for it', async () => {
  const cluster = await open(1, 1);
  const stalled = subscribe({}, 0, cluster);
  await cluster.until('a cursor', () => stalled.cursor !== '');
  stalled.source.pause();
  for (let batch = 0; batch < 12; batch++)
    await commit(cluster, ...count(100).map((n) => wideRow(`host-${batch}-${n}`, 1)));
  stalled.source.resume();
  await cluster.until('it has ended', () => stalled.end.error !== null);
  assert.match(`${stalled.end.error?.code} ${stalled.end.error?.message}`, /RESOURCE_EXHAUSTED .*select fewer hosts/);
  assert.equal(cluster.broker('broker-1' as BrokerId).figures().subscriptions, 0);
});

test('a subscriber that disconnects leaves nothing behind at any broker', async () => {
  const cluster = await open();
  const subscriber = subscribe({ delivery: EVERY }, 0, cluster);
  const early = subscribe({}, 0, cluster);
  early.source.close();
  await cluster.until('a cursor', () => subscriber.cursor !== '');
  const opened = () => cluster.ids.map((id) => cluster.inspector(id).machines({ kind: 'subscription' }).length);
  assert.ok(opened().filter((number) => number > 0).length > 1, 'other brokers serve some of the shards');
  subscriber.source.close();
  await cluster.advance(100);
  assert.deepEqual(opened(), [0, 0, 0]);
});

// ---------------------------------------------------------------- records of samples

const BLOCK = WIDE.slice(0, 1_000);
const samplesOf = (seen: readonly SeenRow[]) =>
  seen.flatMap(({ time, values }) =>
    Object.entries(values).flatMap(([name, value]) => (Number.isNaN(value) ? [] : `${name} ${time} ${value}`)),
  );

test('each measured sample of a record comes once, with few gaps and schemas, also through another broker', async () => {
  const subscribers = [0, 1, 2].map((at) => subscribe({ hostIds: ['pods'], delivery: EVERY }, at));
  await shared.until('cursors', () => subscribers.every(({ cursor }) => cursor !== ''));
  const expected: string[] = [];
  for (let round = 1; round <= 6; round++) {
    // Each record has other series, and each sample its own time.
    const columns = count(1_000, 0).filter((column) => column % round === 0);
    const valueOf = (column: number) => [Number.NaN, STALE][column] ?? column;
    const samples = columns.map((column) => [column, 1_000 * round + column, valueOf(column)] as const);
    await commit(shared, sampleRecord('pods', BLOCK, samples));
    expected.push(...samples.filter(([column]) => column > 1).map((sample) => `m${sample.join(' ')}`));
  }
  await shared.advance(300);
  for (const { rows: seen, responses } of subscribers) {
    assert.deepEqual(samplesOf(seen).sort(), expected.sort());
    assert.ok(seen.flatMap(({ values }) => Object.keys(values)).length <= 8 * expected.length);
    assert.equal(responses.flatMap(({ schemas }) => schemas).length, 125);
  }
  for (const { source } of subscribers) source.close();
});

test('with LATEST, each series keeps its newest sample, however the records of its host are cut', async () => {
  const subscribers = [0, 1, 2].map((at) => subscribe({ hostIds: ['cut'], delivery: LATEST, maxRateHz: 0.5 }, at));
  await shared.until('cursors', () => subscribers.every(({ cursor }) => cursor !== ''));
  const block = BLOCK.slice(0, 40);
  for (const time of [100, 200, 300])
    for (const part of [0, 1, 2, 3]) {
      // The last part is another job, which is scraped a little earlier.
      const samples = count(10, 0).map((n) => [4 * n + part, time - (part === 3 ? 50 : 0), time] as const);
      await commit(shared, sampleRecord('cut', block, samples));
    }
  await shared.advance(7_000);
  for (const subscriber of subscribers) {
    const newest = new Map(samplesOf(subscriber.rows).map((text) => [text.split(' ')[0], text.split(' ')[2]]));
    assert.deepEqual([...newest.values()], Array(40).fill('300'));
    assert.ok(subscriber.conflated() > 0);
    subscriber.source.close();
  }
});

test('long labels come in responses of their own, and the schemas of series that have ended are retired', async () => {
  const world = await open(1, 1);
  const subscriber = subscribe({ hostIds: ['churn'], delivery: EVERY }, 0, world);
  await world.until('a cursor', () => subscriber.cursor !== '');
  const pod = (name: number) => sampleRecord('churn', [series('m', { pod: `${name}`.repeat(300_000) })], [[0, 1, 1]]);
  await commit(world, pod(1));
  await world.advance(200);
  const announcing = subscriber.responses.findIndex(({ schemas }) => schemas.length > 0);
  assert.equal(subscriber.responses[announcing]?.frames.length, 0);
  assert.equal(subscriber.responses[announcing]?.cursor, subscriber.responses[announcing - 1]?.cursor);
  assert.equal(subscriber.rows.length, 1);

  const encoder = createRowEncoder();
  const announce = (metric: string) => encoder.frame(hostRows('h', [series(metric)], [1], [1]), []).schemaId;
  assert.deepEqual([announce('ended'), announce('kept'), encoder.retire(0)], [1, 2, []]);
  assert.deepEqual([encoder.retire(bounds.schemaIdleMs), announce('kept')], [[], 2]);
  assert.deepEqual([encoder.retire(2 * bounds.schemaIdleMs), announce('ended')], [[1], 3]);
});

test.run();
