// Translates one panel. Whatever cannot be translated, and changes more than the looks, makes the panel `undrawn`.
import { VedetteError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { SLICE, type Work } from '../../../base/work.ts';
import { checkPanel } from '../check-panel.ts';
import { isOverTime, type Panel, type Query, queryIdAt } from '../model.ts';
import { parsePanel } from '../parse.ts';
import { unitFromGrafana } from '../units.ts';
import { fillMacros, variablesIn } from '../variables.ts';
import { translateFields } from './fields.ts';
import {
  clamp,
  isSet,
  type Json,
  lacks,
  type Note,
  numberIn,
  objectAt,
  objectsIn,
  refuse,
  shortened,
  textIn,
  words,
} from './json.ts';
import { placeOf } from './layout.ts';
import { legendOf } from './legend.ts';
import { modernPanel } from './old-panels.ts';
import { KINDS, optionsOf, textOf } from './options.ts';
import { type Surroundings, targetsOf, borrowedTimes, queriesOf, withCurrentValues, rangeOf } from './queries.ts';
import { stepsOfPanel } from './steps.ts';
import { translateTransformations } from './transformations.ts';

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
