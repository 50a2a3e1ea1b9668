// A host entry is what a log entry has of one host: rows of an agent, or a record of another program's samples.
import type { HostRows, SampleRecord, Schema, SeriesDefinition } from '../model/frame.ts';
import type { Millis } from '../../base/ids.ts';
import { seriesKey } from '../model/names.ts';
import { pack, unpack } from '../model/series-codec.ts';
import { selectSamples } from '../series/sample-record.ts';
import type { Work } from '../../base/work.ts';

export type HostEntry = HostRows | SampleRecord;

export const isRecord = (entry: HostEntry): entry is SampleRecord => 'columns' in entry;

/** Ascending. */
export const timesOf = (entry: HostEntry): ArrayLike<Millis> => (isRecord(entry) ? entry.times : entry.timestamps);

export const valueCountOf = (entry: HostEntry): number =>
  isRecord(entry) ? entry.values.length : entry.packed.length / 8;

/** A schema (a list of series) for the rows of a query. These never get into a log, so the series' keys can stand in for the hash. */
export function temporarySchema(series: readonly SeriesDefinition[]): Schema {
  const keys = series.map(seriesKey);
  return { hash: keys.join('\n'), series, keys };
}

export type SeriesTest = (series: SeriesDefinition) => boolean | Work<boolean>;

/** The wanted series of a schema. */
interface Narrowed {
  readonly schema: Schema;
  /** For each column, its place in the new schema; -1 if it is not wanted. */
  readonly places: Int32Array;
}

/** Returns a function that keeps the wanted series of a host entry. It gives null if that has none of them. */
export function createEntryFilter(isWanted: SeriesTest): (entry: HostEntry) => Work<HostEntry | null> {
  const bySchema = new Map<Schema, Narrowed>();

  function* narrow(schema: Schema): Work<Narrowed> {
    const places = new Int32Array(schema.series.length);
    const wanted: SeriesDefinition[] = [];
    for (const [column, series] of schema.series.entries()) {
      const answer = isWanted(series);
      places[column] = (typeof answer === 'boolean' ? answer : yield* answer) ? wanted.push(series) - 1 : -1;
    }
    yield 50 * places.length;
    const narrowed = { schema: wanted.length === places.length ? schema : temporarySchema(wanted), places };
    bySchema.set(schema, narrowed);
    return narrowed;
  }

  return function* (entry) {
    const narrowed = bySchema.get(entry.schema) ?? (yield* narrow(entry.schema));
    if (narrowed.schema === entry.schema) return entry;
    if (narrowed.schema.series.length === 0) return null;
    yield valueCountOf(entry);
    return isRecord(entry) ? narrowRecord(entry, narrowed) : narrowRows(entry, narrowed);
  };
}

function narrowRecord(record: SampleRecord, { schema, places }: Narrowed): SampleRecord | null {
  const kept: number[] = [];
  for (let at = 0; at < record.columns.length; at++) if (places[record.columns[at] ?? 0] !== -1) kept.push(at);
  const selected = selectSamples(record, kept);
  return selected && { ...selected, schema, columns: selected.columns.map((column) => places[column] ?? 0) };
}

function narrowRows(rows: HostRows, { schema, places }: Narrowed): HostRows {
  const [all, { length }] = [unpack(rows.packed), rows.timestamps];
  const values = new Float64Array(length * schema.series.length);
  places.forEach((place, column) => {
    if (place !== -1) values.set(all.subarray(column * length, (column + 1) * length), place * length);
  });
  return { ...rows, schema, packed: pack(values) };
}
