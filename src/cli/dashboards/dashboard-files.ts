// Dashboards in YAML or JSON files:
//
//   dashboards:
//     Databases: { hosts: [db-*], panels: [{ title: Up, query: 'up{instance=~"$hosts"}' }] }
//
// A document of a file may also be one dashboard with its `name`, as the HTTP API returns it.
import { checkFields } from '../../core/alerts/fields.ts';
import { checkDashboard, type Dashboard } from '../../core/dashboards/dashboard.ts';
import { invalidArgument } from '../../core/errors.ts';
import { isObject } from '../../core/is-object.ts';
import { finish } from '../../core/work.ts';
import type { EntryFormat, WrittenEntry } from '../common/named-entries.ts';

function entriesIn(content: unknown): WrittenEntry[] {
  if (content === null) return [];
  if (isObject(content) && ('schemaVersion' in content || 'templating' in content || 'dashboard' in content))
    throw invalidArgument('', 'this looks like a dashboard of Grafana, which vedette cannot read; see docs/grafana.md');
  if (isObject(content) && typeof content['name'] === 'string') return [[[], content['name'], content]];
  if (isObject(content) && 'panels' in content)
    throw invalidArgument('', 'the dashboard has no name; add a line such as "name: Databases"');
  const dashboards = checkFields(content, ['dashboards'], 'file of dashboards')['dashboards'] ?? {};
  if (isObject(dashboards)) return Object.entries(dashboards).map(([name, one]) => [['dashboards', name], name, one]);
  throw invalidArgument('dashboards', 'dashboards must have an entry for each name');
}

export const dashboardFormat: EntryFormat<Dashboard> = {
  noun: 'dashboard',
  entriesIn,
  parse(name, written) {
    // A version means nothing in another cluster.
    const body = isObject(written) ? Object.entries(written).filter(([field]) => field !== 'version') : null;
    return finish(checkDashboard(name, body && Object.fromEntries(body)));
  },
  // The message about a panel begins with its place, such as `panels[2].queries[0]`.
  placeOf: ({ message, field = '' }) => /^panels\[[^:]+/.exec(message)?.[0].match(/\w+/g) ?? [field],
};
