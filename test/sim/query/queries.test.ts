// level: slow
// watchdog: 180s
// Queries for the rows of a host, and for the hosts, at any broker. By default, rows come from the additional storage, if there is one.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit } from '../../support/scenes.ts';

const { EVENTUAL } = vedette.v1.Consistency;
const bounds = limits.queries;
const series = (metric: string, labels = {}): SeriesDefinition => ({ metric, labels, unit: '1', kind: 'gauge' });
const CPU = series('system.cpu.utilization', { cpu: '0' });
const RECEIVED = series('system.network.io', { direction: 'receive' });
const SENT = series('system.network.io', { direction: 'transmit' });

async function open(options: Partial<WorldOptions> = {}): Promise<World> {
  const world = createWorld({ brokers: 3, shards: 4, replicas: 3, seed: 1, ...options });
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready', allReady(world));
  return world;
}

/** Most tests share a cluster. Each has its own hosts. */
let shared: World;
/** A time one minute before the first test, rounded down to a second. */
let base = 0;
test.before(async () => {
  shared = await open({ redis: 'read' });
  base = Math.floor(shared.clock.now() / 1_000) * 1_000 - 60_000;
});

const timestamp = (ms: number, nanos = 0) => ({ seconds: Math.floor(ms / 1000), nanos: (ms % 1000) * 1e6 + nanos });
const count = (length: number, first = 1) => Array.from({ length }, (_, n) => first + n);
/** Commits rows with their times as values. */
const rows = (host: string, times: readonly number[], cluster = shared) =>
  commit(cluster, hostRows(host, [CPU], times, times));

interface CallOptions {
  readonly broker?: number;
  readonly cluster?: World;
  /** Makes the call look as if another broker had forwarded it. */
  readonly forwarded?: boolean;
}
const clientOf = ({ broker = 0, cluster = shared }: CallOptions) => cluster.client(cluster.addresses[broker] ?? '');
const get = (request: vedette.v1.IMetricsRequest, options: CallOptions = {}) =>
  answerOf(options.cluster ?? shared, 'the rows', clientOf(options).getMetrics(request, options));
const list = (request: vedette.v1.IListHostsRequest = {}, options: CallOptions = {}) =>
  answerOf(options.cluster ?? shared, 'the hosts', clientOf(options).listHosts(request, options));
const timesOf = ({ frame }: vedette.v1.IMetricsResponse) => frame?.timestampsMs ?? [];
const idsOf = ({ hosts }: vedette.v1.IListHostsResponse) => (hosts ?? []).map(({ hostId }) => hostId);

async function refusal(answer: Promise<unknown>): Promise<VedetteError> {
  const error = await answer.then(
    () => assert.fail('the call was answered'),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof VedetteError, String(error));
  return error;
}

// ---------------------------------------------------------------- the rows of a host

for (const [source, ownRows] of [
  ['the brokers', true],
  ['the additional storage', false],
] as const) {
  const ask = (request: vedette.v1.IMetricsRequest, options?: CallOptions) => get({ ...request, ownRows }, options);
  const name = (host: string) => `${host}-${ownRows ? 'own' : 'stored'}`;

  test(`from ${source}: without start and end, the result is the newest row; with them, both are inclusive`, async () => {
    const hostId = name('range');
    await rows(
      hostId,
      [1, 2, 3, 120].map((second) => base + second * 1_000),
    );
    const newest = await ask({ hostId });
    assert.deepEqual([timesOf(newest), newest.complete], [[base + 120_000], true]);
    const between = async (start?: object, end?: object) => {
      const request = { hostId, ...(start && { startTime: start }), ...(end && { endTime: end }) };
      return timesOf(await ask(request)).map((time) => time - base);
    };
    assert.deepEqual(await between(timestamp(base + 1_000), timestamp(base + 3_000)), [1_000, 2_000, 3_000]);
    assert.deepEqual(await between(timestamp(base + 1_001), timestamp(base + 2_999)), [2_000]);
    assert.deepEqual(await between(undefined, timestamp(base + 2_000)), [1_000, 2_000]);
    assert.deepEqual(await between(timestamp(base + 2_000)), [2_000, 3_000], 'rows in the future are left out');
    assert.deepEqual(
      await between(timestamp(base + 1_000, 1), timestamp(base + 3_000, 999)),
      [2_000, 3_000],
      'nanoseconds count',
    );
    assert.deepEqual(await between(timestamp(base + 4_000), timestamp(base + 5_000)), []);
  });

  test(`from ${source}: metrics are selected by names, globs and labels; rows without any of them are left out`, async () => {
    const hostId = name('columns');
    const times = [1, 2, 3].map((second) => base + second * 1_000);
    await commit(shared, hostRows(hostId, [CPU, RECEIVED, SENT], times.slice(0, 1), [1, 2, 3]));
    await commit(shared, hostRows(hostId, [CPU, SENT], times.slice(1), [5, 6, Number.NaN, 7]));
    const columns = async (...metrics: string[]) => {
      const response = await ask({ hostId, metrics, startTime: timestamp(base) });
      const values = (response.frame?.columns ?? []).map((column) => [
        ...Object.values(column.labels ?? {}),
        ...(column.values ?? []),
      ]);
      return [timesOf(response).map((time) => (time - base) / 1_000), ...values];
    };
    assert.deepEqual(await columns('system.network.io{direction=transmit}'), [
      [1, 3],
      ['transmit', 3, 7],
    ]);
    assert.deepEqual(await columns('*network*'), [
      [1, 3],
      ['receive', 2, Number.NaN],
      ['transmit', 3, 7],
    ]);
    assert.deepEqual(await columns('nothing.such'), [[]]);
  });

  test(`from ${source}: pages continue without gaps or repetitions, and a page token is valid on every broker`, async () => {
    const hostId = name('pages');
    const all = count(25).map((second) => base + second * 1_000);
    await rows(hostId, all);
    const got: number[][] = [];
    let pageToken = '';
    do {
      const page = await ask({ hostId, startTime: timestamp(base), maxRows: 10, pageToken }, { broker: got.length });
      got.push([...timesOf(page)]);
      pageToken = page.nextPageToken;
      // Rows that arrive later are not in the range of the first page.
      await rows(hostId, [shared.clock.now()]);
    } while (pageToken !== '');
    assert.deepEqual(
      got.map(({ length }) => length),
      [10, 10, 5],
    );
    assert.deepEqual(got.flat(), all);
  });

  test(`from ${source}: a result that is too large for one message continues on the next page`, async () => {
    const hostId = name('large');
    const wide = count(2_000).map((n) => series(`m${n}`));
    const times = count(200).map((n) => base + n * 100);
    for (let first = 0; first < times.length; first += 40) {
      const part = times.slice(first, first + 40);
      await commit(
        shared,
        hostRows(
          hostId,
          wide,
          part,
          wide.flatMap(() => part),
        ),
      );
    }
    const request = { hostId, startTime: timestamp(base), endTime: timestamp(base + 60_000) };
    const first = await ask(request);
    const second = await ask({ ...request, pageToken: first.nextPageToken });
    assert.equal(timesOf(first).length, Math.floor(bounds.valuesMax / wide.length));
    assert.deepEqual([...timesOf(first), ...timesOf(second)], times);
    assert.ok(vedette.v1.MetricsResponse.encode(first).finish().length < 4 * 1024 * 1024);
  });
}

test('if the additional storage fails, hangs or is empty, the rows and hosts come from the brokers', async () => {
  const store = shared.rows ?? assert.fail();
  const second = base / 1_000 + 1;
  await rows('stored', [base + 1_000]);
  await shared.advance(500);
  const value = async (request: vedette.v1.IMetricsRequest = {}) => {
    const { frame } = await get({ hostId: 'stored', ...request }, { broker: 1 });
    return frame?.columns?.[0]?.values?.[0];
  };
  const isListed = async () => idsOf(await list({ hostIds: ['stored'], consistency: EVENTUAL })).length === 1;
  const changed = `{"t":[${base + 1_000}],"m":{"system.cpu.utilization{cpu=0}":[7]}}`;
  store.content.get('stored' as HostId)?.rows.set(second, changed);
  assert.deepEqual([await value(), await value({ ownRows: true })], [7, base + 1_000]);
  store.failure = new Error('away');
  assert.deepEqual([await value(), await isListed()], [base + 1_000, true]);
  store.failure = null;
  store.delayMs = 60_000;
  const began = shared.clock.monotonic();
  assert.equal(await value(), base + 1_000);
  assert.ok(shared.clock.monotonic() - began < bounds.attemptMs);
  store.delayMs = 0;
  await shared.until('the storage is used again', () => store.content.has('stored' as HostId));
  Object.assign(store.content.get('stored' as HostId)?.fields ?? {}, { labels: '{"from":"redis"}' });
  assert.deepEqual((await list({ hostIds: ['stored'], consistency: EVENTUAL })).hosts?.[0]?.labels, { from: 'redis' });
  store.content.delete('stored' as HostId);
  assert.deepEqual([await value(), await isListed()], [base + 1_000, true]);
});

test('the result says which rows are no longer in memory', async () => {
  const cluster = await open({ brokers: 1, shards: 1, memoryBytes: 4_000 });
  for (const part of count(10, 0)) await rows('a', count(100, 1 + 100 * part), cluster);
  const ask = (from: number) =>
    get({ hostId: 'a', startTime: timestamp(from), endTime: timestamp(2_000) }, { cluster });
  const response = await ask(1);
  const lost = 1_000 - timesOf(response).length;
  assert.ok(lost > 0 && !response.complete);
  assert.match(response.incompleteReason, new RegExp(`some rows up to ${new Date(lost).toISOString()} `));
  assert.ok((await ask(lost + 1)).complete);
});

// ---------------------------------------------------------------- which broker reads

test('a replica that lags is used only for EVENTUAL reads', async () => {
  const cluster = await open();
  await rows('a', [1], cluster);
  const shard = shardOf('a' as HostId, 4);
  const leader = cluster.ids.findIndex((id) => cluster.broker(id).shards.get(shard)?.raft.status.serving);
  const broker = (leader + 1) % 3;
  await cluster.advance(200);
  cluster.links.inject(cluster.addresses[leader] ?? '', cluster.addresses[broker] ?? '', { delayMs: 1_000 });
  await rows('a', [2], cluster);
  const options = { cluster, broker };
  assert.deepEqual(timesOf(await get({ hostId: 'a', consistency: EVENTUAL }, options)), [1]);
  assert.deepEqual(timesOf(await get({ hostId: 'a' }, { ...options, broker: (leader + 2) % 3 })), [2]);
});

test('reads survive the death and the freezing of a leader; without a quorum they fail in time, and say when to try again', async () => {
  const cluster = await open({ seed: 2 });
  await rows('a', [1], cluster);
  const shard = shardOf('a' as HostId, 4);
  const leads = (id: BrokerId) => cluster.isRunning(id) && cluster.broker(id).shards.get(shard)?.raft.status.serving;
  const leader = () => cluster.ids.find((id) => leads(id) && !cluster.clockOf(id).paused) as BrokerId;
  const ask = (request = {}) => {
    const broker = cluster.ids.findIndex((id) => id !== leader() && cluster.isRunning(id));
    return get({ hostId: 'a', ...request }, { cluster, broker });
  };
  for (const [end, begin] of [
    [cluster.pause, cluster.resume],
    [cluster.crash, cluster.start],
  ] as const) {
    const victim = leader();
    await cluster.advance(2_000);
    const answer = clientOf({ cluster, broker: cluster.ids.findIndex((id) => id !== victim) }).getMetrics({
      hostId: 'a',
    });
    end(victim);
    assert.deepEqual(timesOf(await answerOf(cluster, 'the rows', answer)), [1]);
    begin(victim);
    await cluster.until('all are ready', allReady(cluster));
  }
  const [alone] = cluster.ids;
  for (const id of cluster.ids.slice(1)) cluster.crash(id);
  await cluster.advance(2_000);
  const began = cluster.clock.monotonic();
  const error = await refusal(get({ hostId: 'a' }, { cluster }));
  assert.ok(cluster.clock.monotonic() - began <= bounds.deadlineMs + bounds.attemptMs);
  assert.deepEqual([error.code, (error.retryAfterMs ?? 0) > 0], ['UNAVAILABLE', true]);
  assert.match(error.message, new RegExp(`shard ${shard}`), `${alone} names the shard`);
  assert.deepEqual(timesOf(await ask({ consistency: EVENTUAL })), [1]);
});

test("without a link to a shard's leader, a broker gets complete answers from another replica", async () => {
  const cluster = await open();
  await rows('a', [1], cluster);
  const shard = shardOf('a' as HostId, 4);
  const leader = cluster.ids.find((id) => cluster.broker(id).shards.get(shard)?.raft.status.serving) as BrokerId;
  const broker = cluster.ids.findIndex((id) => id !== leader);
  cluster.cut(cluster.ids[broker] as BrokerId, leader);
  await cluster.advance(10_000);
  await rows('a', [2], cluster);
  const options = { cluster, broker };
  assert.deepEqual(timesOf(await get({ hostId: 'a' }, options)), [2]);
  const hosts = await list({}, options);
  assert.deepEqual([idsOf(hosts), hosts.complete], [['a'], true]);
  for (const consistency of [EVENTUAL, vedette.v1.Consistency.LINEARIZABLE]) {
    const request = { metric: CPU.metric, function: 'count', startTime: timestamp(0), consistency };
    const { series, complete } = await answerOf(cluster, 'the count', clientOf(options).aggregate(request, {}));
    assert.deepEqual([series[0]?.values, complete], [[2], true]);
  }
});

test('a call that another broker has forwarded is not forwarded again', async () => {
  const cluster = await open({ brokers: 5, shards: 8, replicas: 2 });
  const shard = shardOf('a' as HostId, 8);
  await rows('a', [1], cluster);
  const broker = cluster.ids.findIndex((id) => !cluster.broker(id).shards.has(shard));
  for (const consistency of [EVENTUAL, vedette.v1.Consistency.LINEARIZABLE]) {
    const request = { hostId: 'a', consistency };
    assert.deepEqual(timesOf(await get(request, { cluster, broker })), [1]);
    const error = await refusal(get(request, { cluster, broker, forwarded: true }));
    assert.match(error.message, /holds no replica of shard/);
  }
});

// ---------------------------------------------------------------- the hosts

test('hosts are selected by names and globs, and pages are in the order of their ids, over all brokers', async () => {
  const cluster = await open({ brokers: 5, shards: 8, replicas: 2 });
  const hosts = count(60)
    .map((n) => `host-${n}`)
    .sort();
  await commit(cluster, ...[...hosts, 'web-1', 'web-2'].map((host) => hostRows(host, [CPU], [1], [1])));
  const ids = async (...hostIds: string[]) => idsOf(await list({ hostIds }, { cluster }));
  assert.deepEqual(
    [await ids('web-*'), await ids('host-7', 'web-2'), await ids('nobody')],
    [['web-1', 'web-2'], ['host-7', 'web-2'], []],
  );
  const pages: (string | null | undefined)[][] = [];
  let pageToken = '';
  do {
    const page = await list({ hostIds: ['host-*'], limit: 7, pageToken }, { cluster, broker: pages.length % 5 });
    assert.ok(page.complete);
    pages.push(idsOf(page));
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  assert.deepEqual(pages.flat(), hosts);
  assert.ok(pages.every((page, n) => page.length === 7 || n === pages.length - 1));

  // Some shards have one replica left, which cannot lead.
  const gone = cluster.ids.slice(3);
  const missing = count(8, 0).filter((shard) => gone.some((id) => cluster.broker(id).shards.has(shard)));
  for (const id of gone) cluster.crash(id);
  await cluster.advance(5_000);
  const rest = await list({ hostIds: ['host-*'] }, { cluster });
  assert.deepEqual([rest.complete, rest.missingShards], [false, missing]);
  assert.deepEqual(
    idsOf(rest),
    hosts.filter((host) => !missing.includes(shardOf(host as HostId, 8))),
  );
  assert.match(rest.incompleteReason, new RegExp(`shards? ${missing.join(', ')}`));
});

test('lastSeen is not in the future, even if the clock of the host is ahead', async () => {
  await rows('ahead', [shared.clock.now() + 3_600_000]);
  for (const consistency of [vedette.v1.Consistency.LINEARIZABLE, EVENTUAL]) {
    const [host] = (await list({ hostIds: ['ahead'], consistency })).hosts;
    const seconds = Number(host?.lastSeen?.seconds);
    assert.ok(Math.abs(seconds - shared.clock.now() / 1000) < 10, `${seconds}`);
  }
});

test('a list from the storage ends, even if one page has only deleted hosts', async () => {
  for (const host of ['page-a', 'page-b']) await rows(host, [base]);
  const store = shared.rows ?? assert.fail();
  await shared.until(
    'both are stored',
    () => store.content.has('page-a' as HostId) && store.content.has('page-b' as HostId),
  );
  Object.assign(store.content.get('page-a' as HostId)?.fields ?? {}, { state: 'retired' });
  const request = { hostIds: ['page-*'], consistency: EVENTUAL, limit: 1 };
  const first = await list(request);
  const second = await list({ ...request, pageToken: first.nextPageToken });
  assert.deepEqual([idsOf(first), idsOf(second), second.nextPageToken], [[], ['page-b'], '']);
});

// ---------------------------------------------------------------- refusals

test('an invalid request is refused, with an error that names the field', async () => {
  for (const [field, request, message] of [
    ['host_id', { hostId: '' }, /empty/],
    ['host_id', { hostId: 'no spaces' }, /letters, digits/],
    ['start_time', { startTime: timestamp(2_000), endTime: timestamp(1_000) }, /after end_time/],
    ['start_time', { startTime: timestamp(1_000, 2), endTime: timestamp(1_000, 1) }, /after end_time/],
    ['start_time', { startTime: { seconds: 1e15 } }, /years 1 to 9999/],
    ['end_time', { endTime: { seconds: 1, nanos: 1e9 } }, /within a second/],
    ['end_time', { endTime: { seconds: 1, nanos: -1 } }, /within a second/],
    ['metrics', { metrics: ['cpu{open=1'] }, /closing brace/],
    ['metrics', { metrics: ['{a=b}'] }, /no metric/],
    ['metrics', { metrics: [''] }, /empty/],
    ['metrics', { metrics: Array.from({ length: 1_001 }, () => 'm') }, /the limit is 1000/],
    ['max_rows', { maxRows: 10_001 }, /at most 10000/],
    ['page_token', { pageToken: 'nonsense' }, /page token is invalid/],
    ['page_token', { pageToken: Buffer.from('[1,2,"3"]').toString('base64url') }, /page token is invalid/],
    ['consistency', { consistency: 9 as vedette.v1.Consistency }, /must be LINEARIZABLE/],
  ] as const) {
    const error = await refusal(get({ hostId: 'nobody', ...request } as vedette.v1.IMetricsRequest));
    assert.deepEqual([error.code, error.field], ['INVALID_ARGUMENT', field]);
    assert.match(error.message, message);
  }
  for (const [field, request, message] of [
    ['host_ids', { hostIds: ['no spaces'] }, /letters, digits/],
    ['host_ids', { hostIds: [''] }, /empty/],
    ['limit', { limit: 1_001 }, /at most 1000/],
    ['shards', { shards: [4] }, /the shards are 0 to 3/],
    ['page_token', { pageToken: '?' }, /page token is invalid/],
    ['consistency', { consistency: 2 as vedette.v1.Consistency }, /must be/],
  ] as const) {
    const error = await refusal(list({ ...request } as vedette.v1.IListHostsRequest));
    assert.deepEqual([error.code, error.field], ['INVALID_ARGUMENT', field]);
    assert.match(error.message, message);
  }
  const unknown = await refusal(get({ hostId: 'nobody' }));
  assert.deepEqual([unknown.code, unknown.field], ['NOT_FOUND', 'host_id']);
});

test('a page token that was changed, or belongs to another request, is refused', async () => {
  for (const host of ['token-a', 'token-b']) await rows(host, [base, base + 1_000]);
  const request = { hostId: 'token-a', startTime: timestamp(base), maxRows: 1 };
  const { nextPageToken: pageToken } = await get(request);
  assert.ok(pageToken !== '');
  for (const other of [
    { hostId: 'token-b' },
    { startTime: timestamp(base + 1) },
    { endTime: timestamp(base + 9_001) },
    { metrics: ['system.*'] },
  ])
    assert.match((await refusal(get({ ...request, ...other, pageToken }))).message, /a different request/);
  for (let n = 0; n < pageToken.length; n++) {
    const changed = `${pageToken.slice(0, n)}${pageToken[n] === 'A' ? 'B' : 'A'}${pageToken.slice(n + 1)}`;
    assert.equal((await refusal(get({ ...request, pageToken: changed }))).field, 'page_token');
  }
  const { nextPageToken: listToken } = await list({ hostIds: ['token-*'], limit: 1 });
  assert.match((await refusal(list({ hostIds: ['a*'], pageToken: listToken }))).message, /a different request/);
});

test('a query counts at the broker that was asked, not at those that helped it', async () => {
  const cluster = await open({ replicas: 1 });
  await list({}, { cluster });
  await cluster.advance(1_000);
  assert.deepEqual(
    cluster.ids.map((id) => cluster.broker(id).durations.queries.count),
    [1, 0, 0],
  );
});

test.run();
