// Dashboards in YAML or JSON files:
//
//   dashboards:
//     Databases: { hosts: [db-*], panels: [{ title: Up, query: 'up{instance=~"$hosts"}' }] }
//
// A document of a file may also be one dashboard with its `name`, as the HTTP API returns it.
import { dashboardKind } from '../../core/dashboards/dashboard.ts';
import { invalidArgument } from '../../core/errors.ts';
import { isObject } from '../../core/is-object.ts';
import { type EntryFormat, formatOf, type WrittenEntry } from '../common/named-entries.ts';

const plain = formatOf(dashboardKind);

function entriesIn(content: unknown): readonly WrittenEntry[] {
  if (isObject(content) && ('schemaVersion' in content || 'templating' in content || 'dashboard' in content))
    throw invalidArgument('', 'this looks like a dashboard of Grafana, which vedette cannot read; see docs/grafana.md');
  if (isObject(content) && typeof content['name'] === 'string') return [[[], content['name'], content]];
  if (isObject(content) && 'panels' in content)
    throw invalidArgument('', 'the dashboard has no name; add a line such as "name: Databases"');
  return plain.entriesIn(content);
}

export const dashboardFormat: EntryFormat = {
  ...plain,
  entriesIn,
  // The message about a panel begins with its place, such as `panels[2].queries[0]`.
  placeOf: ({ message, field = '' }) => /^(?:panels|variables)\[[^: ]+/.exec(message)?.[0].match(/\w+/g) ?? [field],
};
