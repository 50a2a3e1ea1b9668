// Reads the fields of a dashboard (model.ts), as people write them and as they are stored. It parses no query and no regular expression.
import { listOf, spanOf } from '../../base/fields.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { splitSelectors } from '../../data/model/names.ts';
import { durationOf, durationText, HOUR_MS } from '../../base/text/units.ts';
import {
  COMPARISONS,
  type Condition,
  type Dashboard,
  type Mapping,
  type Override,
  PANEL_KINDS,
  type Panel,
  type Query,
  SORTS,
  SETTINGS,
  type TakenSetting,
  type Transformation,
  type Variable,
} from './model.ts';
import {
  anyList,
  boolean,
  choice,
  verbatim,
  flag,
  integer,
  list,
  number,
  object,
  type Reader,
  required,
  text,
  withDefault,
  wrong,
} from './readers.ts';
import { isNoTime, timeSpanOf } from './time-span.ts';
import { isKnownUnit, REDUCERS } from './units.ts';
import { variablesIn } from './variables.ts';

const { titleLengthMax, itemsMax, queriesPerPanelMax, windowMinMs, windowMaxMs } = limits.dashboards;
const UNITS = 'one of "none", "1", "%", "By", "By/s", "s", "/s", a unit of Grafana such as "ms", or "suffix:TEXT"';

const title = text(titleLengthMax);
const color = text(50);
const name = required(verbatim, 'a string');
const names = list(verbatim, itemsMax);

const checked =
  (read: Reader<string>, isRight: (value: string) => boolean, right: string): Reader<string> =>
  (value, path) => {
    const found = read(value, path);
    return found === undefined || isRight(found) ? found : wrong(path, value, right);
  };

const pairs = (second: Reader<string>, right: string): Reader<readonly (readonly [string, string])[]> =>
  list((value, path) => {
    if (!Array.isArray(value) || value.length !== 2) return wrong(path, value, right);
    return [name(value[0], `${path}[0]`), required(second, right)(value[1], `${path}[1]`)] as const;
  }, itemsMax);

const reducedPairs = pairs(choice(REDUCERS), 'a pair such as ["Value", "sum"]');

const whole = (low: number, high: number) => required(integer(low, high), `a whole number from ${low} to ${high}`);

const countOf = (...fields: unknown[]): number => fields.filter((field) => field !== undefined).length;

const threshold = object<NonNullable<Panel['thresholds']>[number]>('threshold', {
  from: number,
  color: required(color, 'a colour such as "red"'),
});

const thresholds = (read: typeof list): Reader<Panel['thresholds']> => {
  const all = read(threshold, itemsMax);
  return (value, path) => {
    const steps = all(value, path);
    const froms = steps?.map(({ from }) => from ?? -Number.MAX_VALUE) ?? [];
    const rises = steps?.every(({ from }, at) => at === 0 || (from !== undefined && from >= (froms[at - 1] ?? from)));
    return rises === false ? wrong(path, value, 'in rising order, and only the first may lack "from"') : steps;
  };
};

const mapping = object<Mapping>(
  'mapping',
  {
    ...{ value: verbatim, from: number, to: number, regex: verbatim, special: choice(['null', 'nan', 'null+nan']) },
    ...{ text: verbatim, color },
  },
  ({ value, from, to, regex, special }) =>
    countOf(value, from ?? to, regex, special) !== 1 && 'a mapping needs one of value, from and to, regex or special',
);

/** @param read an override keeps an empty list, which replaces that of its panel. */
const look = (read: typeof list) => ({
  ...{ decimals: integer(0, 20), min: number, max: number },
  ...{ thresholds: thresholds(read), mappings: read(mapping, itemsMax), displayName: title },
});
const unit = checked(title, isKnownUnit, UNITS);

const override = object<Override>(
  'rule in overrides',
  {
    ...{ name: verbatim, regex: verbatim, query: title, unit, ...look(anyList) },
    ...{ hidden: boolean, mirrored: boolean, stacked: boolean, ownAxis: flag, color },
    type: choice(['number', 'text']),
  },
  (read) =>
    countOf(read.name, read.regex, read.query, read.type) !== 1 &&
    'an override needs one of name, regex or query, or a type',
);

const OPERATORS = ['+', '-', '*', '/'];

const takenSetting = object<TakenSetting>('setting', {
  column: name,
  as: required(choice(SETTINGS), `one of ${SETTINGS.join(', ')}`),
  reduce: choice(REDUCERS),
  color,
});

const condition = object<Condition>(
  'condition',
  { column: name, is: choice(COMPARISONS), value: verbatim, regex: verbatim },
  ({ is, value, regex }) =>
    (countOf(is, regex) !== 1 && 'a condition needs one of is or regex') ||
    (is !== undefined && !is.endsWith('null') && value === undefined && `value is missing; "${is}" needs one`),
);

type Step<Kind> = Extract<Transformation, { kind: Kind }>;
const TRANSFORMATIONS: { readonly [Kind in Transformation['kind']]: Reader<Step<Kind>> } = {
  merge: object('merge', { kind: () => 'merge' }),
  labels: object('labels step', { kind: () => 'labels', names, valueName: verbatim }),
  rows: object('rows step', { kind: () => 'rows' }),
  matrix: object('matrix', {
    kind: () => 'matrix',
    row: name,
    column: name,
    value: name,
    empty: choice(['null', 'zero']),
  }),
  settings: object('settings step', {
    kind: () => 'settings',
    query: name,
    take: list(takenSetting, itemsMax),
    name: verbatim,
    regex: verbatim,
  }),
  filter: object('filter', {
    kind: () => 'filter',
    where: required(list(condition, itemsMax), 'a list such as [{"column": "Value", "is": ">", "value": "0"}]'),
    all: flag,
    exclude: flag,
  }),
  convert: object('conversion', {
    kind: () => 'convert',
    name,
    to: required(choice(['number', 'text']), '"number" or "text"'),
  }),
  collapse: object('collapse step', {
    kind: () => 'collapse',
    by: required(choice(REDUCERS), 'a reducer such as "mean"'),
  }),
  limit: object('limit', { kind: () => 'limit', rows: whole(0, 1_000_000) }),
  reduce: object('reduce step', { kind: () => 'reduce', columns: required(reducedPairs, 'a list of pairs') }),
  calculate: object<Step<'calculate'>>(
    'calculation',
    {
      ...{ kind: () => 'calculate', title: name },
      ...{ by: required(choice([...OPERATORS, ...REDUCERS]), 'an operator such as "/"'), of: names, alone: flag },
    },
    ({ by, of = [] }) => OPERATORS.includes(by) && of.length !== 2 && `of has ${of.length} items; "${by}" needs two`,
  ),
  keep: object('keep step', { kind: () => 'keep', names, regex: verbatim }),
  rename: object('rename step', { kind: () => 'rename', regex: name, to: name }),
  sort: object('sort step', { kind: () => 'sort', by: name, descending: flag }),
  join: object('join', { kind: () => 'join', by: name, inner: flag }),
  organize: object('step of the kind organize', {
    ...{ kind: () => 'organize', exclude: names, order: names },
    rename: pairs(verbatim, 'a pair such as ["Value", "Load"]'),
  }),
  group: object('group step', {
    ...{ kind: () => 'group', by: withDefault(names, []) },
    aggregate: withDefault(reducedPairs, []),
  }),
};
const STEP_KINDS = Object.keys(TRANSFORMATIONS) as Transformation['kind'][];

const transformation: Reader<Transformation> = (value, path) => {
  if (!isObject(value)) return wrong(path, value, 'an object such as {"kind": "merge"}');
  const kind = required(choice(STEP_KINDS), `one of ${STEP_KINDS.join(', ')}`)(value['kind'], `${path}.kind`);
  return TRANSFORMATIONS[kind](value, path);
};

const isStep = (step: string): boolean => durationOf(step) !== null || variablesIn(step).length > 0;
const stepMin = checked(title, isStep, 'a duration such as 1m, or a variable');

const timeSpan = checked(
  title,
  (written) => {
    const span = timeSpanOf(written);
    return span === null ? variablesIn(written).length > 0 : !isNoTime(span);
  },
  'a duration such as 24h or 1M, the start of a day such as now/d or 1d/d, or a variable',
);

const query = object<Query>('query', {
  ...{ promql: withDefault(text(), ''), name: title, id: title, instant: flag, format: choice(['table', 'heatmap']) },
  stepMin,
  stepFactor: integer(1, 100),
});

const place = object<NonNullable<Panel['place']>>(
  'place',
  { x: whole(0, 23), y: whole(0, 1_000_000), width: whole(1, 24), height: whole(1, 1_000) },
  ({ x, width }) => x + width > 24 && `x is ${x} and width is ${width}; together they must be at most 24`,
);

function checkCount({ kind, queries, undrawn }: Panel): string | false {
  const asks = kind !== 'row' && kind !== 'text';
  if (!asks) return queries.length > 0 && `a panel of the kind ${kind} has no queries`;
  return queries.length === 0 && undrawn === undefined && `it has 0 queries; a panel has 1 to ${queriesPerPanelMax}`;
}

const panel = object<Panel>(
  'panel',
  {
    ...{ title: withDefault(title, ''), kind: withDefault(choice(PANEL_KINDS), 'chart'), unit },
    queries: withDefault(
      list((value, path) => query(isObject(value) ? value : { promql: value }, path), queriesPerPanelMax),
      [],
    ),
    ...{
      description: text(),
      place,
      repeat: title,
      sideBySide: integer(1, 24),
      folded: flag,
      text: verbatim,
      reduce: choice(REDUCERS),
    },
    stepMin,
    pointsMax: integer(1, 10_000),
    ...{ likeGrafana: flag, shares: flag, eachRow: flag, columns: verbatim, shows: choice(['value', 'name', 'both']) },
    ...{ sparkline: flag, prefix: verbatim, suffix: verbatim, seriesAsRows: flag },
    window: timeSpan,
    shift: timeSpan,
    legend: list(choice(REDUCERS), REDUCERS.length),
    gapsAsZero: flag,
    namedBy: verbatim,
    sortBy: object('sortBy', { column: name, descending: flag }),
    ...look(list),
    ...{ overrides: list(override, itemsMax), transformations: list(transformation, 100), undrawn: text() },
  },
  checkCount,
);

/** `query` is short for `queries` with one query. @throws VedetteError INVALID_ARGUMENT */
export function parsePanel(written: unknown, path: string): Panel {
  const { query: one, queries, ...rest } = isObject(written) ? written : {};
  const fields = isObject(written) ? { ...rest, queries: [one ?? [], queries ?? []].flat() } : written;
  return required(panel, 'a panel, such as {"title": "Up", "query": "up"}')(fields, path);
}

const option = object<NonNullable<Variable['options']>[number]>('choice', { value: name, text: verbatim });
const VARIABLE_KINDS = ['query', 'list', 'interval', 'constant', 'text'] as const;

export const parseVariable = required(
  object<Variable>(
    'variable',
    {
      name: required(
        checked(title, (word) => /^(?!__)\w+$/.test(word), 'letters, digits and _, and not begin with __'),
        'a word such as "job"',
      ),
      kind: required(choice(VARIABLE_KINDS), `one of ${VARIABLE_KINDS.join(', ')}`),
      ...{ label: title, hidden: flag, query: text(), regex: verbatim },
      sort: choice(SORTS),
      options: list((value, path) => option(isObject(value) ? value : { value }, path), itemsMax),
      selected: (value, path) => names(typeof value === 'string' ? [value] : value, path),
      ...{ multiple: flag, all: flag, allValue: text() },
    },
    (read) => read.kind === 'query' && read.query === undefined && 'query is missing; write label_values(up, job)',
  ),
  'a variable, such as {"name": "job", "kind": "query", "query": "label_values(up, job)"}',
);

const dashboard = object<Dashboard & { name?: never }>('dashboard', {
  // People send back what they have read.
  name: () => undefined,
  title,
  description: withDefault(text(limits.dashboards.descriptionLengthMax), ''),
  hosts: (hosts) => listOf({ hosts }, 'hosts').flatMap(splitSelectors),
  window(window, path) {
    const ms = Math.round(spanOf({ window }, path, HOUR_MS));
    if (ms >= windowMinMs && ms <= windowMaxMs) return durationText(ms);
    return wrong(path, window, `from ${durationText(windowMinMs)} to ${durationText(windowMaxMs)}`);
  },
  variables: list(parseVariable, limits.dashboards.variablesMax),
  panels: withDefault(list(parsePanel, limits.dashboards.panelsMax), []),
});

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export const parseDashboard = (written: unknown): Dashboard =>
  dashboard(written, '') ?? wrong('body', written, 'a dashboard, such as {"panels": [{"query": "up"}]}');
