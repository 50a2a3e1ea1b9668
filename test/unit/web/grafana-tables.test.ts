// Panels of Grafana that reshape their data, from their JSON to the tables and figures that a page draws.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { translateDashboard } from '../../../src/core/features/saved-dashboards/grafana/translate.ts';
import { parsePanel } from '../../../src/core/features/saved-dashboards/parse.ts';
import { finish } from '../../../src/core/base/work.ts';
import { figuresOf, gaugeOf } from '../../../web/src/panels/figures.ts';
import { framesOf } from '../../../web/src/panels/frames.ts';
import { fieldsOf } from '../../../web/src/panels/look.ts';
import type { Result, ResultSeries } from '../../../web/src/panels/results.ts';
import { transform } from '../../../web/src/panels/transform.ts';

const sample = (labels: Record<string, string>, ...values: number[]): ResultSeries => ({
  labels,
  samples: values.map((value, time) => [time, String(value)]),
});
const ANSWERS: Readonly<Record<string, readonly ResultSeries[]>> = {
  used: [
    sample({ disk: 'a', host: 'x' }, 10),
    sample({ disk: 'b', host: 'x' }, 40),
    sample({ disk: 'a', host: 'y' }, 5),
  ],
  load: [sample({ host: 'x' }, 1, 3), sample({ host: 'y' }, 2, 6)],
  size: [sample({}, 80, 50)],
  limit: [sample({}, 30)],
};
const USED = { expr: 'used', format: 'table', instant: true };
const LOAD = { expr: 'load', legendFormat: '{{host}}' };

function drawn(written: object, schemaVersion = 39) {
  const [panel] = finish(translateDashboard({ schemaVersion, panels: [{ type: 'table', ...written }] })).dashboard
    .panels;
  assert.ok(panel);
  assert.is(panel.undrawn, undefined);
  const results = panel.queries.map((query, at): Result => {
    const series = ANSWERS[query.promql] ?? [];
    return {
      id: 'ABC'.charAt(at),
      ...query,
      type: 'values',
      unit: 'plain',
      series,
      omitted: 0,
      warnings: [],
      problem: '',
    };
  });
  const { frames } = transform(framesOf(results, true), panel.transformations);
  const table = frames.flatMap((frame) => {
    const fields = fieldsOf(frame, panel);
    const rows = [...(fields[0]?.cells.keys() ?? [])].map((row) => fields.map(({ cells }) => cells[row]).join());
    return [fields.map(({ title }) => title).join(), ...rows];
  });
  return { panel, table, figures: figuresOf(frames, panel) };
}

const tableOf = (target: object, id: string, options = {}) =>
  drawn({ targets: [target], transformations: [{ id, options }] }).table;

test('series become rows, newest first, also in an old table', () => {
  const rows = ['Time,Metric,Value', '1,x,3', '1,y,6', '0,x,1', '0,y,2'];
  assert.equal(tableOf(LOAD, 'seriesToRows'), rows);
  assert.equal(drawn({ type: 'table-old', transform: 'timeseries_to_rows', targets: [LOAD] }).table, rows);
});

test('a matrix has a row for each value of one label, and a column for each of another', () => {
  const options = { rowField: 'host', columnField: 'disk' };
  assert.equal(tableOf(USED, 'groupingToMatrix', options), ['host\\disk,a,b', 'x,10,40', 'y,5,']);
  assert.is(tableOf(USED, 'groupingToMatrix', { ...options, emptyValue: 'zero' })[2], 'y,5,0');
});

test('other queries give a gauge its maximum and its threshold, and are not drawn', () => {
  const take = (configRefId: string, fieldName: string, handlerKey: string) => ({
    id: 'configFromData',
    options: { configRefId, mappings: [{ fieldName, handlerKey }] },
  });
  const { figures } = drawn({
    type: 'gauge',
    targets: [{ expr: 'used' }, { expr: 'size', legendFormat: 'Size' }, { expr: 'limit', legendFormat: 'Limit' }],
    fieldConfig: { defaults: { max: 1, thresholds: { steps: [{ color: 'green' }, { value: 1, color: 'orange' }] } } },
    transformations: [take('B', 'Size', 'max'), take('C', 'Limit', 'threshold1')],
  });
  assert.equal(
    figures.map((figure) => `${gaugeOf(figures)(figure, figure.value)} ${figure.tone}`),
    ['0.2 ok', '0.8 bad', '0.1 ok'],
  );
});

test('rows are filtered by their values', () => {
  const filters = [
    { fieldName: 'Value', config: { id: 'greaterOrEqual', options: { value: 10 } } },
    { fieldName: 'disk', config: { id: 'regex', options: { value: '^a' } } },
  ];
  assert.equal(tableOf(USED, 'filterByValue', { filters, match: 'all' }).slice(1), ['0,a,x,10']);
  assert.equal(tableOf(USED, 'filterByValue', { filters, match: 'all', type: 'exclude' }).slice(1), [
    '0,b,x,40',
    '0,a,y,5',
  ]);
  assert.is(tableOf(USED, 'filterByValue', { filters }).length, 4);
  const transformations = [{ kind: 'filter', where: [{ column: 'Value', is: '>' }] }];
  assert.throws(
    () => parsePanel({ query: 'up', transformations }, 'panel'),
    /where\[0\]: value is missing; ">" needs one/,
  );
});

test('a label names the values, and before schema 31 their tables are merged', () => {
  const panel = { targets: [LOAD], transformations: [{ id: 'labelsToFields', options: { valueLabel: 'host' } }] };
  assert.equal(drawn(panel).table, ['Time,x', '0,1', '1,3', 'Time,y', '0,2', '1,6']);
  assert.equal(drawn(panel, 27).table, ['Time,x,y', '0,1,2', '1,3,6']);
  assert.equal(tableOf(LOAD, 'reduce', { mode: 'reduceFields', reducers: ['mean'] }), ['x', '2', 'y', '4']);
});

test('columns are hidden by their type, or unless an old table has a style for them', () => {
  const overrides = [
    { matcher: { id: 'byType', options: 'string' }, properties: [{ id: 'custom.hidden', value: true }] },
  ];
  assert.is(drawn({ targets: [USED], fieldConfig: { overrides } }).table[0], 'Time,Value');
  const styles = [
    { pattern: 'disk', type: 'string' },
    { pattern: '/.*/', type: 'hidden' },
  ];
  assert.is(drawn({ type: 'table-old', targets: [USED], styles }).table[0], 'disk');
});

test('a bar chart has a bar for each row, or is a chart over time', () => {
  const barsOf = (target: object, options = {}) =>
    drawn({ type: 'barchart', targets: [target], options }).figures.map(({ name, text }) => `${name} ${text}`);
  assert.equal(barsOf(USED), ['a 10', 'b 40', 'a 5']);
  assert.equal(barsOf(USED, { xField: 'host' }), ['x 10', 'x 40', 'y 5']);
  assert.equal(barsOf({ expr: 'used', instant: true, legendFormat: '{{host}}{{disk}}' }), ['xa 10', 'xb 40', 'ya 5']);
  assert.is(drawn({ type: 'barchart', targets: [LOAD], options: { stacking: 'normal' } }).panel.kind, 'stack');
});

test.run();
