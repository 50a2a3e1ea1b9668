// level: slow
// Native histograms, from the programs that send them to the answers of PromQL, recording rules and alerts.
import protobuf from 'protobufjs/minimal.js';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import type { BrokerId, Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { CUSTOM_SCHEMA, type NativeHistogram } from '../../../src/core/data/histograms/native-histogram.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { histogramFromMessage } from '../../../src/core/data/protocols/histogram-message.ts';
import { firing, promql, writeBody } from '../../support/exporters.ts';
import { histogramOf, sentAt } from '../../support/native-histograms.ts';
import { switchOff } from '../../support/rules-off.ts';
import { allReady, answerOf } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

const test = suite('native histograms in PromQL');
const CALLER = { forwarded: false, remoteAddress: '' };
const ONE = 'broker-1' as BrokerId;
const HOUR = 3_600_000;
const NOW = Date.UTC(2026, 11, 17, 12);

const PROMQL_LIMITS = { ...limits.promql };
test.after.each(() => void Object.assign(limits.promql, PROMQL_LIMITS));

/** With two replicas, each broker must ask another one for some shards. */
async function started(options: Partial<WorldOptions> = {}): Promise<World> {
  const shape = { brokers: 3, shards: 4, replicas: 2, seed: 1 };
  const world = createWorld({ startMs: NOW, history: true, heartbeatMs: 500, ...shape, ...options });
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready', allReady(world));
  await world.advance(3_000);
  await switchOff(world, () => true);
  return world;
}

type Sample = readonly [time: Millis, value: number | NativeHistogram | null];

function post(world: World, request: vedette.v1.IWriteRequest) {
  return answerOf(world, 'the write', world.broker(ONE).service.write(request, CALLER));
}

function remoteWrite(name: string, labels: Record<string, string>, all: readonly Sample[]) {
  const series = {
    labels: Object.entries({ __name__: name, ...labels }).map(([label, value]) => ({ name: label, value })),
    samples: all.flatMap(([timestamp, value]) => (typeof value === 'number' ? { timestamp, value } : [])),
    histograms: all.flatMap(([time, value]) => (typeof value === 'number' ? [] : sentAt(time, value))),
  };
  return { body: writeBody([series]) };
}

async function send(world: World, ...series: Parameters<typeof remoteWrite>): Promise<void> {
  const { rejected, reason } = await post(world, remoteWrite(...series));
  assert.is(rejected, 0, reason ?? '');
}

async function bytesOf(world: World, path: string, given: Record<string, string>, id = ONE): Promise<Uint8Array> {
  const request = vedette.v1.PrometheusRequest.create({ path, parameters: `${new URLSearchParams(given)}` });
  const { body } = await answerOf(world, path, world.broker(id).service.prometheus(request, CALLER));
  return body ?? new Uint8Array(0);
}

const textOf = async (...call: Parameters<typeof bytesOf>) => new TextDecoder().decode(await bytesOf(...call));
const ask = async (...call: Parameters<typeof bytesOf>) => JSON.parse(await textOf(...call));
const resultAt = async (world: World, query: string, atMs = NOW) =>
  (await ask(world, 'query', { query, time: `${atMs / 1000}` })).data.result;
const numberAt = async (world: World, query: string) => Number((await resultAt(world, query))[0]?.value[1]);
const between = (fromMs: Millis, toMs: Millis, step: string) => ({
  start: `${fromMs / 1000}`,
  end: `${toMs / 1000}`,
  step,
});

const repeated = (count: number, value: number): number[] => new Array(count).fill(value);
/** 0.75 once, and 3 twice. */
const SMALL = histogramOf([0.75, 3, 3], 0);
const SMALL_JSON = {
  count: '3',
  sum: '6.75',
  buckets: [
    [0, '0.5', '1', '1'],
    [0, '2', '4', '2'],
  ],
};
const CUSTOM: NativeHistogram = {
  ...SMALL,
  schema: CUSTOM_SCHEMA,
  zeroThreshold: 0,
  bounds: [1, 2],
  positive: { indexes: [0, 2], counts: [1, 2] },
};

test('histograms of remote write and OTLP give one exact quantile, and classic buckets of the same name stay apart', async () => {
  const world = await started();
  await send(world, 'took', { instance: 'a' }, [[NOW, histogramOf([...repeated(6, 1.1), ...repeated(2, 3)], 3)]]);
  // With the scale 1, the bucket 3 of OTLP has the values from 2^1.5 to 4.
  const point = {
    timeUnixNano: `${NOW}000000`,
    count: 2,
    sum: 7,
    scale: 1,
    positive: { offset: 3, bucketCounts: [2] },
  };
  const metrics = [{ name: 'took', exponentialHistogram: { aggregationTemporality: 2, dataPoints: [point] } }];
  const resource = { attributes: [{ key: 'host.name', value: { stringValue: 'b' } }] };
  const body = Buffer.from(JSON.stringify({ resourceMetrics: [{ resource, scopeMetrics: [{ metrics }] }] }));
  assert.is((await post(world, { format: vedette.v1.WriteFormat.OTLP_JSON, body })).rejected, 0);
  await send(world, 'took_bucket', { instance: 'a', le: '10' }, [[NOW, 100]]);
  await send(world, 'took_bucket', { instance: 'a', le: '+Inf' }, [[NOW, 100]]);

  // The eighth of ten observations is in the middle of the four in that bucket.
  for (const id of world.ids) {
    const { data } = await ask(world, 'query', { query: 'histogram_quantile(0.8, sum(took))' }, id);
    assert.is(Number(data.result[0].value[1]).toFixed(12), (2 ** 1.75).toFixed(12));
  }
  assert.is(await numberAt(world, 'histogram_count(sum(took))'), 10);
  assert.is(await numberAt(world, 'histogram_quantile(0.8, sum by (le) (took_bucket))'), 8);
  assert.equal(await resultAt(world, 'took_count or took_sum'), []);

  const match = { 'match[]': 'took' };
  const { data: series } = await ask(world, 'series', match);
  assert.equal(series.map(({ instance }: Record<string, string>) => instance).sort(), ['a', 'b']);
  for (const path of ['series', 'labels', 'label/__histogram__/values', 'status/tsdb'])
    assert.not.match(await textOf(world, path, match), /__histogram__|shape|error/, path);
  const { data: metadata } = await ask(world, 'metadata', {});
  assert.is(metadata.took[0].type, 'histogram');
  assert.is.not(metadata.took_bucket[0].type, 'histogram');
  const largest = await ask(world, 'query', { query: 'took or vector(5)', largest: '1' });
  assert.is(largest.data.result[0].histogram[1].count, '8');
});

test('answers and federation have negative values, custom bounds, ends, and series that change their type', async () => {
  const world = await started();
  const seconds = NOW / 1000;
  const signed = { ...histogramOf([-3, 0, 1.5], 0), zeroThreshold: 0.25 };
  await send(world, 'signed', { instance: 'a' }, [[NOW, signed]]);
  await send(world, 'custom', { instance: 'b' }, [[NOW, CUSTOM]]);
  await send(world, 'empty', { instance: 'c' }, [[NOW, histogramOf([])]]);
  await send(world, 'plain', { instance: 'c' }, [[NOW, 7]]);
  const histogramAt = async (query: string) => (await resultAt(world, query))[0].histogram[1];
  assert.equal(await histogramAt('signed'), {
    count: '3',
    sum: '-1.5',
    buckets: [
      [1, '-4', '-2', '1'],
      [3, '-0.25', '0.25', '1'],
      [0, '1', '2', '1'],
    ],
  });
  assert.equal((await histogramAt('custom')).buckets, [
    [3, '-Inf', '1', '1'],
    [0, '2', '+Inf', '2'],
  ]);
  assert.equal(await resultAt(world, 'sum(empty)'), [{ metric: {}, histogram: [seconds, { count: '0', sum: '0' }] }]);

  await send(world, 'moved', { instance: 'd' }, [
    [NOW - 30_000, 5],
    [NOW - 20_000, SMALL],
    [NOW - 10_000, SMALL],
    [NOW, null],
  ]);
  const metric = { __name__: 'moved', instance: 'd' };
  const histograms = [
    [seconds - 20, SMALL_JSON],
    [seconds - 10, SMALL_JSON],
  ];
  const mixed = [{ metric, values: [[seconds - 30, '5']], histograms }];
  const overRange = (fromMs: Millis) => ask(world, 'query_range', { query: 'moved', ...between(fromMs, NOW, '10') });
  assert.equal(await resultAt(world, 'moved[1m]'), mixed);
  assert.equal((await overRange(NOW - 40_000)).data.result, mixed);
  assert.equal((await overRange(NOW - 20_000)).data.result, [{ metric, histograms }]);
  assert.equal(await resultAt(world, 'moved', NOW - 25_000), [{ metric, value: [seconds - 25, '5'] }]);
  assert.equal(await resultAt(world, 'moved'), []);

  const match = { 'match[]': '{__name__=~"signed|custom|plain|moved"}' };
  const text = await textOf(world, 'federate', match);
  assert.match(
    text,
    /^# warning: 2 native histograms are left out.*\n# TYPE plain untyped\nplain\{instance="c"\} 7 \d+\n$/,
  );
  const page = protobuf.Reader.create(await bytesOf(world, 'federate', { protobuf: 'true', ...match }));
  const [custom, plain, whole] = [1, 2, 3].map(
    () => prometheus.exposition.Family.decode(page, page.uint32()).metrics[0],
  );
  assert.equal(
    custom?.histogram?.buckets?.map(({ bound, countFloat }) => [bound, countFloat]),
    [
      [1, 1],
      [2, 1],
    ],
  );
  assert.equal([plain?.untyped?.value, whole?.timestampMs, page.pos], [7, NOW, page.len]);
  assert.equal(histogramFromMessage({ ...whole?.histogram }), signed);
});

test('a recording rule stores histograms and ends them, and alerts fire on them while samples arrive', async () => {
  const world = await started();
  const broker = world.broker(ONE);
  const stored = <T>(change: Promise<T>) => answerOf(world, 'the rule', change);
  await stored(broker.recordingRules.put('took:slow', { promql: 'took and histogram_avg(took) > 2', every: '5s' }));
  const annotations = {
    summary: '{{ $value }}',
    mean: '{{ $value.Sum }} in {{ (query "took" | first | value).Count }}',
  };
  const file = { groups: [{ name: 'g', rules: [{ alert: 'Slow', expr: 'took:slow', for: '10s', annotations }] }] };
  await stored(
    broker.alerts.putRule('Slow', { ...parseRuleFile(JSON.stringify(file), 'a.yml').imported[0]?.body }, undefined),
  );
  await stored(broker.alerts.putRule('busy', { promql: 'took', threshold: 2, for: '10s' }, undefined));
  await stored(
    broker.alerts.putRule('p90', { promql: 'histogram_quantile(0.9, took)', threshold: 2, for: '10s' }, undefined),
  );
  async function report(seconds: number, histogram: NativeHistogram): Promise<void> {
    for (let passed = 0; passed < seconds; passed += 5) {
      await send(world, 'took', { instance: 'a' }, [[Math.floor(world.clock.now()), histogram]]);
      await world.advance(5_000);
    }
  }
  const quick = histogramOf([0.1]);
  await report(20, quick);
  assert.equal(firing(world), []);

  await report(35, SMALL);
  assert.equal(firing(world), ['Slow a', 'busy a', 'p90 a']);
  assert.equal((await resultAt(world, 'took:slow', Math.floor(world.clock.now())))[0].histogram[1], SMALL_JSON);
  const { alerts } = (await ask(world, 'alerts', {})).data;
  const slow = alerts.find(({ labels }: { labels: Record<string, string> }) => labels['alertname'] === 'Slow');
  assert.equal(slow.annotations, { summary: '{count:3, sum:6.75, (0.5,1]:1, (2,4]:2}', mean: '6.75 in 3' });
  assert.is(Number(slow.value), 3);

  await report(15, quick);
  assert.equal(await promql(world, 'count(took:slow)'), []);
  await report(60, quick);
  assert.equal(firing(world), []);
});

/** A counter whose observations grow, so that it gets new buckets. */
function growing(fromMs: Millis, count: number, everyMs: Millis, scale: number): Sample[] {
  const observed = Array.from({ length: count }, (_, at) => scale * (1 + at / 40));
  return observed.map((_, at) => [fromMs + (at + 1) * everyMs, histogramOf(observed.slice(0, at + 1), 2)]);
}

async function passHours(world: World, hours: number): Promise<void> {
  for (let step = 0; step < 2 * hours; step++) {
    world.clock.jump(HOUR / 2);
    for (const id of world.ids) world.clockOf(id).leap(HOUR / 2);
    await world.advance(1_500);
  }
}

test('memory, files, both together, and passes over a large host give the same answers', async () => {
  const world = await started({ retentionMs: 4 * HOUR, rollupsMs: 100 * HOUR });
  const fromMs = NOW - 300_000;
  for (const scale of [1, 2, 3])
    await send(world, 'took', { instance: 'a', path: `/${scale}` }, growing(fromMs, 300, 1_000, scale));
  await send(world, 'took', { instance: 'a', path: '/number' }, [
    [NOW - 100_000, 1],
    [NOW, 2],
  ]);
  await send(world, 'took', { instance: 'b' }, [...growing(fromMs, 10, 15_000, -1), [NOW - 100_000, null]]);
  const queries = [
    'took',
    'rate(took[1m])',
    'histogram_quantile(0.9, sum(increase(took[2m])))',
    'count_over_time(took[5m])',
  ];
  async function answers(): Promise<string[]> {
    const all = [];
    for (const query of queries) all.push(await textOf(world, 'query_range', { query, ...between(fromMs, NOW, '30') }));
    return [...all, await textOf(world, 'query', { query: 'took{path="/1"}[5m]', time: `${NOW / 1000}` })];
  }
  const first = await answers();
  assert.is(JSON.parse(first.at(-1) ?? '').data.result[0].histograms.length, 300);
  for (const text of first) assert.not.match(text, /NaN|"error"|"result":\[\]/);
  async function inPasses(when: string): Promise<void> {
    Object.assign(limits.promql, { heldPartSamplesMax: 5_000 });
    assert.equal(await answers(), first, when);
    Object.assign(limits.promql, PROMQL_LIMITS);
  }
  assert.equal(await answers(), first, 'repeated');
  await inPasses('from memory');

  const fileSamples = () => world.ids.reduce((sum, id) => sum + world.broker(id).figures().read.fileSamples, 0);
  await passHours(world, 3);
  assert.equal(await answers(), first, 'from files');
  assert.ok(fileSamples() > 0);
  await inPasses('from files');
  const later = Math.floor(world.clock.now());
  await send(world, 'took', { instance: 'a', path: '/1' }, [[later, SMALL]]);
  const both = (await resultAt(world, 'took{path="/1"}[4h]', later))[0].histograms;
  assert.equal(both, [...JSON.parse(first.at(-1) ?? '').data.result[0].histograms, [later / 1000, SMALL_JSON]]);

  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready again', allReady(world));
  await world.advance(5_000);
  assert.equal(await answers(), first, 'after a restart');
  const rawFiles = () => world.ids.flatMap((id) => storedParts(world, id)).map(({ name }) => name);
  const before = rawFiles();
  await passHours(world, 8);
  assert.ok(before.length > 0 && !rawFiles().some((name) => before.includes(name)));
  assert.equal(await answers(), first, 'after the raw samples have expired');

  const refusal = async (limit: object) => {
    Object.assign(limits.promql, PROMQL_LIMITS, limit);
    return (await ask(world, 'query', { query: 'rate(took{path="/1"}[5m])', time: `${NOW / 1000}` })).error;
  };
  const name = 'the native histogram {__name__="took", instance="a", path="/1"} has more than';
  assert.match(await refusal({ heldPartSamplesMax: 1_000 }), `${name} 1000 samples of buckets in this range`);
  assert.match(await refusal({ histogramSamplesMax: 100 }), `${name} 100 samples in this range`);
});

test('a repeated range shows the histograms that have joined its numbers since', async () => {
  const world = await started();
  const range = { query: 'took', ...between(NOW - 600_000, NOW, '60') };
  await send(world, 'took', { instance: 'a' }, [[NOW - 600_000, 1]]);
  await world.advance(1_500);
  for (const _ of [1, 2]) assert.not.match(await textOf(world, 'query_range', range), 'histograms');
  assert.ok(world.ids.some((id) => world.broker(id).figures().stepCache.hits > 0));
  await send(world, 'took', { instance: 'a' }, [[NOW - 60_000, SMALL]]);
  const whole = await textOf(world, 'query_range', { nocache: '1', ...range });
  assert.is(JSON.parse(whole).data.result[0].histograms.length, 2);
  for (const _ of [1, 2]) assert.is(await textOf(world, 'query_range', range), whole);
});

test.run();
