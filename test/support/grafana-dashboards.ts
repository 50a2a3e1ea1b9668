// Two small dashboards in the JSON of Grafana: one as it is saved today, and one as version 4 saved it.
const datasource = { type: 'prometheus', uid: `\${source}` };
const at = (x: number, y: number) => ({ x, y, w: 12, h: 8 });
const thresholds = {
  mode: 'absolute',
  steps: [
    { color: 'green', value: null },
    { color: 'red', value: 80 },
  ],
};

export const GRAFANA_DASHBOARD = {
  ...{ title: 'Shop / Orders', uid: 'orders', schemaVersion: 39, time: { from: 'now-2w', to: 'now' } },
  __inputs: [
    { name: 'VAR_SHOP', type: 'constant', value: 'north' },
    { name: 'UNUSED', type: 'constant' },
  ],
  templating: {
    list: [
      { name: 'source', type: 'datasource', query: 'prometheus' },
      { name: 'shop', type: 'constant', query: `\${VAR_SHOP}` },
      {
        ...{
          name: 'till',
          type: 'query',
          datasource,
          query: { query: 'label_values(orders_total{shop="$shop"}, till)' },
        },
        ...{ multi: true, includeAll: true, allValue: '.+', sort: 3, regex: '/t.*/', current: { value: ['$__all'] } },
      },
      { name: 'top', type: 'custom', query: 'Few : 3, 10', current: { value: '10' }, hide: 2 },
      {
        name: 'step',
        type: 'interval',
        query: '1m,1h',
        auto: true,
        auto_count: 50,
        current: { value: '$__auto_interval_step' },
      },
    ],
  },
  panels: [
    {
      ...{ type: 'row', title: 'More', collapsed: true, repeat: 'till', gridPos: { x: 0, y: 8, w: 24, h: 1 } },
      panels: [
        {
          type: 'logs',
          title: 'Log',
          datasource: { type: 'loki', uid: 'a' },
          targets: [{ expr: '{a="b"}' }],
          gridPos: at(12, 9),
        },
        { type: 'text', title: 'Help', options: { mode: 'markdown', content: '*Ask* us.' }, gridPos: at(0, 9) },
        {
          ...{ type: 'table', title: 'Tills', datasource, gridPos: at(0, 17) },
          targets: [{ refId: 'A', expr: 'topk($top, orders_total)', instant: true, format: 'table', interval: '1m' }],
          transformations: [
            { id: 'merge', options: {} },
            {
              id: 'organize',
              options: {
                excludeByName: { Time: true, till: false },
                indexByName: { Value: 1, till: 0 },
                renameByName: { Value: 'Orders', till: '' },
              },
            },
            {
              id: 'groupBy',
              options: {
                fields: { till: { operation: 'groupby' }, Orders: { operation: 'aggregate', aggregations: ['sum'] } },
              },
            },
          ],
        },
      ],
    },
    {
      ...{ type: 'timeseries', title: 'Orders', datasource, gridPos: at(0, 0), interval: '>30s' },
      targets: [
        { refId: 'A', expr: 'orders_total', hide: true },
        { refId: 'B', expr: 'rate(orders_total{till=~"$till"}[$__rate_interval])', legendFormat: '{{till}}' },
      ],
      fieldConfig: {
        defaults: { unit: 'reqps', thresholds, custom: { fillOpacity: 10, stacking: { mode: 'normal', group: 'A' } } },
        overrides: [
          {
            matcher: { id: 'byRegexp', options: '/back/i' },
            properties: [{ id: 'custom.transform', value: 'negative-Y' }],
          },
          {
            matcher: { id: 'byValue', options: { op: 'gte' } },
            properties: [{ id: 'color', value: { mode: 'fixed' } }],
          },
        ],
      },
    },
    {
      ...{
        type: 'stat',
        title: 'Open',
        datasource,
        gridPos: at(12, 0),
        targets: [{ expr: 'max_over_time(shop_open[$step])' }],
      },
      options: { reduceOptions: { calcs: ['mean'] }, graphMode: 'none' },
      fieldConfig: {
        defaults: {
          unit: 'tills',
          thresholds,
          noValue: 'closed',
          mappings: [{ type: 'value', options: { 1: { text: 'open' } } }],
        },
      },
    },
  ],
};

export const OLD_GRAFANA_DASHBOARD = {
  schemaVersion: 14,
  rows: [
    {
      ...{ title: 'Hidden title', height: '250px' },
      panels: [
        {
          ...{
            type: 'graph',
            title: 'Disk',
            span: 8,
            datasource: null,
            stack: true,
            targets: [{ expr: 'a', refId: 'A' }],
          },
          yaxes: [{ format: 'bytes', min: '0', max: null }, { format: 'ms' }],
          seriesOverrides: [
            { alias: '/wait/', yaxis: 2, stack: false },
            { alias: 'read', color: 'red' },
          ],
        },
        {
          ...{ type: 'singlestat', title: 'Load', span: 4, format: 'none', postfix: ' jobs', targets: [{ expr: 'b' }] },
          ...{
            gauge: { show: true, minValue: 0, maxValue: 9 },
            thresholds: '5, 8',
            colors: ['green', 'orange', 'red'],
          },
          valueMaps: [{ op: '=', value: 'null', text: 'N/A' }],
        },
        {
          ...{
            type: 'table',
            title: 'Hosts',
            span: 12,
            transform: 'table',
            targets: [{ expr: 'c', format: 'table', instant: true }],
          },
          styles: [
            { pattern: 'Time', type: 'hidden' },
            { pattern: 'Value', alias: 'Size', type: 'number', unit: 'bytes' },
          ],
        },
      ],
    },
  ],
};
