// Tells a worker thread which columns of which schemas it reads (core/data/compute/job.ts). The indexes of the windows have the answer, so
// this costs what is found, however many other series there are.
import { cached } from '../../../core/base/cached.ts';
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

/** The count of columns of a schema that is left out. */
const UNWANTED = -1;

/**
 * A schema with chunks in `memory` stays in the index of their window until the read ends, and keeps its number. An index may also have
 * other schemas, which can leave or pass on their number during a pause. The job reads no chunk of those, so their columns need only be valid.
 */
export function* findColumns(
  { widths }: WindowMemory,
  { windows, wanted, only, numberOf }: ColumnQuery,
): Work<Pick<Job, 'schemas' | 'columns'>> {
  // Until all columns are found, the last of a schema's three numbers counts them.
  const schemas = new Int32Array(3 * widths.length);
  if (only !== null) schemas.fill(UNWANTED);
  for (const schema of only ?? []) schemas[3 * schema + 2] = 0;
  const placesOfSeries = new Map<number, number[][]>();
  let count = 0;
  // A snapshot may replace the index of a window during a pause, so all are taken at once.
  const searches = windows.map((window) =>
    window.places(wanted, ({ definition, places }) => {
      const counted = countColumns(schemas, places);
      if (counted.length > 0) cached(placesOfSeries, numberOf(definition), () => []).push(counted);
      count += counted.length;
    }),
  );
  for (const search of searches) yield* search;
  beginRanges(schemas, widths);
  const columns = new Int32Array(2 * count);
  let units = widths.length;
  for (const [series, lists] of placesOfSeries)
    for (const places of lists) {
      addColumns(schemas, columns, series, places);
      if ((units += 5 + places.length) < SLICE) continue;
      yield units;
      units = 0;
    }
  return { schemas, columns };
}

/** Returns the places in wanted schemas, and counts them. A schema that is newer than the query may be beyond the array. */
function countColumns(schemas: Int32Array, places: readonly number[]): number[] {
  const counted: number[] = [];
  for (const place of places) {
    const at = 3 * schemaNumberOf(place) + 2;
    if (at >= schemas.length || schemas[at] === UNWANTED) continue;
    schemas[at] = (schemas[at] as number) + 1;
    counted.push(place);
  }
  return counted;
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

/** Call it for one series after the other. A schema that several shards use is in the index of each, but gets each column once. */
function addColumns(schemas: Int32Array, columns: Int32Array, series: number, places: readonly number[]): void {
  for (const place of places) {
    const at = 3 * schemaNumberOf(place);
    const column = columnAt(place);
    const begin = schemas[at + 1] as number;
    const end = schemas[at + 2] as number;
    let isKnown = false;
    for (let other = end - 1; other >= begin && columns[2 * other + 1] === series; other--)
      isKnown ||= columns[2 * other] === column;
    if (isKnown || column >= (schemas[at] as number)) continue;
    schemas[at + 2] = end + 1;
    columns[2 * end] = column;
    columns[2 * end + 1] = series;
  }
}
