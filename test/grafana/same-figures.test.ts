// level: slow
// needs: grafana
// Grafana's own libraries are the judge: they get the settings and the series that an imported panel gets.
import { lastValueFrom } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { translateDashboard } from '../../src/core/features/saved-dashboards/grafana/translate.ts';
import type { Panel } from '../../src/core/features/saved-dashboards/model.ts';
import { REDUCERS, unitFromGrafana } from '../../src/core/features/saved-dashboards/units.ts';
import { chosenOf, fillMacros, fillVariables } from '../../src/core/features/saved-dashboards/variables.ts';
import { finish } from '../../src/core/base/work.ts';
import type { TimeView } from '../../web/src/charts/time-view.ts';
import { optionsOf, textOf } from '../../web/src/pages/dashboards/variable-options.ts';
import { figuresOf } from '../../web/src/panels/figures.ts';
import { type Cell, framesOf } from '../../web/src/panels/frames.ts';
import { legendFigures } from '../../web/src/panels/legend-figures.ts';
import { ownRange } from '../../web/src/panels/own-range.ts';
import { reduce } from '../../web/src/panels/reduce.ts';
import type { Labels, Result } from '../../web/src/panels/results.ts';
import { seriesOf } from '../../web/src/panels/series.ts';
import { gridFor, withMacros } from '../../web/src/panels/steps.ts';
import { transform } from '../../web/src/panels/transform.ts';
import { scaleOf } from '../../web/src/panels/units.ts';
import { fc } from '../support/fast-check.ts';
import { loadGrafana, type Untyped } from '../support/grafana-libraries.ts';

const test = suite('the figures of Grafana');
let grafana: Untyped;
let theme: unknown;

test.before(async () => {
  grafana = await loadGrafana();
  theme = grafana.createTheme();
  const steps = new Map<string, Untyped>(
    Object.values<Untyped>(grafana.standardTransformers).map((one) => [one.id, one]),
  );
  // The former name of this transformation.
  steps.set('seriesToColumns', steps.get('joinByField'));
  grafana.standardTransformersRegistry.setInit(() =>
    [...steps].map(([id, step]) => ({ id, name: id, transformation: () => step })),
  );
});

const imported = (json: object) => finish(translateDashboard({ panels: [], ...json })).dashboard;
const variableOf = (json: object) => imported({ templating: { list: [{ name: 'v', ...json }] } }).variables?.[0];
const panelOf = (json: object) => imported({ panels: [{ targets: [{ expr: 'x' }], ...json }] }).panels[0] as Panel;
const displayOf = (config: object) => grafana.getDisplayProcessor({ field: { type: 'number', config }, theme });
const wholeText = ({ prefix = '', text, suffix = '' }: Untyped): string => prefix + text + suffix;

/** Collects the cases in which the two differ, so that a run names them all. */
function judge() {
  const differences: string[] = [];
  let cases = 0;
  return {
    compare(what: unknown, ours: unknown, theirs: unknown): void {
      const [own, right] = [ours, theirs].map((one) => JSON.stringify(one));
      cases++;
      if (own !== right) differences.push(`${JSON.stringify(what)}:\n  ours    ${own}\n  Grafana ${right}`);
    },
    end(casesMin: number): void {
      if (differences.length > 0)
        throw new Error(`${differences.length} differ:\n${differences.slice(0, 20).join('\n')}`);
      assert.ok(cases >= casesMin, `only ${cases} cases`);
    },
  };
}

test('a variable is filled in as Grafana does, in each format, or its panel is not drawn', () => {
  const { compare, end } = judge();
  const state = { state: { name: 'v' } };
  for (const values of [['a'], ['a.b:80/c'], ['C:\\x', `"it's"`], ['(a|b)*', 'ü ^$[]{}+?!', '1']])
    for (const multi of values.length > 1 ? [true] : [true, false]) {
      const list = [{ name: 'v', type: 'query', query: 'x', multi }];
      const chosen = new Map([['v', chosenOf({ name: 'v', kind: 'query', multiple: multi }, values)]]);
      const value = multi ? values : values[0];
      compare(values, fillVariables('$v', chosen, 'query'), grafana.interpolateQueryExpr(value, { multi }));
      const ids: string[] = grafana.formatRegistry.list().map(({ id }: Untyped) => id);
      for (const format of [...ids.filter((id) => id !== 'text'), 'join:|', 'join:', 'join: or ']) {
        const panels = [{ type: 'stat', targets: [{ expr: `x{a=~\`\${v:${format}}\`}` }] }];
        if (imported({ templating: { list }, panels }).panels[0]?.undrawn !== undefined) continue;
        const [id, ...words] = format.split(':');
        const right = grafana.formatRegistry.get(id).formatter(value, words, state);
        compare([format, value], fillVariables(`\${v:${format}}`, chosen, 'query'), right);
      }
    }
  end(70);
});

test('a regex and a sort give the same choices', () => {
  const { compare, end } = judge();
  const texts = ['web-10:80', 'Web-9:81', 'db', 'web-09:80', 'DB', '9', '10', 'é1', 'x{a="1",b="two"} 1', 'db'];
  const metricNames = texts.map((text) => ({ text }));
  const parts = ['/(\\d+)/g', '/web-(.*):/i', '/(?<text>\\w+)-(?<value>\\d+)/', '/b="(?<text>\\w+)|a="(?<value>\\d)/g'];
  for (const regex of ['', 'web.*', '(.*):80', 'db|9', '/db/', '/^(?!web).*/', '/(?<value>\\d+):/', ...parts])
    for (let sort = 0; sort <= 8; sort++) {
      const variable = variableOf({ query: 'x', regex, sort });
      const right = grafana.metricNamesToVariableValues({ variableRegEx: regex, sort, metricNames });
      compare(
        { regex, sort },
        optionsOf(texts, variable?.regex ?? '', variable?.sort).map((one) => [textOf(one), one.value]),
        right.map(({ label, value }: Untyped) => [label, value]),
      );
    }
  end(99);
});

test('"auto", a limit of points and a least interval give the same durations', () => {
  const { compare, end } = judge();
  const hours = [1 / 12, 0.25, 0.5, 1, 3, 6, 12, 24, 48, 7 * 24, 30 * 24, 90 * 24, 365 * 24];
  for (const rangeSeconds of hours.map((count) => count * 3_600))
    for (const count of [1, 2, 5, 30, 100, 500, 1_000])
      for (const least of ['15s', '90s', '4m', '1h', '1w']) {
        const range = { from: 0, to: rangeSeconds * 1000 };
        const { interval, intervalMs } = grafana.rangeUtil.calculateInterval(range, count, least);
        const right = `${grafana.rangeUtil.intervalToSeconds(interval)}s`;
        const auto = variableOf({ type: 'interval', auto: true, auto_count: count, auto_min: least })?.options?.[0];
        const what = { rangeSeconds, count, least };
        compare(what, fillMacros(auto?.value ?? '', { stepSeconds: 1, rangeSeconds }), right);
        const targets = [{ expr: 'increase(x[$__interval])' }];
        const panel = panelOf({ type: 'timeseries', maxDataPoints: count, interval: least, targets });
        const filled = withMacros({ promql: '$__interval $__interval_ms' }, gridFor(panel, [0, rangeSeconds]));
        // Grafana's server rounds once more if the step is below the range divided by the points.
        if (intervalMs >= range.to / count) compare(what, filled, `${right} ${intervalMs}`);
      }
  end(700);
});

const PREFIXES = new Map<string, number>([
  ...Array.from('fpnµm kMGTPEZY', (prefix, at) => [prefix.trim(), 1000 ** (at - 5)] as const),
  ...Array.from('KMGTPEZ', (prefix, at) => [`${prefix}i`, 1024 ** (at + 1)] as const),
  ...Object.entries({ K: 1e3, Mil: 1e6 }),
]);
const SECONDS = new Map(
  Object.entries({
    ns: 1e-9,
    µs: 1e-6,
    ms: 1e-3,
    s: 1,
    min: 60,
    h: 3_600,
    hour: 3_600,
    d: 86_400,
    day: 86_400,
    week: 604_800,
  }),
);
/** The same unit in another spelling. */
const SPELLINGS = [
  [/\/m(?:in)?$/, '/min'],
  [/(evt|msg)s/, '$1'],
  [/\/sec/, '/s'],
  [/dbm/, 'dBm'],
  [/Lm/, 'lm'],
  [/cms/, 'm³/s'],
  [/"Hg/, 'inHg'],
  [/ksi/, 'kpsi'],
] as const;

/** All that a text such as `1.5 kB` may mean, as amounts by their units. */
function amountsIn(text: string, isTime: boolean): Map<string, number> {
  const [, digits, written = ''] = /(-?[\d.]+(?:e[+-]?\d+)?)(.*)/.exec(text.replaceAll(',', '')) ?? [];
  const unit = SPELLINGS.reduce((name, [from, to]) => name.replace(from, to), written.replaceAll(' ', ''));
  if (isTime) return new Map([['s', Number(digits) * (SECONDS.get(unit) ?? SECONDS.get(unit.slice(0, -1)) ?? 0)]]);
  const fitting = [...PREFIXES].filter(([prefix]) => unit.startsWith(prefix));
  return new Map(fitting.map(([prefix, factor]) => [unit.slice(prefix.length), Number(digits) * factor]));
}

test('each unit gives the same amount of the same thing', () => {
  const { compare, end } = judge();
  for (const { text: group, submenu } of grafana.getValueFormats())
    for (const { value: unit } of group === 'Date & time' ? [] : submenu)
      for (const value of /^(?:dt|clock)/.test(unit) ? [] : [0.25, 3, -47.5, 321]) {
        const [ours, theirs] = [scaleOf(unitFromGrafana(unit)).format(value), wholeText(displayOf({ unit })(value))];
        // A currency has its code here, and Grafana's sign may stand on either side.
        const [own, right] = [ours, theirs].map((text) =>
          amountsIn(group === 'Currency' ? text.replace(/[^\d.-]/g, '') : text, group === 'Time'),
        );
        const isSame = [...(own ?? [])].some(([name, amount]) => Math.abs(amount / (right?.get(name) ?? 0) - 1) < 0.01);
        compare([unit, value], isSame ? theirs : ours, theirs);
      }
  end(1_000);
});

test('each calculation gives the same figure, also of gaps and NaN', () => {
  const { compare, end } = judge();
  const cell = fc.oneof(fc.integer({ min: -3, max: 9 }), fc.nat(9), fc.constantFrom(null, Number.NaN));
  for (const values of fc.sample(fc.array(cell, { minLength: 1, maxLength: 6 }), 300))
    for (const id of REDUCERS) {
      const numbers = values.filter((value): value is number => Number.isFinite(value));
      // Grafana sorts NaN to no certain place. After a reset its delta loses two steps, and the translation says so.
      if (id === 'median' && (numbers.length === 0 || values.includes(Number.NaN))) continue;
      if (id === 'delta' && numbers.some((value, at) => value < (numbers[at - 1] ?? value))) continue;
      const right = grafana.reduceField({ field: { type: 'number', config: {}, values }, reducers: [id] })[id];
      compare([id, values.join()], String(reduce(values, id)), String(right ?? null));
    }
  end(4_000);
});

type Series = readonly [Labels, ...number[]];

const resultOf = (query: object, series: readonly Series[]): Result => ({
  ...{ promql: 'x', type: 'values', unit: 'plain', omitted: 0, warnings: [], problem: '', ...query },
  series: series.map(([labels, ...values]) => ({ labels, samples: values.map((value, at) => [at, String(value)]) })),
});

test('mappings give the same texts, and thresholds the same colours', () => {
  const { compare, end } = judge();
  const range = (from: number | null, to: number | null) => ({
    type: 'range',
    options: { from, to, result: { text: 'R' } },
  });
  const special = (match: string) => ({ type: 'special', options: { match, result: { text: 'S' } } });
  const regex = (pattern: string) => ({ type: 'regex', options: { pattern, result: { text: 'X$1' } } });
  const all = [
    {
      type: 'value',
      options: { 0: { text: 'Zero' }, 1.5: { text: 'V' }, '2.0': { text: 'Two' }, 10: { color: 'red' } },
    },
    ...[range(0, 2), range(null, 1), range(2, null), range(null, null)],
    ...['null', 'nan', 'null+nan', 'true', 'false', 'empty'].map(special),
    ...['1(.*)', '/(0)/'].map(regex),
  ];
  const steps = [null, 1, 10].map((value, at) => ({ value, color: ['green', 'blue', 'red'][at] }));
  const tones = new Map(
    Object.entries({ green: 'ok', blue: 'blue', red: 'bad' }).map(([color, tone]) => [
      displayOf({ color: { mode: 'fixed', fixedColor: color } })(1).color,
      tone,
    ]),
  );
  for (const mappings of [...all.map((one) => [one]), all, all.toReversed()])
    for (const value of [-1, 0, 1, 1.5, 2, 10, Number.NaN]) {
      const defaults = {
        mappings,
        decimals: 1,
        color: { mode: 'thresholds' },
        thresholds: { mode: 'absolute', steps },
      };
      const panel = panelOf({
        type: 'stat',
        options: { reduceOptions: { calcs: ['last'] } },
        fieldConfig: { defaults },
      });
      const [figure] = figuresOf(framesOf([resultOf({}, [[{}, value]])], true), panel);
      const right = displayOf(defaults)(value);
      compare([mappings, `${value}`], figure?.text, wholeText(right));
      if (!Number.isNaN(value)) compare([mappings, value], figure?.tone, tones.get(right.color));
    }
  end(150);
});

const SERIES: Readonly<Record<string, readonly Series[]>> = {
  A: [
    [{ job: 'web', pod: 'b' }, 4, 2, 6],
    [{ job: 'web', pod: 'a10' }, 1, 5, 3],
    [{ job: 'db', pod: 'a9' }, 9, 8, 7],
  ],
  B: [
    [{ job: 'web', pod: 'a10' }, 20, 10, 30],
    [{ job: 'web', pod: 'c' }, 40, 60, 50],
  ],
};

/** The frames that Grafana's server makes of the answers, and that its page then gives to the transformations. */
function grafanaFrames(targets: readonly Untyped[]): unknown[] {
  const data = targets.flatMap(({ refId, instant, legendFormat }) =>
    (SERIES[refId] ?? []).map(([labels, ...all]) => {
      const values = instant ? all.slice(0, 1) : all;
      const config = legendFormat ? { displayNameFromDS: legendFormat.replace('{{pod}}', labels['pod']) } : {};
      const time = { name: 'Time', type: 'time', values: values.map((_, at) => at) };
      return grafana.toDataFrame({ refId, fields: [time, { name: 'Value', type: 'number', labels, config, values }] });
    }),
  );
  return grafana.transformV2({ data }, { targets }, {}).data;
}

function transformationCases(): (readonly [targets: readonly object[], ...steps: object[]])[] {
  const tables = ['A', 'B'].map((refId) => ({ refId, expr: 'x', format: 'table', instant: true }));
  const lines = ['A', 'B'].map((refId) => ({ refId, expr: 'x', legendFormat: `${refId} {{pod}}` }));
  const step = (id: string, options: object = {}) => ({ id, options });
  const merge = step('merge');
  const byPod = step('joinByField', { byField: 'pod' });
  const binary = (operator: string, right = 'Value #B') => ({
    mode: 'binary',
    binary: { left: 'Value #A', operator, right },
  });
  const sums = { operation: 'aggregate', aggregations: ['sum', 'mean', 'count', 'lastNotNull'] };
  const sortBy = (field: string, desc: boolean) => step('sortBy', { sort: [{ field, desc }] });
  const matrix = { rowField: 'pod', columnField: 'job' };
  const where = (fieldName: string, id: string, value: unknown) => ({ fieldName, config: { id, options: { value } } });
  const convert = (targetField: string, destinationType: string) =>
    step('convertFieldType', { conversions: [{ targetField, destinationType }] });
  return [
    [tables],
    [tables.slice(1)],
    [tables, merge],
    [tables, byPod],
    [tables, step('joinByField', { byField: 'pod', mode: 'inner' })],
    [tables, step('seriesToColumns', { byField: 'pod' })],
    [
      tables,
      merge,
      step('organize', {
        excludeByName: { Time: true },
        indexByName: { pod: 0, job: 2 },
        renameByName: { pod: 'Pod' },
      }),
    ],
    [
      tables,
      byPod,
      step('organize', { excludeByName: { 'Time 2': true, 'job 1': true }, renameByName: { 'job 2': 'Job' } }),
    ],
    [tables, byPod, step('organize', { excludeByName: { Time: true }, renameByName: { job: 'Job' } })],
    [tables, merge, step('organize', { includeByName: { pod: true, 'Value #B': true } })],
    [tables, merge, step('groupBy', { fields: { job: { operation: 'groupby' }, 'Value #A': sums } })],
    [tables, merge, step('filterFieldsByName', { include: { names: ['pod'], pattern: 'Value.*' } })],
    [tables, merge, step('filterFieldsByName', { exclude: { names: ['pod'] } })],
    [tables, merge, step('renameByRegex', { regex: 'Value #(.)', renamePattern: 'Of $1' })],
    [tables, merge, step('renameByRegex', { regex: 'o', renamePattern: '0' })],
    [tables, merge, step('limit', { limitField: 2 })],
    [tables, merge, step('limit', { limitField: '2' })],
    ...['pod', 'Value #A'].flatMap((field) =>
      [true, false].map((desc) => [tables, merge, sortBy(field, desc), step('limit', { limitField: 3 })] as const),
    ),
    ...['+', '-', '*', '/'].map((operator) => [tables, merge, step('calculateField', binary(operator))] as const),
    [tables, merge, step('calculateField', { ...binary('/', '2'), alias: 'Half', replaceFields: true })],
    [tables, merge, step('calculateField', { mode: 'reduceRow', reduce: { reducer: 'mean' } })],
    [lines],
    [lines, step('joinByField')],
    [lines, step('reduce', { reducers: REDUCERS.filter((id) => id !== 'delta') })],
    [lines, step('calculateField')],
    [lines, step('calculateField', { reduce: { reducer: 'max', include: ['A b', 'B c'] }, replaceFields: true })],
    [lines, step('renameByRegex', { regex: '/A (.*)/', renamePattern: '$1' })],
    [lines, step('filterFieldsByName', { include: { pattern: '/^A|Time/' } })],
    [lines, step('seriesToRows')],
    [tables, step('seriesToRows')],
    [lines, step('reduce', { mode: 'reduceFields', reducers: ['mean'] })],
    [lines, step('seriesToRows'), step('groupingToMatrix', { columnField: 'Metric' })],
    [tables, step('groupingToMatrix', matrix)],
    ...['', 'null', 'zero'].map(
      (emptyValue) => [tables.slice(0, 1), step('groupingToMatrix', { ...matrix, emptyValue })] as const,
    ),
    ...['equal', 'notEqual', 'greater', 'greaterOrEqual', 'lower', 'lowerOrEqual', 'isNull', 'isNotNull'].flatMap(
      (id) =>
        [4, '4'].map(
          (value) => [tables, merge, step('filterByValue', { filters: [where('Value #A', id, value)] })] as const,
        ),
    ),
    ...['any', 'all'].flatMap((match) =>
      ['include', 'exclude'].map((type) => {
        const filters = [where('pod', 'regex', '^a'), where('job', 'equal', 'web')];
        return [tables, merge, step('filterByValue', { filters, match, type })] as const;
      }),
    ),
    [tables, merge, step('filterByValue', { filters: [where('gone', 'isNull', '')] })],
    [tables, merge, convert('pod', 'number')],
    [tables, merge, convert('Value #B', 'number')],
    [tables, convert('Value #A', 'string')],
    [lines, step('labelsToFields', { valueLabel: 'pod' }), merge],
    [lines.slice(1), step('labelsToFields')],
    [lines.slice(1), step('labelsToFields', { keepLabels: ['pod'] }), merge],
  ];
}

test('transformations give the same columns and rows', async () => {
  const { compare, end } = judge();
  const cases = transformationCases();
  // Grafana computes NaN from an empty cell, which stays empty here.
  const textOfCell = (cell: Cell | undefined) => (Number.isNaN(cell) ? '' : String(cell ?? ''));
  for (const [targets, ...transformations] of cases) {
    const panel = panelOf({ type: 'table', targets, transformations });
    assert.is(panel.undrawn, undefined);
    const results = panel.queries.map((query, at) => {
      const id = query.id ?? 'AB'.charAt(at);
      const series = (SERIES[id] ?? []).map((one) => (query.instant ? one.slice(0, 2) : one) as Series);
      return resultOf({ ...query, id }, series);
    });
    const { frames } = transform(framesOf(results, true), panel.transformations);
    const right: Untyped[] = await lastValueFrom(grafana.transformDataFrame(transformations, grafanaFrames(targets)));
    compare(
      transformations,
      frames.map((frame) => frame.map(({ title, cells }) => `${title}: ${cells.map(textOfCell).join()}`)),
      right.map((frame) =>
        frame.fields.map(
          (field: Untyped) =>
            `${grafana.getFieldDisplayName(field, frame, right)}: ${Array.from(field.values, textOfCell).join()}`,
        ),
      ),
    );
  }
  end(cases.length);
});

test('a legend has the same figures, also if its gaps count as zero', () => {
  const { compare, end } = judge();
  const values = [4, null, 2, 9, null, 5];
  const samples = values.flatMap((value, at) => (value === null ? [] : [[at, String(value)] as const]));
  const frames = framesOf([{ ...resultOf({}, []), series: [{ labels: {}, samples }] }], true);
  const calcs = ['min', 'max', 'avg', 'current', 'total'];
  for (const nullValueMode of ['null', 'connected', 'null as zero']) {
    const legend = Object.fromEntries(['values', ...calcs].map((id) => [id, true]));
    const panel = panelOf({ type: 'graph', legend, nullPointMode: nullValueMode });
    const [texts] = legendFigures(seriesOf(frames, panel, { start: 0, end: 5, step: 1 }), panel)?.rows.values() ?? [];
    const reducers: string[] = calcs.map((id) => grafana.fieldReducers.get(id).id);
    const right = grafana.reduceField({ field: { type: 'number', config: { nullValueMode }, values }, reducers });
    compare(
      nullValueMode,
      texts,
      reducers.map((id) => scaleOf('short').format(right[id])),
    );
  }
  end(3);
});

test('a relative time and a time shift give the same range', () => {
  const { compare, end } = judge();
  const { dateMath, rangeUtil } = grafana;
  for (const now of [new Date(2026, 2, 31, 12, 34, 56), new Date(2028, 0, 1, 0, 20)].map(Number))
    for (const timeFrom of ['10s', '24h', '7d', '1M', '1y', 'now/d', 'now/M', 'now/y', 'now-2d/d', 'now-90m'])
      for (const timeShift of ['', '5s', '1w', '1M', '0d/d', '1d/d', '1M/M']) {
        const page = { range: () => [now / 1000 - 3600, now / 1000], window: () => 3600 } as unknown as TimeView;
        const from = dateMath.parseDateMath(rangeUtil.describeTextRange(timeFrom).from.slice(3), now, false);
        const shift = timeShift && `-${timeShift}`;
        const right = [dateMath.parseDateMath(shift, from, false), dateMath.parseDateMath(shift, now, true)];
        // A month before 30 and 31 March is the same day. That range is empty in Grafana, and keeps its length here.
        if (+right[0] === +right[1]) continue;
        compare(
          [now, timeFrom, timeShift],
          ownRange(panelOf({ type: 'timeseries', timeFrom, timeShift }), page),
          // Grafana ends a day with its last millisecond.
          right.map((time) => Math.round(time / 1000)),
        );
      }
  end(135);
});

test.run();
