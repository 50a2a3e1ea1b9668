// Dashboards in YAML or JSON files:
//
//   dashboards:
//     Databases: { hosts: [db-*], panels: [{ title: Up, query: 'up{instance=~"$hosts"}' }] }
//
// A document of a file may also be one dashboard with its `name`, as the HTTP API returns it. A file of Grafana is translated.
import { parse as parsePath } from 'node:path';
import { parse as parseYaml } from 'yaml';
import { readDocuments } from '../../../actors/base/stores/yaml-documents.ts';
import { dashboardKind } from '../../../core/features/saved-dashboards/dashboard.ts';
import { isOfGrafana } from '../../../core/features/saved-dashboards/grafana/json.ts';
import {
  countsOf,
  nameFrom,
  type Translation,
  translateDashboard,
} from '../../../core/features/saved-dashboards/grafana/translate.ts';
import type { Dashboard } from '../../../core/features/saved-dashboards/model.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { checkJsonSize } from '../../../core/base/text/json-size.ts';
import { limits } from '../../../core/base/limits.ts';
import { finish } from '../../../core/base/work.ts';
import { type EntryFormat, formatOf, readEntries, type WrittenEntry } from '../../common/files/named-entries.ts';

const plain = formatOf(dashboardKind);

function entriesIn(content: unknown): readonly WrittenEntry[] {
  if (isOfGrafana(content)) throw invalidArgument('', 'a dashboard of Grafana must be alone in its file');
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

/** Returns the content of a file that may be Grafana's. Our own reader of YAML would turn its numbers and switches into texts. */
function typedContent(text: string): unknown {
  try {
    checkJsonSize(text, 'file', limits.requests.fileBytesMax);
    return JSON.parse(text);
  } catch {
    // JSON that was edited by hand, with a comma too many, is still YAML. For other mistakes, the reader of YAML finds the line.
    if (
      !/schemaVersion|templating|providers|gridPos|ElementReference|grafana\.app/.test(text) ||
      !Array.isArray(readDocuments(text))
    )
      return null;
  }
  try {
    return parseYaml(text, { logLevel: 'error' });
  } catch {
    return null;
  }
}

/** Two folders of Grafana may have dashboards with the same title. The later one gets the name of its file, too. */
function withFreeName(file: string, found: Translation, taken: ReadonlySet<string>): Translation {
  let { name } = found;
  const fileName = nameFrom(parsePath(file).name, 30);
  for (let n = 1; taken.has(name); n++) name = `${nameFrom(found.name, 60)} (${fileName}${n > 1 ? ` ${n}` : ''})`;
  if (name === found.name) return found;
  const text = `Another dashboard has the name ${found.name}, so that of ${file} is named ${name}.`;
  return { ...found, name, notes: [{ panel: '', text }, ...found.notes] };
}

export interface DashboardFiles {
  readonly dashboards: readonly Translation[];
  /** Each has the form `FILE:LINE: what is wrong`, or `FILE: what is wrong`. */
  readonly problems: readonly string[];
  readonly hasGrafana: boolean;
}

/** @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file. */
export function readDashboards(paths: readonly string[], warn: (message: string) => void): DashboardFiles {
  const translated: (readonly [file: string, found: Translation])[] = [];
  const failures: string[] = [];
  const { entries, problems } = readEntries(dashboardFormat, paths, warn, (file, text) => {
    const content = typedContent(text);
    const isProvisioning = isObject(content) && (Array.isArray(content['providers']) || content['kind'] === 'Folder');
    if (isProvisioning) warn(`${file}: skipped, because it only tells Grafana where its dashboards are`);
    const all: unknown[] = [content].flat();
    if (isProvisioning || all.length === 0 || !all.every(isOfGrafana)) return isProvisioning;
    for (const one of all)
      try {
        translated.push([file, finish(translateDashboard(one, file === '-' ? '' : parsePath(file).name))]);
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        failures.push(`${file}: ${error.message}`);
      }
    return true;
  });
  const dashboards = [...(entries as ReadonlyMap<string, Dashboard>)].map(([name, dashboard]): Translation => {
    const notes = dashboard.panels.flatMap(({ title, undrawn }) =>
      undrawn === undefined ? [] : { panel: title, text: `Not drawn: it ${undrawn}.` },
    );
    return { name, dashboard, ...countsOf(dashboard), notes };
  });
  const taken = new Set(entries.keys());
  for (const [file, found] of translated) {
    const named = withFreeName(file, found, taken);
    taken.add(named.name);
    dashboards.push(named);
  }
  return { dashboards, problems: [...problems, ...failures], hasGrafana: translated.length > 0 };
}
