// level: slow
// watchdog: 180s
// The deltas of OTLP are added up exactly: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { counter, DELTA, exponential, orders, requestOf, span } from '../../support/deltas.ts';
import { histogramOf } from '../../support/native-histograms.ts';
import { switchOff } from '../../support/rules-off.ts';
import { allReady, answerOf, started } from '../../support/scenes.ts';
import { storedSamples, write } from '../../support/stored-samples.ts';

const { OTLP_JSON } = vedette.v1.WriteFormat;
const IDS = ['broker-1', 'broker-2', 'broker-3'] as BrokerId[];
const ONE = 'broker-1' as BrokerId;

const test = suite('deltas');

async function send(cluster: World, id: BrokerId, ...metrics: object[]): Promise<void> {
  assert.is((await write(cluster, id, requestOf(metrics))).reason, '');
}

/** The samples, with their times from `zeroMs` on. */
const since = (cluster: World, zeroMs: number, name = 'orders_total', labels = {}, id = ONE) =>
  storedSamples(cluster, id, name, labels).map(([time, value]) => [time - zeroMs, value]);

const leaderOf = (cluster: World) =>
  IDS.find((id) => cluster.isRunning(id) && cluster.broker(id).shards.get(0)?.raft.status.serving === true);

async function query(cluster: World, promql: string, atMs: number): Promise<number> {
  const path = `/prometheus/api/v1/query?query=${encodeURIComponent(promql)}&time=${atMs / 1000}`;
  const { body } = await answerOf(cluster, 'the answer', cluster.fetchJson(`http-${ONE}:1`, path));
  const json = body instanceof Uint8Array ? JSON.parse(Buffer.from(body).toString()) : body;
  return Number(json.data.result[0]?.value[1]);
}

test('sums and explicit histograms begin with a zero, so that increase counts their first delta, and one after a pause', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 3_000_000;
  const all = (startMs: number, timeMs: number) => {
    const times = span(at + startMs, at + timeMs);
    const sizes = { ...times, count: 3, sum: 2.5, bucketCounts: [1, 2], explicitBounds: [0.5] };
    return [
      counter({ ...times, asInt: 5 }),
      { name: 'stock', sum: { ...DELTA, dataPoints: [{ ...times, asDouble: -2 }] } },
      { name: 'size', histogram: { ...DELTA, dataPoints: [sizes] } },
    ];
  };
  await send(cluster, ONE, ...all(0, 60_000));
  await write(cluster, ONE, requestOf(all(60_000, 120_000), OTLP_JSON));
  await send(cluster, ONE, ...all(1_200_000, 1_260_000));
  const times = [0, 60_000, 120_000, 1_200_000, 1_260_000];
  const totals = (each: number) => [0, each, 2 * each, 2 * each, 3 * each].map((total, n) => [times[n], total]);
  assert.equal(since(cluster, at), totals(5));
  assert.equal(since(cluster, at, 'stock'), totals(-2));
  assert.equal(since(cluster, at, 'size_bucket', { le: '0.5' }), totals(1));
  assert.equal(since(cluster, at, 'size_bucket', { le: '+Inf' }), totals(3));
  assert.equal(since(cluster, at, 'size_sum'), totals(2.5));
  assert.is(await query(cluster, 'increase(orders_total[5m])', at + 60_000), 5);
  assert.is(await query(cluster, 'increase(orders_total[5m])', at + 1_260_000), 5);
});

test('a late delta gets its own sample, and raises the later ones', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  const requests = [
    orders(at + 20_000, at + 30_000, 4),
    orders(at, at + 10_000, 1),
    orders(at + 10_000, at + 20_000, 2),
  ];
  for (const metric of [...requests, ...requests]) await send(cluster, ONE, metric);
  assert.equal(since(cluster, at), [
    [0, 0],
    [10_000, 1],
    [20_000, 3],
    [30_000, 7],
  ]);
});

test('deltas of one millisecond add up, in one request or from several processes, but a repeat does not', async () => {
  const cluster = await started(1, 3, 1);
  const at = cluster.clock.now() - 60_000;
  const point = { ...span(at, at + 10_000), asDouble: 1 };
  const requests = [counter(point, point), orders(at + 1, at + 10_000, 2), orders(at + 2, at + 10_000, 0.1)];
  const expected = [
    [0, 0],
    [10_000, 2],
    [10_001, 4],
    [10_002, 4.1],
  ];
  for (const id of IDS) for (const metric of requests) await send(cluster, id, metric);
  const leader = leaderOf(cluster) as BrokerId;
  assert.equal(since(cluster, at, 'orders_total', {}, leader), expected);
  cluster.crash(leader);
  const other = IDS.find((id) => id !== leader) as BrokerId;
  for (const metric of requests) await send(cluster, other, metric);
  assert.equal(since(cluster, at, 'orders_total', {}, leaderOf(cluster)), expected, 'a new leader knows the repeats');
});

test('an exponential histogram keeps the buckets that a delta lacks, also if a late one has a coarser scale', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  const first = exponential(at, at + 10_000, [1.5, 0, -3]);
  const late = exponential(at + 10_000, at + 20_000, [0.25, 700], 1);
  const last = exponential(at + 20_000, at + 30_000, [1.5, 20]);
  for (const metric of [first, last, last, late, first, late]) await send(cluster, ONE, metric);
  assert.equal(since(cluster, at, 'latency'), [
    [0, histogramOf([])],
    [10_000, histogramOf([1.5, 0, -3])],
    [20_000, histogramOf([1.5, 0, -3, 0.25, 700], 1)],
    [30_000, histogramOf([1.5, 0, -3, 0.25, 700, 1.5, 20], 1)],
  ]);
});

test('small deltas whose totals fill many entries are all added, and a total lowers its scale rather than grow without end', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  const names = Array.from({ length: 12 }, (_, n) => `latency_${n}`);
  const wide = Array.from({ length: 640 }, (_, n) => 2 ** ((n + 0.5) / 256));
  await send(cluster, ONE, ...names.map((name) => exponential(at, at + 10_000, wide, 8, name)));
  await send(cluster, ONE, ...names.map((name) => exponential(at + 10_000, at + 20_000, [100], 8, name)));
  for (const name of names) assert.equal(since(cluster, at, name).at(-1), [20_000, histogramOf([...wide, 100], 7)]);
});

test('the empty buckets of a delta do not lower the scale of its total', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  await send(cluster, ONE, exponential(at, at + 10_000, [1.5, 100], 8));
  assert.equal(since(cluster, at, 'latency').at(-1), [10_000, histogramOf([1.5, 100], 8)]);
});

test('an interval with only zeros does not make the total coarse, also if it is the first one', async () => {
  const cluster = await started(1, 1, 1);
  const at = cluster.clock.now() - 60_000;
  for (const [n, observed] of [[0], [130, 137], [0], [], [131]].entries())
    await send(cluster, ONE, exponential(at + n * 1_000, at + (n + 1) * 1_000, observed, observed[0] ? 7 : 0));
  assert.equal(since(cluster, at, 'latency').at(-1), [5_000, histogramOf([0, 130, 137, 0, 131], 7)]);
});

test('equal deltas that cover no interval all count, but a request that is sent again after a failure counts once', async () => {
  const latency = { networkMs: 20, syncMs: 3 };
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1, latency });
  for (const id of IDS) cluster.start(id);
  await cluster.until('they are ready', allReady(cluster));
  const at = Math.floor(cluster.clock.now() / 1_000) * 1_000 - 60_000;
  const line = (second: number) => orders(at + second * 1_000, at + second * 1_000, 1);
  const total = () => since(cluster, at, 'orders_total', {}, leaderOf(cluster)).at(-1)?.[1];
  for (let n = 0; n < 50; n++) await send(cluster, IDS[n % 3] as BrokerId, line(Math.floor(n / 5)));
  assert.is(total(), 50);

  const leader = leaderOf(cluster) as BrokerId;
  const other = IDS.find((id) => id !== leader) as BrokerId;
  const sender = new AbortController();
  const caller = { forwarded: false, remoteAddress: '', signal: sender.signal };
  const applied = cluster.broker(leader).shards.get(0)?.counters.samplesApplied;
  const lost = cluster.broker(other).service.write(requestOf([line(9)]), caller);
  await cluster.until(
    'the leader has it',
    () => cluster.broker(leader).shards.get(0)?.counters.samplesApplied !== applied,
  );
  sender.abort(new Error('the sender has waited long enough'));
  assert.is(await lost.catch(() => 'failed'), 'failed');
  await send(cluster, other, line(9));
  assert.equal([total(), cluster.broker(leader).shards.get(0)?.counters.repeatedDeltas], [51, 1]);
  await send(cluster, other, line(9));
  assert.is(total(), 52);

  cluster.crash(leader);
  await cluster.until('another one leads', () => leaderOf(cluster) !== undefined);
  await send(cluster, leaderOf(cluster) as BrokerId, line(9));
  assert.is(total(), 53);
});

test('a large request does not hold up the deltas of another sender', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, latency: { networkMs: 1, syncMs: 5 } });
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  const at = cluster.clock.now() - 60_000;
  const wide = Array.from({ length: 160 }, (_, n) => 2 ** (n / 8));
  const many = Array.from({ length: 600 }, (_, n) => exponential(at + n * 10, at + n * 10 + 10, n === 0 ? wide : [1]));
  const { service } = cluster.broker(ONE);
  const large = service.write(requestOf(many), { forwarded: false, remoteAddress: '' });
  const countOf = () => cluster.broker(ONE).shards.get(0)?.counters.samplesApplied ?? 0;
  await cluster.until('it has begun', () => countOf() > 0);
  await write(cluster, ONE, requestOf([orders(at, at + 1, 1)], OTLP_JSON, { 'service.name': 'other' }));
  const meanwhile = countOf();
  await answerOf(cluster, 'the large one', large);
  assert.ok(meanwhile < countOf());
  assert.is(since(cluster, at, 'latency').length, 601);
});

test('an idle time is zero growth, in memory, in files and in rollups, and after a restart', async () => {
  const snapshots = { everyEntries: 8 };
  const options = { brokers: 1, shards: 1, replicas: 1, seed: 1, history: true, heartbeatMs: 1_000, snapshots };
  const cluster = createWorld(options);
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  await switchOff(cluster, () => true);
  const MINUTE = 60_000;
  await cluster.advance(10 * MINUTE - (cluster.clock.now() % (10 * MINUTE)));
  const first = cluster.clock.now();
  const sizes = { count: 6, sum: 6, bucketCounts: [6, 0], explicitBounds: [1] };
  const six = [1, 1, 1, 1, 1, 1];
  for (let startMs = first - 57.5 * MINUTE; startMs < first; startMs += 10 * MINUTE) {
    const timeMs = startMs + MINUTE;
    const times = span(startMs, timeMs);
    const explicit = { name: 'size', histogram: { ...DELTA, dataPoints: [{ ...times, ...sizes }] } };
    await send(cluster, ONE, orders(startMs, timeMs, 6), explicit, exponential(startMs, timeMs, six));
  }
  const run = { ...span(first - 20 * MINUTE, first - 20 * MINUTE + 3), asInt: 36 };
  await send(cluster, ONE, {
    name: 'script',
    sum: { aggregationTemporality: 2, isMonotonic: true, dataPoints: [run] },
  });
  async function rates(metric: string, fromMinute: number, toMinute: number, step = ''): Promise<number[]> {
    const start = first + fromMinute * MINUTE;
    const end = first + toMinute * MINUTE;
    const path = `/api/v1/aggregate?metric=${encodeURIComponent(metric)}&fn=rate&start=${start}&end=${end - 1}${step && `&step=${step}`}`;
    const { body } = await answerOf(cluster, 'the answer', cluster.fetchJson(`http-${ONE}:1`, path));
    return (
      (body as { series: { values: number[] }[] }).series[0]?.values.map((value) => Number(value.toFixed(4))) ?? []
    );
  }
  async function check(): Promise<void> {
    for (const metric of ['orders_total', 'script_total', 'size_count', 'latency{__histogram__=count}'])
      assert.equal(await rates(metric, -60, 0), [0.01], metric);
    assert.equal(await rates('orders_total', -30, 0, '5m'), [0.02, 0, 0.02, 0, 0.02, 0]);
    assert.equal(await rates('orders_total', -9.5, -1.5), [0.0125]);
  }
  await check();
  assert.equal(await rates('orders_total', -5, 0), [0], 'without any sample');
  await cluster.advance(130 * MINUTE);
  assert.equal(since(cluster, first), [], 'the series has left memory');
  cluster.crash(ONE);
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  await check();
  await send(cluster, ONE, orders(first + 118 * MINUTE, first + 119 * MINUTE, 72));
  assert.equal(await rates('orders_total', -60, 130), [Number((108 / 11_400).toFixed(4))], 'from files and memory');
});

test('the totals are exact after crashes, restarts from snapshots, and requests that are repeated in any order', async () => {
  const latency = { networkMs: 2, syncMs: 3 };
  const cluster = createWorld({
    brokers: 3,
    shards: 1,
    replicas: 3,
    seed: 3,
    latency,
    snapshots: { everyEntries: 16 },
  });
  for (const id of IDS) cluster.start(id);
  await cluster.until('they are ready', allReady(cluster));
  const random = createRandom('deltas');
  const at = cluster.clock.now();
  const observed: number[] = [];
  const unanswered = new Set<vedette.v1.IWriteRequest>();
  function offer(request: vedette.v1.IWriteRequest): void {
    const running = IDS.filter(cluster.isRunning);
    const { service } = cluster.broker(running[random.integer(0, running.length - 1)] as BrokerId);
    service.write(request, { forwarded: false, remoteAddress: '' }).then(
      // Some answers are lost on their way.
      ({ reason }) => reason === '' && random.integer(0, 2) > 0 && unanswered.delete(request),
      () => {},
    );
  }
  for (let round = 0; round < 60; round++) {
    const timeMs = at + 100 * round - random.integer(0, 3) * 150;
    const value = 1 + round / 4;
    observed.push(value);
    unanswered.add(requestOf([orders(timeMs - 99, timeMs, value), exponential(timeMs - 99, timeMs, [value])]));
    unanswered.forEach(offer);
    await cluster.advance(random.integer(1, 14));
    const leader = leaderOf(cluster);
    if (round % 10 === 5 && leader !== undefined) cluster.crash(leader);
    await cluster.advance(300);
    if (round % 10 === 9) for (const id of IDS) if (!cluster.isRunning(id)) cluster.start(id);
  }
  for (const id of IDS) cluster.crash(id);
  for (const id of IDS) cluster.start(id);
  await cluster.until('they are ready', allReady(cluster));
  for (const request of unanswered) assert.is((await write(cluster, ONE, request)).reason, '');
  await cluster.advance(1_000);
  const expected = histogramOf(observed);
  for (const id of IDS) {
    assert.is(storedSamples(cluster, id, 'orders_total').at(-1)?.[1], expected.sum);
    const histograms = storedSamples(cluster, id, 'latency').map(([, value]) => value as NativeHistogram);
    assert.equal(histograms.at(-1), expected);
    assert.ok(histograms.every(({ count }, n) => count >= (histograms[n - 1]?.count ?? 0)));
  }
});

test('a series that has left memory starts again at zero, and a delta from before that is refused', async () => {
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, history: true, heartbeatMs: 1_000 });
  cluster.start(ONE);
  await cluster.until('it is ready', allReady(cluster));
  await switchOff(cluster, () => true);
  const first = cluster.clock.now();
  await send(cluster, ONE, orders(first - 10_000, first, 5));
  await cluster.advance(125 * 60_000);
  const at = cluster.clock.now();
  await send(cluster, ONE, orders(at - 10_000, at, 7));
  assert.equal(since(cluster, at), [
    [-10_000, 0],
    [0, 7],
  ]);
  assert.is(await query(cluster, 'resets(orders_total[3h])', at), 1);
  const { rejected, reason } = await write(cluster, ONE, requestOf([orders(first - 10_000, first, 5)]));
  assert.is(rejected, 1);
  assert.match(reason ?? '', /a delta of orders_total of "shop" .* comes too late/);
});

test('a delta that cannot be added costs only itself', async () => {
  const cluster = await started(1, 1, 1);
  await answerOf(cluster, 'the limit', cluster.broker(ONE).admin.setConfig(0, { 'series.perHostMax': 4 }));
  const at = cluster.clock.now();
  const reasonFor = async (metric: object) => (await write(cluster, ONE, requestOf([metric]))).reason ?? '';
  assert.match(await reasonFor(orders(at - 9, at, -1)), 'is -1, but a monotonic sum cannot fall');
  assert.match(await reasonFor(orders(at - 9, at, Number.NaN)), 'is NaN or infinite');
  const answer = await write(cluster, ONE, requestOf([exponential(at - 9, at, [1]), orders(at - 9, at, 1)]));
  assert.equal([answer.stored, answer.histograms, answer.rejected], [1, undefined, 1]);
  assert.match(answer.reason ?? '', 'may have 4 active series');
  assert.equal([since(cluster, at, 'latency'), since(cluster, at).at(-1)], [[], [0, 1]]);
});

test.run();
