// Converts a dashboard of Grafana's schema V2 to its classic model, which translate.ts reads.
//
// V2 nests rows and tabs, and the classic model has one level of rows. So each section that holds panels becomes a row, with the titles of
// the sections around it: "Hosts / Disks". A repeated section becomes one row with all that it holds, because that is repeated together.
import { invalidArgument } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { variablesIn } from '../variables.ts';
import { copyCounter, type CountCopies } from './copies.ts';
import { clamp, isSet, type Json, numberIn, objectAt, objectsIn, shortened, textIn } from './json.ts';
import { LINE_PIXELS } from './layout.ts';
import { classicPanel, classicQuery, classicVariable } from './v2-elements.ts';

export interface Classic {
  readonly json: Json;
  readonly notes: { panel: string; text: string }[];
  /** The panels that would show other figures without their sections, with the reason. */
  readonly obstacles: ReadonlyMap<Json, string>;
}

interface Conversion {
  readonly notes: Classic['notes'];
  readonly elements: Json;
  readonly countCopies: CountCopies;
  readonly placed: Set<string>;
  readonly panels: Json[];
  readonly variables: Json[];
  readonly obstacles: Map<Json, string>;
  /** The first free line of the grid. */
  bottom: number;
}

/** The rows and tabs around a layout. */
interface Sections {
  readonly depth: number;
  readonly title: string;
  readonly isFolded: boolean;
  /** The variables that repeat them, from the outside. The first one repeats the row. */
  readonly repeats: readonly string[];
  readonly obstacle?: string | undefined;
}

const { titleLengthMax, nestedSectionsMax } = limits.dashboards;
const repeatOf = (spec: Json): string => textIn(objectAt(spec, 'repeat')['value']);

function noteCondition({ notes }: Conversion, title: unknown, condition: unknown): void {
  if (isSet(objectAt(condition, 'spec')['items']))
    notes.push({
      panel: shortened(textIn(title), titleLengthMax),
      text: 'It is always shown. Grafana shows or hides it by a rule.',
    });
}

function addPanel(to: Conversion, item: Json, gridPos: Json, { repeats, obstacle }: Sections): void {
  const { element, repeat, conditionalRendering, ...rest } = item;
  const name = textIn(objectAt(element)['name']);
  if (!Object.hasOwn(to.elements, name)) {
    to.notes.push({ panel: '', text: `Its layout names the panel "${shortened(name, 50)}", which is missing.` });
    return;
  }
  if (to.placed.has(name)) to.countCopies(to.elements[name]);
  to.placed.add(name);
  const { direction = 'h', maxPerRow } = objectAt(repeat);
  // A panel takes over the repeat of a section inside a repeated one.
  const [variable, extra] = [...repeats.slice(1), repeatOf(item)].filter((one) => one !== '');
  const panel: Json = {
    ...rest,
    ...classicPanel(objectAt(to.elements, name)),
    ...(variable !== undefined && { repeat: variable, repeatDirection: direction, maxPerRow }),
    gridPos,
  };
  to.panels.push(panel);
  noteCondition(to, panel['title'], conditionalRendering);
  const reason = extra === undefined ? obstacle : 'is repeated for more than two variables';
  if (reason !== undefined) to.obstacles.set(panel, reason);
}

function addGrid(to: Conversion, items: readonly Json[], around: Sections): void {
  const top = to.bottom;
  const specsOf = (list: readonly Json[]) => list.map((one) => objectAt(one, 'spec'));
  // Grafana 12.0 has rows in its grids, below the other items.
  const isRow = ({ kind }: Json) => kind === 'GridLayoutRow';
  for (const { x, y, width, height, ...item } of specsOf(items.filter((one) => !isRow(one)))) {
    const gridPos = { x, y: top + Math.max(0, numberIn(y) ?? 0), w: width ?? 12, h: numberIn(height) ?? 8 };
    addPanel(to, item, gridPos, around);
    to.bottom = Math.max(to.bottom, gridPos.y + Math.max(1, gridPos.h));
  }
  for (const row of specsOf(items.filter(isRow)).sort((a, b) => Number(a['y']) - Number(b['y']))) {
    const layout = { kind: 'GridLayout', spec: { items: row['elements'] } };
    addSection(to, { ...row, layout }, row['collapsed'] === true, around);
  }
}

// In pixels. Grafana fits as many columns as the window holds; our grid is fixed, so it is made for a wide one.
const SCREEN_WIDTH = 1_800;
const COLUMN_WIDTHS = new Map(Object.entries({ narrow: 192, wide: 768 }));
const ROW_HEIGHTS = new Map(Object.entries({ short: 168, tall: 512 }));

function addAutoGrid(to: Conversion, spec: Json, items: readonly Json[], around: Sections): void {
  const pixels = (field: string, sizes: ReadonlyMap<string, number>) =>
    spec[`${field}Mode`] === 'custom' ? numberIn(spec[field]) : sizes.get(textIn(spec[`${field}Mode`]));
  const fitting = Math.floor(SCREEN_WIDTH / (pixels('columnWidth', COLUMN_WIDTHS) || 448));
  const maxPerRow = clamp(Math.min(numberIn(spec['maxColumnCount']) || 3, fitting), 1, 24);
  const columns = Math.min(maxPerRow, items.length);
  const edge = (column: number) => Math.round((24 * column) / columns);
  const h = clamp(Math.ceil((pixels('rowHeight', ROW_HEIGHTS) || 320) / LINE_PIXELS), 2, 1_000);
  let column = 0;
  for (const item of items) {
    // The copies of a repeated panel get lines of their own.
    const span = repeatOf(item) === '' ? 1 : columns;
    if (column + span > columns) column = 0;
    if (column === 0) to.bottom += h;
    const gridPos = { x: edge(column), y: to.bottom - h, w: edge(column + span) - edge(column), h };
    addPanel(to, { ...item, repeat: { ...objectAt(item, 'repeat'), maxPerRow } }, gridPos, around);
    column += span;
  }
}

/** The variables of a section become those of the dashboard. Returns the reason if that changes their values. */
function addVariables({ variables }: Conversion, written: unknown, repeats: readonly string[]): string | undefined {
  let obstacle: string | undefined;
  for (const variable of objectsIn(written).map(classicVariable)) {
    const text = JSON.stringify(variable);
    const other = variables.find(({ name }) => name === variable['name']);
    const subject = `is in a row or tab with its own variable $${shortened(textIn(variable['name']), 50)}`;
    if (other === undefined) variables.push(variable);
    else if (JSON.stringify(other) !== text) obstacle = `${subject}, whose name another variable has`;
    if (variablesIn(text).some((name) => repeats.includes(name))) obstacle = `${subject}, which differs for each copy`;
    // translate.ts refuses so many.
    if (variables.length > limits.dashboards.variablesMax) break;
  }
  return obstacle;
}

const holdsSections = (layout: unknown): boolean =>
  isSet(objectAt(layout, 'spec')['rows'] ?? objectAt(layout, 'spec')['tabs']);

function addSection(to: Conversion, spec: Json, isFolded: boolean, around: Sections): void {
  const { title, hideHeader, layout, conditionalRendering } = spec;
  const repeat = repeatOf(spec);
  const repeats = repeat === '' ? around.repeats : [...around.repeats, repeat];
  const titles = [around.title, hideHeader === true ? '' : textIn(title)].filter((one) => one !== '');
  const inside: Sections = {
    depth: around.depth + 1,
    title: shortened(titles.join(' / '), titleLengthMax),
    isFolded: around.isFolded || (isFolded && hideHeader !== true),
    repeats,
    obstacle: addVariables(to, spec['variables'], repeats) ?? around.obstacle,
  };
  const isRow = around.repeats.length === 0 && (repeat !== '' || !holdsSections(layout));
  // Without a row of their own, panels would be folded and repeated with the row above them.
  if (isRow && (inside.title !== '' || repeat !== '' || to.panels.some(({ type }) => type === 'row'))) {
    const gridPos = { x: 0, y: to.bottom++, w: 24, h: 1 };
    to.panels.push({ type: 'row', title: inside.title, collapsed: inside.isFolded, repeat, gridPos });
  }
  if (around.repeats.length > 0 && inside.title !== around.title)
    to.notes.push({ panel: inside.title, text: 'Its panels are part of the repeated row around it.' });
  noteCondition(to, inside.title, conditionalRendering);
  addLayout(to, objectAt(layout), inside);
}

function addLayout(to: Conversion, { kind, spec }: Json, around: Sections): void {
  if (around.depth > nestedSectionsMax)
    throw invalidArgument('layout', `the dashboard has rows and tabs in more than ${nestedSectionsMax} levels`);
  const specsIn = (field: string) => objectsIn(objectAt(spec)[field]).map((one) => objectAt(one, 'spec'));
  if (kind === 'GridLayout') addGrid(to, objectsIn(objectAt(spec)['items']), around);
  else if (kind === 'AutoGridLayout') addAutoGrid(to, objectAt(spec), specsIn('items'), around);
  else if (kind === 'RowsLayout')
    for (const row of specsIn('rows')) addSection(to, row, row['collapse'] === true, around);
  // Grafana shows one tab at a time, so only the first one is open.
  else if (kind === 'TabsLayout')
    for (const [at, tab] of specsIn('tabs').entries()) addSection(to, tab, at > 0, around);
  else
    to.notes.push({
      panel: around.title,
      text: `Its panels are left out: vedette does not have the layout "${shortened(textIn(kind), 50)}".`,
    });
}

/** Returns a dashboard of the classic model as it is. @throws VedetteError INVALID_ARGUMENT, or TooManyCopies. */
export function toClassic(written: Json): Classic {
  const { elements, layout, variables, annotations, timeSettings, cursorSync: _, preferences: __, ...rest } = written;
  const isV2 = !('panels' in written) && !('rows' in written) && 'kind' in objectAt(layout);
  if (!isV2) return { json: written, notes: [], obstacles: new Map() };
  const to: Conversion = {
    notes: [],
    obstacles: new Map(),
    elements: objectAt(elements),
    countCopies: copyCounter(),
    placed: new Set(),
    panels: [],
    variables: objectsIn(variables).map(classicVariable),
    bottom: 0,
  };
  addLayout(to, objectAt(layout), { depth: 0, title: '', isFolded: false, repeats: [] });
  const { from, to: until, timezone, autoRefresh, nowDelay, weekStart, fiscalYearStartMonth } = objectAt(timeSettings);
  const json = {
    ...rest,
    schemaVersion: 42,
    panels: to.panels,
    templating: { list: to.variables },
    annotations: {
      list: objectsIn(annotations).map((one) => ({ ...objectAt(one, 'spec', 'legacyOptions'), ...classicQuery(one) })),
    },
    time: { from, to: until },
    timepicker: { nowDelay },
    refresh: autoRefresh,
    timezone,
    weekStart,
    fiscalYearStartMonth,
  };
  return { json, notes: to.notes, obstacles: to.obstacles };
}
