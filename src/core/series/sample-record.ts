// Reads records of samples (`SampleRecord` in frame.ts).
import type { AppliedEntry, HostRows, SampleRecord } from '../frame.ts';
import type { Millis } from '../ids.ts';
import { pack } from '../series-codec.ts';

/**
 * The value that ends a series. Prometheus uses a NaN with special bits, but JavaScript may change the bits of a NaN whenever it copies one.
 * This number survives every copy, and no measurement has it. Stored data depends on it.
 */
export const STALE = -1.7976931348e308;

/** False for NaN and `STALE`, which only PromQL sees. */
export const isMeasured = (value: number): boolean => !Number.isNaN(value) && value !== STALE;

export const timeAt = ({ times }: SampleRecord, sample: number): Millis =>
  times[times.length === 1 ? 0 : sample] ?? Number.NaN;

/** The record with only the samples at these ascending positions; null if there are none. */
export function selectSamples(record: SampleRecord, kept: readonly number[]): SampleRecord | null {
  const { times, columns, values } = record;
  if (kept.length === 0) return null;
  if (kept.length === values.length) return record;
  return {
    ...record,
    times: times.length === 1 ? times : Float64Array.from(kept, (at) => times[at] ?? 0),
    columns: Uint16Array.from(kept, (at) => columns[at] ?? 0),
    values: Float64Array.from(kept, (at) => values[at] ?? 0),
  };
}

/** The measured samples as rows of the whole schema, one block for each time. Each is made when it is needed, because most of it may be gaps. */
export function* rowsOfRecord(record: SampleRecord): Iterable<HostRows> {
  const { host, schema, columns, values } = record;
  for (let at = 0; at < values.length; ) {
    const time = timeAt(record, at);
    let row: Float64Array | null = null;
    for (; at < values.length && timeAt(record, at) === time; at++) {
      const value = values[at] ?? Number.NaN;
      if (!isMeasured(value)) continue;
      row ??= new Float64Array(schema.series.length).fill(Number.NaN);
      row[columns[at] ?? 0] = value;
    }
    if (row !== null) yield { host, schema, timestamps: [time], packed: pack(row) };
  }
}

/** Everything in an entry as rows, for the readers of the log that know nothing else. */
export function* rowsOfEntry({ rows, samples }: Pick<AppliedEntry, 'rows' | 'samples'>): Iterable<HostRows> {
  yield* rows;
  for (const record of samples) yield* rowsOfRecord(record);
}
