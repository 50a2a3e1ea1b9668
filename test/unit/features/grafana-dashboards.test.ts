// Grafana's dashboards become ours. What would show other figures, names or units says so instead.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { checkDashboard } from '../../../src/core/features/saved-dashboards/dashboard.ts';
import { isOfGrafana } from '../../../src/core/features/saved-dashboards/grafana/json.ts';
import { translateDashboard } from '../../../src/core/features/saved-dashboards/grafana/translate.ts';
import { finish } from '../../../src/core/base/work.ts';
import { GRAFANA_DASHBOARD, OLD_GRAFANA_DASHBOARD } from '../../support/grafana-dashboards.ts';

function translate(json: object, fileName?: string) {
  const found = finish(translateDashboard(json, fileName));
  assert.equal(finish(checkDashboard(found.name, JSON.parse(JSON.stringify(found.dashboard)))), found.dashboard);
  return found;
}

const UP = { type: 'timeseries', targets: [{ expr: 'up' }] };
const place = (x: number, y: number, width = 12, height = 8) => ({ x, y, width, height });

test('a dashboard keeps its variables, its order, and the settings of its panels', () => {
  const { name, dashboard, panels, drawn, notes } = translate(GRAFANA_DASHBOARD);
  assert.equal(
    [name, dashboard.title, dashboard.window, panels, drawn],
    ['Shop - Orders', 'Shop / Orders', '14d', 5, 4],
  );
  assert.equal(notes, [{ panel: 'Log', text: 'Not drawn: it asks Loki.' }]);
  const auto = `\${__auto:50:10}`;
  assert.equal(dashboard.variables, [
    { name: 'shop', kind: 'constant', hidden: true, selected: ['north'] },
    {
      ...{ name: 'till', kind: 'query', query: 'label_values(orders_total{shop="$shop"}, till)', regex: '/t.*/' },
      ...{ sort: 'number', selected: ['$__all'], multiple: true, all: true, allValue: '.+' },
    },
    {
      name: 'top',
      kind: 'list',
      hidden: true,
      options: [{ value: '3', text: 'Few' }, { value: '10' }],
      selected: ['10'],
    },
    {
      name: 'step',
      kind: 'interval',
      options: [{ value: auto, text: 'auto' }, { value: '1m' }, { value: '1h' }],
      selected: [auto],
    },
  ]);
  const [orders, open, row, help, log, tills] = dashboard.panels;
  assert.equal(orders, {
    ...{ title: 'Orders', kind: 'stack', unit: 'reqps', place: place(0, 0), likeGrafana: true },
    queries: [{ promql: 'rate(orders_total{till=~"$till"}[$__rate_interval])', name: '{{till}}', id: 'B' }],
    stepMin: '30s',
    overrides: [{ regex: '[bB][aA][cC][kK]', mirrored: true }],
  });
  assert.equal(open, {
    ...{ title: 'Open', kind: 'number', unit: 'suffix:tills', place: place(12, 0), likeGrafana: true, reduce: 'mean' },
    queries: [{ promql: 'max_over_time(shop_open[$step])' }],
    thresholds: [{ color: 'green' }, { from: 80, color: 'red' }],
    mappings: [
      { value: '1', text: 'open' },
      { special: 'null', text: 'closed' },
    ],
  });
  assert.equal(row, { title: 'More', kind: 'row', queries: [], repeat: 'till', folded: true });
  assert.equal([help?.text, log?.undrawn, log?.place], ['*Ask* us.', 'asks Loki', place(12, 9)]);
  assert.equal(tills?.transformations, [
    { kind: 'merge' },
    { kind: 'organize', exclude: ['Time'], order: ['till', 'Value'], rename: [['Value', 'Orders']] },
    { kind: 'group', by: ['till'], aggregate: [['Orders', 'sum']] },
  ]);
});

test('old rows, graphs, single stats and tables become those of today', () => {
  const { name, dashboard } = translate({ dashboard: OLD_GRAFANA_DASHBOARD, meta: {} }, 'disks');
  const [disk, load, hosts] = dashboard.panels;
  assert.is(name, 'disks');
  assert.equal(
    dashboard.panels.map((panel) => panel.place),
    [place(0, 0, 16, 7), place(16, 0, 8, 7), place(0, 7, 24, 7)],
  );
  assert.equal(
    [disk?.kind, disk?.unit, disk?.min, disk?.overrides],
    ['stack', 'bytes', 0, [{ regex: 'wait', unit: 'ms', stacked: false, ownAxis: true }]],
  );
  assert.equal([load?.kind, load?.suffix, load?.reduce, load?.max], ['gauge', ' jobs', 'mean', 9]);
  assert.equal(load?.thresholds, [{ color: 'green' }, { from: 5, color: 'orange' }, { from: 8, color: 'red' }]);
  assert.equal(load?.mappings, [{ special: 'null', text: 'N/A' }]);
  assert.equal(hosts?.overrides, [
    { name: 'Value', unit: 'bytes', displayName: 'Size' },
    { name: 'Time', unit: 'string', hidden: true },
  ]);
});

test('a panel that would show something else says why, and costs only itself', () => {
  const override = (id: string, property: string) => ({
    fieldConfig: { overrides: [{ matcher: { id, options: 'a' }, properties: [{ id: property, value: 'constant' }] }] },
  });
  const mixed = (...sources: object[]) => ({
    datasource: '-- Mixed --',
    targets: sources.map((datasource) => ({ expr: 'up', datasource })),
  });
  const list = [
    { name: 'by', type: 'textbox' },
    { name: 'app', type: 'query', datasource: 'My Loki', query: 'label_values(app)' },
    { name: 'pod', type: 'query', query: 'label_values(up{app="$app"}, pod)' },
  ];
  for (const [change, reason] of [
    [{ type: 'geomap' }, /type "geomap"/],
    [{ targets: [{ expr: 'up' }, { expr: 'sum(' }] }, /has a wrong query: .*unexpected end/],
    [{ targets: [{ expr: 'up{a=~"$nothing"}' }] }, /there is no variable \$nothing/],
    [{ targets: [{ expr: 'up{pod="$pod"}' }] }, /uses the variable \$pod, which asks Loki/],
    [{ targets: [{ expr: `up{user="\${__user.login}"}` }] }, /the variable \$__user/],
    [{ targets: [{ rawSql: 'select 1' }] }, /not Prometheus/],
    [
      {
        targets: [
          { expr: 'up', hide: true },
          { expression: '$A', datasource: { type: '__expr__' } },
        ],
      },
      /an expression/,
    ],
    [mixed({ type: 'prometheus', uid: 'a' }, { type: 'influxdb', uid: 'b' }), /asks InfluxDB/],
    [mixed({ type: 'prometheus', uid: 'a' }, { type: 'prometheus', uid: 'b' }), /several data sources/],
    [{ timeFrom: 'now/fy' }, /window is "now\/fy"; it must be a duration/],
    [{ interval: '$app' }, /uses the variable \$app, which asks Loki/],
    [{ interval: 'soon' }, /the interval "soon"/],
    [{ transformations: [{ id: 'joinByField', options: { byField: '$by' } }] }, /\$by in a transformation/],
    [{ transformations: [{ id: 'calculateField', options: { mode: 'unary' } }] }, /mode "unary"/],
    [{ transformations: [{ id: 'regression' }] }, /transformation "regression"/],
    [{ transformations: [{ id: 'merge', options: { ofTomorrow: true } }] }, /"merge" with "ofTomorrow"/],
    [{ options: { ofTomorrow: 2 } }, /option "ofTomorrow"/],
    [{ fieldConfig: { defaults: { custom: { ofTomorrow: 2 } } } }, /setting "custom.ofTomorrow"/],
    [override('byName', 'custom.transform'), /transform "constant"/],
    [override('byValue', 'unit'), /kind "byValue"/],
    [{ type: 'stat', options: { reduceOptions: { calcs: ['variance'] } } }, /calculation "variance"/],
    [{ type: 'stat', options: { reduceOptions: { fields: '/(/' } } }, /has a wrong setting: columns is "\("/],
    [{ targets: [{ expr: 'up', format: 'table' }], transformations: [{ id: 'organize' }] }, /a table as the data/],
    [{ type: 'heatmap', targets: [{ expr: 'up', format: 'table' }] }, /a table as the data/],
    [{ transformations: [{ id: 'labelsToFields' }, { id: 'merge' }] }, /a table as the data/],
    [{ type: 'stat', options: { reduceOptions: { fields: '/^(?!b)(a+)*$/' } } }, /takes too long/],
    [
      { type: 'singlestat', nullPointMode: 'null as zero', transformations: [{ id: 'joinByField' }] },
      /missing values as zero/,
    ],
    [{ transformations: [{ id: 'seriesToRows' }] }, /a table as the data/],
    [
      { transformations: [{ id: 'configFromData', options: { mappings: [{ handlerKey: 'color' }] } }] },
      /"color" from a query/,
    ],
    [{ type: 'heatmap', options: { cellValues: { unit: 'reqps' } } }, /unit for the cells/],
    [{ type: 'heatmap', options: { rowsFrame: { layout: 'ge' } } }, /upper bound/],
    [{ type: 'heatmap', dataFormat: 'tsbuckets', yBucketBound: 'lower' }, /upper bound/],
    [{ type: 'graph', xaxis: { mode: 'histogram' } }, /"histogram"/],
    [{ type: undefined, libraryPanel: { uid: 'gone' } }, /library panel/],
  ] as const) {
    const { dashboard, drawn } = translate({ templating: { list }, panels: [{ ...UP, ...change }, UP] });
    assert.match(dashboard.panels[0]?.undrawn ?? 'it is drawn', reason);
    assert.is(drawn, 1);
  }
  const withAll = list.map((variable) => ({ ...variable, includeAll: true, allValue: '.+' }));
  const { dashboard } = translate({ templating: { list: withAll }, panels: [] });
  assert.equal(
    dashboard.variables?.map(({ name, kind }) => `${name}: ${kind}`),
    ['by: text', 'app: list', 'pod: query'],
  );
  const filter = { name: 'f', type: 'adhoc', filters: [{ key: 'a', operator: '=', value: 'b' }] };
  assert.is(translate({ templating: { list: [filter] }, panels: [UP] }).drawn, 0);
});

const panelOf = (written: object) => translate({ panels: [{ ...UP, ...written }] }).dashboard.panels[0];

test('an old graph keeps the ends of both axes, and a single stat its unit between its prefix and postfix', () => {
  const yaxes = [
    { format: 'percent', min: 0, max: 100 },
    { format: 'ms', min: '1' },
  ];
  const graph = panelOf({ type: 'graph', yaxes, seriesOverrides: [{ alias: 'wait', yaxis: 2 }] });
  assert.equal([graph?.max, graph?.overrides], [100, [{ name: 'wait', unit: 'ms', min: 1, ownAxis: true }]]);
  const stat = panelOf({ type: 'singlestat', format: 'bytes', prefix: '~', postfix: '/day' });
  assert.equal([stat?.prefix, stat?.unit, stat?.suffix], ['~', 'bytes', '/day']);
  assert.not(panelOf({ type: 'singlestat', format: 's', postfix: 's' })?.suffix, 'an uptime is not "24.7 hs"');
});

test('a panel that is not drawn keeps its unit and its valid queries of Prometheus', () => {
  const targets = [{ expr: 'sum(' }, { expr: 'up', format: 'table', instant: true }, { expr: 'up{a="$__org"}' }];
  const bars = panelOf({ type: 'xychart', targets, fieldConfig: { defaults: { unit: 'bytes' } } });
  assert.equal([bars?.unit, bars?.queries], ['bytes', [{ promql: 'up', id: 'B', instant: true }]]);
  assert.equal(panelOf({ datasource: { type: 'loki' } })?.queries, []);
});

test('the name of a data source counts only if it has that of another product as a word', () => {
  const names = ['TemporalMetrics', 'Tempo', 'my-tempo-2', 'LokiProd', 'PostgreSQL', 'postgresql'];
  assert.equal(
    names.map((datasource) => panelOf({ datasource })?.undrawn),
    [undefined, 'asks Tempo', 'asks Tempo', 'asks Loki', 'asks Postgres', 'asks Postgres'],
  );
});

test('the last value of a minute is the current one, and a line keeps its colour', () => {
  const stat = (calc: string) =>
    panelOf({ type: 'stat', timeFrom: '1m', options: { reduceOptions: { calcs: [calc] } } });
  assert.equal(stat('lastNotNull')?.queries, [{ promql: 'up', instant: true }]);
  assert.equal([stat('current')?.queries[0]?.instant, stat('current')?.window], [true, undefined]);
  const properties = [{ id: 'color', value: { mode: 'fixed', fixedColor: 'green' } }];
  const overrides = [{ matcher: { id: 'byName', options: 'Free' }, properties }];
  assert.equal(panelOf({ fieldConfig: { overrides } })?.overrides, [{ name: 'Free', color: 'green' }]);
});

test('a panel keeps its own range and its shift', () => {
  const rangeOf = (written: object) => [panelOf(written)?.window, panelOf(written)?.shift];
  assert.equal(rangeOf({ type: 'singlestat', valueName: 'avg', timeFrom: '10s' }), ['10s', undefined]);
  assert.equal(rangeOf({ timeFrom: 'now/d', timeShift: '1d/d' }), ['now/d', '1d/d']);
  assert.equal(rangeOf({ timeFrom: null, timeShift: '0s' }), [undefined, undefined]);
  assert.equal(rangeOf({ timeFrom: '1d', targets: [{ expr: 'increase(a[$__range])', instant: true }] })[0], '1d');
});

test('legends keep their figures, and a note tells of a lost figure or alert', () => {
  const legend = { values: true, max: true, avg: true, min: false, sort: 'avg', sortDesc: true };
  const old = { ...UP, type: 'graph', legend, nullPointMode: 'null as zero', alert: { name: 'Queue too long' } };
  const options = { legend: { calcs: ['lastNotNull', 'stdDev'], sortBy: 'Last *' } };
  const hidden = { ...old, legend: { ...legend, show: false }, datasource: 'Loki' };
  const { dashboard, notes } = translate({ panels: [old, { ...UP, options }, hidden] });
  assert.equal(
    dashboard.panels.map((panel) => [panel.legend, panel.sortBy, panel.gapsAsZero]),
    [
      [['max', 'mean'], { column: 'mean', descending: true }, true],
      [['lastNotNull'], { column: 'lastNotNull' }, undefined],
      [undefined, undefined, undefined],
    ],
  );
  const ofAlert = 'Its alert "Queue too long" is left out: write an alert rule for it.';
  assert.equal(
    notes.slice(0, -1).map(({ text }) => text),
    [ofAlert, 'Its legend lacks the calculation "stdDev".', 'Not drawn: it asks Loki.', ofAlert],
  );
});

test('a state timeline and a status history become states, with the thresholds that colour them', () => {
  const thresholds = { steps: [{ color: 'red' }, { value: 1, color: 'green' }] };
  const drawn = (type: string, mode: string) =>
    panelOf({ type, fieldConfig: { defaults: { thresholds, color: { mode } } } });
  assert.equal(drawn('state-timeline', 'thresholds')?.thresholds, [{ color: 'red' }, { from: 1, color: 'green' }]);
  const history = drawn('status-history', 'palette-classic');
  assert.equal([history?.kind, history?.thresholds, history?.undrawn], ['states', undefined, undefined]);
});

test('a variable with a wrong query cannot be saved', () => {
  const variables = [{ name: 'site', kind: 'query', query: 'label_values(up{, site)' }];
  assert.throws(() => finish(checkDashboard('x', { variables })), /variables\[0\]\.query/);
});

test('queries after the 26th have ids, too', () => {
  const ids = [...Array.from('ABCDEFGHIJKLMNOPQRSTUVWXYZ'), 'AA', 'AB', 'ZZ'];
  const queries = panelOf({ targets: ids.map((refId) => ({ expr: 'up', refId })) })?.queries;
  assert.equal(
    queries?.flatMap(({ id }) => id ?? []),
    ['ZZ'],
  );
});

test('calculated columns get the names that Grafana gives them', () => {
  const binary = { left: { matcher: { id: 'byName', options: 'a' } }, operator: '/', right: '100' };
  const transformations = [
    { id: 'calculateField', options: { mode: 'binary', binary } },
    { id: 'calculateField', options: { replaceFields: true } },
    { id: 'reduce', options: { reducers: ['lastNotNull', 'max'] } },
  ];
  assert.equal(
    translate({ panels: [{ ...UP, type: 'table', transformations }] }).dashboard.panels[0]?.transformations,
    [
      { kind: 'calculate', title: 'a / 100', by: '/', of: ['a', '100'] },
      { kind: 'calculate', title: 'Total', by: 'sum', alone: true },
      {
        kind: 'reduce',
        columns: [
          ['Last *', 'lastNotNull'],
          ['Max', 'max'],
        ],
      },
    ],
  );
});

test('a panel gets the queries of a library panel or of another panel, and saved copies are left out', () => {
  const { dashboard } = translate({
    __elements: { a: { uid: 'a', model: { ...UP, title: 'Shared' } } },
    panels: [
      { libraryPanel: { uid: 'a' } },
      { ...UP, id: 7, title: 'Own' },
      { ...UP, repeatPanelId: 7 },
      { type: 'stat', title: 'Borrowed', datasource: { uid: '-- Dashboard --' }, targets: [{ panelId: 7 }] },
    ],
  });
  assert.equal(
    dashboard.panels.map(({ title, queries }) => `${title}: ${queries[0]?.promql}`),
    ['Shared: up', 'Own: up', 'Borrowed: up'],
  );
});

test('a small file cannot stand for endless work', () => {
  const list = [{ name: 'a', type: 'constant', query: 'x'.repeat(200_000) }];
  const rename = { id: 'renameByRegex', options: { regex: `//${'g'.repeat(300_000)}!` } };
  const mappings = Array(2_000).fill({ type: 'range', options: { from: 1 } });
  const overrides = Array(2_000).fill({ properties: [{ id: 'noValue', value: 'a' }] });
  const panels = [
    { ...UP, targets: [{ expr: `up{a="${'$a'.repeat(10_000)}"}` }] },
    { ...UP, transformations: [rename] },
    { ...UP, fieldConfig: { defaults: { mappings }, overrides } },
    {
      ...UP,
      fieldConfig: {
        overrides: [{ matcher: { id: 'byRegexp', options: '(a+)+$' }, properties: [{ id: 'min', value: 1 }] }],
      },
    },
  ];
  const { dashboard } = translate({ templating: { list }, panels });
  assert.equal(
    dashboard.panels.map(({ undrawn }) => undrawn === undefined),
    [true, false, false, true],
  );
  const __elements = [{ uid: 'a', model: { ...UP, description: 'x'.repeat(500_000) } }];
  assert.throws(() => translate({ __elements, panels: Array(2_000).fill({ libraryPanel: { uid: 'a' } }) }), /split it/);
});

test('any title gives a valid name, and our own dashboards are not taken for those of Grafana', () => {
  const nameOf = (title: string) => translate({ title, panels: [] }, 'file').name;
  assert.equal(['/a\\b/', '..', ' a\n\tb ', '\ud800'].map(nameOf), ['a - b', 'file', 'a b', 'file']);
  assert.is(nameOf('😀'.repeat(300)), `${'😀'.repeat(99)}…`);
  assert.equal(
    [GRAFANA_DASHBOARD, { panels: [UP] }, { name: 'a', title: 'b', panels: [{ query: 'up' }] }, null].map(isOfGrafana),
    [true, true, false, false],
  );
});

test.run();
