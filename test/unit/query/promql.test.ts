// level: slow
// runs: in spare time
// Runs the scripts in test/promql. The same runner takes Prometheus's own tests, which are not part of this repository:
//
//   PROMQL_TESTDATA=…/prometheus/promql/promqltest/testdata npm test -- unit/query/promql.test
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { promqlValues } from '../../../src/actors/alerts/read/promql-values.ts';
import { createMemoryHistory } from '../../../scenarios/engine/world/memory-history.ts';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { createReadShards } from '../../../src/actors/query/promql/read-shards.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { Files } from '../../../src/actors/query/reader/sources.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { describeError, unavailable } from '../../../src/core/base/errors.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import { promqlName } from '../../../src/core/data/prometheus/names.ts';
import { formatPromql } from '../../../src/core/data/promql/format.ts';
import { parsePromql } from '../../../src/core/data/promql/parse.ts';
import type { Expr } from '../../../src/core/data/promql/syntax.ts';
import { finish } from '../../../src/core/base/work.ts';
import { runPromqlScript } from '../../support/promql-script.ts';
import { createPromqlStore } from '../../support/promql-store.ts';
import { emptyStore, hostRows } from '../../support/rows.ts';

const test = suite('PromQL');
const OWN = fileURLToPath(new URL('test/promql/', packageRoot));
const PROMETHEUS = process.env['PROMQL_TESTDATA'];

/** The cases of Prometheus's tests that are expected to fail. */
const LEFT_OUT: readonly (readonly [file: string, query: RegExp, why: string])[] = [
  ['start_timestamps.test', /./, 'start timestamps are experimental, and vedette does not store them'],
  ['name_label_dropping.test', /^(?:label_|sum)/, 'keeping names until the end of a query is experimental'],
  ['histograms.test', /nonmonotonic_bucket\)$/, 'the info about repaired buckets has fewer details'],
];
const isLeftOut = (file: string, query: string): boolean =>
  LEFT_OUT.some(([name, pattern]) => name === file && pattern.test(query));

for (const folder of [OWN, ...(PROMETHEUS === undefined ? [] : [PROMETHEUS])])
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.test')))
    test(`${file}`, () => {
      const results = runPromqlScript(readFileSync(`${folder}/${file}`, 'utf8'));
      const wrong = results.filter(
        ({ query, problem }) => problem !== '' && !(folder === PROMETHEUS && isLeftOut(file, query)),
      );
      assert.ok(results.length > 0);
      assert.is(wrong.map(({ line, query, problem }) => `line ${line}: ${query}\n  ${problem}`).join('\n'), '');
    });

test('a formatted query means the same', () => {
  const table = [
    ['sum by(a)(rate( x{b="c" , d=~"e"}[90s] offset -1h ))', 'sum by (a) (rate(x{b="c",d=~"e"}[1m30s] offset -1h))'],
    ['a*on(b)group_left(c)d >bool 1', 'a * on (b) group_left (c) d > bool 1'],
    ['-x^2 and ignoring(y) z@end()', '-x ^ 2 and ignoring (y) z @ end()'],
    ['topk(3,max_over_time(x[1h:5m]))', 'topk(3, max_over_time(x[1h:5m]))'],
    ['rate(x[5m] offset 1m smoothed)</0.5', 'rate(x[5m] smoothed offset 1m) </ 0.5'],
    ['{"my.metric", __name__!="x"}', '{__name__="my.metric",__name__!="x"}'],
  ] as const;
  for (const [written, expected] of table) {
    assert.is(formatPromql(parsePromql(written)), expected);
    assert.is(formatPromql(parsePromql(expected)), expected);
  }
});

test('`offset` and `@` change the order of no operators', () => {
  const shape = (expr: Expr): string => {
    if (expr.type === 'binary') return `(${shape(expr.left)} ${expr.op} ${shape(expr.right)})`;
    return expr.type === 'unary' ? `(-${shape(expr.expr)})` : 'x';
  };
  const operators = ['or', 'and', 'unless', '>', '>/', '+', '-', '*', 'atan2', '^'];
  const queries = operators.flatMap((first) =>
    operators.flatMap((second) => [
      `a ${first} b§ ${second} c`,
      `-a§ ${first} -b§ ${second} c§`,
      `a or b ${first} c§ ${second} d§ * e`,
    ]),
  );
  for (const query of queries) {
    const plain = shape(parsePromql(query.replaceAll('§', '')));
    for (const suffix of [' offset 1d', ' @ 5', ' @ end() offset -1m'])
      assert.is(shape(parsePromql(query.replaceAll('§', suffix))), plain, query.replaceAll('§', suffix));
  }
});

test('if a query uses the dotted name of a metric, the error gives its PromQL name', () => {
  assert.throws(() => parsePromql('avg(system.cpu.utilization)'), /is called system_cpu_utilization_ratio/);
});

test('a query that could not end in time is refused before it starts, but panels over a month are not', () => {
  const query = (text: string, rangeMs: number, stepMs: number) =>
    createPromqlStore().query(text, { startMs: 1e12, endMs: 1e12 + rangeMs, stepMs });
  const table = [
    ['quantile_over_time(0.5, vector(time()%977)[10h:1s])', /quantile_over_time would read about .* use a longer step/],
    [`x{a=~"${'(.*a){1000}'.repeat(100)}"}`, /instructions; at most 40000 are allowed: use fewer counts/],
    [`x{${'a=~"(a.){999}",'.repeat(100)}}`, /instructions; at most 40000/],
    [`label_replace(vector(1), "a", "", "", "(?i)${'[B-\\\\x{1e942}]'.repeat(100)}")`, /instructions; at most 8000/],
    [`${'-'.repeat(2_500)}x`, /more than 600 levels/],
    [`${'('.repeat(5_000)}1${')'.repeat(5_000)}`, /more than 600 levels/],
  ] as const;
  for (const [text, message] of table) assert.throws(() => query(text, 10_000_000, 1_000), message);
  const [month, step] = [30 * 86_400_000, 3_600_000];
  const hosts = Array.from({ length: 1_500 }, (_, at) => `web-${at}\\\\.example`).join('|');
  for (const text of [
    'quantile_over_time(0.95, vector(time())[1d:1m])',
    'avg_over_time(vector(time())[30d:5m])',
    `absent(x{instance=~"(${hosts}):9100"})`,
    `vector(1)${'+1'.repeat(590)}`,
  ])
    assert.is(query(text, month, step).value.type, 'vector');
});

test('a long list of alternatives matches the same as a short one', () => {
  const hosts = Array.from({ length: 1_500 }, (_, at) => `web-${at}.eu`).join('|');
  const store = createPromqlStore();
  for (const instance of ['web-0.eu:80', 'web-777.eu:80', 'web-1499.eu:80', 'web-1500.eu:80', 'web-3.eu', 'web-4xeu'])
    store.add({ __name__: 'x', instance }, [{ time: 0, value: 1 }]);
  const matching = (pattern: string) => {
    const { value } = store.query(`x{instance=~"${pattern}"}`, { startMs: 0, endMs: 0, stepMs: 0 });
    return value.type === 'vector' ? value.series.map(({ labels }) => labels['instance']) : null;
  };
  assert.equal(matching(`(${hosts}):.*`), ['web-0.eu:80', 'web-777.eu:80', 'web-1499.eu:80']);
  assert.equal(matching(hosts), ['web-3.eu', 'web-4xeu']);
  for (const pattern of [`(?i)(${hosts})`, `(?i:${hosts})`, `(?i)${hosts}`])
    assert.equal(matching(pattern.replaceAll('web', 'WEB')), ['web-3.eu', 'web-4xeu']);
  assert.equal(matching('\\\\p{L}{1,200}-4xeu'), ['web-4xeu']);
  assert.throws(() => matching(`(${hosts})+`), /at most 8000 are allowed/);
});

test('a query that would fill the memory is refused', () => {
  const nested = (wrap: (inner: string) => string): string =>
    Array.from({ length: 9 }).reduce<string>(wrap, 'label_replace(vector(1), "a", "xx", "", "")');
  const numbered = (label: string, series: number) => `count_values("${label}", vector(time() % ${series}))`;
  const overSteps = (inner: string) => `count_over_time((${inner})[40000s:1s])`;
  const table = [
    [nested((inner) => `label_join(${inner}, "a", ""${', "a"'.repeat(10)})`), /the label "a" makes .* at most 8192/],
    [nested((inner) => `label_replace(${inner}, "a", "${'$1'.repeat(10)}", "a", "(.*)")`), /at most 8192/],
    [overSteps(numbered('a', 1_000)), /count_values gives more than 4000000 values/],
    [overSteps(`${numbered('a', 20)} * on () group_left (b) ${numbered('b', 20)}`), /\* gives more than 4000000/],
    [overSteps(`last_over_time((${numbered('a', 200)})[1d:7m1s])`), /last_over_time gives more than 4000000/],
    [
      overSteps(['a', 'b', 'c', 'd', 'e'].map((label) => numbered(label, 90)).join(' or ')),
      /needs more than 16000000 values at once/,
    ],
  ] as const;
  for (const [query, message] of table)
    assert.throws(() => createPromqlStore().query(query, { startMs: 1e9, endMs: 1e9, stepMs: 0 }), message);
});

/** A shard with one host, which went offline at `now`. Its earlier rows have left memory. */
function evictedShard(now: number): Shard {
  const host = 'web-1' as HostId;
  const record = { host, labels: { zone: 'eu' }, state: 'offline', firstSeenMs: 0, lastSeenMs: now, stateSinceMs: now };
  const window = createHotWindow(budget);
  window.begin(host, now, now - 1);
  return { id: 0, hosts: new Map([[host, record]]), window, series: emptyStore() } as unknown as Shard;
}

const budget = createWindowBudget(() => 0);

function readShardsWith(samples: Files['samples']) {
  const series: Files['series'] = async () => ({ kind: 'found', series: [], missingThroughMs: null });
  const hasAll: Files['hasAll'] = () => true;
  const reader = createReader({ budget, pool: createInlinePool(reduce), files: { samples, series, hasAll } as Files });
  return createReadShards({ clock: createVirtualClock({ startMs: Date.UTC(2026) }), reader });
}

test('a range that is too long even for rollups is refused, and series can be listed over it', async () => {
  const matchers = [{ label: '__name__', op: '=', value: 'x' }] as const;
  const steps = { startMs: Date.UTC(2026), stepMs: 1, count: 1 };
  const rangeMs = 100 * 365 * 86_400_000;
  const readShards = readShardsWith(async () => ({ kind: 'tooMany', of: 'samples' }));
  const read = (fn: string) =>
    readShards([evictedShard(steps.startMs)], {
      matchers,
      fn,
      parameters: [],
      rangeMs,
      offsetMs: 0,
      atMs: null,
      steps,
    });
  assert.equal((await read('series')).series, []);
  const error: unknown = await read('max_over_time').catch((reason: unknown) => reason);
  assert.match(describeError(error), /use a shorter one/);
});

test("an agent's series in files ends 15 seconds after its last row, and does not come back", async () => {
  const last = Date.UTC(2026);
  const load = { metric: 'x', labels: {}, unit: '', kind: 'gauge' } as const;
  const recent = [hostRows('web-1', [load], [last - 2_000, last - 1_000, last], [1, 2, 3])];
  const read = readShardsWith((query) =>
    createMemoryHistory(createVirtualClock()).samples({ ...query, recent }, () => null),
  );
  const found: number[] = [];
  for (const afterMs of [14_000, 16_000, 299_500]) {
    const { series } = await read([evictedShard(last + 3_600_000)], {
      ...{ matchers: [{ label: '__name__', op: '=', value: 'x' }], fn: 'value', parameters: [], rangeMs: 300_000 },
      ...{ offsetMs: 0, atMs: null, steps: { startMs: last + afterMs, stepMs: 1, count: 1 } },
    });
    found.push(series.length);
  }
  assert.equal(found, [1, 0, 0]);
});

test('an alert rule sees a value of minus infinity', () => {
  const rule = parseRule('low', { promql: 'ln(x)', when: 'below', threshold: 0 });
  const series = [{ labels: { instance: 'web-1' }, values: Float64Array.of(-Infinity), has: Uint8Array.of(1) }];
  const answer = { value: { type: 'vector', series } as const, warnings: [] };
  assert.is(finish(promqlValues(answer, rule)).values.get('web-1'), Number.NEGATIVE_INFINITY);
});

test('while the files cannot be read, the metric `up` comes from memory, and the answer says that rows are missing', async () => {
  const now = Date.UTC(2026);
  let reads = 0;
  const read = readShardsWith(() => (reads++, Promise.reject(unavailable('the history process has ended'))));
  const { series, missingThroughMs } = await read([evictedShard(now)], {
    ...{ matchers: [{ label: '__name__', op: '=', value: 'up' }], fn: 'value', parameters: [], rangeMs: 300_000 },
    ...{ offsetMs: 0, atMs: null, steps: { startMs: now - 60_000, stepMs: 60_000, count: 2 } },
  });
  assert.equal(
    series.map(({ labels }) => labels),
    [{ __name__: 'up', instance: 'web-1' }],
  );
  assert.is(missingThroughMs, now - 1);
  assert.is(reads, 2, 'the hosts and the stored series are asked for, and neither of them again');
});

test('the dashboard for Grafana asks only for metrics that agents report', () => {
  const dashboard = readFileSync(new URL('docs/grafana/vedette-hosts.json', packageRoot), 'utf8');
  const reportedNames = Object.entries(hostMetrics).map(([metric, definition]) =>
    promqlName({ metric, ...definition }),
  );
  const queries = [...dashboard.matchAll(/"expr": (".*")/g)].map(([, text = '']) => JSON.parse(text) as string);
  assert.ok(queries.length > 10);
  for (const query of queries) {
    const text = query.replaceAll(/\$__(?:rate_)?interval/g, '1m');
    const names = formatPromql(parsePromql(text)).match(/\b(?:system|hw|container)_\w+(?=\{)/g) ?? [];
    assert.ok(names.length > 0 && names.every((name) => reportedNames.includes(name)), `${query}: ${names.join()}`);
  }
});

test.run();
