// The figures, names and units of panels, from the results of their queries.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Transformation } from '../../../src/core/features/saved-dashboards/model.ts';
import { isKnownUnit, REDUCERS, unitFromGrafana } from '../../../src/core/features/saved-dashboards/units.ts';
import { fittedAxes, type Line, placeLines } from '../../../web/src/charts/drawn-lines.ts';
import { type Fit, fitAxis } from '../../../web/src/charts/fit-axis.ts';
import { figuresOf, gaugeOf } from '../../../web/src/panels/figures.ts';
import { type Frame, framesOf } from '../../../web/src/panels/frames.ts';
import { withBuckets } from '../../../web/src/panels/heat/bucket-results.ts';
import { heatRows } from '../../../web/src/panels/heat/heat-rows.ts';
import { seriesFrom } from '../../../web/src/panels/histograms.ts';
import { toneOf } from '../../../web/src/panels/look.ts';
import { htmlOf } from '../../../web/src/panels/markdown.ts';
import { notesOf } from '../../../web/src/panels/notes.ts';
import type { PanelQuery, PanelSettings } from '../../../web/src/panels/panel-spec.ts';
import { reduce } from '../../../web/src/panels/reduce.ts';
import type { Labels, Result } from '../../../web/src/panels/results.ts';
import { seriesOf } from '../../../web/src/panels/series.ts';
import { gridFor, titleWithMacros, withMacros } from '../../../web/src/panels/steps.ts';
import { transform } from '../../../web/src/panels/transform.ts';
import { scaleOf, unitOfResult } from '../../../web/src/panels/units.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('panels');

/** Each series has a value at the times 0, 1, 2 and so on. */
function result(own: Partial<Result>, ...all: (readonly [Labels, ...number[]])[]): Result {
  const series = all.map(([labels, ...values]) => ({
    labels,
    samples: values.map((value, time) => [time, String(value)] as const),
  }));
  return { promql: 'x', id: 'A', type: 'values', unit: 'plain', series, omitted: 0, warnings: [], problem: '', ...own };
}

const figures = (panel: Partial<PanelSettings>, ...results: Result[]) =>
  figuresOf(framesOf(results, true), { queries: [], likeGrafana: true, ...panel });
const rowsOf = (frame: Frame = []) => [
  frame.map(({ title }) => title).join(),
  ...(frame[0]?.cells ?? []).map((_, row) => frame.map(({ cells }) => cells[row]).join()),
];

test('a value is written in the unit that Grafana means', () => {
  for (const [unit, value, text] of [
    ['none', 1_234_567, '1234567'],
    ['short', 1_234_567, '1.23 M'],
    ['bytes', 15.6 * 2 ** 30, '15.6 GiB'],
    ['decmbytes', 1500, '1.5 GB'],
    ['bps', -2.5e6, '-2.5 Mb/s'],
    ['reqps', 12_500, '12.5 k req/s'],
    ['ms', 0.25, '250 µs'],
    ['m', 180, '3 h'],
    ['dtdurations', 90_000, '1 d 1 h'],
    ['si:mV', 0.5, '500 µV'],
    ['currencyUSD', 12.5, '$12.5'],
    ['bool_yes_no', 0, 'No'],
    ['documents/s', 3, '3 documents/s'],
    ['constructor', 3, '3 constructor'],
  ] as const)
    assert.is(scaleOf(unitFromGrafana(unit)).format(value), text);
  assert.not(isKnownUnit('byts'));
});

test('no rounded figure reaches 100 %, zero or a threshold that its value has not reached', () => {
  for (const decimals of [undefined, 0, 1]) {
    assert.is(scaleOf('percentunit', { decimals }).format(0.9996), '99.96 %');
    assert.is(scaleOf('%', { decimals, marks: [80] }).format(79.99), '79.99 %');
    assert.is(scaleOf('ops', { decimals }).format(0.004), '0.004 ops/s');
  }
  assert.is(scaleOf('percent', { decimals: 2 }).format(100), '100.00 %');
  assert.is(scaleOf('').format(2026), '2026');
});

test('a timestamp is a date, and its age is not', () => {
  const then = Date.UTC(2026, 5, 15, 12) / 1000;
  assert.is(unitOfResult('s', 'max(last_backup_timestamp_seconds{job="a-b"})', [then, 0]), 'date');
  assert.is(unitOfResult('s', 'time() - last_backup_timestamp_seconds', [then]), 's');
  assert.is(unitOfResult('s', 'sum(node_cpu_seconds_total)', [then]), 's');
  assert.is(unitOfResult('s', 'response_time_seconds', [0.2]), 's');
  assert.match(scaleOf('date').format(then), '2026');
  assert.is(scaleOf('dateTimeAsIso').format(then * 1000), scaleOf('date').format(then));
  assert.is(scaleOf(unitOfResult('rpm', 'fan_speed', [900])).format(900), '900 rpm');
});

test('an axis fits its data, and tells its labels apart', () => {
  const labels = (unit: string, points: number[], fit?: Fit) =>
    fitAxis(scaleOf(unit), [points], fit).marks.map(({ text }) => text);
  assert.equal(labels('celsius', [61, 74]), ['60 °C', '65 °C', '70 °C', '75 °C']);
  assert.equal(labels('1', [0.9991, 0.9999]), ['99.9 %', '99.95 %', '100 %']);
  assert.equal(labels('By', [2 ** 28, 2 ** 30]), ['256 MiB', '512 MiB', '768 MiB', '1 GiB']);
  assert.equal(labels('%', [3, 4], { min: 0, max: 100 }), ['0', '50 %', '100 %']);
  assert.equal(labels('short', [0, 9.2e18]), ['0', '5e18', '1e19']);
  assert.equal(labels('bytes', [0, 2 ** 63]), ['0', '4 EiB', '8 EiB']);
  assert.equal(labels('short', [0, 2e24]), ['0', '1e24', '2e24']);
  for (const top of [1, 5]) assert.equal(labels('bool_yes_no', [0, top]), ['No', 'Yes']);
  const before = fitAxis(scaleOf(''), [[61, 74]]);
  assert.equal(fitAxis(scaleOf(''), [[66, 74]], {}, before), before);

  const values = fc.array(fc.double({ noNaN: true, min: -1e300, max: 1e300 }), { maxLength: 3 });
  fc.assert(
    fc.property(fc.constantFrom('', 'By', 's', '1', 'date', 'ns', 'pbytes'), values, (unit, points) => {
      const { low, high, marks } = fitAxis(scaleOf(unit), [points]);
      const slack = 1e-5 * (high - low) + 1e-290;
      return low < high && marks.length <= 6 && points.every((value) => value >= low - slack && value <= high + slack);
    }),
  );
});

test('stacks grow from zero in both directions, and leave other lines alone', () => {
  const line = (points: (number | null)[], own: Partial<Line> = {}): Line => ({
    ...{ name: '', colour: '', points, isStacked: true },
    ...own,
  });
  const lines = [line([1, 3]), line([2, 2], { isMirrored: true }), line([3, null]), line([-6, -2])];
  const placed = placeLines([...lines, line([5, 5], { isStacked: false })]);
  assert.is(placed.map(({ points }) => points).join(' '), '1,3 -2,-2 4,3 -8,-4 5,5');
  assert.is(
    placeLines(lines, true)
      .map(({ points }) => points)
      .join(' '),
    '0.25,1 -0.25,-0.5 1,1 -1,-1',
  );
  assert.is(fittedAxes([{ scale: scaleOf('') }], placeLines([line([100, 101])]))[0]?.low, 0);
});

test('series have the names that Grafana gives them', () => {
  const names = (name: string | undefined, ...all: Labels[]) =>
    figures({}, result({ name }, ...all.map((labels) => [labels, 1] as const))).map((one) => one.name);
  assert.equal(names(undefined, { __name__: 'up', job: 'a', b: 'c' }, {}), ['up{b="c", job="a"}', 'x']);
  assert.equal(names('__auto', { job: 'a' }, { job: 'b' }), ['a', 'b']);
  assert.equal(names('__auto', { job: 'a', b: 'c' }), ['{b="c", job="a"}']);
  assert.equal(names('{{ job }} in{{none}}', { job: 'a' }), ['a in']);
});

test('reducers skip NaN, except those that count or take an end', () => {
  const cells = [Number.NaN, 4, 7, null, 1, Number.NaN];
  assert.is(
    REDUCERS.map((name) => `${name}=${reduce(cells, name)}`).join(' '),
    'lastNotNull=1 last=NaN firstNotNull=4 first=NaN min=1 max=7 mean=4 median=4 sum=12 count=5 range=6 diff=-3 delta=4 changeCount=4 distinctCount=4',
  );
  assert.equal([reduce([], 'sum'), reduce([], 'mean'), reduce([1], 'constructor')], [0, null, null]);
});

test('overrides, mappings and thresholds decide the text and the tone of a figure', () => {
  const shown = figures(
    {
      unit: 'percent',
      thresholds: [{ color: 'green' }, { from: 80, color: 'rgba(245, 54, 54, 0.9)' }],
      mappings: [{ value: '0', text: 'Idle', color: 'blue' }],
      overrides: [
        { name: 'b', displayName: 'Bee' },
        { regex: '^Bee$', unit: 'bytes' },
        { query: 'B', hidden: true },
      ],
    },
    result({ name: '{{n}}', unit: 'percent' }, [{ n: 'a' }, 0], [{ n: 'b' }, 2048], [{ n: 'c' }, 25]),
    result({ id: 'B' }, [{}, 1]),
  );
  assert.equal(
    shown.map(({ name, text, tone, why }) => [name, text, tone, why].join()),
    ['a,Idle,blue,', 'Bee,2 KiB,bad,from 80 B', 'c,25 %,ok,below 80 %'],
  );
  assert.equal(
    shown.map((one) => gaugeOf(shown)(one, one.value)),
    [0, 1, 0.25],
  );
  assert.is(
    ['#EAB839', '#299c46', '#d44a3a', '#00f', 'semi-dark-purple', 'text', '#808080', 'url(x)'].map(toneOf).join(),
    'warn,ok,bad,blue,purple,,,',
  );
});

test('a figure can be a label, or each row of a table', () => {
  const table = result({ format: 'table' }, [{ version: '1.10' }, 1], [{ version: '2.0' }, 5]);
  const texts = (panel: Partial<PanelSettings>) => figures(panel, table).map(({ name, text }) => `${name}=${text}`);
  assert.equal(texts({ columns: '^version$', reduce: 'first' }), ['version=1.10']);
  assert.equal(texts({ eachRow: true }), ['1.10=1', '2.0=5']);
});

test('transformations give the rows and the names of columns that Grafana gives', () => {
  const tables = [
    result({ format: 'table' }, [{ pod: 'a', ns: 'x' }, 1], [{ pod: 'b', ns: 'x' }, 2]),
    result({ format: 'table', id: 'B' }, [{ pod: 'b', ns: 'x' }, 20], [{ pod: 'c', ns: 'y' }, 30]),
  ];
  const after = (...steps: Transformation[]) => rowsOf(transform(framesOf(tables, true), steps).frames[0]);
  assert.equal(after({ kind: 'merge' }), ['Time,ns,pod,Value #A,Value #B', '0,x,a,1,', '0,x,b,2,20', '0,y,c,,30']);
  assert.equal(after({ kind: 'join', by: 'pod', inner: true }), [
    'pod,Time 1,ns 1,Value #A,Time 2,ns 2,Value #B',
    'b,0,x,2,0,x,20',
  ]);
  assert.equal(
    after(
      { kind: 'join', by: 'pod' },
      { kind: 'organize', exclude: ['Time', 'ns 2'], order: ['Value #B', 'pod'], rename: [['ns 1', 'Space']] },
      { kind: 'rename', regex: 'Value #(.)', to: '$1' },
      { kind: 'sort', by: 'B', descending: true },
      { kind: 'keep', names: ['pod', 'Space'], regex: '^B$' },
    ),
    ['B,pod,Space', '30,c,', '20,b,x', ',a,x'],
  );
  assert.equal(after({ kind: 'merge' }, { kind: 'group', by: ['ns'], aggregate: [['Value #A', 'sum']] }), [
    'ns,Value #A (sum)',
    'x,3',
    'y,0',
  ]);
  assert.match(
    transform(framesOf(tables, true), [{ kind: 'join', by: 'ns' }]).notes.join(),
    'leaves out 1 of the rows',
  );
  const series = framesOf([result({}, [{ pod: 'a' }, 1], [{ pod: 'b' }, 2])], true);
  const { frames } = transform(series, [{ kind: 'labels' }, { kind: 'merge' }]);
  assert.equal(rowsOf(frames[0]), ['Time,Value,pod', '0,1,a', '0,2,b']);
  const named = framesOf([result({ name: '{{pod}}' }, [{ pod: 'a' }, 1, 3], [{ pod: 'b' }, 2, 4])], true);
  const ofSeries = (...steps: Transformation[]) => rowsOf(transform(named, steps).frames[0]);
  assert.equal(ofSeries({ kind: 'calculate', title: 'All', by: 'sum', alone: true }), ['Time,All', '0,3', '1,7']);
  assert.equal(ofSeries({ kind: 'calculate', title: 'c', by: '/', of: ['b', '4'] }, { kind: 'limit', rows: 1 }), [
    'Time,a,b,c',
    '0,1,2,0.5',
  ]);
  assert.equal(ofSeries({ kind: 'reduce', columns: [['Mean', 'mean']] }), ['Field,Mean', 'a,2', 'b,3']);
  assert.equal(ofSeries({ kind: 'labels', names: ['other'] }), ['Time,Value', '0,1', '1,3']);
});

test('a heat map has the counts of single buckets, or counts the values itself', () => {
  const rows = (given: Result) =>
    heatRows(seriesOf(framesOf([given], true), { queries: [] }, { start: 0, end: 1, step: 1 })).rows.flatMap(
      ({ name, points }) => (points.some(Boolean) ? `${name}: ${points.join()}` : []),
    );
  const buckets = [
    [{ le: '+Inf' }, 9, 9],
    [{ le: '10' }, 5, 9],
    [{ le: '0.5' }, 1, 2],
    [{ le: '0.5', job: 'other' }, 10, 10],
  ] as const;
  assert.equal(rows(result({ format: 'heatmap', unit: 's' }, ...buckets)), ['500 ms: 11,12', '10 s: 4,7', '+Inf: 4,0']);
  assert.equal(rows(result({}, [{ n: 'a' }, 0, 24], [{ n: 'b' }, 0.5, 3])), ['1: 2,', '3: ,1', '24: ,1']);
});

type Bucket = readonly [lower: number, upper: number, count: number];

/** A series with a native histogram at the times 0, 1, 2 and so on. */
function native(...samples: (readonly Bucket[])[]) {
  const text = (value: number) => `${value}`.replace('Infinity', value > 0 ? '+Inf' : 'Inf');
  const histograms = samples.map((all, time) => {
    const count = `${all.reduce((sum, bucket) => sum + bucket[2], 0)}`;
    const buckets = all.map(([lower, upper, own]) => [0, text(lower), text(upper), text(own)] as const);
    return [time, { count, sum: '1', ...(all.length > 0 && { buckets }) }] as const;
  });
  return seriesFrom({ metric: {}, histograms });
}

function nativeRows(series: Result['series'], own: Partial<PanelSettings> = {}): string[] {
  const panel = { queries: [], kind: 'heatmap', ...own } as const;
  const results = withBuckets([result({ series, name: '{{job}}', unit: '/s', boundUnit: 's' })], panel);
  const drawn = seriesOf(framesOf(results, own.likeGrafana), panel, { start: 0, end: 1, step: 1 });
  return heatRows(drawn, own.seriesAsRows).rows.map(({ name, points }) => `${name}: ${points.join()}`);
}

test('a heat map adds up native histograms in the buckets of the coarsest one, and has rows for the empty buckets', () => {
  const coarse = native([[1, 2, 3]], [[8, 16, 1]]);
  const fine = native([[Math.SQRT2, 2, 4]], [[2, 2 * Math.SQRT2, 5]]);
  const rows = ['1 s: 0,0', '2 s: 7,0', '4 s: 0,5', '8 s: 0,0', '16 s: 0,1'];
  assert.equal(nativeRows([coarse, fine]), rows);
  // A panel of Grafana needs no `format` for them.
  assert.equal(nativeRows([coarse, fine], { likeGrafana: true, seriesAsRows: true, unit: 's' }), rows);
});

test('a heat map has the buckets around and below zero, custom ones, and no observations', () => {
  const signed = native([[-2, -1, 1]], [[-(2 ** -128), 2 ** -128, 2]]);
  assert.equal(nativeRows([signed], { unit: 'none' }), ['-2: 0,0', '-1: 1,0', '0: 0,2']);
  const custom = native([[-Infinity, 0.1, 1]], [[0.3, 5, 2]]);
  const rows = ['100 ms: 1,0', '300 ms: 0,0', '5 s: 0,2', '+Inf: 3,0'];
  assert.equal(nativeRows([custom, native([[5, Infinity, 3]])]), rows);
  assert.equal(nativeRows([native([], [])]), ['+Inf: 0,0']);
});

test('a heat map of any native histograms has few rows, and loses no observation', () => {
  const bucket = fc.tuple(fc.integer({ min: -4, max: 8 }), fc.integer({ min: -60, max: 60 }), fc.boolean());
  fc.assert(
    fc.property(fc.array(bucket, { minLength: 1, maxLength: 200 }), (all) => {
      const buckets = all.map(([schema, index, isNegative]): Bucket => {
        const boundOf = (at: number) => 2 ** (at * 2 ** -schema);
        return isNegative ? [-boundOf(index), -boundOf(index - 1), 1] : [boundOf(index - 1), boundOf(index), 1];
      });
      const counts = nativeRows([native(buckets)]).map((row) => Number(/: (\d+),$/.exec(row)?.[1]));
      assert.ok(counts.length <= 70, `${counts.length} rows`);
      assert.is(reduce(counts, 'sum'), all.length);
    }),
  );
});

test('other panels show the count of a native histogram, and every panel says what it does with a mix', () => {
  const histograms = result({ series: [native([[1, 2, 3]], [[1, 2, 5]])] });
  assert.is(figures({}, histograms)[0]?.text, '5');
  const notes = (kind: PanelSettings['kind'], ...results: Result[]) =>
    notesOf(results, { queries: [], kind, likeGrafana: true }).map(({ text }) => text);
  assert.match(notes('gauge', histograms).join(), /^Each histogram is shown as its count.*histogram_quantile/);
  assert.equal(notes('heatmap', histograms), []);
  const changing = seriesFrom({ metric: {}, values: [[1, '7']], histograms: [[0, { count: '3', sum: '9' }]] });
  assert.equal(changing.samples.join(' '), '0,3 1,7');
  assert.match(notes('chart', result({ series: [changing] })).join(), /^The result mixes numbers with histograms/);
  assert.equal(notes('heatmap', histograms, result({ promql: 'classic' }, [{ le: '1' }, 4])), [
    'classic: Only native histograms are drawn. The numbers of 1 series are left out.',
  ]);
});

test('a sum of too many series says that some are missing', () => {
  const [note] = notesOf([result({ omitted: 1200 }, [{}, 1])], { queries: [], kind: 'pie', likeGrafana: true });
  assert.is(note?.text, 'These are the 1 largest of 1,201 series; 1,200 are left out, also of sums and shares.');
});

test('the macros have the lengths that Grafana gives them, or else those for a scrape each minute', () => {
  const ranges = (seconds: number, own: Partial<PanelQuery> = {}, kind: 'chart' | 'number' = 'chart') => {
    const query = { promql: '$__interval $__rate_interval $__range', ...own };
    return withMacros(query, gridFor({ kind, queries: [query] }, [1e9 - seconds, 1e9]));
  };
  for (const kind of ['chart', 'number'] as const) {
    assert.is(ranges(300, {}, kind), '15s 60s 300s');
    assert.is(ranges(6 * 3600, {}, kind), '60s 75s 21600s');
    assert.is(ranges(300, { stepMin: '5s' }, kind), '5s 20s 300s');
    assert.is(ranges(300, { stepMin: '1m' }, kind), '60s 240s 300s');
    assert.is(ranges(300, { isSlow: true }, kind), '120s 240s 300s');
  }
});

test('a chart does not draw the rows of several series as one line', () => {
  const lines = (...all: Labels[]) => {
    const table = result({ format: 'table' }, ...all.map((labels) => [labels, 1, 2] as const));
    return seriesOf(framesOf([table], true), { queries: [] }, { start: 0, end: 1, step: 1 }).length;
  };
  assert.equal([lines({ pod: 'a' }), lines({ pod: 'a' }, { pod: 'b' })], [1, 0]);
});

test('patterns match and replace as in JavaScript, and end even if they nest repetitions', () => {
  const renamed = (name: string, regex: string, to: string) =>
    transform(framesOf([result({ name }, [{}, 1])], true), [{ kind: 'rename', regex, to }]).frames[0]?.[1]?.title;
  for (const regex of [
    '(\\w+)-(x)?',
    '^(?!Time)(.)',
    '^((?!a|b).)*$',
    '(?<n>\\d+)',
    '(?<=-)(.*)',
    '[^]',
    '\\u0077',
    '',
  ])
    for (const to of ['<$1|$2>', '$&$$', '$<n>', 'a\\b'])
      assert.is(renamed('web-10', regex, to), 'web-10'.replace(new RegExp(regex), to), `${regex} to ${to}`);
  const long = 'a'.repeat(200);
  for (const regex of ['^(\\w+_?)*!$', '^(a|a)*!$', '^(?!b)(\\w+_?)*!$']) assert.is(renamed(long, regex, ''), long);
});

test('the series of an axis of their own lack the ends of the panel, and a figure has its prefix and suffix', () => {
  const overrides = [{ name: 'b', ownAxis: true, max: 5 }];
  const shown = figures(
    { min: 0, max: 1, prefix: '~', suffix: ' free', overrides },
    result({ name: '{{n}}', unit: 'bytes' }, [{ n: 'a' }, 1], [{ n: 'b' }, 2048]),
  );
  assert.equal(
    shown.map(({ text, field: { look } }) => [text, look.min, look.max].join()),
    ['~1 B free,0,1', '~2 KiB free,,5'],
  );
});

test('a title names the times that the query of its panel has used', () => {
  const queries = [{ promql: 'up' }, { promql: 'increase(x[$__interval])', stepMin: '2m' }];
  for (const kind of ['chart', 'number'] as const) {
    const grid = gridFor({ kind, queries }, [1e9 - 3600, 1e9]);
    assert.is(titleWithMacros('$5 / $__interval in $__range', queries, grid), '$5 / 120s in 3600s');
  }
});

test('Markdown runs nothing, loads nothing, and links only to web pages', () => {
  const html = htmlOf(
    '**b** <script>x</script> <img src=x onerror=y> ![logo](https://a.example/i.png) [j](javascript:x) [d](data:text/html,x) [r](//a.example) <mailto:a@b.example> [ok](https://a.example/"onclick="x)',
  );
  assert.equal(html.match(/<[a-z][^>]*>/g), [
    '<p>',
    '<strong>',
    '<a href="https://a.example/%22onclick=%22x" target="_blank" rel="noopener noreferrer">',
  ]);
});

test('the last value of a long range is that of its last second', () => {
  const now = 1e9 + 17;
  assert.is(gridFor({ kind: 'number', reduce: 'last', queries: [{ promql: 'up' }] }, [now - 172_800, now]).end, now);
});

test.run();
