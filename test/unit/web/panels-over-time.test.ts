// Panels with a time axis: their own ranges, bands of states, and the figures in legends.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parsePanel } from '../../../src/core/features/saved-dashboards/parse.ts';
import { keyOf } from '../../../web/src/charts/bands.ts';
import type { Range, TimeView } from '../../../web/src/charts/time-view.ts';
import { framesOf } from '../../../web/src/panels/frames.ts';
import { legendFigures } from '../../../web/src/panels/legend-figures.ts';
import { ownRange, ownView, rangeProblems, rangeText } from '../../../web/src/panels/own-range.ts';
import type { PanelSettings } from '../../../web/src/panels/panel-spec.ts';
import type { Result } from '../../../web/src/panels/results.ts';
import { seriesOf } from '../../../web/src/panels/series.ts';
import { bandsOf } from '../../../web/src/panels/states.ts';

process.env['TZ'] = 'Europe/Berlin';
const at = (time: string): number => new Date(`2026-${time}`).getTime() / 1000;
/** The clocks were put forward two days earlier. */
const NOW = at('03-31T12:00');
const pageOf = (range: Range = [NOW - 3600, NOW]) => ({ range: () => range, window: () => 3600 }) as TimeView;

test('a window and a shift follow the calendar', () => {
  for (const [panel, from, to] of [
    [{ window: '90m' }, '03-31T10:30', '03-31T12:00'],
    [{ window: 'now/d' }, '03-31T00:00', '03-31T12:00'],
    [{ window: 'now/y' }, '01-01T00:00', '03-31T12:00'],
    [{ window: 'now-1M' }, '02-28T12:00', '03-31T12:00'],
    [{ shift: '1w' }, '03-24T11:00', '03-24T12:00'],
    [{ window: 'now/d', shift: '2d/d' }, '03-29T00:00', '03-30T00:00'],
    [{ window: 'now/M', shift: '1M/M' }, '02-01T00:00', '03-01T00:00'],
  ] as const)
    assert.equal(ownRange(panel, pageOf()), [at(from), at(to)], JSON.stringify(panel));
});

test('a panel says its range, and follows a zoom with its shift', () => {
  const panel = { window: '24h', shift: '1w' };
  assert.is(rangeText(panel, pageOf()), 'last 24 h, 1 week earlier');
  const zoomed = pageOf([NOW - 60, NOW]);
  assert.equal(ownRange(panel, zoomed), [at('03-24T11:59'), at('03-24T12:00')]);
  assert.is(rangeText(panel, zoomed), '1 week earlier');
  const zooms: Range[] = [];
  ownView({ shift: '1h' }, { ...pageOf(), zoom: (range) => zooms.push(range) }).zoom([NOW - 3700, NOW - 3600]);
  assert.equal(zooms, [[NOW - 100, NOW]]);
});

test('a wrong range is refused, or named if it comes from a variable', () => {
  for (const window of ['soon', '0s', '-1h', '1d/q', '900y'])
    assert.throws(
      () => parsePanel({ query: 'up', window }, 'panel'),
      /window is ".+"; it must be a duration such as 24h/,
    );
  assert.is(parsePanel({ query: 'up', shift: '$back' }, 'panel').shift, '$back');
  assert.equal(rangeProblems({ shift: 'soon' }), ['Its shift is ignored: "soon" is no duration such as 24h.']);
});

/** Each series has a step of ten seconds. */
function drawn(settings: Partial<PanelSettings>, all: Readonly<Record<string, readonly (number | null)[]>>) {
  const series = Object.entries(all).map(([pod, values]) => ({
    labels: { pod },
    samples: values.flatMap((value, step) => (value === null ? [] : [[10 * step, String(value)] as const])),
  }));
  const result: Result = {
    promql: 'x',
    name: '{{pod}}',
    type: 'values',
    unit: 'plain',
    series,
    omitted: 0,
    warnings: [],
    problem: '',
  };
  const panel = { queries: [], ...settings };
  const grid = { start: 0, end: 30, step: 10 };
  return { series: seriesOf(framesOf([result], true), panel, grid), panel, grid };
}

function periodsOf(settings: Partial<PanelSettings>, ...values: (number | null)[]): string[] {
  const { series, grid } = drawn(settings, { a: values });
  return bandsOf(series, grid).flatMap(({ periods }) =>
    periods.map(({ state, from, to }) => `${from}-${to} ${state === null ? 'gap' : `${state.text} ${state.fill}`}`),
  );
}

test('a state is a mapping, else a range of the thresholds, else a value', () => {
  const thresholds = [{ color: 'green' }, { from: 80, color: 'red' }];
  const mappings = [{ value: '0', text: 'Off', color: 'blue' }];
  assert.equal(periodsOf({ thresholds, mappings }, 0, 5, 7, 80), [
    '0-10 Off blue',
    '10-30 below 80 ok',
    '30-40 from 80 bad',
  ]);
  assert.equal(periodsOf({}, 1, 1, null, 0), ['0-20 1 shade-4', '20-30 gap', '30-40 0 shade-0']);
  const gone = [{ special: 'null', text: 'Gone', color: 'red' }] as const;
  assert.equal(periodsOf({ mappings: gone }, 1).at(-1), '10-40 Gone bad');
  const { series, grid } = drawn({}, { a: [99, 97, 100, 98], b: [0] });
  assert.equal(
    keyOf(bandsOf(series, grid)).map(({ text }) => text),
    ['0', '97 to 100'],
  );
});

test('a legend has the figures of each series, in the order of one of them', () => {
  const rowsOf = (settings: Partial<PanelSettings>) => {
    const { series, panel } = drawn({ legend: ['mean', 'lastNotNull'], ...settings }, { a: [1, 2, 3, 6], b: [4, 4] });
    return [...(legendFigures(series, panel)?.rows ?? [])].map((row) => row.join());
  };
  assert.equal(rowsOf({ sortBy: { column: 'mean', descending: true } }), ['b,4,4', 'a,3,6']);
  assert.equal(rowsOf({ gapsAsZero: true }), ['a,3,6', 'b,2,4']);
});

test.run();
