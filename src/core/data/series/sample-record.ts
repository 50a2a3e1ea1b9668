// Makes and reads records of samples (`SampleRecord` in frame.ts).
import type { SampleRecord, Schema } from '../model/frame.ts';
import type { HostId, Millis } from '../../base/ids.ts';

/**
 * The value that ends a series. Prometheus uses a NaN with special bits, but JavaScript may change the bits of a NaN whenever it copies one.
 * This number survives every copy, and no measurement has it. Stored data depends on it.
 */
export const STALE = -1.7976931348e308;

/**
 * The value of a counter at the moment at which it began to count. Every computation takes it for 0, but in a counter of OTLP it ends an idle time.
 * Stored data depends on it.
 */
export const COUNT_START = -0;

export const isCountStart = (value: number | undefined): boolean => Object.is(value, COUNT_START);

/** False for NaN and `STALE`, which only PromQL sees. */
export const isMeasured = (value: number): boolean => !Number.isNaN(value) && value !== STALE;

export const timeAt = ({ times }: SampleRecord, sample: number): Millis =>
  times[times.length === 1 ? 0 : sample] ?? Number.NaN;

/** @param samples in any order, which it changes. @param columnOf the position of a sample's series in the schema. */
export function recordOfSamples<Series>(
  host: HostId,
  schema: Schema,
  samples: (readonly [series: Series, timeMs: Millis, value: number])[],
  columnOf: (series: Series) => number | undefined,
): SampleRecord {
  samples.sort((a, b) => a[1] - b[1]);
  const hasOneTime = samples[0]?.[1] === samples.at(-1)?.[1];
  return {
    host,
    schema,
    times: Float64Array.from(hasOneTime ? samples.slice(0, 1) : samples, ([, timeMs]) => timeMs),
    columns: Uint16Array.from(samples, ([series]) => columnOf(series) ?? 0),
    values: Float64Array.from(samples, ([, , value]) => value),
  };
}

/** The record with only the samples at these ascending positions; null if there are none. */
export function selectSamples(record: SampleRecord, kept: readonly number[]): SampleRecord | null {
  const { times, columns, values, sent } = record;
  if (kept.length === 0) return null;
  if (kept.length === values.length) return record;
  return {
    ...record,
    times: times.length === 1 ? times : Float64Array.from(kept, (at) => times[at] ?? 0),
    columns: Uint16Array.from(kept, (at) => columns[at] ?? 0),
    values: Float64Array.from(kept, (at) => values[at] ?? 0),
    ...(sent && { sent: { sender: sent.sender, starts: kept.map((at) => sent.starts[at] ?? 0) } }),
  };
}
