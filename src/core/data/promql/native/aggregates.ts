// `sum` and `avg` of native histograms. Brokers use this for their parts of a group, and the evaluator for the whole.
import { each, type Work } from '../../../base/work.ts';
import { HistogramSum } from '../../histograms/histogram-sum.ts';
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { HISTOGRAM_SIZE, histogramSize, type StepSeries } from '../samples.ts';
import type { Note } from './notes.ts';
import { histogramsOf, type StepValues, StepWriter } from './values.ts';

/** Undefined if the histograms do not fit together. @param notes gets what the user must know about the sum. */
export function resultOfSum(sum: HistogramSum, notes: Set<Note>): NativeHistogram | undefined {
  const result = sum.result();
  if (result === null) notes.add('mixedSchemas');
  if (sum.hasLostBounds) notes.add('aggregatedBounds');
  if (sum.hasSomeResets()) notes.add('someResets');
  return result ?? undefined;
}

/** A sum or a mean for each step. */
export class StepSums {
  readonly #sums: (HistogramSum | undefined)[];
  readonly #isMean: boolean;

  constructor(steps: number, isMean: boolean) {
    this.#sums = new Array<HistogramSum | undefined>(steps).fill(undefined);
    this.#isMean = isMean;
  }

  /** @returns by how much the result grows (`histogramSize`). */
  add(step: number, histogram: NativeHistogram, weight = 1): number {
    const isFirst = this.#sums[step] === undefined;
    const sum = (this.#sums[step] ??= new HistogramSum(histogram, this.#isMean));
    const before = sum.length();
    sum.add(histogram, weight);
    return isFirst ? histogramSize(histogram) : 2 * (sum.length() - before);
  }

  /** The number of histograms at each step. */
  counts(): Float64Array {
    return Float64Array.from(this.#sums, (sum) => sum?.weight ?? 0);
  }

  /** @param numbers the aggregate of the group's numbers. A step that has both kinds gets no value. */
  *result(notes: Set<Note>, numbers?: StepSeries): Work<StepValues> {
    const writer = new StepWriter(this.#sums.length);
    const unitsOf = (step: number) => HISTOGRAM_SIZE + 5 * (this.#sums[step]?.length() ?? 0);
    yield* each(this.#sums.keys(), unitsOf, (step) => {
      const sum = this.#sums[step];
      const number = numbers?.has[step] === 1 ? numbers.values[step] : undefined;
      if (sum !== undefined && number !== undefined) return notes.add('mixedGroup');
      const value = sum === undefined ? number : resultOfSum(sum, notes);
      return value !== undefined && writer.set(step, value);
    });
    return writer.written();
  }
}

/** @param numbers the sum or the mean of the members' numbers. */
export function* withHistogramSums(
  numbers: StepSeries,
  members: readonly StepSeries[],
  isMean: boolean,
  notes: Set<Note>,
): Work<StepSeries> {
  const sums = new StepSums(numbers.has.length, isMean);
  for (const member of members)
    yield* each(
      histogramsOf(member),
      ([, histogram]) => histogramSize(histogram),
      ([step, histogram]) => sums.add(step, histogram, member.counts?.[step]),
    );
  return { labels: numbers.labels, ...(yield* sums.result(notes, numbers)) };
}
