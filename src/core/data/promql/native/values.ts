// Reads and writes the steps of series that may have native histograms.
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { checkHistograms, histogramSize, type StepSeries } from '../samples.ts';

export type Value = number | NativeHistogram;
export type StepValues = Pick<StepSeries, 'values' | 'has' | 'histograms'>;

export const valueAt = ({ values, histograms }: Omit<StepValues, 'has'>, at: number): Value =>
  histograms?.[at] ?? values[at] ?? Number.NaN;

/** The steps of a new series. It refuses histograms that take too much memory. */
export class StepWriter {
  readonly values: Float64Array;
  readonly has: Uint8Array;
  histograms: (NativeHistogram | undefined)[] | undefined;
  #size = 0;

  constructor(steps: number) {
    this.values = new Float64Array(steps);
    this.has = new Uint8Array(steps);
  }

  /** @throws VedetteError INVALID_ARGUMENT */
  set(step: number, value: Value): void {
    this.has[step] = 1;
    this.values[step] = typeof value === 'number' ? value : Number.NaN;
    if (typeof value === 'number') return;
    this.histograms ??= new Array<NativeHistogram | undefined>(this.has.length).fill(undefined);
    this.histograms[step] = value;
    this.#size += histogramSize(value);
    checkHistograms(this.#size);
  }

  written(): StepValues {
    const { values, has, histograms } = this;
    return histograms === undefined ? { values, has } : { values, has, histograms };
  }
}

/** For what takes only numbers: the steps with a histogram have no value. */
export function withoutHistograms(series: StepSeries): StepSeries {
  const { labels, values, has, histograms } = series;
  if (histograms === undefined) return series;
  return { labels, values, has: has.map((present, step) => (histograms[step] === undefined ? present : 0)) };
}

/** The histograms of a series with their steps. Its list may have more, at steps that a filter has removed. */
export function* histogramsOf({
  has,
  histograms = [],
}: StepValues): Iterable<[step: number, histogram: NativeHistogram]> {
  for (let step = 0; step < histograms.length; step++) {
    const histogram = histograms[step];
    if (histogram !== undefined && has[step] === 1) yield [step, histogram];
  }
}

export const hasHistograms = ({ has, histograms }: StepValues): boolean =>
  histograms?.some((histogram, step) => histogram !== undefined && has[step] === 1) === true;

/** The steps of two series that have none in common. */
export function joinedValues(a: StepValues, b: StepValues): StepValues {
  const values = a.values.map((value, step) => (b.has[step] === 1 ? (b.values[step] ?? 0) : value));
  const has = a.has.map((present, step) => present | (b.has[step] ?? 0));
  if (a.histograms === undefined && b.histograms === undefined) return { values, has };
  return { values, has, histograms: Array.from(b.has, (present, step) => (present === 1 ? b : a).histograms?.[step]) };
}
