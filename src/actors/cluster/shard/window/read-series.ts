// The samples of a host, series by series.
import type { Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { Chunk } from './chunk.ts';

export interface SampledSeries {
  readonly series: SeriesDefinition;
  /** Ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
}

interface Slice {
  readonly chunk: Chunk;
  readonly column: number;
  readonly from: number;
  readonly to: number;
}

/** @param columnsOf the wanted columns of a schema. @returns the series that have samples from `startMs` to `endMs`, both inclusive. */
export function readSeries(
  chunks: readonly Chunk[],
  startMs: Millis,
  endMs: Millis,
  columnsOf: (schema: Schema) => readonly number[],
  identityOf: (series: SeriesDefinition) => string,
): SampledSeries[] {
  const found = new Map<string, { readonly series: SeriesDefinition; readonly slices: Slice[] }>();
  for (const chunk of chunks) {
    if (chunk.rows === 0 || chunk.lastTime() < startMs || chunk.time(0) > endMs) continue;
    const columns = columnsOf(chunk.schema);
    if (columns.length === 0) continue;
    let from = 0;
    while (chunk.time(from) < startMs) from++;
    let to = chunk.rows;
    while (to > from && chunk.time(to - 1) > endMs) to--;
    for (const column of columns) {
      const series = chunk.schema.series[column];
      if (series === undefined) continue;
      const key = identityOf(series);
      const existing = found.get(key);
      const slice = { chunk, column, from, to };
      if (existing !== undefined) existing.slices.push(slice);
      else found.set(key, { series, slices: [slice] });
    }
  }
  return [...found.values()].flatMap(({ series, slices }) => {
    const samples = join(slices);
    return samples.times.length === 0 ? [] : [{ series, ...samples }];
  });
}

/** The schemas of the chunks that overlap the time from `startMs` to `endMs`, both inclusive. */
export function schemasIn(chunks: readonly Chunk[], startMs: Millis, endMs: Millis): ReadonlySet<Schema> {
  const found = new Set<Schema>();
  for (const chunk of chunks)
    if (chunk.rows > 0 && chunk.lastTime() >= startMs && chunk.time(0) <= endMs) found.add(chunk.schema);
  return found;
}

function join(slices: readonly Slice[]): Pick<SampledSeries, 'times' | 'values'> {
  const rowCount = slices.reduce((sum, { from, to }) => sum + to - from, 0);
  const [times, values] = [new Float64Array(rowCount), new Float64Array(rowCount)];
  let count = 0;
  let last = Number.NEGATIVE_INFINITY;
  let isAscending = true;
  for (const { chunk, column, from, to } of slices)
    for (let row = from; row < to; row++) {
      const value = chunk.value(column, row);
      if (Number.isNaN(value)) continue;
      const time = chunk.time(row);
      if (time <= last) isAscending = false;
      last = time;
      times[count] = time;
      values[count++] = value;
    }
  if (isAscending) return { times: times.subarray(0, count), values: values.subarray(0, count) };
  // Of two samples of the same time, the one that was applied later counts.
  const latest = new Map<Millis, number>();
  for (let at = 0; at < count; at++) latest.set(times[at] ?? 0, values[at] ?? 0);
  const sorted = [...latest].sort(([a], [b]) => a - b);
  return {
    times: Float64Array.from(sorted, ([time]) => time),
    values: Float64Array.from(sorted, ([, value]) => value),
  };
}
