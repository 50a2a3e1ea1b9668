// The notes that follow from a translated dashboard as a whole.
import type { Work } from '../../../base/work.ts';
import type { Dashboard } from '../model.ts';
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
): Work<string[]> {
  const { panels } = dashboard;
  const asking = written.filter((_, at) => panels[at]?.undrawn === undefined && panels[at]?.queries.length);
  const used = new Set(asking.map((panel) => objectAt(panel, 'libraryPanel')['uid']));
  const library = objectsIn(Object.values(json['__elements'] ?? {})).filter(({ uid }) => used.has(uid));
  const drawn = [...asking, ...library.map(({ model }) => objectAt(model))];
  const repeats = written.map(({ repeat }) => textIn(repeat));
  const ofSources = sourceNotes(json, drawn, repeats, dashboard, sourceOf);
  return [...ofSources, ...fieldNotes(json, drawn, dashboard), ...(yield* ownSeriesNotes(dashboard))];
}
