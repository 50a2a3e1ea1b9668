// Builds dashboards of Grafana's schema V2.
export const kind = (name: string, spec: object = {}) => ({ kind: name, spec });

export const dataQuery = (spec: object, group = 'prometheus', name = 'main') => ({
  ...kind('DataQuery', spec),
  group,
  datasource: { name },
});

export function element(title: string, queries = [dataQuery({ expr: 'open' })], data: object = {}, looks: object = {}) {
  return kind('Panel', {
    title,
    data: kind('QueryGroup', {
      queries: queries.map((query) => kind('PanelQuery', { query, hidden: false })),
      ...data,
    }),
    vizConfig: { ...kind('VizConfig'), group: 'timeseries', ...looks },
  });
}

export const item = (name: string, more: object = {}) =>
  kind('GridLayoutItem', { element: { kind: 'ElementReference', name }, ...more });
export const grid = (...names: string[]) =>
  kind('GridLayout', { items: names.map((name, at) => item(name, { x: 12 * at, y: 0, width: 12, height: 8 })) });
export const rows = (...specs: object[]) =>
  kind('RowsLayout', { rows: specs.map((one) => kind('RowsLayoutRow', one)) });
export const tabs = (...specs: object[]) =>
  kind('TabsLayout', { tabs: specs.map((one) => kind('TabsLayoutTab', one)) });
export const repeat = (value: string) => ({ repeat: { mode: 'variable', value } });
export const list = (name: string, query = 'a,b') => kind('CustomVariable', { name, query, multi: true });

const WITH_DATA = kind('ConditionalRenderingGroup', { items: [kind('ConditionalRenderingData', { value: true })] });

export const V2_DASHBOARD = {
  apiVersion: 'dashboard.grafana.app/v2',
  kind: 'Dashboard',
  metadata: { name: 'shop' },
  spec: {
    title: 'Shop',
    timeSettings: { from: 'now-3h', to: 'now' },
    variables: [list('till')],
    elements: {
      a: element('Orders'),
      b: element('Log', [dataQuery({ expr: '{a="b"}' }, 'loki')]),
      c: element('Queue'),
      d: element('Till $till'),
      e: kind('LibraryPanel', { title: 'Shared', libraryPanel: { uid: 'x', name: 'Shared' } }),
    },
    layout: tabs(
      { title: 'Sales', layout: grid('a', 'b') },
      {
        title: 'Back office',
        layout: rows(
          {
            title: 'Tills',
            layout: kind('AutoGridLayout', {
              maxColumnCount: 2,
              rowHeightMode: 'short',
              items: [item('c', { conditionalRendering: WITH_DATA }), item('e'), item('d', repeat('till'))],
            }),
          },
          { title: 'Hidden', hideHeader: true, layout: grid('a', 'gone') },
        ),
      },
    ),
  },
};
