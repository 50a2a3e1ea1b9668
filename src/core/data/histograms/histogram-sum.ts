// The sum or the mean of many native histograms. It adds in place, and keeps the rounding error of each count (../promql/accumulators.ts).
import { hintOfSum, withoutEmptyBuckets } from './arithmetic.ts';
import { commonLayout, haveSameLayout, inLayout, isCustom, type Layout } from './layout.ts';
import { type Buckets, type NativeHistogram, NO_BUCKETS, type ResetHint } from './native-histogram.ts';

/** A mean adds its terms at this scale, so that their sum does not overflow. A power of two changes no digit. */
const MEAN_SCALE = 2 ** -32;

/** A list of sums, each followed by its rounding error. */
type Sums = number[];

function addTerm(sums: Sums, at: number, term: number): void {
  const sum = sums[2 * at] as number;
  const next = sum + term;
  sums[2 * at] = next;
  (sums[2 * at + 1] as number) += Math.abs(sum) >= Math.abs(term) ? sum - next + term : term - next + sum;
}

/** Reads one of the sums. */
type Read = (sum: number, error: number) => number;

const rounded: Read = (sum, error) => (Number.isFinite(sum) ? sum + error : sum);
const readAt = (sums: Sums, at: number, read: Read): number => read(sums[2 * at] ?? 0, sums[2 * at + 1] ?? 0);

class BucketSums {
  indexes: readonly number[] = NO_BUCKETS.indexes;
  #sums: Sums = [];

  add({ indexes, counts }: Buckets, factor: number): void {
    for (let at = 0, own = 0; at < indexes.length; at++, own++) {
      const index = indexes[at] as number;
      while (own < this.indexes.length && (this.indexes[own] as number) < index) own++;
      if (own === this.indexes.length || this.indexes[own] !== index) this.#include(indexes);
      addTerm(this.#sums, own, factor * (counts[at] as number));
    }
  }

  buckets(read: Read): Buckets {
    const { indexes } = this;
    if (indexes.length === 0) return NO_BUCKETS;
    return withoutEmptyBuckets({ indexes, counts: indexes.map((_, at) => readAt(this.#sums, at, read)) });
  }

  #include(others: readonly number[]): void {
    const before = this.indexes;
    const sums: Sums = [];
    let at = 0;
    this.indexes = before.length === 0 ? others : [...new Set([...before, ...others])].sort((a, b) => a - b);
    for (const index of this.indexes)
      if (before[at] === index) sums.push(this.#sums[2 * at] ?? 0, this.#sums[2 * at++ + 1] ?? 0);
      else sums.push(0, 0);
    this.#sums = sums;
  }
}

export class HistogramSum {
  /** The number of histograms. */
  weight = 0;
  /** True if custom bounds were dropped, because not all histograms have them. */
  hasLostBounds = false;
  readonly #isMean: boolean;
  #layout: Layout;
  #hint: ResetHint;
  #isMixed = false;
  #hasReset = false;
  #hasOtherCounter = false;
  /** Of the count, the sum and the zero bucket. */
  readonly #totals: Sums = [0, 0, 0, 0, 0, 0];
  #positive = new BucketSums();
  #negative = new BucketSums();

  /** @param first gives the layout to begin with. It is not added yet. */
  constructor(first: NativeHistogram, isMean: boolean) {
    this.#layout = first;
    this.#hint = first.resetHint;
    this.#isMean = isMean;
  }

  /** The number of buckets that it holds. */
  length(): number {
    return this.#positive.indexes.length + this.#negative.indexes.length;
  }

  /** True if some counters have just been reset, and others have not. */
  hasSomeResets(): boolean {
    return this.#hasReset && this.#hasOtherCounter;
  }

  /** @param weight for a mean, the number of histograms whose mean this one is. */
  add(histogram: NativeHistogram, weight = 1): void {
    const { resetHint } = histogram;
    if (resetHint === 'reset') this.#hasReset = true;
    else if (resetHint !== 'gauge') this.#hasOtherCounter = true;
    this.#hint = hintOfSum(this.#hint, resetHint);
    this.weight += weight;
    if (!haveSameLayout(this.#layout, histogram)) this.#makeRoomFor(histogram);
    if (!this.#isMixed) this.#add(histogram, this.#isMean ? weight * MEAN_SCALE : 1);
  }

  /** Null if only some of the histograms have custom buckets. */
  result(): NativeHistogram | null {
    const divisor = this.#isMean ? this.weight * MEAN_SCALE : 1;
    return this.#isMixed ? null : this.#histogram((sum, error) => rounded(sum, error) / divisor);
  }

  #makeRoomFor(histogram: NativeHistogram): void {
    const sums = this.#histogram((sum) => sum);
    const layout = commonLayout(sums, histogram);
    if (layout === null) this.#isMixed = true;
    else if (isCustom(layout)) this.hasLostBounds = true;
    if (layout === null || haveSameLayout(layout, sums)) return;
    const errors = this.#histogram((sum, error) => (Number.isFinite(sum) ? error : 0));
    this.#layout = layout;
    this.#totals.fill(0);
    this.#positive = new BucketSums();
    this.#negative = new BucketSums();
    this.#add(sums, 1);
    this.#add(errors, 1);
  }

  #add(histogram: NativeHistogram, factor: number): void {
    const { count, sum, zeroCount, positive, negative } = inLayout(histogram, this.#layout);
    addTerm(this.#totals, 0, factor * count);
    addTerm(this.#totals, 1, factor * sum);
    addTerm(this.#totals, 2, factor * zeroCount);
    this.#positive.add(positive, factor);
    this.#negative.add(negative, factor);
  }

  #histogram(read: Read): NativeHistogram {
    const { schema, zeroThreshold, bounds } = this.#layout;
    return {
      schema,
      count: readAt(this.#totals, 0, read),
      sum: readAt(this.#totals, 1, read),
      zeroThreshold,
      zeroCount: readAt(this.#totals, 2, read),
      positive: this.#positive.buckets(read),
      negative: this.#negative.buckets(read),
      bounds,
      resetHint: this.#hint,
    };
  }
}
