// level: full
// What programs that speak Prometheus's protocols expect beyond plain queries: histograms, federation, ALERTS and parameters.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { answerOf, started } from '../../support/scenes.ts';

const test = suite('Prometheus API');
const { WriteFormat } = vedette.v1;
const CALLER = { forwarded: false, remoteAddress: '' };

const cluster = await started(1, 1, 2);
const broker = cluster.broker(cluster.ids[0] as BrokerId);
const start = cluster.clock.now() - 3_600_000;
const secondsAt = (afterMs: number) => String((start + afterMs) / 1000);

const write = (format: vedette.v1.WriteFormat, body: Uint8Array) =>
  answerOf(cluster, 'the samples are acknowledged', broker.service.write({ format, body }, CALLER));

function remoteWrite(...all: (readonly [Record<string, string>, prometheus.ITimeSeries])[]) {
  const timeseries = all.map(([labels, series]) => ({
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    ...series,
  }));
  return write(WriteFormat.REMOTE_WRITE_1, compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
}

async function page(path: string, parameters: Record<string, string> | [string, string][]): Promise<string> {
  const request = vedette.v1.PrometheusRequest.create({ path, parameters: new URLSearchParams(parameters).toString() });
  const { body } = await answerOf(cluster, 'the answer', broker.service.prometheus(request, CALLER));
  return new TextDecoder().decode(body ?? new Uint8Array(0));
}

interface Answer {
  readonly error?: string;
  readonly data?: {
    readonly result: { metric: Record<string, string>; value: [number, string]; values: [number, string][] }[];
  };
}
const ask = async (path: string, parameters: Record<string, string>) =>
  JSON.parse(await page(path, parameters)) as Answer;

async function valuesOf(query: string, more: Record<string, string> = {}): Promise<number[]> {
  const { data, error } = await ask('query', { query, ...more });
  assert.is(error, undefined, query);
  return (data?.result ?? []).map(({ value }) => Number(value[1]));
}

test('a query may have comments anywhere, and its own lookback', async () => {
  await remoteWrite([{ __name__: 'rare', instance: 'h', tag: '#1' }, { samples: [{ timestamp: start, value: 7 }] }]);
  const query = '# why\r\nsum by ( # it\'s "odd\n instance) (rare{ # tags\n tag="#1"}) # twice\n * # of it\n 2 # end';
  assert.equal(await valuesOf(query, { time: secondsAt(1_000) }), [14]);
  assert.equal(
    await valuesOf('max_over_time(rare[1m] # range\n offset # before\n 1m)', { time: secondsAt(90_000) }),
    [7],
  );
  assert.match((await ask('query', { query: '# one\nrare +' })).error ?? '', '2:7');
  assert.equal(await valuesOf('rare', { time: secondsAt(600_000) }), []);
  assert.equal(await valuesOf('rare', { time: secondsAt(600_000), lookback_delta: '15m' }), [7]);
  assert.equal(await valuesOf('rare', { time: secondsAt(20_000), lookback_delta: '10' }), []);
});

test('times and limits are read as Prometheus reads them', async () => {
  assert.match((await ask('query', { query: '1', time: 'hello 1' })).error ?? '', 'cannot parse "hello 1"');
  assert.match(await page('metadata', { limit: '-1' }), '"status":"success"');
  assert.match((await ask('labels', { limit: '-1' })).error ?? '', '"limit"');
  for (const [from, to] of [
    ['-292273086-05-16T16:47:06Z', '292277025-08-18T07:12:54.999999999Z'],
    ['-9223309901257974', '9223309901257974'],
  ] as const)
    assert.match(await page('series', { 'match[]': 'rare', start: from, end: to }), '"tag":"#1"');
});

test('/federate has the newest sample of each matching series once, with its time', async () => {
  const at = cluster.clock.now() - 10_000;
  const samples = [
    { timestamp: at - 15_000, value: 1 },
    { timestamp: at, value: 2.5 },
  ];
  await remoteWrite(
    [{ __name__: 'shared', instance: 'h', path: 'C:\\"a"\nb' }, { samples }],
    [{ __name__: 'my.shared', 'a.b': 'c' }, { samples }],
  );
  const selectors: [string, string][] = [
    ['match[]', 'shared'],
    ['match[]', '{__name__=~".*shared|rare"}'],
  ];
  const classic = `# TYPE shared untyped\nshared{instance="h",path="C:\\\\\\"a\\"\\nb"} 2.5 ${at}\n`;
  assert.is(
    await page('federate', selectors),
    `# TYPE my_shared untyped\nmy_shared{a_b="c",instance=""} 2.5 ${at}\n${classic}`,
  );
  assert.is(
    await page('federate', [...selectors, ['escaping', 'allow-utf-8']]),
    `# TYPE "my.shared" untyped\n{"my.shared","a.b"="c",instance=""} 2.5 ${at}\n${classic}`,
  );
});

test('/federate leaves out what underscores would make ambiguous, and says so', async () => {
  const at = cluster.clock.now() - 10_000;
  const one = (value: number) => ({ samples: [{ timestamp: at, value }] });
  await remoteWrite(
    [{ __name__: 'twin.x', instance: 'h' }, one(1)],
    [{ __name__: 'twin_x', instance: 'h' }, one(2)],
    [{ __name__: 'twin_y', instance: 'h', 'a.b': '1', a_b: '2' }, one(3)],
  );
  const [warning, ...lines] = (await page('federate', [['match[]', '{__name__=~"twin.*"}']])).split('\n');
  assert.match(warning ?? '', /^# warning: 2 series are left out, such as .*twin\.x/);
  assert.equal(lines, ['# TYPE twin_x untyped', `twin_x{instance="h"} 2 ${at}`, '']);
});

test('ALERTS shows when an alert was pending, and when it fired', async () => {
  const begin = cluster.clock.now();
  const promql = `label_replace(vector(time()), "team", "db", "", "") < ${begin / 1000 + 60}`;
  await answerOf(cluster, 'the rule is stored', broker.alerts.putRule('early', { promql, for: '20s' }, undefined));
  await cluster.advance(50_000);
  const { data } = await ask('query', { query: 'ALERTS{alertname="early"}' });
  assert.equal(
    data?.result.map(({ metric }) => [metric['alertstate'], metric['team']]),
    [['firing', 'db']],
  );
  await cluster.advance(70_000);
  assert.equal(await valuesOf('ALERTS{alertname="early"}'), []);
  const range = { start: String(begin / 1000), end: String(begin / 1000 + 45), step: '15' };
  const past = await ask('query_range', { query: 'count by (alertstate) (ALERTS{alertname="early"})', ...range });
  assert.equal(
    past.data?.result.map(({ metric, values }) => [
      metric['alertstate'],
      values.map(([at]) => Math.round(at - begin / 1000)),
    ]),
    [
      ['firing', [30, 45]],
      ['pending', [15]],
    ],
  );
  assert.match(await page('label/alertname/values', { 'match[]': 'ALERTS' }), '"early"');
});

test('computed series have no samples in the future', async () => {
  const later = (seconds: number) => ({ time: String(cluster.clock.now() / 1000 + seconds) });
  for (const name of ['up', 'target_info', 'ALERTS']) {
    assert.equal(await valuesOf(`count_over_time(${name}[1h])`, later(365 * 86_400)), [], name);
    assert.equal(await valuesOf(name, later(600)), [], name);
    assert.equal((await ask('series', { 'match[]': name, start: later(600).time, end: later(900).time })).data, []);
  }
  assert.equal(await valuesOf('count(up)', later(120)), await valuesOf('count(up)'));
  const samples = 'max(count_over_time(target_info[1h]))';
  assert.equal(await valuesOf(samples, later(1_800)), await valuesOf(samples.replace('1h', '30m')));
});

test('both spellings of `le` match, also in lists of labels, and the stored one is shown', async () => {
  const samples = [{ timestamp: cluster.clock.now(), value: 1 }];
  await remoteWrite(...['1', '2.0'].map((le) => [{ __name__: 'wait_bucket', le }, { samples }] as const));
  assert.equal(await valuesOf('wait_bucket{le="1.0"} + ignoring (le) wait_bucket{le="2"}'), [2]);
  assert.equal((await ask('label/le/values', { 'match[]': 'wait_bucket{le="1.0"}' })).data, ['1']);
  assert.equal((await ask('label/le/values', { 'match[]': 'wait_bucket{le!~"1.0"}' })).data, ['2.0']);
});

test('brokers aggregate as if names were dropped first; only a rule may add up metrics with equal labels', async () => {
  const samples = [{ timestamp: cluster.clock.now(), value: 1 }];
  await remoteWrite(
    ...['one', 'two'].map((name) => [{ __name__: name, job: 'twins', __type__: 'gauge' }, { samples }] as const),
  );
  for (const grouping of ['by (__name__, __type__)', 'without (job)']) {
    const { data } = await ask('query', { query: `count ${grouping} (max_over_time(one[1m]))` });
    assert.equal(
      data?.result.map(({ metric }) => metric),
      [{}],
    );
  }
  const promql = 'sum(max_over_time({job="twins"}[1m]))';
  assert.match((await ask('query', { query: promql })).error ?? '', /same labelset/);
  await answerOf(cluster, 'the rule is stored', broker.recordingRules.put('twins:sum', { promql, every: '5s' }));
  await cluster.advance(15_000);
  assert.equal(await valuesOf('twins:sum'), [2]);
});

test('a query that fails while it runs gets 422, and names the field `step` if a longer one helps', async () => {
  async function failureOf(path: string, parameters: Record<string, string>) {
    const request = vedette.v1.PrometheusRequest.create({
      path,
      parameters: new URLSearchParams(parameters).toString(),
    });
    const { status, body } = await answerOf(cluster, 'the answer', broker.service.prometheus(request, CALLER));
    const { errorType, field } = JSON.parse(new TextDecoder().decode(body ?? undefined)) as Record<string, string>;
    return [status, errorType, field].join(' ').trim();
  }
  for (const query of [
    'abs({job="twins"})',
    'one + on () {job="twins"}',
    'topk(NaN, one)',
    'max_over_time(one[30d:1s])',
  ])
    assert.is(await failureOf('query', { query }), '422 execution', query);
  for (const query of ['sum(', 'rate(one)', 'one{job=~"("}'])
    assert.is(await failureOf('query', { query }), '400 bad_data', query);
  assert.is(await failureOf('labels', { limit: 'many' }), '400 bad_data');
  const range = { query: 'count_values("time", vector(time()))', start: '0', end: '10000', step: '1' };
  assert.is(await failureOf('query_range', range), '422 execution step');
});

test.run();
