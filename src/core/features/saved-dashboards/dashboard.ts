// A dashboard is a saved view: a list of panels, each with PromQL queries (model.ts, docs/dashboards.md). This is its kind of document.
//
//   { "hosts": ["db-*"], "window": "1h",
//     "panels": [{ "title": "Load", "kind": "chart", "queries": ["node_load1{instance=~\"$hosts\"}"] }] }
import { documentKind } from '../control/document-kind.ts';
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { countText } from '../../base/text/units.ts';
import type { Work } from '../../base/work.ts';
import { checkPanel, queryCheck, regexCheck } from './check-panel.ts';
import type { Dashboard, Panel } from './model.ts';
import { parseDashboard } from './parse.ts';
import { mistakeAt, wrong } from './readers.ts';
import { promqlIn } from './variable-syntax.ts';
import { isLongerThan, isUnicode } from '../../base/text/unicode.ts';

export const panelCount = (panels: readonly Panel[]): number => panels.filter(({ kind }) => kind !== 'row').length;

export const dashboardKind = documentKind({
  name: 'dashboard',
  plural: 'dashboards',
  path: '/api/v1/dashboards',
  read: (_, stored) => parseDashboard(stored),
  parse: checkDashboard,
  onlyAnswered: ['warnings'],
  quota: { size: limits.dashboards.stored, evicts: false },
  shown: (dashboard: Dashboard) => dashboard,
  audit: {
    saved: (name, { panels }) =>
      `saved the dashboard ${name}, with ${countText(panelCount(panels as Panel[]), 'panel')}`,
  },
});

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

/** @throws VedetteError INVALID_ARGUMENT */
export function checkSize(dashboard: Dashboard): void {
  const [{ length }, { bytesMax }] = [new TextEncoder().encode(JSON.stringify(dashboard)), limits.dashboards];
  if (length > bytesMax)
    throw invalidArgument('panels', `the dashboard has ${length} bytes as JSON; the limit is ${bytesMax}: split it`);
}

/** Like `parseDashboard`, but also checks the name, the size, the variables and each query. */
export function* checkDashboard(name: string, written: unknown): Work<Dashboard> {
  checkDashboardName(name);
  const dashboard = parseDashboard(written);
  checkSize(dashboard);
  const names = dashboard.variables?.map((variable) => variable.name) ?? [];
  const checkQuery = queryCheck(dashboard.variables);
  const checkRegex = regexCheck();
  for (const [at, variable] of dashboard.variables?.entries() ?? []) {
    if (names.indexOf(variable.name) < at) wrong(`variables[${at}].name`, variable.name, 'unlike those before it');
    yield* checkRegex(variable.regex, `variables[${at}].regex`);
    try {
      if (promqlIn(variable.query).trim() !== '') yield* checkQuery(promqlIn(variable.query));
    } catch (error) {
      throw error instanceof VedetteError ? mistakeAt(`variables[${at}].query`, error.message) : error;
    }
  }
  for (const [at, panel] of dashboard.panels.entries()) {
    if (panel.repeat !== undefined && !names.includes(panel.repeat))
      wrong(`panels[${at}].repeat`, panel.repeat, `the name of a variable: ${names.join(', ') || 'there is none'}`);
    yield* checkPanel(panel, `panels[${at}]`, { checkQuery, checkRegex });
  }
  return dashboard;
}
