// level: slow
// Rules, panels and aggregates that would be blind to a histogram, or would mix its buckets, say what to write instead.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { fillPath } from '../../../src/actors/base/api/http-path.ts';
import type { AskBrokers, Json } from '../../../src/actors/base/api/table/json.ts';
import { checkHistograms } from '../../../src/cli/doctor/check-histograms.ts';
import { answerOf } from '../../support/scenes.ts';
import { scrapedBroker, type Target } from '../../support/scraped-broker.ts';

const test = suite('mistakes with histograms');
const MINUTE = 60_000;
const CLASSIC = {
  'wait_seconds_bucket{le=0.3}': 5,
  'wait_seconds_bucket{le=+Inf}': 10,
  wait_seconds_count: 10,
  wait_seconds_sum: 4,
};
const QUANTILE = 'histogram_quantile(0.99, sum by (le) (rate(wait_seconds_bucket[5m])))';

type Texts = Record<string, string>;

async function watching() {
  const world = await scrapedBroker();
  const { cluster } = world;
  await world.keepOnly('rule-failing');
  await world.put('rule-failing', { for: '5s' });
  async function fetchBody(path: string): Promise<unknown> {
    const { body } = await cluster.fetchJson('http-broker-1:1', path);
    return body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body;
  }
  const get = async <Body>(path: string, query: Texts = {}) =>
    (await answerOf(cluster, path, fetchBody(`${path}?${new URLSearchParams(query)}`))) as Body;
  const ask = ((key: string, { params, query }: { params?: Texts; query?: Texts } = {}) =>
    fetchBody(fillPath(key.slice('GET '.length), params, query))) as AskBrokers;
  return {
    ...world,
    get,
    classic: (instance: string, job: string, options = {}) =>
      world.add(instance, job, { version: 1, ...CLASSIC }, { everyMs: 15_000, ...options }),
    async errors(): Promise<Texts> {
      const alert = await get<Json<'RuleList'>>('/api/v1/alerts/rules');
      const recording = await get<Json<'RecordingRuleList'>>('/api/v1/recording-rules');
      const all = [...alert.rules, ...recording.rules];
      return Object.fromEntries(all.flatMap(({ name, error }) => (error ? [[name, error]] : [])));
    },
    doctor: () => answerOf(cluster, 'doctor has asked', checkHistograms(ask, cluster.clock.now())),
    async saveDashboard(name: string, body: object): Promise<void> {
      const saving = cluster.fetchJson('http-broker-1:1', `/api/v1/dashboards/${name}`, { method: 'PUT', body });
      const saved = await answerOf(cluster, 'it is saved', saving);
      assert.is(saved.status, 200, JSON.stringify(saved.body));
    },
  };
}

function sendNative(target: Target, { keepsClassic = false } = {}): Target {
  target.natives['wait_seconds'] = [0.1, 0.27, 0.27, 2];
  if (!keepsClassic) for (const name of Object.keys(CLASSIC)) delete target.page[name];
  return target;
}

for (const [sender, options] of [
  ['a scraper', {}],
  ['a sender without `up` and stale markers', { hasUp: false, hasMarkers: false }],
] as const)
  test(`when ${sender} turns native, each rule on the old names says what to write, and no alert ends`, async () => {
    const { classic, load, put, record, news, errors } = await watching();
    const api = classic('api', 'shop', options);
    await news(MINUTE);
    await load('Busy', { expr: 'rate(wait_seconds_count[1m]) > 9' });
    await load('Some', { expr: 'wait_seconds_sum > 0' });
    await load('Slow', { expr: `${QUANTILE} > 5` });
    await put('share', { promql: 'wait_seconds_bucket{le="0.3"} / ignoring (le) wait_seconds_count', threshold: 2 });
    await put('metric', { metric: 'wait_seconds_count', fn: 'rate', window: '1m', threshold: 9 });
    await record('wait:rate', { promql: 'rate(wait_seconds_sum[1h])' });
    await load('Both', { expr: '(histogram_count(wait_seconds) or wait_seconds_count) < 0' });
    await load('Elsewhere', { expr: 'wait_seconds_count{job="other"} > 0' });
    await put('elsewhere', { metric: 'wait_seconds_count', hosts: ['other'], threshold: 9 });
    assert.equal(await news(MINUTE), ['Busy api firing', 'Some api firing', 'metric api firing']);

    sendNative(api);
    const failing = ['Busy', 'Slow', 'Some', 'metric', 'share', 'wait:rate'];
    assert.equal(
      await news(3 * MINUTE),
      failing.map((name) => `rule-failing ${name} firing`),
    );
    const told = await errors();
    assert.match(told['Slow'] ?? '', 'write histogram_quantile(0.99, sum(rate(wait_seconds[5m])))');
    assert.match(told['share'] ?? '', 'write histogram_fraction(-Inf, 0.3, sum(rate(wait_seconds[5m])))');
    assert.match(told['metric'] ?? '', 'write histogram_count(rate(wait_seconds[5m]))');
    assert.match(told['wait:rate'] ?? '', 'write histogram_sum(rate(wait_seconds[5m]))');

    Object.assign(api.page, CLASSIC);
    await news(1.5 * MINUTE);
    assert.equal(await errors(), {});
  });

test('in a mixed fleet rules go on, and doctor names what misses the source that has turned native', async () => {
  const { classic, load, put, record, news, errors, doctor, saveDashboard, alerts } = await watching();
  const api = classic('api', 'shop');
  const both = classic('db', 'store');
  await load('Busy', { expr: 'rate(wait_seconds_count[1m]) > 9', annotations: { summary: 'It is busy' } });
  await load('Store', { expr: 'wait_seconds_count{job="store"} < 0' });
  await put('metric', { metric: 'wait_seconds_sum', labels: { job: 'sho*' }, hosts: ['db'], threshold: 1e9 });
  await put('all', { metric: 'wait_seconds_sum', threshold: 1e9 });
  await record('wait:p99', { promql: QUANTILE });
  await saveDashboard('shop', {
    variables: [{ name: 'job', kind: 'query', query: 'label_values(wait_seconds_count, job)' }],
    panels: [
      { title: 'Mean', queries: [{ promql: 'rate(wait_seconds_sum{job="$job"}[$__rate_interval])' }] },
      { title: 'Store', queries: [{ promql: 'wait_seconds_sum{job="store", instance=~"$hosts"}' }] },
    ],
  });
  assert.equal(await doctor(), []);
  sendNative(both, { keepsClassic: true });
  const early = await news(30_000);
  assert.match((await doctor())[0]?.text ?? '', 'the native histogram wait_seconds is too new');
  assert.equal([...early, ...(await news(90_000))], ['Busy api firing', 'Busy db firing']);
  assert.is((await doctor())[0]?.state, 'ok');

  sendNative(api);
  assert.equal(await news(3 * MINUTE), ['Busy api ended']);
  assert.match(alerts().list().past[0]?.text ?? '', 'no data: wait_seconds_count is no longer reported');
  assert.equal(await errors(), {});
  const findings = await doctor();
  assert.equal(
    findings.map(({ text }) => text.replace(' misses the native histogram wait_seconds of shop at api', '')).sort(),
    [
      'the alert rule Busy',
      'the alert rule all',
      'the panel "Mean" of the dashboard shop',
      'the recording rule wait:p99',
      'the variable job of the dashboard shop',
    ],
  );
  assert.match(findings.map(({ advice }) => advice).join(), 'histogram_quantile(0.99, sum(rate(wait_seconds[5m])))');
});

test('an empty answer to a viewer says what to write', async () => {
  const { classic, news, get } = await watching();
  sendNative(classic('api', 'shop'));
  sendNative(classic('db', 'store'), { keepsClassic: true });
  await news(MINUTE);
  const infos = async (query: string) => (await get<{ infos?: string[] }>('/prometheus/api/v1/query', { query })).infos;
  assert.equal(await infos('rate(wait_seconds_count{job="shop"}[5m])'), [
    'wait_seconds_count has no current series, but the native histogram wait_seconds has: ' +
      'for rate(wait_seconds_count[5m]), write histogram_count(rate(wait_seconds[5m]))',
  ]);
  for (const query of ['wait_seconds_count < 0', 'wait_seconds_bucket{job="store", le="7"}', 'version_count'])
    assert.is(await infos(query), undefined, query);
});

test('an aggregate that would mix buckets is refused with the query that was meant', async () => {
  const { classic, add, news, get, put, errors } = await watching();
  sendNative(classic('api', 'shop'), { keepsClassic: true });
  add('gc', 'runtime', { 'pause{quantile=0.5}': 1, 'pause{quantile=0.99}': 7, 's3_bucket{name=a}': 1 });
  add('new', 'other', { 'wait_seconds_bucket{le=0.30}': 1, 'wait_seconds{kind=plain}': 3 });
  await put('classic', { metric: 'wait_seconds_bucket', fn: 'p99', threshold: 1 });
  await put('native', { metric: 'wait_seconds', fn: 'p99', each: 'series', threshold: 1e9 });
  await put('each', { metric: 'wait_seconds_bucket', fn: 'rate', each: 'series', threshold: 1e9 });
  assert.equal(await news(2 * MINUTE), ['rule-failing classic firing', 'rule-failing native firing']);
  assert.match((await errors())['classic'] ?? '', QUANTILE);

  type Answer = Partial<Json<'Failure'>> & { series?: { group: Texts }[] };
  const ask = (query: Texts, path = 'aggregate') => get<Answer>(`/api/v1/${path}`, { fn: 'p99', ...query });
  for (const path of ['aggregate', 'topk'])
    for (const [query, advice] of [
      [{ metric: 'wait_seconds_bucket' }, QUANTILE],
      [{ metric: 'wait_seconds_bucket{le=0.3},wait_seconds_bucket{le=+Inf}' }, QUANTILE],
      [{ metric: 'wait_seconds_bucket', labels: 'le=*', fn: 'rate' }, 'sum(rate(wait_seconds_count[5m]))'],
      [{ metric: 'wait_seconds' }, 'histogram_quantile(0.99, sum(rate(wait_seconds[5m])))'],
      [{ metric: 'wait_seconds', fn: 'avg' }, 'histogram_avg(sum(rate(wait_seconds[5m])))'],
      [{ metric: 'wait_*s', fn: 'max' }, 'write wait_*s{le=,quantile=,__histogram__=}'],
      [{ metric: 'pause' }, 'pause{quantile=0.99}'],
    ] as const)
      assert.match((await ask(query, path)).error?.message ?? 'allowed', advice);
  for (const metric of ['wait_seconds', 'wait_seconds_bucket'])
    assert.match((await ask({ metric, by: 'series' })).error?.message ?? 'allowed', 'histogram_quantile(0.99');
  for (const query of [
    { metric: 'wait_seconds_bucket', by: 'series', fn: 'rate' },
    { metric: 'pause', by: 'series' },
    { metric: 'wait_seconds_bucket{le=0.3*}' },
    { metric: 'wait_seconds_bucket', labels: 'le=0.3' },
    { metric: 'wait_seconds_bucket', by: 'le' },
    { metric: 'wait_seconds{__histogram__=count}', fn: 'rate' },
    { metric: 'wait_seconds', labels: 'job=other' },
    { metric: '*{le=,quantile=,__histogram__=}' },
    { metric: '*', fn: 'count' },
    { metric: 'pause', fn: 'max' },
    { metric: 's3_bucket' },
  ])
    assert.ok((await ask(query)).series?.length, JSON.stringify(query));
});

test("Explain and a host's metrics have the count and the sum of a native histogram, but not its shape", async () => {
  const { classic, news, get } = await watching();
  const api = sendNative(classic('api', 'shop'));
  await news(4 * MINUTE);
  api.natives['wait_seconds']?.push(9, 30, 100, 500);
  await news(2 * MINUTE);
  const partsIn = (all: readonly { labels: Texts }[]) => all.flatMap(({ labels }) => labels['__histogram__'] ?? []);
  for (const query of [{}, { fn: 'avg' }]) {
    const parts = partsIn((await get<Json<'HostMetrics'>>('/api/v1/hosts/api/metrics', query)).columns);
    assert.equal([parts.includes('count'), parts.includes('shape')], [true, false]);
  }
  const { changes } = await get<Json<'Explanation'>>('/api/v1/explain', { start: '-2m', metric: 'wait_seconds' });
  assert.equal(changes.map((one) => `${partsIn([one])} ${one.unit}`).sort(), ['count /s', 'sum s/s']);
});

test.run();
