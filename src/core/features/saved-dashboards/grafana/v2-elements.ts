// Converts the panels and variables of Grafana's schema V2 to its classic model. Unknown fields are passed on, so that they get a note there.
//
// v2alpha1 names a plugin in `kind`, and has a data source as `{type, uid}`. Later versions name it in `group`, and have `{name}`.
import { isSet, type Json, objectAt, objectsIn, textIn } from './json.ts';

const pluginOf = ({ kind, group }: Json): string =>
  textIn(group ?? (['DataQuery', 'VizConfig'].includes(textIn(kind)) ? '' : kind));

/** An export for another Grafana has a label in place of the name of each source. */
function sourceOf(query: Json, stated: unknown): Json {
  const { type, uid } = objectAt(stated);
  const name = objectAt(query, 'datasource')['name'] ?? objectAt(query, 'labels')['grafana.app/export-label'];
  return { type: textIn(type) || pluginOf(query), uid: textIn(uid ?? name) };
}

export function classicQuery(written: Json): Json {
  const { query, datasource, hidden, ...rest } = objectAt(written, 'spec');
  return { ...objectAt(query, 'spec'), ...rest, hide: hidden, datasource: sourceOf(objectAt(query), datasource) };
}

/** A panel that Grafana has not yet opened still has the settings of its old type. */
function looksOf(vizConfig: Json): Json {
  const { options, ...rest } = objectAt(vizConfig, 'spec');
  const { __angularMigration: old, ...own } = objectAt(options);
  return {
    ...objectAt(old, 'originalOptions'),
    pluginVersion: vizConfig['version'],
    ...rest,
    type: objectAt(old)['autoMigrateFrom'] || pluginOf(vizConfig),
    options: own,
  };
}

export function classicPanel(element: Json): Json {
  const { data, vizConfig, ...rest } = objectAt(element, 'spec');
  if (element['kind'] === 'LibraryPanel') return rest;
  const { queries, transformations, queryOptions, ...others } = objectAt(data, 'spec');
  const targets = objectsIn(queries).map(classicQuery);
  const sources = targets.map(({ datasource }) => datasource);
  const isMixed = new Set(sources.map((source) => JSON.stringify(source))).size > 1;
  return {
    ...others,
    ...objectAt(queryOptions),
    ...looksOf(objectAt(vizConfig)),
    ...rest,
    datasource: isMixed ? { uid: '-- Mixed --' } : sources[0],
    targets,
    transformations: objectsIn(transformations).map((one) => ({ id: pluginOf(one), ...objectAt(one, 'spec') })),
  };
}

// The classic model has the position in these lists.
const HIDES = ['dontHide', 'hideLabel', 'hideVariable', 'inControlsMenu'];
const REFRESHES = ['never', 'onDashboardLoad', 'onTimeRangeChanged'];
const SORTS = ['alphabetical', 'numerical', 'alphabeticalCaseInsensitive', 'natural'].flatMap((order) => [
  `${order}Asc`,
  `${order}Desc`,
]);

export function classicVariable(written: Json): Json {
  const { hide, refresh, sort, ...spec } = objectAt(written, 'spec');
  const type = textIn(written['kind'])
    .replace(/Variable$/, '')
    .toLowerCase();
  const common = {
    type: type === 'text' ? 'textbox' : type,
    hide: Math.max(0, HIDES.indexOf(textIn(hide))),
    refresh: Math.max(0, REFRESHES.indexOf(textIn(refresh))),
  };
  if (type === 'query') {
    const { query, datasource, placeholder: _, ...rest } = spec;
    const asked = objectAt(query, 'spec');
    return {
      ...rest,
      ...common,
      sort: SORTS.indexOf(textIn(sort)) + 1,
      query: isSet(asked) ? (asked['__legacyStringValue'] ?? asked) : textIn(query),
      datasource: sourceOf(objectAt(query), datasource),
    };
  }
  if (type === 'datasource') {
    const { pluginId, ...rest } = spec;
    return { ...rest, ...common, query: pluginId };
  }
  if (type === 'switch') {
    const { enabledValue = 'true', disabledValue = 'false', current = disabledValue, ...rest } = spec;
    const options = [enabledValue, disabledValue].map((value) => ({ text: value, value }));
    return { ...rest, ...common, options, current: { text: current, value: current } };
  }
  return { ...spec, ...common };
}
