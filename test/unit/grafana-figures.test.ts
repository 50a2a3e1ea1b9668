// A panel of Grafana that counts as drawn asks what Grafana asks. What cannot be the same gets a note.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { checkDashboard } from '../../src/core/dashboards/dashboard.ts';
import { translateDashboard } from '../../src/core/dashboards/grafana/translate.ts';
import { chosenOf } from '../../src/core/dashboards/variables.ts';
import { finish } from '../../src/core/work.ts';
import { fillPanel } from '../../web/src/pages/dashboards/fill-panel.ts';
import { framesOf } from '../../web/src/panels/frames.ts';
import type { Result } from '../../web/src/panels/results.ts';
import { seriesOf } from '../../web/src/panels/series.ts';
import { gridFor, ownGrid, withMacros } from '../../web/src/panels/steps.ts';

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
  const result = {
    promql: 'x',
    type: 'values',
    unit: '',
    step: 60,
    series: [{ labels: {}, samples }],
  } as unknown as Result;
  const [series] = seriesOf(framesOf([result], true), { queries: [] }, { start: 0, end: 180, step: 30 });
  assert.equal(series?.points, [0, 60, 60, null, null, 180, 180]);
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

test.run();
