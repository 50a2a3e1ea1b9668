// level: slow
// Range queries that a dashboard repeats. Each answer is compared with the one that `nocache=1` gives.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import type { BrokerId, Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit, listHosts, startAgent } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

const test = suite('repeated range queries');
const CALLER = { forwarded: false, remoteAddress: '' };
const FIRST = 'broker-1' as BrokerId;
const NOW = Date.UTC(2026, 11, 17, 12);
const ago = (minutes: number): Millis => NOW - minutes * MINUTE_MS;

const PROMQL_LIMITS = { ...limits.promql };
test.after.each(() => void Object.assign(limits.promql, PROMQL_LIMITS));

async function started(options: Partial<WorldOptions> = {}): Promise<World> {
  const cluster = createWorld({
    brokers: 1,
    shards: 2,
    replicas: 1,
    seed: 1,
    startMs: NOW,
    heartbeatMs: 500,
    ...options,
  });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  return cluster;
}

const timesBetween = (fromMs: Millis, toMs: Millis, everyMs: Millis) =>
  Array.from({ length: Math.floor((toMs - fromMs) / everyMs) + 1 }, (_, at) => fromMs + at * everyMs);

/** Sends `jobs_total` by remote write, every 15 s from the first to the second number of minutes ago. */
async function write(cluster: World, labels: Record<string, string>, [from, to]: [number, number], plus = 0) {
  const samples = timesBetween(ago(from), ago(to), 15_000).map((timestamp) => ({
    timestamp,
    value: plus + ((timestamp / 15_000) % 50) ** 2 / 8,
  }));
  const pairs = Object.entries({ __name__: 'jobs_total', ...labels }).map(([name, value]) => ({ name, value }));
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries: [{ labels: pairs, samples }] }).finish());
  const request = { format: vedette.v1.WriteFormat.REMOTE_WRITE_1, body };
  const { rejected } = await answerOf(cluster, 'the samples', cluster.broker(FIRST).service.write(request, CALLER));
  assert.is(rejected, 0);
  // The first heartbeat of a host changes its record.
  await cluster.advance(1_500);
}

const SCHEMA = schemaOf([{ metric: 'queue', labels: {}, unit: '', kind: 'gauge' }]);
const writeRows = (cluster: World, host: string, times: readonly Millis[]) =>
  commit(cluster, hostRows(host, SCHEMA, times, times));

const figuresOf = (cluster: World) =>
  cluster.ids.filter((id) => cluster.isRunning(id)).map((id) => cluster.broker(id).figures().stepCache);
const hitsOf = (cluster: World) => figuresOf(cluster).reduce((sum, { hits }) => sum + hits, 0);

async function page(cluster: World, parameters: Record<string, string>): Promise<string> {
  const request = { path: 'query_range', parameters: new URLSearchParams(parameters).toString() };
  const asked = cluster.broker(FIRST).service.prometheus(vedette.v1.PrometheusRequest.create(request), CALLER);
  return new TextDecoder().decode((await answerOf(cluster, 'the answer', asked)).body ?? new Uint8Array(0));
}

/** Asks for a range between two numbers of minutes ago, with and without the cache. */
async function ask(cluster: World, query: string, [from, to]: readonly [number, number], step = '60') {
  const parameters = { query, start: `${ago(from) / 1000}`, end: `${ago(to) / 1000}`, step };
  const before = hitsOf(cluster);
  const text = await page(cluster, parameters);
  const reused = hitsOf(cluster) - before;
  assert.is(text, await page(cluster, { ...parameters, nocache: '1' }), `${query} from ${from} to ${to}`);
  assert.is(hitsOf(cluster) - before, reused, 'nocache reuses nothing');
  return { text, reused };
}

test('a range that moves on reads only its new steps, whatever the query does with them', async () => {
  const cluster = await started();
  const queries = [
    ...['jobs_total', 'timestamp(jobs_total)', 'rate(jobs_total[5m] offset 3m)', 'rate(jobs_total[4m] offset -2m)'],
    ...['avg(irate(jobs_total[2m]))', 'count by (pod) (jobs_total)', 'sum by (instance) (increase(jobs_total[10m]))'],
    ...['topk(1, present_over_time(jobs_total[1m]))', 'limitk(2, last_over_time(jobs_total[1m]))'],
    ...['max_over_time(delta(jobs_total[1m])[10m:30s])', 'predict_linear(jobs_total[10m], 60) + time() - start()'],
    ...[
      'min_over_time(jobs_total[3m]) - jobs_total @ end()',
      'max_over_time(jobs_total[2m]) * on (instance) group_left target_info',
    ],
    ...['quantile_over_time(0.1, jobs_total[5m])', 'quantile_over_time(0.9, jobs_total[5m])'],
  ];
  for (const instance of ['a', 'b']) await write(cluster, { __name__: 'other', instance }, [0, 0]);
  await write(cluster, { instance: 'b', pod: 'ends' }, [80, 67]);
  await write(cluster, { instance: 'a', pod: 'x' }, [80, 10]);
  await write(cluster, { instance: 'b', pod: 'x' }, [80, 10]);
  for (const query of queries) assert.match((await ask(cluster, query, [70, 10])).text, '"values":[[');
  for (const instance of ['a', 'b']) await write(cluster, { instance, pod: 'x' }, [9.75, 0]);
  for (const instance of ['a', 'b']) await write(cluster, { instance, pod: 'begins' }, [5, 0]);
  for (const query of queries) assert.ok((await ask(cluster, query, [60, 0])).reused >= 48, query);

  assert.is((await ask(cluster, 'jobs_total', [60, 0])).reused, 61);
  assert.is((await ask(cluster, 'jobs_total', [59.5, -0.5])).reused, 0, 'other times are other steps');
  assert.is((await ask(cluster, 'jobs_total', [60, 0.4])).reused, 60, 'the end need not be a step');
  assert.is((await ask(cluster, 'jobs_total', [61, 1])).reused, 0, 'a range that moves back is read anew');
});

test('a query whose range follows its step is parsed for each step', async () => {
  const cluster = await started();
  await write(cluster, { instance: 'a' }, [20, 0]);
  for (const step of [60, 120])
    assert.match(
      (await ask(cluster, 'count_over_time(jobs_total[step()])', [4, 0], `${step}`)).text,
      `"${step / 15}"]]`,
    );
});

test('late samples and corrections change the steps from their time on', async () => {
  const cluster = await started();
  await write(cluster, { instance: 'a' }, [60, 0]);
  const query = 'sum(sum_over_time(jobs_total[2m] offset 5m))';
  const first = await ask(cluster, query, [50, 0]);
  await write(cluster, { instance: 'a', pod: 'late' }, [25, 24]);
  const second = await ask(cluster, query, [50, 0]);
  assert.is.not(second.text, first.text);
  assert.is(second.reused, 30);
  await write(cluster, { instance: 'a' }, [45, 45], 1_000);
  // Many later changes must not hide it.
  for (let minute = 1; minute < 4; minute++) {
    await write(cluster, { instance: 'a' }, [-minute / 4, -minute / 4]);
    await ask(cluster, 'jobs_total', [5, 0]);
  }
  const third = await ask(cluster, query, [50, 0]);
  assert.is.not(third.text, second.text);
  assert.is(third.reused, 10);
});

test("the end of an agent's series follows its state and its next row, and a deleted host leaves all steps", async () => {
  const cluster = await started();
  const { agent, sampling } = startAgent(cluster, 'h', 1);
  const look = () => ask(cluster, 'test_gauge_ratio', [1, -3], '5');
  const stateOf = async () => (await listHosts(cluster, 0, ['h']))[0]?.state;
  await cluster.advance(10_000);
  sampling.works = false;
  await cluster.advance(30_000);
  const waiting = await look();
  sampling.works = true;
  await cluster.advance(8_000);
  const continued = await look();
  assert.is.not(continued.text, waiting.text);
  assert.ok(continued.reused > 0);
  agent.stop();
  await cluster.advance(1_000);
  const silent = await look();
  while ((await stateOf()) !== 'offline') await cluster.advance(1_000);
  assert.is.not((await look()).text, silent.text);
  await answerOf(cluster, 'the host is deleted', cluster.broker(FIRST).admin.forgetHost('h'));
  assert.match((await look()).text, '"result":[]');
});

test('a series whose end depends on where the range begins is read anew', async () => {
  const cluster = await started();
  // With the long interval before them, the two samples last five minutes. Without it, they last 15 s.
  await writeRows(cluster, 'h', [ago(59), ago(40), ago(40) + 1_000, ...timesBetween(ago(10), NOW, 5_000)]);
  const stepsAfter = async (from: number) =>
    (await ask(cluster, 'queue', [from, 0])).text.includes(`[${ago(38) / 1000},`);
  assert.equal([await stepsAfter(60), await stepsAfter(50)], [true, false]);
});

test('series that are made up follow the labels and the state of their host', async () => {
  const cluster = await started();
  const { agent } = startAgent(cluster, 'h', 1);
  await cluster.advance(3_000);
  assert.match((await ask(cluster, 'target_info', [10, -1])).text, '"zone":"z1"');
  agent.stop();
  const moved = startAgent(cluster, 'h', 2, 1_000, { labels: { zone: 'z2' } });
  await cluster.advance(20_000);
  assert.match((await ask(cluster, 'target_info', [10, -1])).text, '"zone":"z2"');
  moved.agent.stop();
});

test('samples that have expired are missing in a repeated answer, too', async () => {
  const startMs = NOW - 20_000;
  const options = { shards: 1, startMs, history: true, memoryBytes: 2_000, retentionMs: 3 * MINUTE_MS };
  const cluster = await started(options);
  await writeRows(cluster, 'h', timesBetween(ago(120), ago(1), 5_000));
  await cluster.advance(20_000);
  await writeRows(cluster, 'h', timesBetween(ago(0.5), NOW, 5_000));
  await cluster.until('the hour is in a file', () => storedParts(cluster, FIRST).length > 0, 3 * MINUTE_MS);
  await ask(cluster, 'queue', [100, 40]);
  const whole = await ask(cluster, 'queue', [100, 40]);
  assert.equal([whole.reused, whole.text.includes('warnings')], [61, false]);
  // The newest file of rollups always stays, so the next hour must be stored.
  cluster.clockOf(FIRST).leap(60 * MINUTE_MS);
  const hasExpired = () => storedParts(cluster, FIRST, 'minute').every(({ first }) => first > 1);
  await cluster.until('the file has expired', hasExpired, 8 * MINUTE_MS);
  assert.match((await ask(cluster, 'queue', [100, 40])).text, 'warnings');
});

test('without a history, rows that leave memory are missing in a repeated answer, too', async () => {
  const cluster = await started({ memoryBytes: 20_000 });
  await writeRows(cluster, 'h', timesBetween(ago(300), ago(290), 5_000));
  assert.not.match((await ask(cluster, 'queue', [299, 292])).text, 'warnings');
  await writeRows(cluster, 'h', timesBetween(ago(280), NOW, 1_000));
  assert.match((await ask(cluster, 'queue', [299, 292])).text, 'warnings');
});

test('a range is refused when its series together exceed a limit, although its new steps do not', async () => {
  const cluster = await started({ shards: 1 });
  Object.assign(limits.promql, { valuesMax: 100 });
  await write(cluster, { instance: 'a' }, [70, 2]);
  assert.match((await ask(cluster, 'jobs_total', [62, 2])).text, 'success');
  await write(cluster, { instance: 'a', pod: 'new' }, [1, 0]);
  assert.match((await ask(cluster, 'jobs_total', [60, 0])).text, 'more than 100 values');
});

test('other brokers keep the steps of their shards, and a shard that has moved is read anew', async () => {
  const cluster = await started({ brokers: 3, shards: 4, heartbeatMs: 50 });
  const hosts = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const instance of hosts) await write(cluster, { instance }, [30, 0]);
  await ask(cluster, 'sum(jobs_total)', [20, 0]);
  await ask(cluster, 'sum(jobs_total)', [20, 0]);
  assert.ok(figuresOf(cluster).every(({ hits }) => hits === 21));
  await answerOf(cluster, 'the removal', cluster.broker(FIRST).admin.removeBroker('broker-3'));
  await cluster.until('the broker has left', () => cluster.left.length > 0, 2 * MINUTE_MS);
  for (const instance of hosts) await write(cluster, { instance }, [10, 10], 5);
  assert.not.match((await ask(cluster, 'sum(jobs_total)', [20, 0])).text, 'warnings');
});

test('a replica that gets late rows in a snapshot reads its steps anew', async () => {
  const snapshots = { everyBytes: 1_000, tailBytesMin: 0, tailBytesMax: 1_000 };
  const cluster = await started({ brokers: 3, replicas: 3, shards: 1, heartbeatMs: 50, snapshots });
  const others = cluster.ids.slice(1);
  await writeRows(cluster, 'h', timesBetween(ago(5), NOW, 5_000));
  await cluster.advance(1_000);
  const before = await ask(cluster, 'queue', [10, 0]);
  for (const id of others) cluster.cut(FIRST, id);
  await cluster.advance(3_000);
  for (let part = 0; part < 30; part++) await writeRows(cluster, 'h', timesBetween(ago(10) + part, ago(6), 5_000));
  await cluster.advance(3_000);
  const replica = () => cluster.broker(FIRST).shards.get(0);
  let isRestored = false;
  replica()?.restored.subscribe(() => (isRestored = true));
  for (const id of others) cluster.heal(FIRST, id);
  await cluster.until('the snapshot is installed', () => isRestored);
  await cluster.advance(2_000);
  assert.is.not((await ask(cluster, 'queue', [10, 0])).text, before.text);
});

test('the cache stays within its size, serves the queries that fit, and is empty when nobody asks', async () => {
  const cluster = await started({ shards: 1, memoryBytes: 1_000_000, heartbeatMs: 2_000 });
  await write(cluster, { instance: 'a' }, [5, 0]);
  const range = { start: `${ago(180) / 1000}`, end: `${NOW / 1000}`, step: '1' };
  for (let round = 0; round < 2; round++)
    for (let panel = 1; panel <= 15; panel++) await page(cluster, { ...range, query: `rate(jobs_total[${panel}m])` });
  const { bytes, hits } = figuresOf(cluster)[0] ?? { bytes: 0, hits: 0 };
  assert.ok(bytes > 0 && bytes <= limits.stepCache.bytesMin, `${bytes} bytes`);
  assert.is(hits, 10 * 10_801);
  await cluster.advance(limits.stepCache.keptMs + limits.stepCache.protectedMs);
  assert.is(figuresOf(cluster)[0]?.bytes, 0);
});

test.run();
