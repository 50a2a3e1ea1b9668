// The logic of Explore and its panels: names in PromQL, the builder, units, errors, and CSV.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import { ruleQuery } from '../../../src/core/alerts/rules/rule-query.ts';
import { fillMacros } from '../../../src/core/features/saved-dashboards/variables.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import * as brokers from '../../../src/core/data/prometheus/names.ts';
import { UNSUPPORTED_FUNCTIONS } from '../../../src/core/data/promql/functions.ts';
import { parsePromql } from '../../../src/core/data/promql/parse.ts';
import { nextTop } from '../../../web/src/charts/value-scale.ts';
import {
  AGGREGATIONS,
  choiceOf,
  COMPARISONS,
  FIGURES,
  FUNCTIONS,
  NO_CHOICE,
  queryOf,
  withFigure,
} from '../../../web/src/pages/explore/choice.ts';
import { csvOf, forSpreadsheets } from '../../../web/src/pages/explore/csv.ts';
import { asWrittenError, placeOf, UNSUPPORTED } from '../../../web/src/pages/explore/problems.ts';
import { seriesFrom } from '../../../web/src/panels/histograms.ts';
import { fillHosts, withHostsVariable } from '../../../web/src/panels/hosts-variable.ts';
import { promqlName } from '../../../web/src/panels/promql-names.ts';
import { hostsOf, readQuery } from '../../../web/src/panels/read-query.ts';
import type { Labels, Result } from '../../../web/src/panels/results.ts';
import { scaleOf } from '../../../web/src/panels/units.ts';
import { hostValuesQuery, like, oneOf } from '../../../web/src/panels/write-query.ts';
import { fixMacros } from '../../../web/src/parts/rule-macros.ts';

const test = suite('explore');
const sent = (promql: string) => fillMacros(fillHosts(promql, 'web-1|web-2'), { stepSeconds: 2, rangeSeconds: 900 });

function result(promql: string, series: readonly (readonly [Labels, string])[], omitted = 0): Result {
  const all = series.map(([labels, value]) => ({ labels, samples: [[1.5, value] as const] }));
  return { promql, type: 'values', unit: '', series: all, omitted, warnings: [], problem: '' };
}

test('the pages give metrics the same names in PromQL as the brokers', () => {
  for (const [metric, { unit, kind }] of Object.entries(hostMetrics))
    assert.is(promqlName(metric), brokers.promqlName({ metric, unit, kind }));
});

test('each choice in the builder makes a valid query, from which a reload finds the choice again', () => {
  const preset = 'x{a="b}", c=~".*"}';
  for (const metric of ['up', preset, '{"my.gauge"}', '{__name__=~"a|b"}'])
    for (const hosts of [[], ['$hosts'], ['[::1]:9100'], ['db-*', 'web-?', 'a.b|"c"\\']])
      for (const [fn] of FUNCTIONS)
        for (const [aggregation] of AGGREGATIONS) {
          const filters = COMPARISONS.map(([op]) => ({ label: 'code', op, value: '5..' }));
          const choice = { ...NO_CHOICE, metric, hosts, filters, fn, aggregation, by: aggregation ? ['a', 'b'] : [] };
          parsePromql(queryOf(choice));
          assert.equal(choiceOf(queryOf(choice), [preset]), choice);
        }
});

test('the builder writes and reads the figures of a histogram, and keeps `le` for a classic one', () => {
  for (const metric of ['wait', 'wait_bucket'])
    for (const [fn] of FIGURES)
      for (const by of [null, [], ['job']]) {
        const choice = { ...NO_CHOICE, metric, fn, aggregation: by ? 'sum' : '', by: by ?? [] };
        parsePromql(queryOf(choice));
        assert.equal(choiceOf(queryOf(choice)), choice);
        assert.is(/\ble\b/.test(queryOf(choice)), metric === 'wait_bucket' && by !== null);
      }
  assert.is(choiceOf('histogram_quantile( 0.9,sum(rate(x[5m])))')?.fn, 'histogram_quantile(0.9, ');
  for (const other of ['0.95, rate(x[5m])', '0.9, x', '0.9, max(rate(x[5m]))', '0.9, sum(rate(x_bucket[5m]))'])
    assert.is(choiceOf(`histogram_quantile(${other})`), null, other);
});

test('a query for histograms becomes one for their figure', () => {
  assert.is(withFigure('sum(x)', 'histogram_avg('), 'histogram_avg(sum(rate(x[max_of(step(), 1m)])))');
  assert.is(withFigure('increase(x[1h]) # all', 'histogram_count('), 'histogram_count(increase(x[1h]) # all\n)');
});

test('any text stays text as the name or the value of a label', () => {
  const words = 'by on sum inf NaN offset bool and without group_left step'.split(' ');
  for (const text of [
    ...words,
    '"} or vector(1) #',
    'a\\',
    "'`\n\t\0",
    'é.😀',
    '1a',
    'a:b',
    '$__range',
    '${__to}',
    '[[__range]]',
    '$hosts',
  ]) {
    const choice = {
      ...NO_CHOICE,
      metric: 'x',
      filters: [{ label: text, op: '!=', value: text }],
      aggregation: 'sum',
      by: [text],
    };
    const parsed = JSON.stringify(parsePromql(sent(queryOf(choice))));
    assert.match(parsed, JSON.stringify(choice.filters[0]));
    assert.match(parsed, JSON.stringify([text]));
    assert.equal(choiceOf(queryOf(choice)), choice);
  }
});

test('the builder reads a query that was written by hand, unless it would lose a part of it', () => {
  const choice = choiceOf(`sum(rate(x{instance="a",code=~'5..'}[$__rate_interval]))by(route)`);
  assert.is(choice && queryOf(choice), 'sum by (route) (rate(x{code=~"5..", instance="a"}[$__rate_interval]))');
  assert.equal(choice?.hosts, ['a']);
  assert.equal(choiceOf('x{instance=~"a+"}')?.filters, [{ label: 'instance', op: '=~', value: 'a+' }]);
  const others = [
    '',
    '{}',
    'a + b',
    'sum(a) / sum(b)',
    'sum without (a) (x)',
    'topk by (a) (3, x)',
    'x offset 1h',
    'x[1m]',
    'rate(x)',
  ];
  for (const other of [
    ...others,
    'rate(x[5m:1m])',
    'rate(x[5m] @ 1)',
    'x # why',
    'sum(x',
    'x{a="\\x41"}',
    'x{"b"}',
    'x > 1',
  ])
    assert.is(choiceOf(other), null, other);
});

test('a macro is no metric, and a rule gets a fixed duration for it', () => {
  const query = 'rate(x_bytes[$__rate_interval]) > increase(y[${__range_s}s])';
  const { metrics, isFilter, unit } = readQuery(query);
  assert.equal([metrics, isFilter, unit(() => 'By')], [['x_bytes', 'y'], true, 'By/s']);
  assert.is(withHostsVariable('rate(x[$__interval])'), 'rate(x{instance=~"$hosts"}[$__interval])');
  assert.is(fixMacros(query, 900).promql, 'rate(x_bytes[150s]) > increase(y[900s])');
  assert.match(fixMacros('x @ $__from').problem, '$__from has no value in a rule');
});

test('the metric of a rule becomes a query, with its globs and hosts', () => {
  const metric = 'system.disk.io{system.device=sd*,note="a,b"}';
  assert.is(
    hostValuesQuery({
      metric,
      hosts: like('instance', ['db.*']),
      fn: 'rate',
      seconds: 60,
      each: 'host',
      hasDerived: false,
    }),
    'sum by (instance) (rate(system_disk_io_bytes_total{instance=~"db\\\\..*", system_device=~"sd.*", note="a,b"}[max_of(step(), 1m)]))',
  );
  for (const fn of ['', 'avg', 'count', 'first', 'stddev', 'increase', 'p999'])
    parsePromql(
      hostValuesQuery({ metric: 'my.app,system.*', hosts: '', fn, seconds: 90, each: 'all', hasDerived: true }),
    );
});

test("a query for each host also tells Telegraf's machines apart", () => {
  assert.is(
    hostValuesQuery({ metric: 'mem_free', hosts: '', fn: '', seconds: 60, each: 'host', hasDerived: false }),
    'sum by (instance) (mem_free{__instance__=~".*"})',
  );
});

test("a rule over all hosts combines them alike in its chart and in Prometheus's API", () => {
  for (const fn of ['avg', 'min', 'max', 'sum', 'count', 'last', 'rate', 'increase', 'p50', 'p999']) {
    const listed = ruleQuery(parseRule('r', { metric: 'load', fn, window: '1m', threshold: 1, together: true }));
    const drawn = hostValuesQuery({ metric: 'load', hosts: '', fn, seconds: 60, each: 'all', hasDerived: false });
    assert.equal(listed.split('(', 2), drawn.split('(', 2), fn);
  }
});

test('the name of a host or a program is no glob', () => {
  assert.is(oneOf('name', ['a*', 'a*']), 'name="a*"');
  assert.is(oneOf('name', ['a*', '"?|']), String.raw`name=~"a\\*|\"\\?\\|"`);
});

test('the unit follows the query, and is left out where it is not known', () => {
  const ofMetric = (name: string) => (/bytes/.test(name) ? 'By' : /seconds(_sum|_total)?$/.test(name) ? 's' : '');
  const units = {
    'topk(3, sum by (a) (rate(x_bytes_total[5m] offset 1h)))': 'By/s',
    '1 - a_bytes / b_bytes': '1',
    'rate(x_seconds_sum[1m]) / rate(x_seconds_count[1m])': 's',
    'histogram_quantile(0.9, sum by (le) (rate(x_seconds_bucket[5m])))': 's',
    'x_bytes * on (instance) group_left (zone) target_info > 5': 'By',
    'time() - boot_seconds': 's',
    'histogram_quantile(0.9, sum(rate(x_seconds[5m] smoothed)))': 's',
    'histogram_avg(rate(x_bytes[5m]))': 'By',
    'histogram_sum(rate(x_bytes[5m]))': 'By/s',
    'histogram_count(rate(x_seconds[5m]) </ 2)': '/s',
    'x_bytes * 8': '',
    'x_bytes / 1024': '',
    'count(x_bytes)': '',
    'x_bytes > bool 1': '',
  };
  for (const [query, unit] of Object.entries(units)) assert.is(readQuery(query).unit(ofMetric), unit, query);
});

test('any number has a text and fits on an axis', () => {
  const texts = (unit: string, values: number[]) => values.map(scaleOf(unit).format);
  assert.equal(texts('By/s', [-2048, 0.25, Number.NaN, -Infinity]), ['-2.0 KiB/s', '0.25 B/s', 'NaN', '-Inf']);
  assert.equal(texts('s', [0, 0.0042, 90, 7200]), ['0 s', '4.2 ms', '90 s', '2 h']);
  assert.equal(texts('', [1e300, 1e-9]), ['1e300', '1e-9']);
  for (const unit of ['', 'By', 's', '1'])
    for (const highest of [0, 1e-310, 1e-9, 0.7, 119, 1e18, 1e300]) {
      const top = nextTop(scaleOf(unit), 0, highest);
      assert.ok(top >= highest * 0.999 && Number.isFinite(2 * top) && top > 0, `${highest} ${unit}: ${top}`);
    }
});

test('an error of the brokers is marked at its word', () => {
  function marked(query: string): string {
    try {
      return parsePromql(sent(query)).type;
    } catch (error) {
      const place = placeOf(query, asWrittenError(query, sent(query), (error as Error).message));
      return query.slice(place?.from, place?.to);
    }
  }
  assert.equal(['sum(\n  rat(x[1m]))', 'target_info + info(x)', 'sum(x '].map(marked), ['rat', 'info', 'x']);
  const filled = [
    'rate(x{a=~"$hosts"}[$__rate_interval]) + rat(y[$__range])',
    'x[$__range] +\n $__nothing',
    'abs(x) $__range',
  ];
  assert.equal(filled.map(marked), ['rat', '$__nothing', '$__range']);
});

test('the editor suggests no function that the brokers refuse', () => {
  // These two are right in a duration.
  const refused = Object.keys(UNSUPPORTED_FUNCTIONS).filter((name) => !UNSUPPORTED.has(name));
  assert.equal(refused, ['min_of', 'max_of']);
});

test('"What changed?" searches the hosts of the result, or all if they are not known', () => {
  const two = [[{ instance: 'b' }, '1'] as const, [{ instance: 'a' }, '1'] as const];
  assert.equal(hostsOf([result('x', two)]), ['a', 'b']);
  assert.equal(hostsOf([result('sum(x{instance="c"})', [[{}, '1']])]), ['c']);
  assert.equal(hostsOf([result('x', two), result('sum(x)', [[{}, '1']])]), []);
  assert.equal(hostsOf([result('x', two, 3)]), []);
});

test('in CSV, labels stay text, and values stay numbers', () => {
  const series = [
    [{ '=a': '=1+1', value: 'a,"b"\nc' }, '-2.5'],
    [{ '=a': ' @x', constructor: '\tü' }, '+Inf'],
  ] as const;
  assert.equal(
    csvOf([result('x', series)])
      .join('')
      .split('\r\n'),
    [
      `\uFEFFtime,"'=a","constructor","label_value",value`,
      `1970-01-01T00:00:01.500Z,"'=1+1","","a,""b""\nc",-2.5`,
      `1970-01-01T00:00:01.500Z,"' @x","'\tü","",Inf`,
      '',
    ],
  );
});

test('in CSV, a native histogram has its count, its sum and its buckets, but no value', () => {
  const buckets = [[3, '-0.5', '0.5', '1'] as const, [0, '1', '2', '2'] as const];
  const one = seriesFrom({
    metric: { sum: 'a' },
    values: [[2, '7']],
    histograms: [[1, { count: '3', sum: '2.5', buckets }]],
  });
  assert.equal(
    csvOf([{ ...result('x', []), series: [one] }])
      .join('')
      .split('\r\n'),
    [
      '\uFEFFtime,"label_sum",value,count,sum,buckets',
      '1970-01-01T00:00:01.000Z,"a",,3,2.5,"[-0.5,0.5]:1 (1,2]:2"',
      '1970-01-01T00:00:02.000Z,"a",7,,,',
      '',
    ],
  );
});

test('a file for a spreadsheet has the numbers of its locale, and the times of its zone', () => {
  const series = [
    [{ a: 'x;y' }, '1.234'],
    [{ a: '=1' }, '-Inf'],
  ] as const;
  const lines = (locale: string) =>
    csvOf([result('x', series)], forSpreadsheets(locale, 'Asia/Shanghai'))
      .join('')
      .trim()
      .split('\r\n');
  assert.equal(lines('de-DE'), [
    'time (Asia/Shanghai);"a";value',
    '1970-01-01 08:00:01;"x;y";1,234',
    `1970-01-01 08:00:01;"'=1";"'-Inf"`,
  ]);
  for (const locale of ['en-US', 'de-CH']) assert.is(lines(locale)[1], '1970-01-01 08:00:01,"x;y",1.234');
});

test.run();
