// Translates one panel. It knows what is translated, and what changes only the looks. Anything else makes the panel `undrawn`.
import { VedetteError } from '../../errors.ts';
import { limits } from '../../limits.ts';
import { durationOf } from '../../units.ts';
import { SLICE, type Work } from '../../work.ts';
import { checkPanel, type Checks } from '../check-panel.ts';
import { isOverTime, type Panel, type Query, queryIdAt } from '../model.ts';
import { parsePanel } from '../parse.ts';
import { isNoTime, timeSpanOf } from '../time-span.ts';
import { unitFromGrafana } from '../units.ts';
import { fillMacros, variablesIn } from '../variables.ts';
import type { CountCopies } from './copies.ts';
import { translateFields } from './fields.ts';
import {
  checkKnown,
  clamp,
  escaped,
  isSet,
  type Json,
  lacks,
  type Note,
  numberIn,
  objectAt,
  objectsIn,
  refuse,
  regexOf,
  shortened,
  textIn,
  textsIn,
  words,
} from './json.ts';
import { placeOf } from './layout.ts';
import { legendOf } from './legend.ts';
import { modernPanel } from './old-panels.ts';
import { reducerOf } from './reducers.ts';
import { checkSource, type SourceOf } from './sources.ts';
import { stepsOfPanel, stepsOfQuery } from './steps.ts';
import { translateTransformations } from './transformations.ts';

export interface Surroundings extends Checks {
  readonly schemaVersion: number;
  readonly sourceOf: SourceOf;
  readonly countCopies: CountCopies;
  /** The names of the variables that can be filled. */
  readonly usable: ReadonlySet<string>;
  readonly unusable: ReadonlyMap<string, string>;
  /** The panels of the dashboard by their `id`, and the library panels of the file by their `uid`. */
  readonly panels: ReadonlyMap<unknown, Json>;
  readonly library: ReadonlyMap<unknown, Json>;
  /** The reason why no panel that asks can be drawn. */
  readonly obstacle?: string | undefined;
}

const KINDS = new Map<string, Panel['kind']>([
  ['timeseries', 'chart'],
  ['stat', 'number'],
  ['gauge', 'gauge'],
  ['bargauge', 'bars'],
  ['piechart', 'pie'],
  ['table', 'table'],
  ['heatmap', 'heatmap'],
  ['state-timeline', 'states'],
  ['status-history', 'states'],
]);

/** The options that are translated or checked, and after the first two lines those that change no figure, name or unit. */
const OPTIONS =
  words(`reduceOptions textMode graphMode colorMode sortBy calculate calculation yAxis footer showPercentChange frameIndex
  prefix suffix cellValues filterValues rowsFrame timezone xField
  alertThreshold annotations barShape barWidth barWidthFactor cellGap cellHeight cellRadius color dataLinks displayLabels displayMode
  effects enablePagination endpointMarker exemplars frozenColumns justifyMode legend maxRowHeight maxVizHeight minVizHeight
  minVizWidth namePlacement orientation percentChangeColorMode pieType segmentCount segmentSpacing selectionMode shape showHeader
  showThresholdLabels showThresholdMarkers showTypeIcons showUnfilled showValue sizing sort sparkline text tooltip tooltipOptions
  valueMode wideLayout alignValue colWidth mergeValues perPage rowHeight`);

/** The fields in which other data sources have their query. */
const OTHER_QUERIES = ['rawSql', 'query', 'target', 'measurement', 'metricName', 'expression', 'scenarioId'];

/** Returns the targets that are not hidden, each with an id, after it has checked whom they ask. */
function targetsOf(panel: Json, around: Surroundings, isShared = false): Json[] {
  const all = objectsIn(panel['targets']);
  const source = around.sourceOf(panel['datasource']);
  if (source.type === 'dashboard' && !isShared) {
    const { panelId, withTransforms } = all[0] ?? {};
    if (withTransforms) lacks('the transformed data of another panel');
    const other = around.panels.get(panelId) ?? refuse('takes the data of a panel that is missing');
    around.countCopies(other['targets']);
    return targetsOf(other, around, true);
  }
  if (all.length > 10 * limits.dashboards.queriesPerPanelMax) refuse(`has ${all.length} queries`);
  const taken = new Set(all.map(({ refId }) => refId));
  const free = all.map((_, at) => queryIdAt(at)).filter((id) => !taken.has(id));
  const shown = all
    .map((target): Json => ({ ...target, refId: target['refId'] || free.shift() }))
    .filter(({ hide }) => hide !== true);
  const sources = shown.map((target) => {
    const own = around.sourceOf(target['datasource']);
    const asksOwn = own.type === 'expression' || source.type === 'mixed' || source.id + source.type === '';
    checkSource(asksOwn ? own : source);
    if (target['expr'] === undefined && OTHER_QUERIES.some((field) => isSet(target[field])))
      refuse('asks a data source that is not Prometheus');
    return source.type === 'mixed' ? own.id : '';
  });
  if (new Set(sources.filter((id) => id !== '')).size > 1)
    refuse('compares several data sources, and vedette is a single source');
  return shown.filter(({ expr }) => textIn(expr).trim() !== '');
}

/** A panel that takes the data of another also has its steps and its range. */
function borrowedTimes({ datasource, targets }: Json, around: Surroundings): Json {
  if (around.sourceOf(datasource).type !== 'dashboard') return {};
  const { interval, maxDataPoints, timeFrom, timeShift } = around.panels.get(objectsIn(targets)[0]?.['panelId']) ?? {};
  return { interval, maxDataPoints, timeFrom, timeShift };
}

function queriesOf(panel: Json, targets: readonly Json[], around: Surroundings): object[] {
  return targets.map((target, at) => {
    const { expr, legendFormat, refId, instant, range, format } = target;
    return {
      promql: textIn(expr),
      name: textIn(legendFormat),
      id: refId === queryIdAt(at) ? '' : textIn(refId),
      instant: instant === true && range !== true,
      format: format === 'table' || format === 'heatmap' ? format : undefined,
      ...stepsOfQuery(target, panel, around),
    };
  });
}

function figuresOf(type: string, options: Json, note: Note): object {
  const { calcs = 'lastNotNull', values, fields, limit } = objectAt(options, 'reduceOptions');
  const [first = 'last', second] = textsIn(calcs);
  if (second !== undefined && values !== true) lacks('several calculations of one series');
  if (options['showPercentChange']) note('The change in percent is left out.');
  if (values === true && isSet(limit)) note(`It shows all rows, not only the first ${textIn(limit)}.`);
  const mode = type === 'stat' ? options['textMode'] : undefined;
  return {
    ...(values === true ? { eachRow: true } : { reduce: reducerOf(first) }),
    ...{ prefix: textIn(options['prefix']) || undefined, suffix: textIn(options['suffix']) || undefined },
    columns: isSet(fields) ? regexOf(fields) : undefined,
    namedBy: 'xField' in options ? textIn(options['xField']) && `^${escaped(textIn(options['xField']))}$` : undefined,
    shows: mode === 'value_and_name' ? 'both' : mode === 'name' || mode === 'value' ? mode : undefined,
    sparkline: type === 'stat' && values !== true && options['graphMode'] !== 'none',
  };
}

function checkCells({ calculate, cellValues, rowsFrame, filterValues }: Json, note: Note): void {
  if (!['', 'none', 'short'].includes(textIn(objectAt(cellValues)['unit'])))
    lacks('a unit for the cells of a heat map');
  if (!calculate && !['', 'auto', 'le'].includes(textIn(objectAt(rowsFrame)['layout'])))
    lacks('rows that are not named by their upper bound');
  // By default, Grafana hides the cells up to 1e-9, which look empty here, too.
  const { le, ge } = objectAt(filterValues);
  if ((numberIn(le) ?? 0) > 1e-9 || numberIn(ge) !== undefined) note('It also shows the cells that Grafana hides.');
}

function optionsOf(type: string, options: Json, targets: readonly Json[], note: Note): object {
  checkKnown(options, OPTIONS, 'the option');
  if (textsIn(options['timezone']).some((zone) => zone !== '' && zone !== 'browser'))
    note('Its times are in the time zone of the browser.');
  if (type === 'timeseries' || KINDS.get(type) === 'states') return {};
  if (type === 'heatmap') {
    const { calculate, calculation, yAxis } = options;
    checkCells(options, note);
    if (calculate && isSet(calculation)) note('Its rows have other bounds than in Grafana.');
    const seriesAsRows = !calculate && !targets.some(({ format }) => format === 'heatmap');
    return { seriesAsRows, unit: unitFromGrafana(textIn(objectAt(yAxis)['unit']) || 'short') };
  }
  if (type !== 'table') return figuresOf(type, options, note);
  if (objectAt(options, 'footer')['show']) note('The footer of the table is left out.');
  const [{ displayName, desc } = {}] = objectsIn(options['sortBy']);
  return isSet(displayName) ? { sortBy: { column: textIn(displayName), descending: desc === true } } : {};
}

const TAG =
  /<(\/?)(a|b|br|center|code|div|em|font|h[1-6]|hr|i|img|li|ol|p|small|span|strong|table|tbody|td|th|thead|tr|u|ul)(?:\s[^<>]*)?\/?>/gi;

/** The pages would show tags as they are written. */
function textOf({ content, mode }: Json, note: Note): string {
  const written = textIn(content);
  if (mode === 'code') return `~~~~\n${written}\n~~~~`;
  const text = written.replace(TAG, (_, end: string, tag: string) => {
    if (/^li$/i.test(tag)) return end === '' ? '\n- ' : '';
    return /^(?:br|div|h.|p|tr|[ou]l)$/i.test(tag) ? '\n\n' : '';
  });
  if (text === written) return text;
  note('Its HTML is shown as plain text.');
  // Indented lines would be code in Markdown.
  return text
    .replace(/^[ \t]+/gm, '')
    .replace(/\n{3,}/g, '\n\n')
    .trim();
}

/** A figure of the last value within the last few minutes is the current value. */
function withCurrentValues(panel: Json, targets: readonly Json[]): readonly Json[] {
  const { calcs, values } = objectAt(panel, 'options', 'reduceOptions');
  const isLast =
    !values && /^(?:last|lastNotNull|current)$/.test(textsIn(calcs).join()) && !isSet(panel['transformations']);
  const isShort = (durationOf(textIn(panel['timeFrom'])) ?? Number.POSITIVE_INFINITY) <= 5 * 60_000;
  return isLast && isShort ? targets.map((target) => ({ ...target, instant: true, range: false })) : targets;
}

/** A window changes nothing for queries that ask only for the end of the range. */
function rangeOf({ timeFrom, timeShift }: Json, targets: readonly Json[]): object {
  const readsRange = targets.some(
    ({ expr, instant, range }) =>
      instant !== true || range === true || variablesIn(textIn(expr)).some((name) => name.startsWith('__')),
  );
  const given = (written: unknown): string => {
    const text = textIn(written).replace(/\s/g, '');
    const span = timeSpanOf(text);
    return span !== null && isNoTime(span) ? '' : text;
  };
  return { window: readsRange ? given(timeFrom) : '', shift: given(timeShift) };
}

/** A line has one value for each time. A table of several series has more, unless it is grouped by the time alone. */
function checkLines({ kind, queries, transformations = [] }: Panel): void {
  if (!isOverTime(kind)) return;
  let mayRepeat = queries.some(({ format }) => format === 'table');
  for (const step of transformations)
    if (step.kind === 'merge' || step.kind === 'rows') mayRepeat = true;
    else if (step.kind === 'matrix') mayRepeat = step.row !== 'Time';
    else if (step.kind === 'group' && step.by.join() === 'Time') mayRepeat = false;
  if (mayRepeat) lacks('a table as the data of a chart');
}

/** Our reducers skip missing values. These give the same, or nearly always do, if such values count as zero. */
const IGNORE_ZEROS = words('sum max last lastNotNull first firstNotNull + - * /');

function checkCalculations({ reduce, legend = [], transformations = [] }: Panel, config: unknown, note: Note): void {
  const reducers = transformations.flatMap((step) => {
    if (step.kind === 'calculate' || step.kind === 'collapse') return step.by;
    return (step.kind === 'reduce' ? step.columns : step.kind === 'group' ? step.aggregate : []).map(([, by]) => by);
  });
  if ([reduce, ...legend, ...reducers].includes('delta'))
    note('Its delta also counts the two steps after a reset of the counter, which Grafana leaves out.');
  const differs = [reduce ?? 'last', ...reducers].some((reducer) => !IGNORE_ZEROS.has(reducer));
  // A series has no rows for its gaps. Only transformations add those.
  if (differs && transformations.length > 0 && JSON.stringify(config ?? {}).includes('"null as zero"'))
    lacks('a calculation that counts missing values as zero');
}

function translated(written: Json, placed: object, around: Surroundings, note: Note): Panel {
  if (!isSet(written['type']) && isSet(written['libraryPanel']))
    refuse('is a library panel that is not in the file; export the dashboard for sharing externally');
  const isText = written['type'] === 'text';
  const asked = isText || !isSet(written['targets']) ? [] : targetsOf(written, around);
  const panel = { ...modernPanel(written, around.schemaVersion), ...borrowedTimes(written, around) };
  const targets = withCurrentValues(panel, asked);
  const [type, options] = [textIn(panel['type']), objectAt(panel, 'options')];
  if (isText) return parsePanel({ ...placed, kind: 'text', text: textOf(options, note) }, 'panel');
  const kind = KINDS.get(type) ?? refuse(`is of the type "${shortened(type, 50)}", which vedette does not have`);
  if (targets.length === 0) refuse('has no query');
  if (around.obstacle !== undefined) refuse(around.obstacle);
  if (type === 'table' && targets.some(({ instant, range }) => instant && range))
    lacks('a query that is both instant and for the range');
  const content = {
    ...{ kind, likeGrafana: true, queries: queriesOf(panel, targets, around) },
    ...stepsOfPanel(panel, targets, around, note),
    ...translateFields(objectAt(panel, 'fieldConfig'), { type, options, note, countCopies: around.countCopies }),
    ...optionsOf(type, options, targets, note),
    ...rangeOf(panel, targets),
    ...(type === 'timeseries' && legendOf(panel, note)),
    transformations: translateTransformations(panel['transformations']),
  };
  const parsed = parsePanel({ ...placed, ...content }, 'panel');
  checkLines(parsed);
  checkCalculations(parsed, panel['fieldConfig'], note);
  const arePercentages = objectAt(panel, 'fieldConfig', 'defaults', 'thresholds')['mode'] === 'percentage';
  if (arePercentages && parsed.thresholds && parsed.transformations?.some((step) => step.kind === 'settings'))
    note('Its thresholds are percentages of its own maximum, not of one from a query.');
  return parsed;
}

function checkVariables(panel: Panel, repeat: string, { usable, unusable }: Surroundings): void {
  const { queries, transformations, columns, overrides } = panel;
  const unfilled = JSON.stringify([transformations, columns, overrides?.map(({ regex }) => regex)]);
  for (const name of variablesIn(unfilled))
    if (usable.has(name)) lacks(`the variable $${name} in a transformation or a pattern`);
  const text = [panel.window, panel.shift, ...queries.map(({ promql, name }) => `${promql} ${name}`)].join(' ');
  for (const name of [repeat, ...variablesIn(fillMacros(text, { stepSeconds: 1, rangeSeconds: 1, endMs: 0 }))]) {
    if (unusable.has(name)) refuse(`uses the variable $${name}, which ${unusable.get(name)}`);
    if (name.startsWith('__')) lacks(`the variable $${name}`);
  }
}

/** Undefined if the work is refused. */
function* unlessRefused<Result>(work: () => Work<Result>): Work<Result | undefined> {
  try {
    return yield* work();
  } catch (error) {
    if (error instanceof VedetteError) return undefined;
    throw error;
  }
}

/** What a panel keeps although it is not drawn, so that Edit can draw it in another way: its unit and its valid queries of Prometheus. */
function* remainsOf(written: Json, around: Surroundings): Work<object> {
  const kind = KINDS.get(textIn(written['type'])) ?? 'chart';
  const queries: Query[] = [];
  for (const target of targetsOf(written, around).slice(0, limits.dashboards.queriesPerPanelMax))
    yield* unlessRefused(function* () {
      // Without its transformations, only a table can show a table.
      const kept = kind !== 'table' && target['format'] === 'table' ? { ...target, format: '' } : target;
      const one = parsePanel({ queries: queriesOf(written, [kept], around) }, 'panel');
      checkVariables(one, '', around);
      yield* checkPanel(one, 'panel', around);
      for (const { id = queryIdAt(0), ...query } of one.queries)
        queries.push(id === queryIdAt(queries.length) ? query : { ...query, id });
    });
  if (queries.length === 0) return {};
  const [left = {}] = objectsIn(written['yaxes']);
  const unit = textIn(left['format'] ?? written['format'] ?? objectAt(written, 'fieldConfig', 'defaults')['unit']);
  return parsePanel({ kind, queries, likeGrafana: true, unit: unitFromGrafana(unit) }, 'panel');
}

interface Translated {
  readonly panel: Panel;
  readonly notes: readonly string[];
}

/** Returns a function that translates the panels of one dashboard. It translates a library panel once, and gives each use its own place. */
export function panelTranslator(around: Surroundings): (saved: Json) => Work<Translated> {
  const known = new Map<string, Translated>();
  return function* (saved) {
    const { uid, name } = objectAt(saved, 'libraryPanel');
    const model = around.library.get(uid);
    if (model === undefined) return yield* translatePanel(saved, around);
    const key = JSON.stringify([uid, name]);
    if (!known.has(key)) around.countCopies(model);
    const { panel, notes } =
      known.get(key) ??
      (yield* translatePanel({ ...model, title: model['title'] ?? name, gridPos: undefined }, around));
    known.set(key, { panel, notes });
    const place = panel.kind === 'row' ? undefined : placeOf(saved);
    return { panel: { ...panel, ...(place && { place }) }, notes };
  };
}

function* translatePanel(written: Json, around: Surroundings): Work<Translated> {
  const { title, type, description, collapsed, repeatDirection, maxPerRow } = written;
  const repeat = textIn(written['repeat']);
  const frame = {
    title: shortened(textIn(title ?? objectAt(written, 'libraryPanel')['name']), limits.dashboards.titleLengthMax),
    repeat: around.usable.has(repeat) ? repeat : '',
  };
  if (type === 'row')
    return { panel: parsePanel({ ...frame, kind: 'row', folded: collapsed === true }, 'row'), notes: [] };
  yield SLICE;
  const notes = new Set<string>();
  const alert = shortened(textIn(objectAt(written, 'alert')['name']), 100);
  const ofAlert = isSet(written['alert'])
    ? [`Its alert ${alert && `"${alert}" `}is left out: write an alert rule for it.`]
    : [];
  const sideBySide = repeatDirection === 'v' ? 1 : clamp(numberIn(maxPerRow) || 4, 1, 24);
  const placed = {
    ...frame,
    description: textIn(description),
    place: placeOf(written),
    ...(frame.repeat !== '' && { sideBySide }),
  };
  try {
    const panel = translated(written, placed, around, (text) => void notes.add(text));
    checkVariables(panel, repeat, around);
    yield* checkPanel(panel, 'panel', around);
    return { panel, notes: [...notes, ...ofAlert] };
  } catch (error) {
    if (!(error instanceof VedetteError)) throw error;
    const undrawn = shortened(
      error.message
        .replace(/^panel\.queries\S* /, 'has a wrong query: ')
        .replace(/^panel\S* /, 'has a wrong setting: '),
      500,
    );
    const remains = yield* unlessRefused(() => remainsOf(written, around));
    return {
      panel: parsePanel({ ...remains, ...placed, repeat: '', sideBySide: undefined, undrawn }, 'panel'),
      notes: [`Not drawn: it ${undrawn}.`, ...ofAlert],
    };
  }
}
