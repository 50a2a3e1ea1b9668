// The samples of a series that has native histograms, for the functions over its windows. One pass finds what each sample is, so that
// overlapping windows do not compare the same buckets again.
import { each, type Work } from '../../../base/work.ts';
import { addHistograms, scaleHistogram } from '../../histograms/arithmetic.ts';
import { isReset } from '../../histograms/compare.ts';
import { areEqualLists } from '../../histograms/layout.ts';
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { type Histograms, histogramSize } from '../samples.ts';
import type { Line } from '../windows/edges.ts';
import type { Note } from './notes.ts';

/** What a sample is, as bits. */
export const NUMBER = 1;
export const HISTOGRAM = 2;
export const GAUGE = 4;
export const RESET = 8;

export class HistogramLine implements Line<NativeHistogram> {
  readonly histograms: Histograms;
  readonly notes = new Set<Note>();
  /** Of all histograms together (`histogramSize`). */
  size = 0;
  /** Set by `add` if the histograms do not fit together. Its result is then of no use. */
  hasFailed = false;
  readonly #kinds: Uint8Array;

  private constructor(histograms: Histograms) {
    this.histograms = histograms;
    this.#kinds = new Uint8Array(histograms.length).fill(NUMBER);
  }

  static *of(histograms: Histograms): Work<HistogramLine> {
    const line = new HistogramLine(histograms);
    const sizeAt = (index: number) => (histograms[index] === undefined ? 1 : histogramSize(histograms[index]));
    yield* each(histograms.keys(), sizeAt, (index) => {
      const histogram = histograms[index];
      if (histogram === undefined) return;
      const before = index === 0 ? undefined : histograms[index - 1];
      const reset = before !== undefined && isReset(before, histogram) ? RESET : 0;
      line.#kinds[index] = HISTOGRAM | reset | (histogram.resetHint === 'gauge' ? GAUGE : 0);
      line.size += histogramSize(histogram);
    });
    return line;
  }

  /** The bits that any of the samples from `from` to `to` (exclusive) has. */
  kindsIn(from: number, to: number): number {
    const kinds = this.#kinds;
    let all = 0;
    for (let index = from; index < to; index++) all |= kinds[index] as number;
    return all;
  }

  at(index: number): NativeHistogram {
    return this.histograms[index] as NativeHistogram;
  }

  isGauge(index: number): boolean {
    return ((this.#kinds[index] as number) & GAUGE) !== 0;
  }

  isReset(index: number): boolean {
    return ((this.#kinds[index] as number) & RESET) !== 0;
  }

  add(a: NativeHistogram, b: NativeHistogram, sign: 1 | -1): NativeHistogram {
    const sum = addHistograms(a, b, sign);
    if (sum === null) this.hasFailed = true;
    else if (!areEqualLists(a.bounds, b.bounds)) this.notes.add(sign === 1 ? 'addedBounds' : 'subtractedBounds');
    return sum ?? a;
  }

  scale(histogram: NativeHistogram, factor: number, divisor?: number): NativeHistogram {
    return scaleHistogram(histogram, factor, divisor);
  }
}
