// `histogram_quantile` and `histogram_fraction` over classic histograms: one series for each bucket, with its upper bound in the label `le`.
import { each, sorted, type Work } from '../../base/work.ts';
import { promqlNumber } from './literals.ts';
import { filterLabels, labelKey, type Labels, labelUnits, type StepSeries } from './samples.ts';

export interface Bucket {
  readonly bound: number;
  count: number;
}

/** The upper bound of a bucket; null if the label `le` is missing or is not a number. */
function boundOf({ le = '' }: Labels): number | null {
  const bound = le.trim() === '' ? Number.NaN : promqlNumber(le);
  return Number.isNaN(bound) ? null : bound;
}

/**
 * The results keep their names, so that the buckets of different metrics are never added up.
 * @param compute gets the buckets in ascending order, with cumulative counts.
 * @param repaired is called for histograms whose counts fall from one bucket to the next.
 * @param malformed is called for series that are no buckets.
 */
export function* overHistograms(
  series: readonly StepSeries[],
  steps: number,
  compute: (buckets: readonly Bucket[], step: number) => number,
  repaired: (labels: Labels) => void,
  malformed: (labels: Labels) => void,
): Work<StepSeries[]> {
  const histograms = new Map<string, { labels: Labels; buckets: { bound: number; series: StepSeries }[] }>();
  yield* each(series, labelUnits, (one) => {
    const bound = boundOf(one.labels);
    if (bound === null) return malformed(one.labels);
    const labels = filterLabels(one.labels, (name) => name !== 'le');
    const key = labelKey(labels);
    const histogram = histograms.get(key) ?? { labels, buckets: [] };
    histograms.set(key, histogram);
    histogram.buckets.push({ bound, series: one });
  });
  const results: StepSeries[] = [];
  for (const { labels, buckets } of histograms.values()) {
    const ascending = yield* sorted(buckets, 3, (a, b) => a.bound - b.bound);
    const has = new Uint8Array(steps);
    const values = new Float64Array(steps);
    yield* each(has.keys(), 20 + 10 * buckets.length, (step) => {
      const present = ascending.filter((bucket) => bucket.series.has[step] === 1);
      if (present.length === 0) return;
      has[step] = 1;
      values[step] = compute(
        cumulative(
          present.map(({ bound, series: { values: counts } }) => ({ bound, count: counts[step] ?? 0 })),
          () => repaired(present[0]?.series.labels ?? {}),
        ),
        step,
      );
    });
    results.push({ labels, values, has });
  }
  return results;
}

/** Smaller relative differences come from rounding. */
const NOISE = 1e-12;

/** Adds up buckets with the same bound, and repairs counts that fall. */
function cumulative(buckets: readonly Bucket[], repaired: () => void): Bucket[] {
  const joined: Bucket[] = [];
  for (const { bound, count } of buckets) {
    const last = joined.at(-1);
    if (last?.bound === bound) last.count += count;
    else joined.push({ bound, count });
  }
  let before = joined[0]?.count ?? 0;
  for (const bucket of joined) {
    const isSame = Math.abs(bucket.count - before) <= NOISE * Math.abs(bucket.count + before);
    if (!isSame && bucket.count < before) repaired();
    if (isSame || bucket.count < before) bucket.count = before;
    before = bucket.count;
  }
  return joined;
}

/** Assumes that values are spread evenly within a bucket, and that the lowest bucket begins at zero if its bound is positive. */
export function histogramQuantile(quantile: number, buckets: readonly Bucket[]): number {
  const last = buckets.at(-1);
  if (last?.bound !== Number.POSITIVE_INFINITY || buckets.length < 2 || last.count === 0 || Number.isNaN(quantile))
    return Number.NaN;
  if (quantile < 0) return Number.NEGATIVE_INFINITY;
  if (quantile > 1) return Number.POSITIVE_INFINITY;
  const rank = quantile * last.count;
  const at = buckets.findIndex(({ count }) => count >= rank);
  const bucket = buckets[at];
  if (bucket === undefined || at === buckets.length - 1) return buckets.at(-2)?.bound ?? Number.NaN;
  const below = buckets[at - 1];
  if (below === undefined && bucket.bound <= 0) return bucket.bound;
  const [from, counted] = [below?.bound ?? 0, below?.count ?? 0];
  return from + (bucket.bound - from) * ((rank - counted) / (bucket.count - counted));
}

/** The share of values between two bounds. */
export function histogramFraction(lower: number, upper: number, buckets: readonly Bucket[]): number {
  const last = buckets.at(-1);
  if (last?.bound !== Number.POSITIVE_INFINITY || last.count === 0 || Number.isNaN(lower) || Number.isNaN(upper))
    return Number.NaN;
  if (lower >= upper) return 0;
  return (countBelow(upper, buckets) - countBelow(lower, buckets)) / last.count;
}

function countBelow(value: number, buckets: readonly Bucket[]): number {
  if (value === Number.POSITIVE_INFINITY) return buckets.at(-1)?.count ?? 0;
  const at = buckets.findIndex(({ bound }) => bound >= value);
  const bucket = buckets[at];
  if (bucket === undefined) return buckets.at(-1)?.count ?? 0;
  if (bucket.bound === value) return bucket.count;
  const below = buckets[at - 1];
  if (below === undefined && bucket.bound <= 0) return value === Number.NEGATIVE_INFINITY ? 0 : bucket.count;
  const [from, counted] = [below?.bound ?? 0, below?.count ?? 0];
  // The last bucket has no upper bound, so the distribution of its values is not known.
  if (value <= from || bucket.bound === Number.POSITIVE_INFINITY) return counted;
  return counted + (bucket.count - counted) * ((value - from) / (bucket.bound - from));
}
