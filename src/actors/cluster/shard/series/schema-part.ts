// A schema with only some of the series of another one, for records whose own schema must not go into the log.
import type { SampleRecord, Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { selectSamples } from '../../../../core/data/series/sample-record.ts';

export class SchemaPart {
  readonly #schema: Schema;
  /** For each column of the whole, its column here, or -1. */
  readonly #columns: Int32Array;

  /** @param columns the columns of `whole` to keep. */
  constructor(whole: Schema, columns: readonly number[], schemaOf: (series: readonly SeriesDefinition[]) => Schema) {
    this.#schema = schemaOf(columns.flatMap((column) => whole.series[column] ?? []));
    this.#columns = new Int32Array(whole.series.length).fill(-1);
    columns.forEach((column, at) => (this.#columns[column] = at));
  }

  has(column: number): boolean {
    return (this.#columns[column] ?? -1) >= 0;
  }

  /** The samples of these series in a record of the whole; null if there are none. */
  select(record: SampleRecord): SampleRecord | null {
    const kept: number[] = [];
    record.columns.forEach((column, at) => this.has(column) && kept.push(at));
    const selected = selectSamples(record, kept);
    if (selected === null) return null;
    return { ...selected, schema: this.#schema, columns: selected.columns.map((column) => this.#columns[column] ?? 0) };
  }
}
