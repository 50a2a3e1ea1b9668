// Finds out which data source a panel or a variable asks. vedette stands in for every Prometheus, and for nothing else.
import { cached } from '../../../base/cached.ts';
import { shortList } from '../../../base/text/units.ts';
import type { Dashboard } from '../model.ts';
import { variablesIn } from '../variables.ts';
import { type Json, objectAt, objectsIn, refuse, shortened, textIn } from './json.ts';

export interface Source {
  /** The name or the uid; for a variable, its name. Empty for the default source. */
  readonly id: string;
  /** The id of its plugin. Empty if the file does not tell. */
  readonly type: string;
}

export type SourceOf = (reference: unknown) => Source;

const PROMETHEUS = /prometheus|^victoriametrics(?:-metrics)?-datasource$/;
const NAMES = ['Loki', 'Tempo', 'Jaeger', 'InfluxDB', 'Graphite', 'Elasticsearch', 'CloudWatch', 'Postgres', 'MySQL'];
const BUILT_IN = new Map([
  ['-- Mixed --', 'mixed'],
  ['-- Dashboard --', 'dashboard'],
  ['-- Grafana --', 'grafana'],
  ['grafana', 'grafana'],
  ['__expr__', 'expression'],
  ['-100', 'expression'],
]);

/** Each query reads the name and the type of its source again, so they must be short. */
const shortName = (value: unknown): string => textIn(value).slice(0, 200);

export function sourcesOf(dashboard: Json): SourceOf {
  const variables = objectsIn(objectAt(dashboard, 'templating')['list']).filter(({ type }) => type === 'datasource');
  const types = new Map([
    ...objectsIn(dashboard['__inputs']).map(({ name, pluginId }) => [textIn(name), shortName(pluginId)] as const),
    ...variables.map(({ name, query }) => [textIn(name), shortName(query)] as const),
  ]);
  return (reference) => {
    const { uid, type } = objectAt(reference);
    const written = shortName(uid ?? reference);
    const [id = written] = variablesIn(written);
    const stated = /^(?:datasource$|\$)/.test(textIn(type)) ? '' : shortName(type);
    return { id, type: BUILT_IN.get(id) ?? BUILT_IN.get(stated) ?? (types.get(id) || stated) };
  };
}

/** "Temporal" is not Tempo, but "PostgreSQL" is Postgres. */
function hasWord(text: string, word: string): boolean {
  const at = text.toLowerCase().indexOf(word.toLowerCase());
  return at >= 0 && !/^(?!ql)[a-z]/.test(text.slice(at + word.length));
}

/** Refuses any source but Prometheus. If the file has only the name of a source, that name decides. */
export function checkSource({ id, type }: Source): void {
  if (type === 'expression') refuse('computes with an expression of Grafana');
  if (PROMETHEUS.test(type || id.toLowerCase())) return;
  const name = NAMES.find((known) => hasWord(type || id, known));
  if (type === 'grafana') refuse('asks Grafana itself');
  if (name !== undefined || type !== '') refuse(`asks ${name ?? `the data source ${shortened(type, 100)}`}`);
}

/** The sources that these panels ask. The default source may be any of the others, so it counts only if it gets the same query as one. */
function askedSources(panels: readonly Json[], sourceOf: SourceOf): string[] {
  const byQuery = new Map<string, Set<string>>();
  for (const panel of panels) {
    const source = sourceOf(panel['datasource']);
    for (const { expr, datasource, hide } of source.type === 'dashboard' ? [] : objectsIn(panel['targets'])) {
      const { id } = source.type === 'mixed' || source.id === '' ? sourceOf(datasource) : source;
      if (hide !== true) cached(byQuery, textIn(expr), () => new Set()).add(id === 'default' ? '' : id);
    }
  }
  const ids = [...byQuery.values()].flatMap((same) => [...same].filter((id) => id !== '' || same.size > 1));
  return [...new Set(ids)].map((id) => shortened(id, 50) || 'the default');
}

/** Says where it matters that vedette is a single source. @param repeats the variables for which panels and rows are repeated. */
export function sourceNotes(
  json: Json,
  drawn: readonly Json[],
  repeats: readonly string[],
  { panels, variables = [] }: Dashboard,
  sourceOf: SourceOf,
): string[] {
  const asked = askedSources(drawn, sourceOf);
  const notes =
    asked.length > 1
      ? [`The data sources ${shortList(asked, 5)} become one: the same query gives the same figure.`]
      : [];
  const queries = [
    ...panels.flatMap((panel) => panel.queries.map(({ promql }) => promql)),
    ...variables.map(({ query }) => query),
  ];
  const inQueries = variablesIn(queries.join(' '));
  for (const { name, type } of objectsIn(objectAt(json, 'templating')['list'])) {
    if (type !== 'datasource' || typeof name !== 'string' || name === '') continue;
    const [value = ''] = variables.find((one) => one.name === name)?.selected ?? [];
    if (repeats.includes(name))
      notes.push(`Nothing is repeated for the data sources of $${shortName(name)}: vedette is a single source.`);
    if (inQueries.includes(name))
      notes.push(`In queries, the data source $${shortName(name)} is always "${shortName(value)}".`);
  }
  return notes;
}
