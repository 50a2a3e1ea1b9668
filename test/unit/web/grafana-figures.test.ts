// A panel of Grafana that counts as drawn asks what Grafana asks. What cannot be the same gets a note.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { checkDashboard } from '../../../src/core/features/saved-dashboards/dashboard.ts';
import { translateDashboard } from '../../../src/core/features/saved-dashboards/grafana/translate.ts';
import { chosenOf } from '../../../src/core/features/saved-dashboards/variables.ts';
import { finish } from '../../../src/core/base/work.ts';
import { fillPanel } from '../../../web/src/pages/dashboards/fill-panel.ts';
import { optionsOf } from '../../../web/src/pages/dashboards/variable-options.ts';
import { framesOf } from '../../../web/src/panels/frames.ts';
import type { Result } from '../../../web/src/panels/results.ts';
import { seriesOf } from '../../../web/src/panels/series.ts';
import { gridFor, ownGrid, withMacros } from '../../../web/src/panels/steps.ts';

process.env['TZ'] = 'Europe/Berlin';
const END = Date.parse('2026-07-15T10:17:03Z') / 1000;
const [HOUR, DAY] = [3_600, 86_400];

function translate(json: object) {
  const found = finish(translateDashboard(json));
  assert.equal(finish(checkDashboard(found.name, JSON.parse(JSON.stringify(found.dashboard)))), found.dashboard);
  return found;
}

/** The requests of the first panel, when the dashboard opens. */
function requestsOf(json: object, seconds = 900) {
  const { panels, variables = [] } = translate(json).dashboard;
  const values = new Map(variables.map((one) => [one.name, chosenOf(one, one.selected ?? [])]));
  const panel = fillPanel(panels[0] as (typeof panels)[number], values);
  assert.is(panel.undrawn, undefined);
  const grid = gridFor(panel, [END - seconds, END]);
  return panel.queries.map((query) => ({ promql: withMacros(query, grid), ...ownGrid(query, grid) }));
}

const STEP = 'increase(x[$__interval])';
const RATE = 'increase(x[$__rate_interval])';
const chart = (fields: object, ...targets: object[]) => ({ panels: [{ type: 'timeseries', ...fields, targets }] });
const asked = (json: object, seconds?: number) =>
  requestsOf(json, seconds).map(({ promql, step }) => `${promql.replace(/.*\[|\].*/g, '')} every ${step}`);

test('each query has its own step', () => {
  const targets = [{ expr: STEP, interval: '1m' }, { expr: STEP, interval: '5m' }, { expr: STEP }];
  assert.equal(asked(chart({}, ...targets)), ['60s every 60', '300s every 300', '15s every 15']);
  assert.equal(asked(chart({ interval: '5m' }, ...targets)), ['60s every 60', '300s every 300', '300s every 300']);
});

test('a series with long steps is a line beside one with short steps', () => {
  const samples = [0, 60, 180].map((time) => [time, `${time}`] as const);
  const result = { promql: 'x', type: 'values', unit: '', step: 60, series: [{ labels: {}, samples }] };
  const frames = framesOf([result as unknown as Result], true);
  const [series] = seriesOf(frames, { queries: [] }, { start: 30, end: 210, step: 30 });
  assert.equal(series?.points, [0, 60, 60, null, null, 180, 180]);
  assert.equal(series?.values, [0, 60, null, 180]);
});

test("only a query's own least step is its scrape interval", () => {
  assert.equal(asked(chart({ interval: '1m' }, { expr: RATE })), ['75s every 60']);
  assert.equal(asked(chart({ interval: '1h' }, { expr: RATE }), DAY), ['3615s every 3600']);
  assert.equal(asked(chart({}, { expr: RATE, interval: '1m' })), ['240s every 60']);
  assert.equal(asked(chart({ interval: '1h' }, { expr: RATE, interval: '1m' })), ['3660s every 60']);
});

test('a least step is not rounded, and may be a variable or a macro', () => {
  for (const [interval, right] of [
    ['>20s', '20s every 20'],
    ['3m', '180s every 180'],
    ['45', '45s every 45'],
    ['0s', '15s every 15'],
    ['90s', '60s every 90'],
    ['1M', '2592000s every 2592000'],
    ['$step', '420s every 420'],
    ['$__rate_interval', '60s every 60'],
  ]) {
    const list = [{ name: 'step', type: 'interval', query: '1m,1h', current: { value: '7m' } }];
    assert.equal(asked({ ...chart({}, { expr: STEP, interval }), templating: { list } }), [right], interval);
  }
  assert.equal(asked(chart({ interval: '5m' }, { expr: RATE, interval: '$__interval' })), ['1200s every 300']);
  assert.equal(asked(chart({ interval: '5m' }, { expr: RATE, interval: '$__rate_interval' })), ['315s every 315']);
});

test('the resolution of a query multiplies its step, but not its rate interval', () => {
  const both = `${STEP} / ${RATE}`;
  assert.equal(asked(chart({}, { expr: STEP, intervalFactor: 2 })), ['30s every 30']);
  assert.equal(asked(chart({}, { expr: STEP, intervalFactor: 0, interval: '1m' })), ['60s every 60']);
  const [request] = requestsOf(chart({}, { expr: both, intervalFactor: 10, interval: '1m' }));
  assert.is(request?.promql, 'increase(x[600s]) / increase(x[240s])');
});

test('a panel that takes the data of another has its steps and its range', () => {
  const [other] = chart({ id: 7, interval: '5m', timeShift: '1d' }, { expr: STEP }).panels;
  const [own] = chart({ datasource: { uid: '-- Dashboard --' }, interval: '1m' }, { panelId: 7 }).panels;
  assert.equal(asked({ panels: [own, other] }), ['300s every 300']);
  assert.is(translate({ panels: [own, other] }).dashboard.panels[0]?.shift, '1d');
});

test('a limit of points chooses the step', () => {
  assert.equal(asked(chart({ maxDataPoints: 1 }, { expr: STEP }), DAY), ['86400s every 86400']);
  assert.equal(asked(chart({ maxDataPoints: '100' }, { expr: STEP }), 6 * HOUR), ['300s every 300']);
  assert.equal(asked(chart({ maxDataPoints: 1000 }, { expr: STEP }), DAY), ['60s every 60']);
  const total = { type: 'stat', options: { reduceOptions: { calcs: ['sum'] } } };
  assert.equal(asked(chart({ ...total, maxDataPoints: 10 }, { expr: 'x' }), HOUR), ['x every 300']);
  assert.equal(asked(chart(total, { expr: 'x' }), 300), ['x every 15']);
});

test('steps of a day end at midnight, and a current value is current', () => {
  const [day] = requestsOf(chart({ interval: '1d' }, { expr: STEP }), 2 * DAY);
  assert.equal(
    [day?.start, day?.end].map((time = 0) => new Date(time * 1000).toISOString()),
    ['2026-07-12T22:00:00.000Z', '2026-07-14T22:00:00.000Z'],
  );
  const current = { type: 'singlestat', valueName: 'current', maxDataPoints: 100 };
  assert.is(requestsOf(chart(current, { expr: 'up', intervalFactor: 2 }), 30 * DAY)[0]?.end, END);
});

test("steps of whole days end at midnight in vedette's own panels too, however they are chosen", () => {
  const promql = 'increase(orders_total[1d])';
  const panels = [
    { queries: [{ promql, stepMin: '1d' }] },
    { queries: [{ promql }], stepMin: '24h' },
    { queries: [{ promql }], pointsMax: 30 },
    { queries: [{ promql, stepMin: '12h', stepFactor: 2 }] },
    { queries: [{ promql, stepFactor: 12 }] },
  ];
  for (const panel of panels) {
    const { end, step } = ownGrid(panel.queries[0] ?? { promql }, gridFor(panel, [END - 30 * DAY, END]));
    assert.equal([new Date(end * 1000).toISOString(), step], ['2026-07-14T22:00:00.000Z', DAY], JSON.stringify(panel));
  }
});

const notesOf = (json: object): string[] =>
  translate(json).notes.map(({ panel, text }) => (panel === '' ? text : `${panel}: ${text}`));
const withVariables = (expr: string, ...list: object[]) => ({ ...chart({}, { expr }), templating: { list } });
const SITES = { name: 'site', type: 'custom', query: 'a,b', multi: true, current: { value: ['a', 'b'] } };

test('an input is put in as it is written, also if it is empty', () => {
  const __inputs = [
    { name: 'VAR_PREFIX', type: 'constant', value: '' },
    { name: 'SITE', type: 'constant', value: 'a\\\\.b' },
    { name: 'STEP', type: 'constant', value: '2m' },
  ];
  const prefix = { name: 'prefix', type: 'constant', query: `\${VAR_PREFIX}`, current: { value: `\${VAR_PREFIX}` } };
  const target = { expr: `\${prefix}shop_ratio{site=~"\${SITE}"}`, interval: `\${STEP}` };
  const json = { __inputs, templating: { list: [prefix] }, ...chart({}, target) };
  assert.equal(asked(json), ['shop_ratio{site=~"a\\\\.b"} every 120']);
  assert.equal(notesOf(json), []);
});

test('an input without a value becomes a field to fill in', () => {
  const __inputs = ['SITE', 'UNUSED'].map((name) => ({ name, type: 'constant', label: 'Site' }));
  const json = { __inputs, ...chart({}, { expr: `x{site="\${SITE}"}` }) };
  assert.equal(translate(json).dashboard.variables, [{ name: 'SITE', kind: 'text', label: 'Site' }]);
  assert.equal(notesOf(json), ['The input SITE has no value. Fill in its field on the page.']);
});

test('a format of a variable is that of Grafana, or its panel is not drawn', () => {
  assert.equal(asked(withVariables(`x{site=~"\${site:join:|}"}`, SITES)), ['x{site=~"a|b"} every 15']);
  for (const reference of ['site:lucene', 'site:pip', 'site.0', 'site["name"]'])
    assert.match(notesOf(withVariables(`x{site=~'\${${reference}}'}`, SITES)).join(), /Not drawn: .*\$\{site/);
  const one = { ...SITES, multi: false, current: { value: 'a' } };
  assert.equal(asked(withVariables(`x{site="\${site:value}"}`, one)), ['x{site="a"} every 15']);
  assert.match(notesOf(withVariables(`x{site="\${site:sqlstring}"}`, one)).join(), 'Not drawn');
});

test('a variable has the choices of Grafana, in its order', () => {
  const variableOf = (json: object) => translate(withVariables('x', { name: 'v', ...json })).dashboard.variables?.[0];
  const sorted = (sort: number) =>
    optionsOf(['n10', 'N9', 'a'], '', variableOf({ query: 'x', sort })?.sort)
      .map(({ value }) => value)
      .join();
  assert.equal([1, 5, 6, 7, 8].map(sorted), ['N9,a,n10', 'a,n10,N9', 'N9,n10,a', 'a,N9,n10', 'n10,N9,a']);
  const query = '[{"value": "a,b", "text": "Both"}, {"value": 1}]';
  assert.equal(variableOf({ type: 'custom', valuesFormat: 'json', query })?.options, [
    { value: 'a,b', text: 'Both' },
    { value: '1' },
  ]);
  const step = variableOf({ type: 'interval', query: '1m', current: { value: '7m' } });
  assert.equal(step?.options, [{ value: '1m' }, { value: '7m' }]);
  const ofUser = { name: 'v', query: `label_values(x{owner="\${__user.login}"}, site)` };
  assert.match(notesOf(withVariables('x', ofUser)).join(), 'is left out: it uses the variable $__user');
});

test('several data sources become one, with a note', () => {
  const panelsOf = (...uids: string[]) =>
    uids.flatMap((uid) => chart({ datasource: { type: 'prometheus', uid } }, { expr: 'x' }).panels);
  assert.equal(notesOf({ panels: panelsOf('prod', 'prod') }), []);
  assert.match(notesOf({ panels: panelsOf('prod', 'staging') }).join(), 'data sources prod, staging become one');
  const withDefault = [...panelsOf('staging'), ...chart({}, { expr: 'x' }).panels];
  assert.match(notesOf({ panels: withDefault }).join(), 'data sources staging, the default become one');
  const list = [{ name: 'ds', type: 'datasource', query: 'prometheus', multi: true, current: { text: 'prod' } }];
  assert.match(notesOf({ templating: { list }, ...chart({ repeat: 'ds' }, { expr: 'x' }) }).join(), '$ds');
  assert.match(notesOf({ templating: { list }, ...chart({}, { expr: 'x{cluster="$ds"}' }) }).join(), '"prod"');
});

test("a selector that also finds vedette's own series gets a note", () => {
  const job = { name: 'job', query: 'label_values(x, job)', includeAll: true };
  const isNoted = (expr: string, own = {}) => /vedette's/.test(notesOf(withVariables(expr, { ...job, ...own })).join());
  for (const expr of [
    'sum(up)',
    'count(up{instance=~".+", job!="a"} == 0)',
    'sum(ALERTS{alertstate="firing"})',
    'sum(rate(process_cpu_seconds_total[$__rate_interval]))',
    '{__name__="process_resident_memory_bytes"}',
  ])
    assert.ok(isNoted(expr), expr);
  for (const expr of ['up{job=~"$job"}', 'up{job!=""}', 'up{instance="a:9100"}', 'ALERTS{alertname="A"}', 'x{a="up"}'])
    assert.not.ok(isNoted(expr), expr);
  assert.ok(isNoted('up{job=~"$job"}', { allValue: '.*' }));
  assert.equal(notesOf(chart({ title: 'Up' }, { expr: 'sum(up)' })), [
    'A selector of up also finds vedette\'s agents and brokers (Up). To leave them out, add job!="".',
  ]);
  assert.ok(isNoted('x', { query: 'label_values(up, instance)' }));
});

test('a field that is unknown, or not translated, gets one note', () => {
  const panel = (title: string) =>
    chart({ title, ofTomorrow: 1, timeCompare: '1d', off: false }, { expr: 'x', boost: 2, editorMode: 'code' }).panels;
  const notes = notesOf({
    __inputs: [{ name: 'A', type: 'constant', value: 'a', secret: true }],
    templating: { list: [{ name: 'v', query: 'x', staticOptions: [{ value: 'a' }], flavour: 'b' }] },
    timepicker: { nowDelay: '1m' },
    timezone: 'utc',
    weather: 'fine',
    panels: [...['A', 'B', 'C', 'D'].flatMap(panel), { type: 'geomap', title: 'Map', layers: [1] }],
  });
  assert.equal(notes.slice(1), [
    'vedette does not know the field "weather" of the dashboard, and ignores it.',
    'The field "nowDelay" of the time picker is ignored: the range ends now.',
    'vedette does not know the field "secret" of an input, and ignores it (A).',
    'The field "staticOptions" of a variable is ignored: it has only the choices of its query ($v).',
    'vedette does not know the field "flavour" of a variable, and ignores it ($v).',
    'vedette does not know the field "ofTomorrow" of a panel, and ignores it (A, B, C and 1 more).',
    'The field "timeCompare" of a panel is ignored: it shows no earlier range (A, B, C and 1 more).',
    'vedette does not know the field "boost" of a query, and ignores it (A, B, C and 1 more).',
  ]);
  assert.match(notesOf({ timezone: 'utc', ...chart({ interval: '1d' }, { expr: STEP }) }).join(), '"timezone"');
});

test.run();
