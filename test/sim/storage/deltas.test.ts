// level: slow
// The deltas of OTLP are added up exactly: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { Buckets, NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { opentelemetry, vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { histogramOf } from '../../support/native-histograms.ts';
import { switchOff } from '../../support/rules-off.ts';
import { allReady, answerOf, started } from '../../support/scenes.ts';
import { storedSamples, write } from '../../support/stored-samples.ts';

const { ExportMetricsServiceRequest } = opentelemetry.proto.collector.metrics.v1;
const { OTLP_JSON, OTLP_PROTOBUF } = vedette.v1.WriteFormat;
const IDS = ['broker-1', 'broker-2', 'broker-3'] as BrokerId[];
const ONE = 'broker-1' as BrokerId;
const DELTA = { aggregationTemporality: 1 };

const test = suite('deltas');

const span = (startMs: number, timeMs: number) => ({
  startTimeUnixNano: `${startMs}000000`,
  timeUnixNano: `${timeMs}000000`,
});
const counter = (...dataPoints: object[]) => ({ name: 'orders', sum: { ...DELTA, isMonotonic: true, dataPoints } });
const orders = (startMs: number, timeMs: number, asDouble: number) => counter({ ...span(startMs, timeMs), asDouble });

function dense({ indexes, counts }: Buckets) {
  const first = indexes[0] ?? 0;
  const bucketCounts = Array.from({ length: (indexes.at(-1) ?? -1) - first + 1 }, () => 0);
  indexes.forEach((index, at) => (bucketCounts[index - first] = counts[at] ?? 0));
  return { offset: first - 1, bucketCounts };
}

function exponential(startMs: number, timeMs: number, observed: readonly number[], scale = 3, name = 'latency') {
  const { positive, negative, ...rest } = histogramOf(observed, scale);
  const point = { ...span(startMs, timeMs), ...rest, scale, positive: dense(positive), negative: dense(negative) };
  return { name, exponentialHistogram: { ...DELTA, dataPoints: [point] } };
}

function requestOf(metrics: readonly object[], format = OTLP_PROTOBUF): vedette.v1.IWriteRequest {
  const attributes = [{ key: 'service.name', value: { stringValue: 'shop' } }];
  const json = { resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }] };
  if (format === OTLP_JSON) return { format, body: Buffer.from(JSON.stringify(json)) };
  return { format, body: ExportMetricsServiceRequest.encode(ExportMetricsServiceRequest.fromObject(json)).finish() };
}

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
  assert.ok((await query(cluster, 'increase(orders_total[5m])', at + 1_260_000)) >= 5);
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
