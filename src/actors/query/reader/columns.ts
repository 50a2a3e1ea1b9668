// Tells a worker thread which columns of which schemas it reads (core/data/compute/job.ts). The indexes of the windows have the answer, so
// this costs what is found, however many other series there are.
import { SLICE, type Work } from '../../../core/base/work.ts';
import type { Job } from '../../../core/data/compute/job.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { SeriesPredicate } from '../../../core/data/series/predicate.ts';
import type { HotWindow } from '../../cluster/shard/shard.ts';
import { columnAt, schemaNumberOf } from '../../cluster/shard/window/schema-index.ts';
import type { WindowMemory } from '../../cluster/shard/window/window-budget.ts';

export interface ColumnQuery {
  readonly windows: readonly HotWindow[];
  readonly wanted: SeriesPredicate;
  /** The numbers of the schemas that count; null for all. */
  readonly only: readonly number[] | null;
  /** The number of a series in the job. It is called only for definitions that have a column. */
  readonly numberOf: (definition: SeriesDefinition) => number;
}

/** A schema that hosts of several shards use is in the index of each. Only one of them may add its columns. */
const FREE = 0;
const UNWANTED = -1;

/** @param memory keeps the schemas from leaving the indexes. */
export function* findColumns(
  { widths }: WindowMemory,
  { windows, wanted, only, numberOf }: ColumnQuery,
): Work<Pick<Job, 'schemas' | 'columns'>> {
  // Until all columns are found, a schema has the number of the window that has claimed it, and its count of columns.
  const schemas = new Int32Array(3 * widths.length);
  if (only !== null) schemas.fill(UNWANTED);
  for (const schema of only ?? []) schemas.fill(FREE, 3 * schema, 3 * schema + 3);
  const found: { readonly series: number; readonly places: readonly number[] }[] = [];
  let count = 0;
  // A snapshot may replace the index of a window during a pause, so all are taken at once.
  const searches = windows.map((window, at) =>
    window.places(wanted, ({ definition, places }) => {
      const claimed = claim(schemas, at + 1, places);
      if (claimed.length > 0) found.push({ series: numberOf(definition), places: claimed });
      count += claimed.length;
    }),
  );
  for (const search of searches) yield* search;
  beginRanges(schemas, widths);
  const columns = new Int32Array(2 * count);
  let units = widths.length;
  for (const { series, places } of found) {
    addColumns(schemas, columns, series, places);
    if ((units += 5 + places.length) < SLICE) continue;
    yield units;
    units = 0;
  }
  return { schemas, columns };
}

/** Returns the places in the schemas of this window, and counts them. A schema that is newer than the query is beyond the array. */
function claim(schemas: Int32Array, window: number, places: readonly number[]): number[] {
  const claimed: number[] = [];
  for (const place of places) {
    const at = 3 * schemaNumberOf(place);
    if (schemas[at] !== FREE && schemas[at] !== window) continue;
    schemas[at] = window;
    schemas[at + 2] = (schemas[at + 2] as number) + 1;
    claimed.push(place);
  }
  return claimed;
}

/** Gives each schema its width, and an empty range where its columns will begin. */
function beginRanges(schemas: Int32Array, widths: readonly number[]): void {
  for (let at = 0, begin = 0; at < schemas.length; at += 3) {
    const count = Math.max(0, schemas[at + 2] as number);
    schemas[at] = widths[at / 3] as number;
    schemas[at + 1] = begin;
    schemas[at + 2] = begin;
    begin += count;
  }
}

function addColumns(schemas: Int32Array, columns: Int32Array, series: number, places: readonly number[]): void {
  for (const place of places) {
    const at = 3 * schemaNumberOf(place) + 2;
    const end = schemas[at] as number;
    schemas[at] = end + 1;
    columns[2 * end] = columnAt(place);
    columns[2 * end + 1] = series;
  }
}
