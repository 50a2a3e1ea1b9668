// Reads the dashboards in a file that a user has dropped: ours in YAML or JSON, or Grafana's, which a broker translates.
import { isOfGrafana } from '../../../../src/core/features/saved-dashboards/grafana/json.ts';
import { isObject } from '../../../../src/core/base/is-object.ts';
import { jsonCommentAt } from '../../../../src/core/base/text/json-comments.ts';
import { type Json, messageOf, request } from '../../parts/api.ts';

/** Far above the largest public dashboards, and low enough that a wrong file does not stop the page. */
const FILE_MIB_MAX = 16;

export interface Dropped extends Omit<Json<'TranslatedDashboard'>, 'dashboard'> {
  /** The brokers check it when it is saved. */
  readonly dashboard: object;
}

async function documentsIn(text: string): Promise<unknown[]> {
  try {
    return [JSON.parse(text)].flat();
  } catch {
    if (jsonCommentAt(text) >= 0) throw new Error('JSON has no comments; remove those in this file');
    const { parseAllDocuments } = await import('yaml');
    // As in the command, our values stay texts as they were typed. Grafana's JSON with a comma too many needs its numbers.
    const schema = /schemaVersion|templating|gridPos|ElementReference|grafana\.app/.test(text) ? 'core' : 'failsafe';
    return parseAllDocuments(text, { schema, merge: true, logLevel: 'error' }).map((document): unknown => {
      const [error] = document.errors;
      if (error !== undefined) throw new Error(`it is neither JSON nor YAML: ${error.message.split(':\n')[0]}`);
      return document.toJS();
    });
  }
}

function ours(name: string, written: unknown): Dropped {
  const dashboard = isObject(written) ? written : {};
  const panels = [dashboard['panels']].flat().flatMap((one) => (isObject(one) && one['kind'] !== 'row' ? [one] : []));
  const notes = panels.flatMap(({ title = '', undrawn }) =>
    typeof undrawn === 'string' ? { panel: String(title), text: `Not drawn: it ${undrawn}.` } : [],
  );
  return { name, dashboard, panels: panels.length, drawn: panels.length - notes.length, notes };
}

async function dashboardsIn(content: unknown, fileName: string): Promise<Dropped[]> {
  if (isOfGrafana(content))
    return [await request('POST /api/v1/dashboards/translate', { body: { grafana: content, fileName } })];
  const { dashboards, name, panels } = isObject(content) ? content : {};
  if (isObject(dashboards)) return Object.entries(dashboards).map((entry) => ours(...entry));
  return Array.isArray(panels) ? [ours(typeof name === 'string' ? name : fileName.replace(/\.\w+$/, ''), content)] : [];
}

/** Never rejects: a file that cannot be read costs only itself. */
export async function readDropped(file: File): Promise<{ found: Dropped[]; problem: string }> {
  const found: Dropped[] = [];
  try {
    if (file.size > FILE_MIB_MAX * 2 ** 20) throw new Error(`it is larger than ${FILE_MIB_MAX} MiB`);
    for (const content of await documentsIn(await file.text())) found.push(...(await dashboardsIn(content, file.name)));
    if (found.length === 0) throw new Error('it has no dashboard of vedette or Grafana');
    return { found, problem: '' };
  } catch (error) {
    return { found, problem: `${file.name}: ${messageOf(error)}` };
  }
}
