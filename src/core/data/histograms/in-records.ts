// Finds the native histograms among the samples of a record. All parts (parts.ts) of a histogram are in one record.
import { cached, remembered } from '../../base/cached.ts';
import type { SampleRecord, Schema } from '../model/frame.ts';
import { seriesKey } from '../model/names.ts';
import { STALE, timeAt } from '../series/sample-record.ts';
import { partOf, withoutPart } from './parts.ts';

/** For each column, a number that the parts of one histogram share, or -1 for an ordinary series. Null if the schema has no parts. */
const histogramNumbers = remembered(({ series }: Schema): Int32Array | null => {
  if (!series.some((definition) => partOf(definition) !== undefined)) return null;
  const numbers = new Map<string, number>();
  return Int32Array.from(series, (definition) => {
    if (partOf(definition) === undefined) return -1;
    return cached(numbers, seriesKey({ ...definition, labels: withoutPart(definition.labels) }), () => numbers.size);
  });
});

/** For each histogram of a record, in order of time, the positions of its parts. Stale markers belong to none. */
export function histogramsIn(record: SampleRecord): number[][] {
  const numbers = histogramNumbers(record.schema);
  if (numbers === null) return [];
  const all: number[][] = [];
  const ofThisTime = new Map<number, number[]>();
  record.columns.forEach((column, at) => {
    if (at > 0 && timeAt(record, at) !== timeAt(record, at - 1)) ofThisTime.clear();
    const number = numbers[column] ?? -1;
    if (number < 0 || record.values[at] === STALE) return;
    const positions = cached(ofThisTime, number, () => []);
    if (positions.push(at) === 1) all.push(positions);
  });
  return all;
}
