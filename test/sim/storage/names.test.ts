// level: slow
// What other programs send comes back under its own name: any instance, the names of Prometheus 3, and the resources of OTLP.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { opentelemetry, prometheus } from '../../../src/core/data/proto/proto.ts';
import { allReady, answerOf, listHosts, started } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

const { ExportMetricsServiceRequest, ExportMetricsServiceResponse } = opentelemetry.proto.collector.metrics.v1;

const test = suite('names');
type Labels = Record<string, string>;

async function call(cluster: World, path: string, options?: Parameters<World['fetchJson']>[2]) {
  const { status, body } = await answerOf(cluster, path, cluster.fetchJson(`http-${cluster.ids[0]}:1`, path, options));
  return { status, body, text: body instanceof Uint8Array ? Buffer.from(body).toString() : JSON.stringify(body) };
}

/** Sends by remote write. The value of each series is its position in the list. */
function write(cluster: World, series: readonly Labels[], timestamp = cluster.clock.now()) {
  const timeseries = series.map((labels, value) => ({
    labels: Object.entries(labels).map(([name, text]) => ({ name, value: text })),
    samples: [{ timestamp, value }],
  }));
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
  return call(cluster, '/prometheus/api/v1/write', { method: 'POST', body });
}

async function ask<Data>(cluster: World, path: string, parameters: Labels = {}): Promise<Data> {
  const { status, text } = await call(cluster, `/prometheus/api/v1/${path}?${new URLSearchParams(parameters)}`);
  assert.is(status, 200, text);
  return JSON.parse(text).data;
}

/** The labels of the resulting series, in the order of their values. */
async function promql(cluster: World, query: string, atMs = cluster.clock.now()): Promise<Labels[]> {
  type Data = { result: { metric: Labels; value: [number, string] }[] };
  const { result } = await ask<Data>(cluster, 'query', { query, time: String(atMs / 1000) });
  return result.sort((a, b) => Number(a.value[1]) - Number(b.value[1])).map(({ metric }) => metric);
}

const selectorOf = (labels: Labels): string =>
  `{${Object.entries(labels).map(([name, value]) => `${JSON.stringify(name)}=${JSON.stringify(value)}`)}}`;

const INSTANCES = [
  '[2001:db8::7]:9100',
  '~5B2001:db8::7~5D:9100',
  'https://shop.example/?q=*&page=%41',
  'https://shop.example/?q=a&page=%41',
  '订单库 1',
  '库存库 1',
  '..',
  'vedette/no-host',
  '\ufeffa"b\\\n😀',
  `${'x'.repeat(4_095)}1`,
  `${'x'.repeat(4_095)}2`,
  '数'.repeat(4_096),
];

const SERIES: Labels[] = [
  ...INSTANCES.map((instance) => ({ __name__: 'load', instance })),
  { __name__: 'load' },
  ...[
    { __name__: 'my.gauge' },
    { __name__: 'my_gauge' },
    { __name__: 'http.dur_seconds_bucket', le: '1' },
    { __name__: 'a-b/c' },
    { __name__: "温度 {°C}, *?'😀" },
    { __name__: 'k', 'a.b': '1', a_b: '2' },
    { __name__: 'k', 'a=1,b': '2' },
    { __name__: 'k', a: '1', b: '2' },
    { __name__: 'k', '0': 'x', 区域: '东' },
    { __name__: 'system_cpu_time_seconds_total', 'cpu.mode': 'user' },
    { __name__: 'wide', ...Object.fromEntries(Array.from({ length: 64 }, (_, at) => [`l${at}`, 'v'])) },
    { __name__: 'long', text: '😀'.repeat(4_096) },
  ].map((labels) => ({ ...(labels as Labels), instance: 'web-1' })),
];

async function findsAll(cluster: World, atMs: number): Promise<void> {
  assert.equal(await promql(cluster, '{__name__=~".+", __name__!="target_info"}', atMs), SERIES);
  for (const labels of SERIES.filter(({ instance }) => instance !== undefined))
    assert.equal(await promql(cluster, selectorOf(labels), atMs), [labels]);
  assert.equal(await promql(cluster, 'load{instance=~".*库 1"}', atMs), SERIES.slice(4, 6));
  assert.equal(await promql(cluster, 'sum by ("a.b") (k{"a.b"!=""})', atMs), [{ 'a.b': '1' }]);
  const range = { start: String(atMs / 1000 - 1), end: String(atMs / 1000 + 1) };
  assert.equal(await ask(cluster, 'label/instance/values', { ...range, 'match[]': 'load' }), INSTANCES.toSorted());
  const names = ['0', '__name__', 'a', 'a.b', 'a=1,b', 'a_b', 'b', 'instance', '区域'];
  assert.equal(await ask(cluster, 'labels', { ...range, 'match[]': 'k' }), names);
}

test('any name is found in memory and in files, and is sent on unchanged', async () => {
  const received: Labels[] = [];
  const cluster = createWorld({
    ...{ brokers: 1, shards: 2, replicas: 1, seed: 1, history: true, startMs: Date.UTC(2026, 11, 17, 12) - 60_000 },
    remoteWrite: {
      name: 'victoria',
      async send(body) {
        for (const { labels } of prometheus.WriteRequest.decode(body).timeseries)
          received.push(Object.fromEntries((labels ?? []).map(({ name, value }) => [name, value])));
      },
    },
  });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('the broker is ready', allReady(cluster));
  const atMs = cluster.clock.now();
  const { status, text } = await write(cluster, SERIES);
  assert.is(status, 200, text);
  await findsAll(cluster, atMs);
  const hosts = await listHosts(cluster);
  assert.is(hosts.length, INSTANCES.length, 'web-1 is listed, but no host in vedette/');
  for (const { hostId } of hosts) {
    assert.match(hostId ?? '', /^[\w.:@/~-]+$/);
    assert.is((await call(cluster, `/api/v1/hosts/${encodeURIComponent(hostId ?? '')}`)).status, 200);
  }
  const sorted = (all: Labels[]) => all.map((labels) => JSON.stringify(Object.entries(labels).sort())).sort();
  await cluster.until('all are sent on', () => received.length >= SERIES.length);
  assert.equal(sorted(received), sorted(SERIES));

  const [broker] = cluster.ids as [BrokerId];
  await cluster.until('the files are written', () => storedParts(cluster, broker).length >= 2, 600_000);
  for (const { series } of cluster.broker(broker).shards.values()) {
    // The series have been silent for a day, so they leave memory.
    for (const days of [1, 2]) series.sweep(days * 86_400_000, Number.POSITIVE_INFINITY);
    assert.ok([...series.hosts.values()].every((host) => host.series.size === 0));
  }
  await findsAll(cluster, atMs);
});

test('a series beyond a limit is refused with a reason, and the others are stored', async () => {
  const cluster = await started(1, 1, 1);
  const labelsWith = (length: number, value: string) =>
    Object.fromEntries(Array.from({ length }, (_, at) => [`l${at}`, value]));
  const cases: [Labels, RegExp][] = [
    [labelsWith(81, 'v'), /bad has 81 labels; the maximum is 80/],
    [{ a: 'v'.repeat(4_097) }, /label a of bad is longer than 4096 characters/],
    [{ instance: 'v'.repeat(4_097) }, /label instance of bad is longer than 4096 characters/],
    [labelsWith(64, '😀'.repeat(4_096)), /larger than \d+ KiB/],
    [{ '': 'v' }, /a name cannot be empty/],
  ];
  const largest = { __name__: 'good', instance: 'h', ...labelsWith(64, 'v'.repeat(4_096)) };
  for (const [labels, reason] of cases) {
    const { status, text } = await write(cluster, [{ __name__: 'bad', instance: 'h', ...labels }, largest]);
    assert.is(status, 400, text);
    assert.match(text, reason);
    assert.match(text, /1 sample was not stored/);
  }
  assert.equal(await promql(cluster, '{__name__=~"good|bad"}'), [largest]);
});

test('what release 0.1.0 stored under other names is found by both names', async () => {
  const cluster = createWorld({ brokers: 1, shards: 2, replicas: 1, seed: 1 });
  const [broker] = cluster.ids as [BrokerId];
  const [real, changed] = ['https://a.example/?q=1', 'https://a.example/_q_1-cc8d70f6'];
  const sent = { __name__: 'my.gauge', 'a.b': '1', instance: real };
  const old = { __name__: 'my_gauge', a_b: '1', instance: changed };
  const states = async () => (await listHosts(cluster)).map(({ hostId, state }) => `${hostId} ${state}`);
  cluster.start(broker);
  await cluster.until('the broker is ready', allReady(cluster));
  await write(cluster, [old]);
  await cluster.advance(2_000);
  assert.equal(await promql(cluster, 'my_gauge'), [old]);
  assert.equal(await states(), [`${changed} online`]);

  cluster.crash(broker);
  cluster.start(broker);
  await cluster.until('the broker is ready again', allReady(cluster));
  await cluster.advance(5_000);
  await write(cluster, [{ __name__: 'first' }, sent]);
  for (const instance of [real, changed]) {
    assert.equal(await promql(cluster, `last_over_time({__name__=~"my.*", instance="${instance}"}[5m])`), [old, sent]);
    assert.equal(await promql(cluster, `last_over_time({__name__=~"my.*", instance!="${instance}"}[5m])`), []);
  }
  for (let round = 0; round < 2; round++) {
    await cluster.advance(200_000);
    await write(cluster, [sent]);
  }
  assert.equal(await states(), [`${changed} offline`, 'https://a.example/~3Fq~3D1 online']);
  assert.not.match((await call(cluster, '/api/v1/alerts')).text, 'host-offline');
});

const attributesOf = (labels: Labels) =>
  Object.entries(labels).map(([key, stringValue]) => ({ key, value: { stringValue } }));

/** Sends one request of OTLP. @returns the number of rejected data points, and the reason. */
async function send(cluster: World, ...resources: [attributes: Labels, ...metrics: object[]][]) {
  const resourceMetrics = resources.map(([labels, ...metrics]) => ({
    resource: { attributes: attributesOf(labels) },
    scopeMetrics: [{ metrics }],
  }));
  const request = ExportMetricsServiceRequest.encode(ExportMetricsServiceRequest.fromObject({ resourceMetrics }));
  const { body } = await call(cluster, '/otlp/v1/metrics', { method: 'POST', body: request.finish() });
  const { partialSuccess } = ExportMetricsServiceResponse.decode(body as Uint8Array);
  return { rejected: partialSuccess?.rejectedDataPoints ?? 0, reason: partialSuccess?.errorMessage ?? '' };
}

const points = (atMs: number, fields: object) => ({
  aggregationTemporality: 2,
  dataPoints: [{ timeUnixNano: `${atMs}000000`, ...fields }],
});
const gauge = (cluster: World, name: string, asDouble: number) => ({
  name,
  gauge: points(cluster.clock.now(), { asDouble }),
});

test('resources that differ stay apart, in one request or in several', async () => {
  const cluster = await started(1, 1, 1);
  const dock = { 'host.name': 'dock-1', 'os.type': 'linux' };
  await send(cluster, [{ ...dock, 'container.name': 'db' }, gauge(cluster, 'used', 1)]);
  await send(cluster, [{ ...dock, 'container.name': 'web' }, gauge(cluster, 'used', 2)]);
  assert.equal(await promql(cluster, 'used * on (instance) group_left (os_type) target_info'), [
    { instance: 'dock-1', container_name: 'db', os_type: 'linux' },
    { instance: 'dock-1', container_name: 'web', os_type: 'linux' },
  ]);
  assert.is((await promql(cluster, 'target_info{instance="dock-1"}')).length, 2);

  const server = { 'service.name': 'postgres', 'service.instance.id': 'db-1:5432', team: 'data' };
  await send(
    cluster,
    [{ ...server, database: 'shop' }, gauge(cluster, 'size', 1)],
    [{ ...server, database: 'mail' }, gauge(cluster, 'size', 2)],
  );
  const size = { instance: 'db-1:5432', job: 'postgres', team: 'data' };
  assert.equal(await promql(cluster, 'sum without (resource_hash) (size)'), [
    { ...size, database: 'shop' },
    { ...size, database: 'mail' },
  ]);

  for (const at of [1, 2]) {
    const { rejected } = await send(cluster, [{ ...dock, text: `${'x'.repeat(5_000)}${at}` }, gauge(cluster, 'k', at)]);
    assert.is(rejected, 0);
  }
  assert.is((await promql(cluster, 'k')).length, 2);
});

test('attributes that only describe a program are in target_info, beside the labels of its host', async () => {
  const cluster = await started(1, 1, 1);
  const { outbox } = cluster.client(cluster.addresses[0] ?? '').reportMetrics();
  outbox.next({ hello: { agentId: 'agent', hostId: 'web-1', labels: { zone: 'eu' } } });
  const frames = [{ timestampsMs: [cluster.clock.now()], columns: [{ metric: 'load', values: [1] }] }];
  outbox.next({ batch: { sequence: 1, frames } });
  const shop = { 'host.name': 'web-1', 'service.name': 'shop', 'service.instance.id': '7', 'service.version': '2' };
  await send(cluster, [{ ...shop, 'process.command_line': 'java '.repeat(1_000) }, gauge(cluster, 'carts', 1)]);
  await cluster.advance(1_000);
  const labels = { instance: 'web-1', job: 'shop', service_instance_id: '7' };
  assert.equal(await promql(cluster, 'carts'), [{ __name__: 'carts', ...labels }]);
  assert.equal(await promql(cluster, 'carts * on (instance, job) group_left (service_version) target_info'), [
    { ...labels, service_version: '2' },
  ]);
  assert.equal(await promql(cluster, 'load * on (instance) group_left (zone) target_info'), [
    { instance: 'web-1', zone: 'eu' },
  ]);
});

test('OTLP has the names that Prometheus gives it', async () => {
  const cluster = await started(1, 1, 1);
  const now = cluster.clock.now();
  const attributes = attributesOf({ '0x': 'a', a_b: '3', 'a.b': '2', 'a b': '1', __name__: 'other' });
  await send(cluster, [
    { 'host.name': '数据库 1' },
    { name: 'queue.jobs', unit: '1', sum: points(now, { asInt: 1, attributes }) },
    { name: 'cache.hits', unit: '1', gauge: points(now, { asDouble: 2 }) },
    {
      name: 'batch',
      unit: '1',
      summary: points(now, { quantileValues: [{ quantile: 0.5, value: 3 }], count: 4, sum: 5 }),
    },
  ]);
  const instance = '数据库 1';
  assert.equal(await promql(cluster, `{instance="${instance}", __name__!="target_info"}`), [
    { __name__: 'queue_jobs', instance, key_0x: 'a', a_b: '2;1;3', exported___name__: 'other' },
    { __name__: 'cache_hits_ratio', instance },
    { __name__: 'batch', instance, quantile: '0.5' },
    { __name__: 'batch_count', instance },
    { __name__: 'batch_sum', instance },
  ]);
});

test('OTLP counts refused data points, and stores no value that was not sent', async () => {
  const cluster = await started(1, 1, 1);
  const now = cluster.clock.now();
  const host = { 'host.name': 'web-1', 'os.type': 'linux' };
  const buckets = { count: 3, sum: 1, bucketCounts: [1, 1, 1], explicitBounds: [1, 2] };
  const cases: [metric: object, reason: RegExp][] = [
    [{ histogram: points(now - 30 * 3_600_000, buckets) }, /is 30 h old/],
    [{ gauge: points(now, {}) }, /a data point of bad has no value/],
    [{ histogram: points(now, { ...buckets, attributes: attributesOf({ a: 'x'.repeat(5_000) }) }) }, /is longer than/],
    [{ histogram: points(now, { ...buckets, explicitBounds: [1] }) }, /3 bucketCounts and 1 explicitBounds/],
  ];
  for (const [metric, expected] of cases) {
    const { rejected, reason } = await send(cluster, [host, { name: 'bad', ...metric }]);
    assert.match(reason, expected);
    assert.is(rejected, 1, reason);
  }
  assert.equal(await promql(cluster, '{__name__=~"bad.*"}'), []);
});

test('a point of OTLP without a recorded value ends its series', async () => {
  const cluster = await started(1, 1, 1);
  const metrics = (gauged: object, counted: object) => [
    { name: 'app.load', gauge: points(cluster.clock.now(), gauged) },
    { name: 'app.wait', histogram: points(cluster.clock.now(), { explicitBounds: [1], ...counted }) },
  ];
  await send(cluster, [{}, ...metrics({ asInt: 1 }, { count: 2, sum: 1, bucketCounts: [1, 1] })]);
  assert.is((await promql(cluster, '{__name__=~"app.*"}')).length, 5);
  await cluster.advance(1_000);
  assert.is((await send(cluster, [{}, ...metrics({ flags: 1 }, { flags: 1 })])).rejected, 0);
  assert.equal(await promql(cluster, '{__name__=~"app.*"}'), []);
});

test.run();
