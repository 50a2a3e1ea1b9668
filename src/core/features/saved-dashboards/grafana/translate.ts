// Translates the JSON of a Grafana dashboard into our model (docs/from-grafana.md).
//
// The command calls `translateDashboard`. It needs the parser of PromQL, so a page asks a broker instead, and then saves the answer:
//
//   const { name, dashboard, panels, drawn, notes } =
//     await request('POST /api/v1/dashboards/translate', { body: { grafana: JSON.parse(text), fileName } });
//   await saveDashboard(name, { ...dashboard, version: 0 });
import { invalidArgument } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { DAY_MS, durationOf, durationText, HOUR_MS } from '../../../base/text/units.ts';
import type { Work } from '../../../base/work.ts';
import { queryCheck, regexCheck } from '../check-panel.ts';
import { checkSize, panelCount } from '../dashboard.ts';
import type { Dashboard, Panel } from '../model.ts';
import { parseDashboard } from '../parse.ts';
import { variablesIn } from '../variables.ts';
import { copyCounter, TooManyCopies } from './copies.ts';
import { withInputs } from './inputs.ts';
import {
  clamp,
  isSet,
  type Json,
  type Note,
  numberIn,
  objectAt,
  objectsIn,
  shortened,
  textIn,
  unwrapped,
} from './json.ts';
import { panelsOf } from './layout.ts';
import { panelTranslator } from './panel.ts';
import type { Surroundings } from './queries.ts';
import { remarksOn } from './remarks.ts';
import { sourcesOf } from './sources.ts';
import { toClassic } from './v2.ts';
import { translateVariables } from './variables.ts';

export interface Translation {
  /** A valid name, from the title or else the name of the file. */
  readonly name: string;
  readonly dashboard: Dashboard;
  /** All panels but rows, and those of them whose figures, names and units are as in Grafana. */
  readonly panels: number;
  readonly drawn: number;
  /** `panel` is the title; it is empty in a note about the whole dashboard. */
  readonly notes: readonly { readonly panel: string; readonly text: string }[];
}

const { nameLengthMax, titleLengthMax, descriptionLengthMax, panelsMax, variablesMax, bytesMax } = limits.dashboards;

/** Returns a valid name of a dashboard, or an empty text. */
export function nameFrom(title: string, lengthMax: number = nameLengthMax): string {
  const parts = shortened(title, 1_000)
    .replace(/[\p{Cc}\p{Cs}\s]+/gu, ' ')
    .split(/[/\\]/);
  const name = shortened(
    parts
      .map((part) => part.trim())
      .filter((part) => part !== '')
      .join(' - '),
    lengthMax,
  );
  return /^\.{0,2}$/.test(name) ? '' : name;
}

function windowOf({ from = 'now-6h', to = 'now' }: Json, note: Note): string {
  const [, count, unit = ''] = /^now-(\d+)([smhdwMy])$/.exec(textIn(from)) ?? [];
  const days = unit === 'M' ? 30 : unit === 'y' ? 365 : 0;
  const ms = days > 0 ? Number(count) * days * DAY_MS : durationOf(`${count}${unit}`);
  const window = durationText(clamp(ms ?? 24 * HOUR_MS, limits.dashboards.windowMinMs, limits.dashboards.windowMaxMs));
  if (ms === null || to !== 'now')
    note(`It opens with the last ${window}, not with ${shortened(`${textIn(from)} to ${textIn(to)}`, 100)}.`);
  return window;
}

export const countsOf = ({ panels }: Dashboard): Pick<Translation, 'panels' | 'drawn'> => ({
  panels: panelCount(panels),
  drawn: panelCount(panels.filter(({ undrawn }) => undrawn === undefined)),
});

function checkCount(items: readonly unknown[], what: string, max: number): void {
  if (items.length > max) throw invalidArgument(what, `the dashboard has ${items.length} ${what}; the limit is ${max}`);
}

/** @param fileName without its folder and its ending. @throws VedetteError INVALID_ARGUMENT if nothing of it can be shown. */
export function* translateDashboard(content: unknown, fileName = ''): Work<Translation> {
  try {
    return yield* translate(content, fileName);
  } catch (error) {
    throw error instanceof TooManyCopies ? invalidArgument('panels', error.message) : error;
  }
}

function* translate(content: unknown, fileName: string): Work<Translation> {
  const countCopies = copyCounter();
  const { json, notes, obstacles } = toClassic(withInputs(unwrapped(content), countCopies));
  if (!Array.isArray(json['panels'] ?? json['rows']))
    throw invalidArgument(
      'panels',
      'this is no dashboard of Grafana: it has no list of "panels" or "rows", and no "layout"',
    );
  const note: Note = (text) => void notes.push({ panel: '', text });
  const [written, templates] = [panelsOf(json), objectsIn(objectAt(json, 'templating')['list'])];
  checkCount(written, 'panels', panelsMax);
  checkCount([...templates, ...objectsIn(json['__inputs'])], 'variables', variablesMax);
  const shared = { sourceOf: sourcesOf(json), checkRegex: regexCheck(), countCopies };
  const { variables, unusable, constants } = yield* translateVariables(json, templates, shared, note);
  const elements = Object.values(json['__elements'] ?? {});
  const filter = templates.find(
    ({ type, filters, current }) =>
      (type === 'adhoc' && isSet(filters)) || (type === 'groupby' && isSet(objectAt(current)['value'])),
  );
  const around: Surroundings = {
    ...shared,
    schemaVersion: numberIn(json['schemaVersion']) ?? 0,
    unusable,
    ...{ checkQuery: queryCheck([...constants, ...variables]), usable: new Set(variables.map(({ name }) => name)) },
    panels: new Map(written.map((panel) => [panel['id'], panel])),
    library: new Map(objectsIn(elements).map(({ uid, model }) => [textIn(uid), objectAt(model)])),
    obstacle: filter && `depends on the filter $${shortened(textIn(filter['name']), 50)}, which vedette does not have`,
  };
  const translatePanel = panelTranslator(around);
  const panels: Panel[] = [];
  const used = new Set(variablesIn(JSON.stringify(variables)));
  let length = 0;
  for (const one of written) {
    const obstacle = obstacles.get(one);
    const translateOne = obstacle === undefined ? translatePanel : panelTranslator({ ...around, obstacle });
    const { panel, notes: own } = yield* translateOne(one);
    const text = JSON.stringify(panel);
    yield 100 * text.length;
    panels.push(panel);
    notes.push(...own.map((line) => ({ panel: panel.title, text: line })));
    for (const name of variablesIn(text)) used.add(name);
    // A small file can use one large library panel many times. `checkSize` refuses it below.
    length += text.length;
    if (length > bytesMax) break;
  }
  if (objectsIn(objectAt(json, 'annotations')['list']).some(({ expr, enable }) => isSet(expr) && enable !== false))
    note('Its queries for annotations are left out.');
  const title = shortened(textIn(json['title']), titleLengthMax);
  const name = nameFrom(title) || nameFrom(fileName) || nameFrom(textIn(json['uid'])) || 'Dashboard';
  const dashboard = parseDashboard({
    ...{
      title: title === name ? '' : title,
      description: shortened(textIn(json['description']), descriptionLengthMax),
    },
    ...{ window: windowOf(objectAt(json, 'time'), note), panels },
    variables: [...constants.filter((one) => used.has(one.name)), ...variables],
  });
  checkSize(dashboard);
  for (const text of yield* remarksOn(json, written, dashboard, shared.sourceOf)) note(text);
  return { name, dashboard, ...countsOf(dashboard), notes };
}
