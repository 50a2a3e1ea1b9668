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

/** The samples of a series that has parts. If a time has a number and a histogram, the histogram counts. */
export function* joinSamples({ numbers, parts }: WholeSeries<Labelled & Samples>): Work<Samples> {
  const counts = parts.find((part) => partOf(part) === COUNT_PART);
  const joiner = new PartJoiner(parts.map((part) => partOf(part) ?? ''));
  const next = new Int32Array(parts.length);
  const times: Millis[] = [];
  const values: number[] = [];
  const histograms: (NativeHistogram | undefined)[] = [];
  let nextNumber = 0;
  let time = 0;

  function valueAt(position: number): number | undefined {
    const part = parts[position] as Samples;
    let at = next[position] as number;
    while (at < part.times.length && (part.times[at] as number) < time) at++;
    next[position] = at;
    return part.times[at] === time ? part.values[at] : undefined;
  }

  function add(sampleMs: Millis, value: number, histogram?: NativeHistogram): void {
    times.push(sampleMs);
    values.push(value);
    histograms.push(histogram);
  }

  function addNumbersBefore(beforeMs: Millis): void {
    for (; numbers !== undefined && (numbers.times[nextNumber] ?? beforeMs) < beforeMs; nextNumber++)
      add(numbers.times[nextNumber] ?? 0, numbers.values[nextNumber] ?? 0);
  }

  for (time of counts?.times ?? NONE) {
    const histogram = joiner.join(valueAt);
    yield 20 + 3 * parts.length;
    if (histogram === null) continue;
    addNumbersBefore(time);
    if (numbers?.times[nextNumber] === time) nextNumber++;
    add(time, Number.NaN, histogram);
  }
  addNumbersBefore(Number.POSITIVE_INFINITY);
  const ends = Float64Array.from([...(counts?.ends ?? NONE), ...(numbers?.ends ?? NONE)]).sort();
  return { times: Float64Array.from(times), values: Float64Array.from(values), histograms, ends };
}
