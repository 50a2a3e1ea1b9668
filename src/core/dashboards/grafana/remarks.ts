// The notes that follow from a translated dashboard as a whole.
import type { Work } from '../../work.ts';
import type { Dashboard } from '../model.ts';
import { promqlIn } from '../variable-syntax.ts';
import { type Json, objectAt, objectsIn, textIn } from './json.ts';
import { fieldNotes } from './known-fields.ts';
import { ownSeriesNotes } from './own-series.ts';
import { sourceNotes, type SourceOf } from './sources.ts';

/** @param written the panels of Grafana, in the order of those of `dashboard`. */
export function* remarksOn(
  json: Json,
  written: readonly Json[],
  dashboard: Dashboard,
  sourceOf: SourceOf,
): Work<{ panel: string; text: string }[]> {
  const { panels, variables = [] } = dashboard;
  const asking = written.filter((_, at) => panels[at]?.undrawn === undefined && panels[at]?.queries.length);
  const used = new Set(asking.map((panel) => objectAt(panel, 'libraryPanel')['uid']));
  const library = objectsIn(Object.values(json['__elements'] ?? {})).filter(({ uid }) => used.has(uid));
  const drawn = [...asking, ...library.map(({ model }) => objectAt(model))];
  const repeats = written.map(({ repeat }) => textIn(repeat));
  const texts = [...sourceNotes(json, drawn, repeats, dashboard, sourceOf), ...fieldNotes(json, drawn, dashboard)];
  const notes = texts.map((text) => ({ panel: '', text }));
  const ownSeriesIn = ownSeriesNotes(variables);
  for (const { name, query } of variables)
    for (const text of yield* ownSeriesIn([promqlIn(query)]))
      notes.push({ panel: '', text: `In the variable $${name}, the ${text}` });
  for (const { title, queries, undrawn } of panels)
    for (const text of yield* ownSeriesIn(undrawn === undefined ? queries.map(({ promql }) => promql) : []))
      notes.push({ panel: title, text: `Its ${text}` });
  return notes;
}
