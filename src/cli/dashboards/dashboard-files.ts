// Dashboards in YAML or JSON files:
//
//   dashboards:
//     Databases: { hosts: [db-*], panels: [{ title: Up, query: 'up{instance=~"$hosts"}' }] }
//
// A document of a file may also be one dashboard with its `name`, as the HTTP API returns it.
import { checkFields } from '../../core/alerts/fields.ts';
import { checkDashboard, type Dashboard } from '../../core/dashboards/dashboard.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { isObject } from '../../core/is-object.ts';
import { finish } from '../../core/work.ts';
import type { Path, YamlDocument } from '../alerts/yaml-documents.ts';
import { documentsIn } from '../common/yaml-files.ts';

export interface DashboardFiles {
  readonly dashboards: Map<string, Dashboard>;
  /** `FILE:LINE: what is wrong`. */
  readonly problems: string[];
}

type Entry = readonly [path: Path, name: string, written: unknown];

function entriesIn(content: unknown): Entry[] {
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

function addDocument({ dashboards, problems }: DashboardFiles, file: string, { content, lineOf }: YamlDocument): void {
  function attempt(path: Path, prefix: string, read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      // The message about a panel begins with its place, such as `panels[2].queries[0]`.
      const inner = /^panels\[[^:]+/.exec(error.message)?.[0].match(/\w+/g) ?? [error.field ?? ''];
      problems.push(`${file}:${lineOf([...path, ...inner])}: ${prefix}${error.message}`);
    }
  }

  attempt([], '', () => {
    for (const [path, name, written] of entriesIn(content))
      attempt(path, `${name}: `, () => {
        if (dashboards.has(name))
          throw invalidArgument('name', 'an earlier file or document has this name, too; rename one of them');
        // A version means nothing in another cluster.
        const body = isObject(written) ? Object.entries(written).filter(([field]) => field !== 'version') : null;
        dashboards.set(name, finish(checkDashboard(name, body && Object.fromEntries(body))));
      });
  });
}

/** @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file. */
export function readDashboardFiles(paths: readonly string[], warn: (message: string) => void): DashboardFiles {
  const files: DashboardFiles = { dashboards: new Map(), problems: [] };
  for (const [path, document] of documentsIn(paths, files.problems, warn)) addDocument(files, path, document);
  return files;
}
