// Puts the values of variables into a panel, and takes the changes of Explore back into it.
import { isOverTime, type Panel, type Query, queryIdAt } from '../../../../src/core/features/saved-dashboards/model.ts';
import { fillVariables, type Values } from '../../../../src/core/features/saved-dashboards/variables.ts';

/** The fields, at any depth, that are shown to people or compared with what is shown. */
const TEXTS = new Set(['title', 'description', 'text', 'name', 'displayName', 'prefix', 'suffix', 'window', 'shift']);
const QUERIES = new Set(['promql', 'stepMin']);

export const fillPanel = (panel: Panel, values: Values): Panel =>
  JSON.parse(JSON.stringify(panel), (field, value: unknown) =>
    typeof value === 'string' && (TEXTS.has(field) || QUERIES.has(field))
      ? fillVariables(value, values, QUERIES.has(field) ? 'query' : 'text')
      : value,
  ) as Panel;

/** Leaves out the fields that are empty, false or undefined: those are their defaults. */
export function changed<Item extends object>(
  before: Item,
  changes: { readonly [Field in keyof Item]?: Item[Field] | undefined },
): Item {
  const isEmpty = (value: unknown) =>
    value === undefined || value === '' || value === false || (Array.isArray(value) && value.length === 0);
  const fields = Object.entries({ ...before, ...changes });
  return Object.fromEntries(fields.filter(([field, value]) => !(field in changes && isEmpty(value)))) as Item;
}

/** A panel that becomes a chart needs the whole range, and its series apart instead of in one table. */
export function withKind(panel: Panel, kind: Panel['kind']): Panel {
  if (kind === panel.kind || !isOverTime(kind)) return { ...panel, kind };
  const queries = panel.queries.map((query) =>
    changed(query, { instant: false, ...(query.format === 'table' && { format: undefined }) }),
  );
  return { ...panel, kind, queries };
}

/**
 * Explore knows only the text and the name of a query. Each one gets the other fields of the old query with the same text, or else the
 * same name, or else of the next one that is left.
 * @param shown the number of old queries that Explore had room for. The others stay.
 */
export function withQueries(before: Panel, edited: readonly Pick<Query, 'promql' | 'name'>[], shown: number): Panel {
  const left = new Set(before.queries.slice(0, shown));
  const origins: (Query | undefined)[] = [];
  for (const field of ['promql', 'name', null] as const)
    for (const [at, query] of edited.entries()) {
      origins[at] ??= [...left].find((old) => field === null || (old[field] && old[field] === query[field]));
      left.delete(origins[at] as Query);
    }
  origins.push(...before.queries.slice(shown));
  // Overrides and columns refer to ids, so a query keeps its id in another position, and a new one gets an unused one.
  const isReferred = Boolean(before.overrides ?? before.transformations ?? before.queries.some(({ id }) => id));
  const oldIds = before.queries.map(({ id }, at) => id ?? queryIdAt(at));
  let next = 0;
  const queries = origins.map((origin, at) => {
    while (oldIds.includes(queryIdAt(next))) next++;
    const id = origin === undefined ? queryIdAt(next++) : oldIds[before.queries.indexOf(origin)];
    const { promql, name } = edited[at] ?? (origin as Query);
    return changed<Query>(origin ?? { promql }, {
      promql,
      name,
      id: isReferred && id !== queryIdAt(at) ? id : undefined,
    });
  });
  return { ...before, queries };
}
