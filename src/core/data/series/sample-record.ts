// Reads records of samples (`SampleRecord` in frame.ts).
import type { SampleRecord } from '../model/frame.ts';
import type { Millis } from '../../base/ids.ts';

/**
 * The value that ends a series. Prometheus uses a NaN with special bits, but JavaScript may change the bits of a NaN whenever it copies one.
 * This number survives every copy, and no measurement has it. Stored data depends on it.
 */
export const STALE = -1.7976931348e308;

/**
 * The value of a counter at the moment at which it began to count. Every computation takes it for 0, but PromQL does not extrapolate from it.
 * Stored data depends on it.
 */
export const COUNT_START = -0;

export const isCountStart = (value: number | undefined): boolean => Object.is(value, COUNT_START);

/** False for NaN and `STALE`, which only PromQL sees. */
export const isMeasured = (value: number): boolean => !Number.isNaN(value) && value !== STALE;

export const timeAt = ({ times }: SampleRecord, sample: number): Millis =>
  times[times.length === 1 ? 0 : sample] ?? Number.NaN;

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
