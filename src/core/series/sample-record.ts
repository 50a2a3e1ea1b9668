// The samples of other programs in the log. These send the series of a host in parts that differ from request to request, and often at
// different times. Rows (frame.ts) would mostly hold gaps, so a record names the column of each value.
import type { HostRows, Schema } from '../frame.ts';
import type { HostId, Millis } from '../ids.ts';
import { pack } from '../series-codec.ts';

/**
 * The value that ends a series. Prometheus uses a NaN with special bits, but JavaScript may change the bits of a NaN whenever it copies one.
 * This number survives every copy, and no measurement has it. Stored data depends on it.
 */
export const STALE = -1.7976931348e308;

/** False for NaN and `STALE`, which only PromQL sees. */
export const isMeasured = (value: number): boolean => !Number.isNaN(value) && value !== STALE;

export interface SampleRecord {
  readonly host: HostId;
  /** The record has samples of some of these series. A series of a host may be in several schemas. */
  readonly schema: Schema;
  /** Whole milliseconds since 1970: one for all samples, or one for each, in ascending order. A series has a time only once. */
  readonly times: Float64Array;
  /** For each sample, the position of its series in the schema. */
  readonly columns: Uint16Array;
  /** NaN is a value here. */
  readonly values: Float64Array;
}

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
