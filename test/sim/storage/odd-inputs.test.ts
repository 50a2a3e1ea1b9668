// What a broker accepts comes back as it was sent. The rest is refused with a reason, and costs only itself.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { answerOf, listHosts, started } from '../../support/scenes.ts';

const test = suite('odd inputs');
type Labels = Record<string, string>;

async function call(cluster: World, path: string, options?: Parameters<World['fetchJson']>[2]) {
  const { status, body } = await answerOf(cluster, path, cluster.fetchJson(`http-${cluster.ids[0]}:1`, path, options));
  return { status, text: body instanceof Uint8Array ? Buffer.from(body).toString() : JSON.stringify(body) };
}

/** Writes the metric `k` by remote write. The value of each series is its position in the list. */
function write(cluster: World, series: readonly Labels[]) {
  const timeseries = series.map((labels, value) => ({
    labels: Object.entries({ __name__: 'k', instance: 'h', ...labels }).map(([name, text]) => ({ name, value: text })),
    samples: [{ timestamp: cluster.clock.now(), value }],
  }));
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
  return call(cluster, '/prometheus/api/v1/write', { method: 'POST', body });
}

/** The labels of the resulting series, in the order of their values. */
async function promql(cluster: World, query: string): Promise<Labels[]> {
  const { status, text } = await call(cluster, `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`);
  assert.is(status, 200, text);
  const result: { metric: Labels; value: [number, string] }[] = JSON.parse(text).data.result;
  return result
    .sort((a, b) => Number(a.value[1]) - Number(b.value[1]))
    .map(({ metric: { __name__, instance: _, ...labels } }) => labels);
}

const LOOK_ALIKE: Labels[] = [
  { a: '1,b=2' },
  { a: '1', b: '2' },
  { a: '"1', b: '2"' },
  { a: '"1,b=2"' },
  { a: '1\0b\x002' },
  { a: 'x\0', b: 'y' },
  { a: 'x', b: '\0y' },
  { a: 'x,', b: 'y' },
  { a: 'x', b: ',y' },
];

test('series whose labels look alike stay apart', async () => {
  const cluster = await started(1, 1, 1);
  assert.is((await write(cluster, LOOK_ALIKE)).status, 200);
  assert.equal(await promql(cluster, 'k'), LOOK_ALIKE);
  assert.equal(await promql(cluster, 'max by (a, b) (k + on (a, b) k)'), LOOK_ALIKE);
  const { text } = await call(cluster, '/api/v1/aggregate?metric=k&fn=max&by=a,b&start=-1m');
  assert.is(JSON.parse(text).series.length, LOOK_ALIKE.length, text);
});

test('quotes in a selector protect commas and braces', async () => {
  const cluster = await started(1, 1, 1);
  const values = ['dc=example,ou=staff', '/users/{id', 'say "hi" twice, at C:\\'];
  await write(cluster, [{ a: 'dc=example', ou: 'staff' }, ...values.map((a) => ({ a }))]);
  const selectors = values.map((value) => `k{a="${value}"}`).join();
  const { text } = await call(
    cluster,
    `/api/v1/aggregate?fn=max&by=a&start=-1m&metric=${encodeURIComponent(selectors)}`,
  );
  assert.equal(
    JSON.parse(text).series?.map(({ group }: { group: Labels }) => group['a']),
    values.toSorted(),
    text,
  );
});

test('labels with the names of what every object has come back, or are refused', async () => {
  const cluster = await started(1, 1, 1);
  const series = ['constructor', 'toString', '__proto__'].map((name) => Object.fromEntries([[name, 'x']]));
  const { text } = await write(cluster, [{}, ...series]);
  assert.match(text, /1 sample was not stored: k: .*__proto__.* is not a valid label name/);
  assert.equal(await promql(cluster, 'k'), [{}, ...series.slice(0, 2)]);
});

test('text that cannot be stored is refused, and the other points of the request are kept', async () => {
  const cluster = await started(1, 1, 1);
  const point = (value: string) => ({
    timeUnixNano: `${cluster.clock.now()}000000`,
    asDouble: 1,
    attributes: [{ key: 'a', value: { stringValue: value } }],
  });
  const cases: [unit: string, label: string, reason: RegExp][] = [
    ['s\0', 'x', /the unit of bad.one is .*NUL/],
    ['\ud800', 'x', /the unit of bad.one is .*not valid Unicode/],
    ['s'.repeat(5_000), 'x', /the unit of bad.one is longer than/],
    ['s', '\udc00', /label a of bad.one is .*not valid Unicode/],
  ];
  for (const [at, [unit, label, reason]] of cases.entries()) {
    const metrics = [
      { name: 'bad.one', unit, gauge: { dataPoints: [point(label)] } },
      { name: 'good', gauge: { dataPoints: [point(`${at}`)] } },
    ];
    const body = new TextEncoder().encode(JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }));
    const { service } = cluster.broker(cluster.ids[0] as BrokerId);
    const sent = service.write(
      { format: vedette.v1.WriteFormat.OTLP_JSON, body },
      { forwarded: false, remoteAddress: '' },
    );
    assert.match((await answerOf(cluster, 'the points are stored', sent)).reason ?? '', reason);
  }
  assert.is((await promql(cluster, '{__name__=~"good|bad.*"}')).length, cases.length);
});

test('the hosts . and .. get names that a URL can hold', async () => {
  const cluster = await started(1, 1, 1);
  await write(cluster, [{ instance: '.' }, { instance: '..' }]);
  const hosts = await listHosts(cluster);
  assert.is(hosts.length, 2);
  for (const { hostId } of hosts) {
    const { pathname } = new URL(`http://broker/api/v1/hosts/${hostId}`);
    assert.match((await call(cluster, pathname)).text, `"hostId":"${hostId}"`);
    assert.ok(pathname.endsWith(`/${hostId}`), pathname);
  }
});

test.run();
