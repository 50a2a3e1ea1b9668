// A dashboard is a saved view: a list of panels, each with PromQL queries (docs/dashboards.md).
//
//   { "hosts": ["db-*"], "window": "1h",
//     "panels": [{ "title": "Load", "kind": "chart", "queries": ["node_load1{instance=~\"$hosts\"}"] }] }
//
// The pages put the chosen hosts in the place of `$hosts`. It can stand only in a string, so a query is valid PromQL before and after that.
import { checkFields, listOf, spanOf, textOf } from '../alerts/fields.ts';
import { documentKind, type Fields } from '../control/document-kind.ts';
import { invalidArgument, VedetteError } from '../errors.ts';
import { isObject } from '../is-object.ts';
import { limits } from '../limits.ts';
import { isLongerThan, isUnicode, splitSelectors } from '../names.ts';
import { parseQuery } from '../promql/parse.ts';
import { countText, durationText, HOUR_MS, MINUTE_MS } from '../units.ts';
import type { Work } from '../work.ts';

const KINDS = ['chart', 'stack', 'table', 'number'] as const;
const UNITS = ['none', '1', '%', 'By', 'By/s', 's', '/s'] as const;

interface Query {
  readonly promql: string;
  /** The name of its series, in which `{{instance}}` stands for a label. */
  readonly name?: string;
}

interface Panel {
  readonly title: string;
  readonly kind: (typeof KINDS)[number];
  /** By default, it follows from the metadata and the query. */
  readonly unit?: string;
  readonly queries: readonly Query[];
}

export interface Dashboard {
  readonly description: string;
  /** The names, globs and labels that `$hosts` stands for until a viewer chooses others. Empty: all hosts. */
  readonly hosts: readonly string[];
  /** The time range that it opens with, as a duration. */
  readonly window: string;
  readonly panels: readonly Panel[];
}

export const dashboardKind = documentKind({
  name: 'dashboard',
  plural: 'dashboards',
  path: '/api/v1/dashboards',
  read: (_, stored) => parseDashboard(stored),
  parse: checkDashboard,
  formats: () => [{ feature: 'alerts', field: 'name', what: 'a dashboard' }],
  quota: { size: limits.dashboards.stored, evicts: false },
  shown: (dashboard: Dashboard) => dashboard,
  audit: {
    saved: (name, { panels }) => `saved the dashboard ${name}, with ${countText((panels as Panel[]).length, 'panel')}`,
  },
});

/** `name` is accepted, because people send back what they have read. */
const FIELDS = ['name', 'description', 'hosts', 'window', 'panels'];
const PANEL_FIELDS = ['title', 'kind', 'unit', 'queries', 'query'];
/** A comment, or a string with the operator before it. */
const STRINGS = /#[^\r\n]*|(?:(=~|!~|!=|=)\s*)?("(?:\\[^]|[^"\\])*"?|'(?:\\[^]|[^'\\])*'?|`[^`]*`?)/g;
const VARIABLE = /(?<!\\)\$(?:\{(\w+)[^{}$]{0,20}\}|([A-Za-z_]\w*))/g;
const RIGHT_USE = 'write instance=~"$hosts"';

/** A name is a part of a URL's path, where proxies change slashes and dots. @throws VedetteError INVALID_ARGUMENT naming `name`. */
function checkDashboardName(name: string): string {
  const { nameLengthMax } = limits.dashboards;
  const isPlain = name === name.trim() && !/^\.{0,2}$|[/\\\p{Cc}]/u.test(name) && isUnicode(name);
  if (isPlain && !isLongerThan(name, nameLengthMax)) return name;
  throw invalidArgument(
    'name',
    `name ${JSON.stringify(name.slice(0, 2 * nameLengthMax))} must have 1 to ${nameLengthMax} characters, without slashes, and without spaces at its ends`,
  );
}

/** Reads the fields, but does not parse the queries. @throws VedetteError INVALID_ARGUMENT naming the field. */
function parseDashboard(written: unknown): Dashboard {
  const { panelsMax, descriptionLengthMax, windowMinMs, windowMaxMs } = limits.dashboards;
  const json = checkFields(written, FIELDS, 'dashboard');
  const windowMs = Math.round(spanOf(json, 'window', HOUR_MS));
  if (windowMs < windowMinMs || windowMs > windowMaxMs)
    throw invalidArgument(
      'window',
      `window is ${JSON.stringify(json['window'])}; it must be from ${durationText(windowMinMs)} to ${durationText(windowMaxMs)}`,
    );
  const panels = json['panels'] ?? [];
  if (!Array.isArray(panels))
    throw invalidArgument('panels', 'panels must be a list, such as [{"title": "Up", "queries": ["up"]}]');
  if (panels.length > panelsMax)
    throw invalidArgument('panels', `panels has ${panels.length} items; a dashboard has at most ${panelsMax}`);
  return {
    description: shortText(json, 'description', descriptionLengthMax),
    hosts: listOf(json, 'hosts').flatMap(splitSelectors),
    window: durationText(windowMs),
    panels: panels.map((panel: unknown, at) => {
      try {
        return parsePanel(panel);
      } catch (error) {
        throw inPanel(error, at);
      }
    }),
  };
}

/** Like `parseDashboard`, but also checks the name, the size and each query. */
export function* checkDashboard(name: string, written: unknown): Work<Dashboard> {
  checkDashboardName(name);
  const dashboard = parseDashboard(written);
  const [{ length }, { lengthMax }] = [JSON.stringify(dashboard), limits.control.documents];
  if (length > lengthMax)
    throw invalidArgument('panels', `the dashboard has ${length} characters as JSON; the limit is ${lengthMax}`);
  for (const [at, { queries }] of dashboard.panels.entries())
    for (const [n, { promql }] of queries.entries())
      try {
        yield* checkQuery(promql);
      } catch (error) {
        throw inPanel(error, at, `.queries[${n}]`);
      }
  return dashboard;
}

function parsePanel(written: unknown): Panel {
  const { queriesPerPanelMax, titleLengthMax } = limits.dashboards;
  const json = checkFields(written, PANEL_FIELDS, 'panel');
  const queries: unknown[] = [json['query'] ?? [], json['queries'] ?? []].flat();
  if (queries.length === 0 || queries.length > queriesPerPanelMax)
    throw invalidArgument('queries', `it has ${queries.length} queries; a panel has 1 to ${queriesPerPanelMax}`);
  return {
    title: shortText(json, 'title', titleLengthMax),
    kind: choiceOf('kind', json['kind'] ?? 'chart', KINDS),
    ...((json['unit'] ?? '') !== '' && { unit: choiceOf('unit', json['unit'], UNITS) }),
    queries: queries.map((query) => {
      const fields = isObject(query) ? checkFields(query, ['promql', 'name'], 'query') : { promql: query };
      const name = shortText(fields, 'name', titleLengthMax);
      return { promql: textOf(fields, 'promql').trim(), ...(name !== '' && { name }) };
    }),
  };
}

function choiceOf<Choice extends string>(field: string, value: unknown, choices: readonly Choice[]): Choice {
  const found = choices.find((choice) => choice === value);
  if (found !== undefined) return found;
  throw invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be one of "${choices.join('", "')}"`);
}

function* checkQuery(query: string): Work<void> {
  const bare = query.replace(STRINGS, (_, operator?: string, text?: string) => {
    if (text !== undefined) checkVariables(text, operator);
    return '';
  });
  const [outside] = bare.match(VARIABLE) ?? [];
  if (outside !== undefined)
    throw invalidArgument('queries', `${outside} cannot stand here; the only variable is $hosts: ${RIGHT_USE}`);
  yield* parseQuery(query, { stepMs: MINUTE_MS, rangeMs: HOUR_MS });
}

/** A variable that is not replaced would match nothing, and the panel would just be empty. */
function checkVariables(text: string, operator = ''): void {
  const isPattern = operator.endsWith('~');
  for (const [whole, braced, plain] of text.matchAll(VARIABLE)) {
    const isHosts = (braced ?? plain) === 'hosts';
    if (isHosts && !isPattern)
      throw invalidArgument('queries', `$hosts is a regular expression, so it needs =~ or !~: ${RIGHT_USE}`);
    if (isPattern && whole !== '$hosts' && whole !== `\${hosts}`)
      throw invalidArgument('queries', `there is no variable ${whole}; the only one is $hosts: ${RIGHT_USE}`);
  }
}

function shortText(json: Fields, field: string, lengthMax: number): string {
  const text = textOf(json, field).trim();
  if (!isLongerThan(text, lengthMax)) return text;
  throw invalidArgument(field, `${field} has ${Array.from(text).length} characters; the limit is ${lengthMax}`);
}

const inPanel = (error: unknown, at: number, place = ''): unknown =>
  error instanceof VedetteError ? invalidArgument('panels', `panels[${at}]${place}: ${error.message}`) : error;
