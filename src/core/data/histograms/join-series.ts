// Puts the stored series of one host together as PromQL sees them: the parts of histograms (parts.ts), and the series of numbers that has
// the same labels, become one series.
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import type { Work } from '../../base/work.ts';
import { labelKey, type Labels, type Samples } from '../promql/samples.ts';
import type { NativeHistogram } from './native-histogram.ts';
import { COUNT_PART, PartJoiner, partOf, withoutPart } from './parts.ts';

interface Labelled {
  readonly labels: Labels;
}

export interface WholeSeries<Stored> extends Labelled {
  /** The stored series that has its numbers. */
  numbers: Stored | undefined;
  readonly parts: Stored[];
}

export function* wholeSeriesOf<Stored extends Labelled>(all: readonly Stored[]): Work<WholeSeries<Stored>[]> {
  const found = new Map<string, WholeSeries<Stored>>();
  for (const series of all) {
    const labels = withoutPart(series.labels);
    const isPart = partOf(series) !== undefined;
    let key = labelKey(labels);
    // Two stored metrics may have one name in PromQL. They stay two series, as in a query without histograms.
    if (!isPart && found.get(key)?.numbers !== undefined) key += found.size;
    const whole = cached(found, key, () => ({ labels, numbers: undefined, parts: [] }));
    if (isPart) whole.parts.push(series);
    else whole.numbers = series;
    yield 200;
  }
  return [...found.values()];
}

const NONE = new Float64Array(0);

const TABLE_ROWS = 64;

/** The values of all parts at a few times, with a row for each time. Filling it column by column is twice as fast as row by row. */
class PartTable {
  readonly values: Float64Array;
  readonly has: Uint8Array;
  readonly #parts: readonly Samples[];
  readonly #next: Int32Array;

  constructor(parts: readonly Samples[], rows: number) {
    this.values = new Float64Array(rows * parts.length);
    this.has = new Uint8Array(rows * parts.length);
    this.#parts = parts;
    this.#next = new Int32Array(parts.length);
  }

  /** @param wanted later than those of the last call. */
  fill(wanted: Float64Array): void {
    const { values: cells, has } = this;
    const width = this.#parts.length;
    has.fill(0);
    for (let column = 0; column < width; column++) {
      const { times, values } = this.#parts[column] as Samples;
      let at = this.#next[column] as number;
      for (let row = 0; row < wanted.length; row++) {
        const time = wanted[row] as number;
        while (at < times.length && (times[at] as number) < time) at++;
        if (at === times.length || times[at] !== time) continue;
        cells[row * width + column] = values[at++] as number;
        has[row * width + column] = 1;
      }
      this.#next[column] = at;
    }
  }
}

/** The samples of a series that has parts. If a time has a number and a histogram, the histogram counts. */
export function* joinSamples({ numbers, parts }: WholeSeries<Labelled & Samples>): Work<Samples> {
  const counts = parts.find((part) => partOf(part) === COUNT_PART);
  const joiner = new PartJoiner(parts.map((part) => partOf(part) ?? ''));
  const allTimes = counts?.times ?? NONE;
  const table = new PartTable(parts, Math.min(TABLE_ROWS, allTimes.length));
  const times: Millis[] = [];
  const values: number[] = [];
  const histograms: (NativeHistogram | undefined)[] = [];
  let nextNumber = 0;

  function add(sampleMs: Millis, value: number, histogram?: NativeHistogram): void {
    times.push(sampleMs);
    values.push(value);
    histograms.push(histogram);
  }

  function addNumbersBefore(beforeMs: Millis): void {
    for (; numbers !== undefined && (numbers.times[nextNumber] ?? beforeMs) < beforeMs; nextNumber++)
      add(numbers.times[nextNumber] ?? 0, numbers.values[nextNumber] ?? 0);
  }

  for (let at = 0; at < allTimes.length; at++) {
    const time = allTimes[at] as number;
    if (at % TABLE_ROWS === 0) table.fill(allTimes.subarray(at, at + TABLE_ROWS));
    const histogram = joiner.joinRow(table.values, table.has, (at % TABLE_ROWS) * parts.length);
    yield 20 + 3 * parts.length;
    if (histogram === null) continue;
    addNumbersBefore(time);
    if (numbers?.times[nextNumber] === time) nextNumber++;
    add(time, Number.NaN, histogram);
  }
  addNumbersBefore(Number.POSITIVE_INFINITY);
  const ends = Float64Array.from([...(counts?.ends ?? NONE), ...(numbers?.ends ?? NONE)]).sort();
  return { times: Float64Array.from(times), values: Float64Array.from(values), histograms, ends, otlp: counts?.otlp };
}
