// A dashboard of Grafana's schema V2 gives what its classic twin gives.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { translateDashboard } from '../../../src/core/features/saved-dashboards/grafana/translate.ts';
import { finish } from '../../../src/core/base/work.ts';
import {
  dataQuery,
  element,
  grid,
  item,
  kind,
  list,
  repeat,
  rows,
  tabs,
  V2_DASHBOARD,
} from '../../support/grafana-v2.ts';

const translate = (json: object) => finish(translateDashboard(json));
const alone = (a: object, variables: object[] = []) => translate({ elements: { a }, layout: grid('a'), variables });
const classic = (panel: object, variables: object[] = []) =>
  translate({
    schemaVersion: 42,
    panels: [{ title: 'A', gridPos: { x: 0, y: 0, w: 12, h: 8 }, ...panel }],
    templating: { list: variables },
  });

test('tabs and nested rows become rows, and an auto grid gets places', () => {
  const { name, dashboard, notes } = translate(V2_DASHBOARD);
  assert.equal([name, dashboard.window], ['Shop', '3h']);
  assert.equal(
    dashboard.panels.map(({ title, folded, place, repeat, sideBySide }) =>
      [title, folded && 'folded', place && Object.values(place), repeat, sideBySide].filter(Boolean).join(' | '),
    ),
    [
      'Sales',
      'Orders | 0,1,12,8',
      'Log | 12,1,12,8',
      'Back office / Tills | folded',
      'Queue | 0,10,12,5',
      'Shared | 12,10,12,5',
      'Till $till | 0,15,24,5 | till | 2',
      'Back office | folded',
      'Orders | 0,21,12,8',
    ],
  );
  assert.equal(
    notes.map(({ panel, text }) => `${panel}: ${text}`.replace(/;.*/, '')),
    [
      'Queue: It is always shown. Grafana shows or hides it by a rule.',
      ': Its layout names the panel "gone", which is missing.',
      'Log: Not drawn: it asks Loki.',
      'Shared: Not drawn: it is a library panel that is not in the file',
    ],
  );
  assert.equal(translate(V2_DASHBOARD.spec), translate(V2_DASHBOARD));
});

test('a row in a grid of Grafana 12.0 is a row', () => {
  const row = kind('GridLayoutRow', { title: 'More', collapsed: true, elements: [item('a', { x: 0, width: 12 })] });
  assert.equal(
    translate({ elements: { a: element('A') }, layout: kind('GridLayout', { items: [row] }) }),
    translate({ elements: { a: element('A') }, layout: rows({ title: 'More', collapse: true, layout: grid('a') }) }),
  );
});

test('each version of the schema gives the panel of the classic model', () => {
  const looks = { options: { reduceOptions: { calcs: ['max'] } }, fieldConfig: { defaults: { unit: 'bytes' } } };
  const options = { regex: 'a(.*)', renamePattern: '$1' };
  const expected = classic({
    type: 'stat',
    ...looks,
    interval: '2m',
    targets: [{ expr: 'open', legendFormat: '{{job}}', refId: 'X' }],
    transformations: [{ id: 'renameByRegex', options }],
  });
  assert.is(expected.drawn, 1);
  const asked = { expr: 'open', legendFormat: '{{job}}' };
  const panel = (query: (spec: object) => object, transformation: object, vizConfig: object) =>
    kind('Panel', {
      title: 'A',
      vizConfig,
      data: kind('QueryGroup', {
        queries: [
          kind('PanelQuery', { ...query(asked), refId: 'X', hidden: false }),
          kind('PanelQuery', { ...query({ expr: 'hidden' }), refId: 'Y', hidden: true }),
        ],
        queryOptions: { interval: '2m' },
        transformations: [transformation],
      }),
    });
  const early = (spec: object) => ({
    query: kind('prometheus', spec),
    datasource: { type: 'prometheus', uid: 'main' },
  });
  const later = (spec: object) => ({ query: dataQuery(spec) });
  const withId = kind('renameByRegex', { id: 'renameByRegex', options });
  const stat = { ...kind('VizConfig', looks), group: 'stat' };
  assert.equal(alone(panel(early, withId, kind('stat', looks))), expected);
  assert.equal(alone(panel(later, withId, stat)), expected);
  assert.equal(alone(panel(later, { ...kind('Transformation', { options }), group: 'renameByRegex' }, stat)), expected);
});

test('a panel that Grafana has not yet migrated keeps its old settings', () => {
  const originalOptions = { format: 's', valueName: 'max' };
  const spec = { options: { __angularMigration: { autoMigrateFrom: 'singlestat', originalOptions } } };
  assert.equal(
    alone(element('A', undefined, {}, { group: 'stat', spec })),
    classic({ type: 'singlestat', ...originalOptions, targets: [{ expr: 'open' }] }),
  );
});

test('variables keep their values, their order of values and their source', () => {
  const current = { text: 'b', value: 'b' };
  const query = 'label_values(up, job)';
  assert.equal(
    alone(element('A'), [
      kind('QueryVariable', { name: 'a', query: dataQuery({ query }), sort: 'numericalDesc', hide: 'hideVariable' }),
      kind('QueryVariable', { name: 'b', query: kind('prometheus', { __legacyStringValue: query }), sort: 'disabled' }),
      kind('QueryVariable', { name: 'c', query: dataQuery({ query }, 'loki') }),
      kind('TextVariable', { name: 'd', query: 'x', current }),
      kind('SwitchVariable', { name: 'e', current: '1', enabledValue: '1', disabledValue: '0' }),
      kind('DatasourceVariable', { name: 'f', pluginId: 'prometheus', current }),
      kind('IntervalVariable', { name: 'g', query: '1m,1h' }),
    ]),
    classic({ type: 'timeseries', targets: [{ expr: 'open' }] }, [
      { name: 'a', type: 'query', query, sort: 4, hide: 2 },
      { name: 'b', type: 'query', query },
      { name: 'c', type: 'query', query, datasource: { type: 'loki' } },
      { name: 'd', type: 'textbox', query: 'x', current },
      {
        name: 'e',
        type: 'switch',
        current: { value: '1' },
        options: ['1', '0'].map((text) => ({ text, value: text })),
      },
      { name: 'f', type: 'datasource', query: 'prometheus', current },
      { name: 'g', type: 'interval', query: '1m,1h' },
    ]),
  );
});

test('a panel with two servers or with a filter is not drawn', () => {
  const two = ['eu', 'us'].map((name) => dataQuery({ expr: 'open' }, 'prometheus', name));
  assert.match(alone(element('A', two)).notes[0]?.text ?? '', 'compares several data sources');
  const filter = kind('AdhocVariable', { name: 'f', filters: [{ key: 'job', operator: '=', value: 'a' }] });
  assert.is(alone(element('A'), [filter]).drawn, 0);
});

test('a repeated tab repeats all that it holds, and what would get other values is not drawn', () => {
  const repeated = kind('GridLayout', { items: [item('a', repeat('z'))] });
  const { dashboard } = translate({
    elements: { a: element('A') },
    variables: [list('x'), list('y'), list('z')],
    layout: tabs(
      {
        title: '$x',
        ...repeat('x'),
        layout: rows(
          { layout: grid('a') },
          { ...repeat('y'), layout: grid('a') },
          { ...repeat('y'), layout: repeated },
          { variables: [list('v', '$x')], layout: grid('a') },
        ),
      },
      { title: 'Own', variables: [list('w'), list('x')], layout: grid('a') },
      { title: 'Other', variables: [list('w', 'c')], layout: grid('a') },
    ),
  });
  assert.equal(
    dashboard.panels.map(({ title, repeat, undrawn }) => [title, repeat, undrawn].filter(Boolean).join(' | ')),
    [
      '$x | x',
      'A',
      'A | y',
      'A | is repeated for more than two variables',
      'A | is in a row or tab with its own variable $v, which differs for each copy',
      'Own',
      'A',
      'Other',
      'A | is in a row or tab with its own variable $w, whose name another variable has',
    ],
  );
  assert.ok(dashboard.variables?.some(({ name }) => name === 'w'));
});

test('an unknown layout costs only its panels, and a small file cannot stand for a huge one', () => {
  const elements = { a: element('A', [dataQuery({ expr: `up # ${'x'.repeat(100_000)}` })]) };
  const { notes } = translate({ elements, layout: rows({ title: 'Free', layout: kind('CanvasLayout') }) });
  assert.equal(notes, [
    { panel: 'Free', text: 'Its panels are left out: vedette does not have the layout "CanvasLayout".' },
  ]);
  assert.throws(() => translate({ elements, layout: grid(...Array(100).fill('a')) }), /characters of copies/);
  const deep = Array(30)
    .fill(0)
    .reduce((layout) => rows({ layout }), grid());
  assert.throws(() => translate({ elements, layout: deep }), /more than 20 levels/);
});

test.run();
