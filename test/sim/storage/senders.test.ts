// level: slow
// What the senders of OTLP count is what queries answer: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { exponential, orders, requestOf } from '../../support/deltas.ts';
import { switchOff } from '../../support/rules-off.ts';
import { allReady, answerOf, started } from '../../support/scenes.ts';
import { write } from '../../support/stored-samples.ts';

type Labels = Record<string, string>;

const test = suite('senders');
const SHOP = { 'service.name': 'shop' };
const DAY_MS = 86_400_000;

const attributesOf = (labels: Labels) =>
  Object.entries(labels).map(([key, stringValue]) => ({ key, value: { stringValue } }));
const span = (startMs: number, timeMs: number) => ({
  startTimeUnixNano: `${startMs}000000`,
  timeUnixNano: `${timeMs}000000`,
});
const cumulative = (point: object) => ({ aggregationTemporality: 2, dataPoints: [point] });
const counter = (times: object, asDouble: number, name = 'adds') => ({
  name,
  sum: { isMonotonic: true, ...cumulative({ ...times, asDouble }) },
});
const gauge = (times: object, asDouble: number) => ({ name: 'level', gauge: { dataPoints: [{ ...times, asDouble }] } });

/** A count of each type. */
const counts = (times: object, count: number) => [
  counter(times, count),
  {
    name: 'size',
    histogram: cumulative({ ...times, count, sum: count, bucketCounts: [count, 0], explicitBounds: [2] }),
  },
  {
    name: 'wait',
    exponentialHistogram: cumulative({ ...times, count, sum: count, scale: 2, positive: { bucketCounts: [count] } }),
  },
  { name: 'lag', summary: { dataPoints: [{ ...times, count, sum: count }] } },
];

const resource = (labels: Labels, metrics: object[], name = 'app') => ({
  resource: { attributes: attributesOf(labels) },
  scopeMetrics: [{ scope: { name }, metrics }],
});

const running = (cluster: World) => cluster.ids.filter(cluster.isRunning);
let turn = 0;

/** Each request goes to another broker. @returns the warning. */
async function send(cluster: World, ...resourceMetrics: object[]): Promise<string> {
  const body = Buffer.from(JSON.stringify({ resourceMetrics }));
  const ids = running(cluster);
  const answer = await write(cluster, ids[turn++ % ids.length] as BrokerId, {
    format: vedette.v1.WriteFormat.OTLP_JSON,
    body,
  });
  assert.is(answer.reason, '');
  return answer.warning ?? '';
}

async function get(cluster: World, path: string) {
  const { status, body } = await answerOf(cluster, path, cluster.fetchJson(`http-${running(cluster)[0]}:1`, path));
  const json = body instanceof Uint8Array ? JSON.parse(Buffer.from(body).toString()) : body;
  assert.is(status, 200, JSON.stringify(json));
  return json;
}

async function query(cluster: World, promql: string, atMs = cluster.clock.now()): Promise<[Labels, number][]> {
  const { data } = await get(
    cluster,
    `/prometheus/api/v1/query?query=${encodeURIComponent(promql)}&time=${atMs / 1000}`,
  );
  const all: [Labels, number][] = data.result.map(({ metric, value }: never) => [
    metric,
    Number(Number(value[1]).toPrecision(12)),
  ]);
  return all.sort((a, b) => a[1] - b[1]);
}

const valuesOf = async (cluster: World, promql: string, atMs?: number) =>
  (await query(cluster, promql, atMs)).map(([, value]) => value);

/** The increase of each of `counts`. */
async function increases(cluster: World, atMs?: number, range = '[10m]'): Promise<number[]> {
  const all = ['adds_total', 'size_bucket{le="2"}', 'lag_count'].map((name) => `sum(increase(${name}${range}))`);
  const found: number[] = [];
  for (const promql of [...all, `histogram_count(sum(increase(wait${range})))`])
    found.push(...(await valuesOf(cluster, promql, atMs)));
  return found;
}

async function ownIncrease(cluster: World, startMs: number, endMs: number): Promise<number> {
  const { rows } = await get(cluster, `/api/v1/topk?metric=adds_total&fn=increase&k=50&start=${startMs}&end=${endMs}`);
  return rows.reduce((sum: number, { value }: { value: number }) => sum + value, 0);
}

async function killLeader(cluster: World): Promise<void> {
  const leader = () => running(cluster).find((id) => cluster.broker(id).shards.get(0)?.raft.status.serving === true);
  const id = leader() as BrokerId;
  cluster.crash(id);
  await cluster.until('another leads', () => leader() !== undefined);
  cluster.start(id);
  await cluster.until('they are ready', allReady(cluster));
}

for (const [how, resourceOf] of Object.entries({
  'with only a name': () => SHOP,
  'with a pid': (run: number) => ({ ...SHOP, 'process.pid': `${run}` }),
  'with an id and a pid': (run: number) => ({ ...SHOP, 'service.instance.id': 'a', 'process.pid': `${run}` }),
}))
  test(`three runs of a script ${how} give 75, also if their requests are repeated, or come in the wrong order`, async () => {
    const cluster = await started(1, 1, 1);
    const at = cluster.clock.now() - 60_000;
    const runOf = (run: number) => resource(resourceOf(run), counts(span(at + run * 5_000, at + run * 5_000 + 2), 25));
    for (const run of [1, 3, 3, 1, 2, 2, 1]) assert.is(await send(cluster, runOf(run)), '');
    assert.equal(await increases(cluster), [75, 75, 75, 75]);
    assert.equal(await valuesOf(cluster, 'sum(rate(adds_total[100s]))'), [0.75]);
    assert.is(await ownIncrease(cluster, at, at + 60_000), 75);
  });

test('a script counts also when it begins and ends in one millisecond, but a sender whose start is always its time does not', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  for (const [run, length] of [1, 0, 0].entries()) {
    const time = at + run * 5_000;
    await send(cluster, resource(SHOP, [counter(span(time - length, time), 25)]));
    await send(cluster, resource(SHOP, [counter(span(time, time), 1e6, 'read')]));
  }
  assert.equal(await valuesOf(cluster, 'increase(adds_total[5m])'), [75]);
  assert.equal(await valuesOf(cluster, 'increase(read_total[5m])'), [0]);
});

test('a run without a length counts after a longer one, and under a new leader', async () => {
  const cluster = await started(1, 3, 1);
  const at = cluster.clock.now() - 60_000;
  for (const [run, length] of [400, 0, 0].entries()) {
    const time = at + run * 5_000;
    await send(cluster, resource(SHOP, counts(span(time - length, time), 25)));
    if (run === 1) await killLeader(cluster);
  }
  assert.equal(await increases(cluster), [75, 75, 75, 75]);
});

test('a new series of a running service counts from zero, whether its start is its own or that of its process', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 120_000;
  const old = (timeMs: number) => span(at - DAY_MS, timeMs);
  await send(cluster, resource(SHOP, [counter(old(at), 1e6)]));
  const time = at + 60_000;
  const added = [counter(span(at + 100, time), 40, 'errors'), counter(old(time), 40, 'faults')];
  await send(cluster, resource(SHOP, [counter(old(time), 1e6), ...added]));
  for (const [name, expected] of Object.entries({ adds: 0, errors: 40, faults: 40 }))
    assert.equal(await valuesOf(cluster, `increase(${name}_total[5m])`), [expected], name);
  const atOnce = { ...span(time + 1, time + 1), attributes: attributesOf({ status: '500' }) };
  await send(cluster, resource(SHOP, [counter(atOnce, 40)]));
  assert.equal(await valuesOf(cluster, 'increase(adds_total{status="500"}[5m])'), [40], 'counted and exported at once');
});

test('a start that is long ago, missing or wrong causes no spike', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 120_000;
  const starts = {
    old: () => at - 3 * DAY_MS,
    missing: () => 0,
    seconds: () => 1_700,
    future: (timeMs: number) => timeMs + 5_000,
    same: (timeMs: number) => timeMs,
    previous: (timeMs: number) => (timeMs === at ? at : timeMs - 10_000),
  };
  for (let time = at; time < at + 50_000; time += 10_000)
    for (const [name, startOf] of Object.entries(starts))
      assert.is(await send(cluster, resource({ 'service.name': name }, counts(span(startOf(time), time), 1e6))), '');
  assert.equal(await increases(cluster), [0, 0, 0, 0]);
  assert.equal(await valuesOf(cluster, 'count(adds_total)'), [6]);
});

for (const workers of [2, 20])
  test(`${workers} workers with one resource stay apart, through a killed leader and a restart`, async () => {
    const cluster = await started(1, 3, 1);
    const at = cluster.clock.now() - 60_000;
    const firstOf = (worker: number) => (worker === 0 ? 5_000 : 1_000);
    const reportOf = (worker: number, second: number) => {
      const times = span(at + worker, at + 1_000 * (second + 1) + (worker % 3));
      return resource(SHOP, [...counts(times, firstOf(worker) + second), gauge(times, worker + 1)]);
    };
    const all = Array.from({ length: workers }, (_, worker) => worker);
    for (let second = 0; second <= 30; second += 5) {
      const reports = all.map((worker) => reportOf(worker, second));
      if (second === 10 || second === 20) reports.reverse();
      // A Collector sends them in one request.
      if (second === 15) await send(cluster, ...reports);
      else for (const report of reports) assert.is(await send(cluster, report), '');
      if (second === 5) await killLeader(cluster);
      if (second !== 15) continue;
      for (const id of cluster.ids) cluster.crash(id);
      for (const id of cluster.ids) cluster.start(id);
      await cluster.until('they are ready', allReady(cluster));
    }
    for (const worker of all) await send(cluster, reportOf(worker, 10));
    const total = all.reduce((sum, worker) => sum + firstOf(worker) + 30, 0);
    assert.equal(await increases(cluster), [total, total, total, total]);
    assert.is(await ownIncrease(cluster, at, at + 60_000), total);
    assert.equal(
      await valuesOf(cluster, 'level'),
      all.map((worker) => worker + 1),
    );
  });

for (const killsLeader of [false, true])
  test(`a restart keeps its series, and an old process that reports after it goes on in another${killsLeader ? ', under a new leader' : ''}`, async () => {
    const cluster = await started(1, 3, 1);
    const at = cluster.clock.now() - 200_000;
    const report = (startS: number, timeS: number, count: number) =>
      send(cluster, resource(SHOP, counts(span(at + 1_000 * startS, at + 1_000 * timeS), count)));
    await report(0, 10, 10);
    await report(11, 20, 100);
    assert.equal(await query(cluster, 'adds_total'), [
      [{ __name__: 'adds_total', instance: 'shop', job: 'shop' }, 100],
    ]);
    await report(21, 25, 1_000);
    if (killsLeader) await killLeader(cluster);
    await report(11, 30, 107);
    await report(21, 35, 1_001);
    await report(11, 20, 100);
    assert.equal(await increases(cluster), [1_118, 1_118, 1_118, 1_118]);
    assert.is(await ownIncrease(cluster, at - 1, at + 60_000), 1_118);
  });

test('the upgrade from 0.7.0 keeps the series of a young sender, and causes no spike', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1 });
  const [id] = cluster.ids as [BrokerId];
  const at = cluster.clock.now() - 60_000;
  const labels = { ...SHOP, 'service.instance.id': 'a', 'service.version': '1' };
  for (const [turn, holdsFormats] of [true, false].entries()) {
    cluster.start(id, { holdsFormats });
    await cluster.until('it is ready', allReady(cluster));
    await cluster.advance(5_000);
    await send(cluster, resource(labels, counts(span(at, at + 10_000 * (turn + 1)), 1_000 + turn)));
    if (holdsFormats) cluster.crash(id);
  }
  assert.equal(await query(cluster, 'adds_total'), [[{ __name__: 'adds_total', instance: 'a', job: 'shop' }, 1_001]]);
  assert.equal(await increases(cluster, undefined, '[10m] anchored'), [1, 1, 1, 1]);
  await send(cluster, resource(labels, [counter(span(at + 21_000, at + 30_000), 40, 'errors')]));
  assert.equal(await valuesOf(cluster, 'increase(errors_total[5m])'), [40], 'the format is on');
});

test('a Collector that comes back with another scope continues the counters of its machine', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  for (const [turn, scope] of ['old', 'new'].entries())
    await send(
      cluster,
      resource({ 'host.name': 'h' }, [counter(span(at - DAY_MS, at + 30_000 * turn), 1e6 + turn)], scope),
    );
  assert.equal(await query(cluster, 'idelta(adds_total[5m])'), [[{ instance: 'h' }, 1]]);
});

test('senders that nothing tells apart are told so', async () => {
  const cluster = await started(1, 3, 1);
  const at = cluster.clock.now() - 60_000;
  const warnings: string[] = [];
  for (const [turn, value] of [5_000, 1_000, 5_001, 1_001, 5_002, 1_002].entries())
    warnings.push(await send(cluster, resource(SHOP, [counter(span(at, at + 1_000 + turn), value)])));
  for (const at of [1, 3, 5])
    assert.match(warnings[at] ?? '', /adds_total of the service "shop" .* service\.instance\.id/);
});

test('workers whose gauge has a new start time in each report are told that its values mix', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  const warnings: string[] = [];
  for (const timeMs of [at, at + 3_000, at + 10_000, at + 13_000])
    warnings.push(await send(cluster, resource(SHOP, [gauge(span(timeMs - 10_000, timeMs), 1)])));
  assert.equal(warnings.slice(0, 2), ['', '']);
  for (const warning of warnings.slice(2)) assert.match(warning, /level of the service "shop" .* their values mix/);
});

for (const attribute of [
  'deployment.environment.name',
  'k8s.namespace.name',
  'service.version',
  'cloud.region',
  'host.id',
])
  test(`resources with one id that differ in ${attribute} have their own series, and their own target_info`, async () => {
    const cluster = await started(1, 3, 1);
    const at = cluster.clock.now() - 100_000;
    const label = attribute.replaceAll('.', '_');
    for (let second = 0; second <= 90; second += 15) {
      const reports = Object.entries({ production: 100, staging: 1 }).map(([value, rate]) => {
        const times = span(at - DAY_MS, at + 1_000 * second);
        const delta = {
          name: 'calls',
          sum: {
            ...counter(span(at + 1_000 * second - 15_000, at + 1_000 * second), rate).sum,
            aggregationTemporality: 1,
          },
        };
        const labels = { ...SHOP, 'host.name': 'h', 'service.instance.id': 'web-0', [attribute]: value };
        return resource(labels, [
          counter(times, rate * (86_400 + second)),
          gauge({ timeUnixNano: times.timeUnixNano }, rate),
          delta,
        ]);
      });
      if (second === 60) await send(cluster, ...reports);
      else for (const report of reports) await send(cluster, report);
      if (second === 30) await killLeader(cluster);
    }
    const byLabel = async (promql: string) =>
      (await query(cluster, promql, at + 90_000)).map(([labels, value]) => [labels[label], value]);
    const expected = [
      ['staging', 1],
      ['production', 100],
    ];
    assert.equal(await byLabel('rate(adds_total[1m])'), expected);
    assert.equal(await byLabel('level'), expected);
    assert.equal(await byLabel('idelta(calls_total[1m])'), expected);
    assert.equal(await byLabel(`level * on (instance, job) group_left (${label}) target_info`), expected);
    assert.equal(await valuesOf(cluster, 'sum(increase(adds_total[5m] anchored))'), [101 * 90]);
    const growth = `increase(adds_total[20m] anchored) * on (instance, job) group_left (${label}) target_info`;
    assert.equal(await valuesOf(cluster, `sum by (${label}) (${growth})`), [90, 9_000]);
    // By then, no target_info is left of the series in which the first one began.
    assert.equal(await valuesOf(cluster, `sum by (${label}) (${growth})`, at + 330_000), [90, 9_000]);
  });

test('two libraries that report one metric in separate requests stay apart', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  for (const time of [at + 1_000, at + 2_000])
    for (const [name, value] of Object.entries({ http: 7, fetch: 3 }))
      await send(cluster, resource(SHOP, [counter(span(at, time), value), gauge(span(0, time), value)], name));
  assert.equal(await valuesOf(cluster, 'increase(adds_total[5m])'), [3, 7]);
  assert.equal(await valuesOf(cluster, 'level'), [3, 7]);
});

for (const id of ['process.pid', 'service.instance.id', 'container.id', 'host.name'])
  test(`a script with a new ${id} in each run is never refused, and leaves room for others`, async () => {
    const cluster = await started(1, 1, 1);
    await answerOf(
      cluster,
      'the limit',
      cluster.broker(cluster.ids[0] as BrokerId).admin.setConfig(0, { 'series.perBrokerMax': 200 }),
    );
    const at = cluster.clock.now() - 200_000;
    for (let run = 0; run < 60; run++)
      await send(
        cluster,
        resource({ ...SHOP, [id]: `run-${run}` }, counts(span(at + 3_000 * run, at + 3_000 * run + 5), 25)),
      );
    await send(cluster, resource({ 'service.name': 'blog' }, counts(span(at, at + 190_000), 1)));
    assert.equal(await increases(cluster), [1_501, 1_501, 1_501, 1_501]);
  });

test('a request whose series outgrow one entry by their senders’ labels is stored whole', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  const reports = Array.from({ length: 16 }, (_, worker) =>
    resource(
      SHOP,
      Array.from({ length: 100 }, (_, n) => {
        const attributes = attributesOf({ path: `${n}`.padEnd(1_000, 'x') });
        return counter({ ...span(at + worker, at + 1_000), attributes }, 1);
      }),
    ),
  );
  await send(cluster, ...reports);
  assert.equal(await valuesOf(cluster, 'sum(increase(adds_total[5m]))'), [1_600]);
});

test('counts and the join with target_info are right across a deployment, also from files and after a long silence', async () => {
  const cluster = await withFiles();
  const at = cluster.clock.now() - 240_000;
  const of = (job: string, id: string, version: string) => ({
    'host.name': 'app-2',
    'service.name': job,
    'service.instance.id': id,
    'service.version': version,
  });
  const report = (labels: Labels, startS: number, timeS: number) =>
    send(cluster, resource(labels, counts(span(at + 1_000 * startS, at + 1_000 * timeS), timeS - startS)));
  for (let second = 20; second <= 240; second += 20) {
    const isOld = second <= 120;
    await report(of('shop', isOld ? 'id-1' : 'id-2', isOld ? '1.2' : '1.3'), isOld ? 0 : 130, second);
    await report(of('mail', 'same-id', isOld ? '7' : '8'), isOld ? 0 : 125, second);
    await report(of('blog', 'id-3', '4'), 0, second);
  }
  const joined =
    'sum by (service_version) (increase(adds_total[5m]) * on (instance, job) group_left (service_version) target_info)';
  for (const place of ['memory', 'files']) {
    const versions = (await query(cluster, joined, at + 240_000)).map(([labels, value]) => [
      labels['service_version'],
      value,
    ]);
    assert.equal(Object.fromEntries(versions), { '1.2': 120, '1.3': 110, 7: 120, 8: 115, 4: 240 }, place);
    const range = `start=${at / 1000}&end=${at / 1000 + 600}&step=15`;
    const { data } = await get(cluster, `/prometheus/api/v1/query_range?query=${encodeURIComponent(joined)}&${range}`);
    assert.is(data.result.length, 5, place);
    assert.equal(await increases(cluster, at + 240_000), [705, 705, 705, 705], place);
    assert.is(await ownIncrease(cluster, at - 60_000, at + 300_000), 705, place);
    if (place === 'memory') await cluster.advance(125 * 60_000);
  }
  assert.is(
    cluster
      .broker(cluster.ids[0] as BrokerId)
      .shards.get(0)
      ?.series.seriesCount('app-2' as never),
    0,
  );
  const nowS = Math.floor((cluster.clock.now() - at) / 1_000);
  for (const second of [nowS - 10, nowS]) await report(of('blog', 'id-3', '4'), 0, second);
  assert.equal(await valuesOf(cluster, 'increase(adds_total[1m] anchored)'), [10]);
});

/** One broker with files, so that series can leave its memory. */
async function withFiles(snapshots = {}): Promise<World> {
  const options = { brokers: 1, shards: 1, replicas: 1, seed: 1, history: true, heartbeatMs: 1_000, snapshots };
  const cluster = createWorld(options);
  cluster.start(cluster.ids[0] as BrokerId);
  await cluster.until('it is ready', allReady(cluster));
  await switchOff(cluster, () => true);
  return cluster;
}

test('series that have left memory change no growth: of workers that return, of a repeated delta, or of a new series', async () => {
  const cluster = await withFiles();
  const [id] = cluster.ids as [BrokerId];
  const at = cluster.clock.now() - 60_000;
  const report = (worker: number, timeMs: number, count: number) =>
    send(cluster, resource(SHOP, counts(span(at - DAY_MS + worker, timeMs), count)));
  const order = (timeMs: number, count: number) =>
    write(cluster, id, requestOf([orders(timeMs - 10_000, timeMs, count)]));
  function blog(...names: string[]) {
    const metrics = names.map((name) => counter(span(at - DAY_MS, cluster.clock.now()), 40, name));
    return send(cluster, resource({ 'service.name': 'blog' }, metrics));
  }
  await report(1, at, 100);
  await report(2, at, 1e6);
  for (const [turn, count] of [1_000, 5, 7].entries()) await order(at + 10_000 * turn, count);
  await blog('drafts', 'posts');
  for (let minute = 0; minute < 125; minute += 5) {
    await cluster.advance(5 * 60_000);
    await blog('posts');
  }
  const store = cluster.broker(id).shards.get(0)?.series;
  assert.equal([store?.seriesCount('shop' as never), store?.seriesCount('blog' as never)], [0, 1]);

  await cluster.advance(10_000);
  const now = cluster.clock.now();
  await report(2, now - 1_000, 1e6 + 20);
  await report(1, now, 103);
  assert.equal(await increases(cluster, now, '[3h] anchored'), [23, 23, 23, 23]);

  assert.match((await order(at + 10_000, 5)).reason ?? '', 'comes too late');
  await order(now, 2);
  assert.equal(await valuesOf(cluster, 'increase(orders_total[3h] anchored)'), [1_014]);

  await blog('posts', 'faults');
  assert.equal(await valuesOf(cluster, 'increase(faults_total[5m])'), [40]);
});

test('a restart forgets neither the series of a worker that has left memory, nor the end of a total of deltas', async () => {
  const cluster = await withFiles({ everyEntries: 8 });
  const [id] = cluster.ids as [BrokerId];
  const at = cluster.clock.now() - 60_000;
  const report = (worker: number, timeMs: number, count: number) =>
    send(cluster, resource(SHOP, counts(span(at - DAY_MS + worker, timeMs), count)));
  const order = () => write(cluster, id, requestOf([orders(at - 10_000, at, 5)]));
  await report(1, at, 100);
  await report(2, at, 1e6);
  await order();
  await cluster.advance(125 * 60_000);
  // These entries bring about a snapshot, so that the restart does not apply the old ones again.
  for (let turn = 0; turn < 30; turn++) {
    await send(cluster, resource({ 'service.name': 'blog' }, [gauge(span(0, cluster.clock.now()), turn)]));
    await cluster.advance(1_000);
  }
  cluster.crash(id);
  cluster.start(id);
  await cluster.until('it is ready', allReady(cluster));

  const now = cluster.clock.now();
  await report(2, now - 1_000, 1e6 + 20);
  await report(1, now, 103);
  assert.equal(await increases(cluster, now, '[3h] anchored'), [23, 23, 23, 23]);
  assert.match((await order()).reason ?? '', 'comes too late');
});

test('a label of a data point that is named like an id of its resource does not keep it from its target_info', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  const point = { ...span(0, at), attributes: attributesOf({ 'k8s.pod.name': 'watched' }) };
  const operator = { 'k8s.pod.name': 'operator-1', team: 'data' };
  await send(cluster, resource({ 'service.name': 'unnamed', ...operator }, [gauge(point, 1)]));
  await send(
    cluster,
    resource({ 'service.name': 'named', 'service.instance.id': 'a', ...operator }, [gauge(point, 2)]),
  );
  assert.equal(await valuesOf(cluster, 'level * on (instance, job) group_left (team) target_info'), [1, 2]);
});

test('a new series with the start of its process counts from zero also under a new leader', async () => {
  const cluster = await started(1, 1, 1);
  const [id] = cluster.ids as [BrokerId];
  const at = cluster.clock.now() - 120_000;
  const old = (timeMs: number) => span(at - DAY_MS, timeMs);
  await send(cluster, resource(SHOP, [counter(old(at), 1e6)]));
  cluster.crash(id);
  cluster.start(id);
  await cluster.until('it is ready', allReady(cluster));
  await send(cluster, resource(SHOP, [counter(old(at + 60_000), 40, 'faults'), counter(old(at + 60_000), 1e6)]));
  assert.equal(await valuesOf(cluster, 'increase(faults_total[5m])'), [40]);
});

test('a sender that goes on after its deletion is not refused, and its earlier counts make no spike', async () => {
  const cluster = await started(1, 1, 1);
  const labels = { ...SHOP, 'service.instance.id': 'shop-1' };
  const startMs = Math.floor(cluster.clock.now()) - DAY_MS;
  let total = 1_000_000;
  /** Each count grows by 1 in each report. */
  async function report(times: number): Promise<void> {
    for (let left = times; left > 0; left--) {
      await cluster.advance(10_000);
      const now = Math.floor(cluster.clock.now());
      const deltas = [orders(now - 10_000, now, 1), exponential(now - 10_000, now, [total])];
      assert.is(await send(cluster, resource(labels, [...counts(span(startMs, now), ++total), ...deltas])), '');
    }
  }
  await report(12);
  await cluster.advance(6 * 60_000);
  await answerOf(cluster, 'the deletion', cluster.broker(running(cluster)[0] as BrokerId).admin.forgetHost('shop-1'));
  assert.equal(await query(cluster, 'last_over_time({job="shop"}[1h])'), []);
  await report(3);
  assert.equal(await increases(cluster), [2, 2, 2, 2]);
  assert.equal(
    [await valuesOf(cluster, 'orders_total'), await valuesOf(cluster, 'histogram_count(latency)')],
    [[3], [3]],
  );
});

test.run();
