// Removes the series that a reader does not want from rows.
import { cached } from '../../base/cached.ts';
import type { HostRows, Schema, SeriesDefinition } from './frame.ts';
import { selectRows } from './series-codec.ts';

/** The schema (list of series) that remains, and the indexes of its columns in the original one. */
interface Columns {
  readonly schema: Schema;
  readonly chosen: readonly number[];
}

/** Rows whose values are copied only for the columns that somebody wants. */
export interface UnreadRows extends Omit<HostRows, 'packed'> {
  /** The values of these columns, like `HostRows.packed`. */
  read(columns: readonly number[]): Uint8Array;
}

type Intern = (series: readonly SeriesDefinition[]) => Schema;

/**
 * Returns a function that keeps the wanted series of rows. It returns null if the rows have none of them.
 * @param intern returns the schema for the remaining series.
 */
export function createSeriesFilter(
  wanted: (series: SeriesDefinition) => boolean,
  intern: Intern,
): (rows: HostRows | UnreadRows) => HostRows | null {
  const bySchema = new WeakMap<Schema, Columns | 'none'>();
  return (rows) => {
    const columns = cached(bySchema, rows.schema, () => chooseColumns(rows.schema, wanted, intern));
    return columns === 'none' ? null : selectColumns(rows, columns);
  };
}

function chooseColumns(
  schema: Schema,
  wanted: (series: SeriesDefinition) => boolean,
  intern: Intern,
): Columns | 'none' {
  const chosen = schema.series.flatMap((series, column) => (wanted(series) ? [column] : []));
  if (chosen.length === 0) return 'none';
  if (chosen.length === schema.series.length) return { schema, chosen };
  return { schema: intern(schema.series.filter(wanted)), chosen };
}

function copyColumns({ timestamps, packed }: HostRows, chosen: readonly number[]): Uint8Array {
  const columnBytes = 8 * timestamps.length;
  const columns = new Uint8Array(columnBytes * chosen.length);
  chosen.forEach((column, at) =>
    columns.set(packed.subarray(column * columnBytes, (column + 1) * columnBytes), at * columnBytes),
  );
  return columns;
}

/** Null if no row has any of the selected series. */
function selectColumns(rows: HostRows | UnreadRows, { schema, chosen }: Columns): HostRows | null {
  const { host, timestamps } = rows;
  if (schema === rows.schema) return 'packed' in rows ? rows : { host, schema, timestamps, packed: rows.read(chosen) };
  const columns = 'packed' in rows ? copyColumns(rows, chosen) : rows.read(chosen);
  const values = new Float64Array(columns.buffer);
  const kept = timestamps.flatMap((_, row) =>
    chosen.some((__, at) => !Number.isNaN(values[at * timestamps.length + row] ?? Number.NaN)) ? [row] : [],
  );
  if (kept.length === 0) return null;
  if (kept.length === timestamps.length) return { host, schema, timestamps, packed: columns };
  return {
    host,
    schema,
    timestamps: kept.map((row) => timestamps[row] ?? 0),
    packed: selectRows(columns, timestamps.length, kept),
  };
}
