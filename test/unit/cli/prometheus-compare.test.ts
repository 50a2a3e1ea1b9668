// `vedette prometheus compare` and `check` approve only what they have compared. Both systems are mocks here.
import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import { nodeConfigFiles } from '../../../src/actors/transports/scrape-world.ts';
import { remarkOnBehaviour } from '../../../src/cli/compose/prometheus-flags.ts';
import { type Findings, keyOf, lasting, type Systems } from '../../../src/cli/prometheus/compare/comparison.ts';
import { compareRemotes } from '../../../src/cli/prometheus/compare/duties.ts';
import { compareOldSamples } from '../../../src/cli/prometheus/compare/old-samples.ts';
import { compareRules } from '../../../src/cli/prometheus/compare/rules.ts';
import { compareSeries } from '../../../src/cli/prometheus/compare/series.ts';
import type { Api, Histogram, Labels, Value } from '../../../src/cli/prometheus/systems.ts';
import { versionOfFile, versionOfServer } from '../../../src/cli/prometheus/version.ts';
import { tempDirectory } from '../../support/temp.ts';

const NOW = Date.now();
const TARGET = { job: 'shop', instance: 'web:80' };
const X = keyOf({ __name__: 'x', ...TARGET });

/** Its buckets end at 1, 2, 4 and so on, or at the powers of another base. */
const histogram = (counts: readonly number[], base = 2): Histogram => ({
  count: `${counts.reduce((sum, count) => sum + count)}`,
  sum: '10',
  buckets: counts.flatMap((count, at) =>
    count === 0 ? [] : [[0, `${base ** (at - 1)}`, `${base ** at}`, `${count}`] as const],
  ),
});

/** Its samples are a minute apart. */
type Series = readonly [labels: Labels, values: readonly Value[]];
const of = (name: string, values: readonly Value[], labels: Labels = TARGET): Series => [
  { __name__: name, ...labels },
  values,
];
const UP = of('up', ['1', '1', '1', '1']);

interface Mock {
  readonly series?: readonly Series[];
  /** The time of the last sample of each series. */
  readonly lastMs?: number;
  readonly rule?: object;
  /** The series that a query of a range gives. */
  readonly results?: Readonly<Record<string, readonly Value[]>>;
  readonly warnings?: readonly string[];
}

function inApi(metric: Labels, values: readonly Value[], lastMs: number, fromMs = 0, everyMs = 60_000) {
  const points = values
    .map((value, at) => [(lastMs - everyMs * (values.length - 1 - at)) / 1000, value] as const)
    .filter(([seconds]) => 1000 * seconds > fromMs);
  return { metric, [typeof values[0] === 'string' ? 'values' : 'histograms']: points };
}

function apiOf({ series = [], lastMs = NOW - 1_000, rule, results = {}, warnings }: Mock): Api {
  function answer(path: string, { query = '', time = '', end = '', step = '' }: Labels): unknown {
    if (path === 'rules')
      return { groups: [{ interval: 60, rules: rule ? [{ name: 'r', health: 'ok', ...rule }] : [] }] };
    if (path === 'label/instance/values') return [];
    if (path === 'format_query') throw new Error('it is too old');
    if (path === 'query_range')
      return { result: results[query] ? [inApi({}, results[query], 1000 * +end, 0, 1000 * +step)] : [] };
    if (query.startsWith('count by'))
      return { result: [...new Set(series.map(([{ job }]) => job))].map((job) => ({ metric: job ? TARGET : {} })) };
    const job = /job="(\w*)"/.exec(query)?.[1];
    const fromMs = 1000 * +time - Number(/\[(\d+)ms/.exec(query)?.[1] ?? 300_000);
    const chosen = series.filter(([labels]) =>
      query.startsWith('up{') ? labels['__name__'] === 'up' : job === undefined || (labels['job'] ?? '') === job,
    );
    return { result: chosen.map(([labels, values]) => inApi(labels, values, lastMs, fromMs)) };
  }
  return (async (path: string, parameters = {}) => ({ data: answer(path, parameters), warnings })) as Api;
}

function systemsOf(theirs: Mock, ours: Mock): Systems {
  const from = { read: () => [{ chunks: [{ encoding: 'xor', samples: 1 }] }] } as never;
  const intervals = new Map([['shop', 60_000]]);
  return { from, prometheus: apiOf(theirs), vedette: apiOf(ours), external: {}, itself: new Set(), intervals };
}

const textOf = ({ differences }: Findings): string =>
  differences.map(({ subject, text }) => `${subject}: ${text}`).join('\n');

/** vedette scrapes 20 s before Prometheus. */
const live = async (theirs: readonly Series[], ours: readonly Series[]) =>
  textOf(await compareSeries(systemsOf({ series: [UP, ...theirs] }, { series: [UP, ...ours], lastMs: NOW - 21_000 })));

const NATIVE = of('x', [histogram([1000, 5]), histogram([1030, 5])]);
const CLASSIC = ['1', '+Inf'].map((le) => of('x_bucket', ['1'], { ...TARGET, le })).concat([of('x_count', ['1'])]);

test('scrapes of a native histogram fit if the counts of one system lie between those of the other', async () => {
  assert.equal(await live([NATIVE], [of('x', [histogram([990, 4]), histogram([1020, 5])])]), '');
  assert.equal(
    await live([NATIVE], [of('x', [histogram([990, 4, 1]), histogram([1020, 4, 1])])]),
    `${X}: its bucket 1 to 2 is 5 in Prometheus, and 4 in vedette`,
  );
  assert.match(
    await live([NATIVE], [of('x', [histogram([1010, 5], 4)])]),
    /one of its buckets is 0.5 to 1 in Prometheus, and 0.25 to 1/,
  );
  assert.match(
    await live([NATIVE], [of('x', ['NaN'])]),
    /it is a native histogram in Prometheus, and a number in vedette/,
  );
});

test('the scrapes of a gauge histogram may differ in a few observations', async () => {
  const gauge = (stray: number) => of('x', [histogram([100, stray]), histogram([90, stray])]);
  assert.equal(await live([gauge(1)], [gauge(3)]), '');
  assert.match(await live([gauge(1)], [gauge(50)]), /its count is 91 to 101 in Prometheus/);
});

test('a histogram that vedette has only in the other form is one difference, with its reason', async () => {
  for (const [theirs, ours, reason] of [
    [[NATIVE], CLASSIC, 'a native histogram in Prometheus, and a classic histogram in vedette'],
    [
      [NATIVE, ...CLASSIC],
      CLASSIC,
      'both a native and a classic histogram in Prometheus, and a classic histogram in vedette',
    ],
    [CLASSIC, [NATIVE], 'a classic histogram in Prometheus, and a native histogram in vedette'],
  ] as const)
    assert.equal((await live(theirs, ours)).replace(/\. A query.*/, ''), `${X}: it is ${reason}`);
  assert.equal(await live([NATIVE], [NATIVE, ...CLASSIC]), '', 'a further form does no harm');
  assert.equal(await live([NATIVE], []), `${X}: only Prometheus has it`);
});

test('a series without a job is compared, also if it is sent only every few minutes', async () => {
  const pushed = { series: [of('backup_done', ['1'], {})], lastMs: NOW - 200_000 };
  assert.match(textOf(await compareSeries(systemsOf(pushed, {}))), /vedette has none of its 1 series/);
  const { compared, differences } = await compareSeries(systemsOf(pushed, pushed));
  assert.deepEqual([compared, differences], [1, []]);
  const native = { ...pushed, series: [of('x', [histogram([1])], {})] };
  const classic = { ...pushed, series: [of('x_bucket', ['1'], { le: '+Inf' })] };
  assert.match(textOf(await compareSeries(systemsOf(native, classic))), /and a classic histogram in vedette/);
});

test('a warning of Prometheus is a difference, unless it is about the query', async () => {
  const warnings = ['PromQL info: metric might not be a counter', 'remote_read: no answer'];
  const found = await compareSeries(systemsOf({ series: [UP], warnings }, { series: [UP] }));
  assert.equal(textOf(found), 'a warning of Prometheus: remote_read: no answer');
});

async function old(theirs: readonly Series[], ours: readonly Series[], earlierMs = 0): Promise<string> {
  const lastMs = NOW - 3_600_000;
  const systems = systemsOf({ series: [UP, ...theirs], lastMs }, { series: [UP, ...ours], lastMs: lastMs - earlierMs });
  return textOf(await compareOldSamples(systems, { fromMs: lastMs - 290_000, toMs: lastMs + 1 }));
}

test('an imported native histogram must be equal in every bucket', async () => {
  assert.equal(await old([NATIVE], [NATIVE]), '');
  const moved = of('x', [histogram([1000, 5]), histogram([1030, 4, 1])]);
  assert.match(await old([NATIVE], [moved]), /its bucket 1 to 2 is 5 in Prometheus, and 4 in vedette/);
  assert.match(await old([NATIVE], []), /it is a native histogram in Prometheus, and missing in vedette/);
  assert.match(await old([NATIVE], CLASSIC), /a native histogram in Prometheus, and a classic histogram in vedette/);
});

test("vedette's own scrapes stand in only for the old series that they have", async () => {
  const load = of('load', ['1', '2', '3', '4']);
  assert.equal(await old([load, of('brief', ['1'])], [load], -500), '');
  assert.match(await old([load], [], -500), /^load.* missing in vedette/);
});

const rules = async (rule: object, theirs: Mock['results'] = {}, ours: Mock['results'] = {}, ourRule = {}) =>
  textOf(await compareRules(systemsOf({ rule, results: theirs }, { rule: { ...rule, ...ourRule }, results: ours })));
const steady = (value: Value) => [value, value, value];

test('the results of a rule are compared by their buckets, and must be stored', async () => {
  const rule = { type: 'recording', query: 'q' };
  const results = (...counts: number[]) => ({
    q: steady(histogram(counts)),
    '{__name__="r"}': steady(histogram(counts)),
  });
  assert.equal(await rules(rule, results(100, 1), results(101, 1.01)), '');
  assert.match(
    await rules(rule, results(100, 1), results(100, 2)),
    /its bucket 1 to 2 is 1 in Prometheus, and 2 in vedette/,
  );
  assert.match(await rules(rule, results(100, 1), { q: results(100, 1).q }), /stored result .*only Prometheus has it/);
  assert.match(
    await rules(rule, { q: steady('8.09') }, { q: steady('NaN') }),
    /it is 8.09 in Prometheus, and NaN in vedette/,
  );
});

test('an alert that is quiet in both systems must see its series in vedette, too', async () => {
  const p99 = 'histogram_quantile(0.99, rate(x[5m]))';
  const rule = { type: 'alerting', query: `${p99} > 1` };
  assert.equal(await rules(rule, { [p99]: steady('0.3') }, { [p99]: steady('0.4') }), '');
  assert.match(await rules(rule, { [p99]: steady('0.3') }), /histogram_quantile.* only Prometheus has it/);
});

test('a rule is not approved if it has not run, fails, or has another text', async () => {
  const rule = { type: 'alerting', query: 'a' };
  assert.match(await rules({ ...rule, health: 'err' }), /it fails in Prometheus/);
  for (const [ours, text] of [
    [{ health: 'unknown' }, /it has not run in vedette yet/],
    [{ query: 'b' }, /its query is a in Prometheus, and b in vedette/],
    [{ keepFiringFor: 60 }, /keep_firing_for/],
    [{ annotations: { summary: 'new' } }, /its annotation summary/],
  ] as const)
    assert.match(await rules(rule, {}, {}, ours), text);
});

test('the second look does not excuse what the first one could not see', () => {
  const target = { subject: 'target', text: '' };
  const series = { subject: 'a', text: '', whole: 'target' };
  assert.deepEqual(lasting([target], [series]), [series]);
  assert.deepEqual(lasting([series], [target]), [target]);
  assert.deepEqual(lasting([{ ...series, subject: 'b' }], [series]), []);
});

test('a Prometheus that sends samples on must stay until the brokers do that', async () => {
  const config = { remote_write: [{ url: 'https://me:secret@mimir/push' }] };
  const brokers = (...result: object[]) => (async () => ({ data: { result } })) as Api;
  assert.match(textOf(await compareRemotes(brokers(), config)), /^remote_write to mimir: the brokers send nothing on/);
  assert.equal(textOf(await compareRemotes(brokers({ value: [0, '0'] }), config)), '');
});

test('a file is for version 3 if it has something that only this version has', async () => {
  const folder = tempDirectory('version');
  async function versionOf(text: string) {
    writeFileSync(`${folder}/p.yml`, text);
    return (await versionOfFile({ path: `${folder}/p.yml`, version: 2, environment: {}, files: nodeConfigFiles }))
      ?.version;
  }
  const job = (field: string) => `scrape_configs: [{ job_name: a, ${field} }]`;
  writeFileSync(`${folder}/jobs.yml`, job('always_scrape_classic_histograms: false'));
  for (const text of [
    job('fallback_scrape_protocol: PrometheusText0.0.4'),
    job('relabel_configs: [{ target_label: team.name, replacement: shop }]'),
    'global: { scrape_protocols: [PrometheusText1.0.0] }',
    'otlp: { translation_strategy: NoUTF8EscapingWithSuffixes }',
    'scrape_config_files: [jobs.yml]',
  ])
    assert.equal(await versionOf(text), 3, text);
  for (const text of [job('params: { fallback_scrape_protocol: [a] }'), 'otlp: { promote_resource_attributes: [a] }'])
    assert.equal(await versionOf(text), undefined, text);
});

test('a running Prometheus tells its version, or shows it in its configuration', async () => {
  const silent = () => Promise.reject(new Error('404'));
  assert.equal((await versionOfServer((async () => ({ data: { version: '3.5.3+ds1' } })) as Api, {})).version, 3);
  assert.equal((await versionOfServer(silent, { global: { metric_name_escaping_scheme: 'dots' } })).version, 3);
  assert.match((await versionOfServer(silent, {})).reason, /2 is assumed/);
});

test('the flags of a Prometheus in Compose are not approved unseen', () => {
  const remarks: string[] = [];
  const words = [
    '--enable-feature=native-histograms,brand-new',
    '--enable-feature',
    'old-ui',
    '--query.lookback-delta=1h',
  ];
  const prometheus = { words, image: 'prom/prometheus', json: {} };
  remarkOnBehaviour({
    prometheus,
    remark: (kind: string, _: object, text: string) => remarks.push(`${kind} ${text}`),
  } as never);
  assert.match(
    remarks.join('\n'),
    /^note .* 3 is assumed.*\nunchecked --enable-feature=brand-new .*\nunsupported --query.lookback-delta.*$/,
  );
});

test.run();
