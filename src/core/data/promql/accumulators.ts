// Sums, averages, extremes and deviations, one for each step. Aggregations add the series of a group, and functions such as
// `sum_over_time` the samples of a window. Sums keep their rounding error (Neumaier's variant of Kahan's summation), as Prometheus's do.

export interface Accumulator {
  add(step: number, value: number): void;
  /** Call it only for steps that have a value. */
  result(step: number): number;
}

/** The sum, and its rounding error so far. */
class Sums {
  readonly sums: Float64Array;
  readonly errors: Float64Array;

  constructor(steps: number) {
    this.sums = new Float64Array(steps);
    this.errors = new Float64Array(steps);
  }

  add(step: number, value: number): void {
    const sum = this.sums[step] ?? 0;
    const next = sum + value;
    let error = this.errors[step] ?? 0;
    if (next === Number.POSITIVE_INFINITY || next === Number.NEGATIVE_INFINITY) error = 0;
    else if (Math.abs(sum) >= Math.abs(value)) error += sum - next + value;
    else error += value - next + sum;
    this.sums[step] = next;
    this.errors[step] = error;
  }

  result(step: number): number {
    const sum = this.sums[step] ?? 0;
    return Number.isFinite(sum) ? sum + (this.errors[step] ?? 0) : sum;
  }
}

/** The sum divided by the count. If the sum overflows, continues with a running mean. */
class Mean implements Accumulator {
  private readonly total: Sums;
  private readonly counts: Float64Array;
  private readonly running: Uint8Array;

  constructor(steps: number) {
    this.total = new Sums(steps);
    this.counts = new Float64Array(steps);
    this.running = new Uint8Array(steps);
  }

  add(step: number, value: number): void {
    const { total, counts, running } = this;
    const count = (counts[step] ?? 0) + 1;
    counts[step] = count;
    const sum = total.sums[step] ?? 0;
    const error = total.errors[step] ?? 0;
    if (running[step] === 0) {
      total.add(step, value);
      if (count === 1 || Math.abs(total.sums[step] ?? 0) !== Number.POSITIVE_INFINITY) return;
      running[step] = 1;
      total.sums[step] = sum / (count - 1);
      total.errors[step] = error / (count - 1);
    }
    const share = (count - 1) / count;
    total.sums[step] = (total.sums[step] ?? 0) * share;
    total.errors[step] = (total.errors[step] ?? 0) * share;
    total.add(step, value / count);
  }

  result(step: number): number {
    const { total, counts, running } = this;
    if (running[step] === 1) return total.result(step);
    const count = counts[step] ?? 1;
    const sum = total.sums[step] ?? 0;
    return Number.isFinite(sum) ? sum / count + (total.errors[step] ?? 0) / count : sum / count;
  }
}

/** Welford's algorithm for the population's variance. */
class Variance implements Accumulator {
  private readonly counts: Float64Array;
  private readonly means: Sums;
  private readonly squares: Sums;

  constructor(steps: number) {
    this.counts = new Float64Array(steps);
    this.means = new Sums(steps);
    this.squares = new Sums(steps);
  }

  add(step: number, value: number): void {
    const count = (this.counts[step] ?? 0) + 1;
    this.counts[step] = count;
    const delta = value - this.means.result(step);
    this.means.add(step, delta / count);
    this.squares.add(step, Number.isFinite(value) ? delta * (value - this.means.result(step)) : Number.NaN);
  }

  result(step: number): number {
    return this.squares.result(step) / (this.counts[step] ?? 1);
  }
}

class Extreme implements Accumulator {
  private readonly values: Float64Array;
  private readonly sign: number;

  constructor(steps: number, sign: 1 | -1) {
    this.values = new Float64Array(steps).fill(Number.NaN);
    this.sign = sign;
  }

  add(step: number, value: number): void {
    const best = this.values[step] ?? Number.NaN;
    if (Number.isNaN(best) || this.sign * value > this.sign * best) this.values[step] = value;
  }

  result(step: number): number {
    return this.values[step] ?? Number.NaN;
  }
}

class Count implements Accumulator {
  private readonly counts: Float64Array;
  constructor(steps: number) {
    this.counts = new Float64Array(steps);
  }
  add(step: number): void {
    this.counts[step] = (this.counts[step] ?? 0) + 1;
  }
  result(step: number): number {
    return this.counts[step] ?? 0;
  }
}

const ONE: Accumulator = { add() {}, result: () => 1 };

class Values implements Accumulator {
  private readonly values: number[][] = [];
  private readonly reduce: (values: number[], step: number) => number;

  constructor(reduce: (values: number[], step: number) => number) {
    this.reduce = reduce;
  }
  add(step: number, value: number): void {
    const ofStep = this.values[step];
    if (ofStep === undefined) this.values[step] = [value];
    else ofStep.push(value);
  }
  result(step: number): number {
    return this.reduce(this.values[step] ?? [], step);
  }
}

/** The accumulators that aggregations and functions over time share, by name. `quantiles` has the parameter of `quantile` for each step. */
export const ACCUMULATORS: Readonly<Record<string, (steps: number, quantiles: Float64Array) => Accumulator>> = {
  sum: (steps) => new Sums(steps),
  avg: (steps) => new Mean(steps),
  min: (steps) => new Extreme(steps, -1),
  max: (steps) => new Extreme(steps, 1),
  count: (steps) => new Count(steps),
  stdvar: (steps) => new Variance(steps),
  stddev: (steps) => {
    const variance = new Variance(steps);
    return { add: (step, value) => variance.add(step, value), result: (step) => Math.sqrt(variance.result(step)) };
  },
  quantile: (_, quantiles) =>
    new Values((values, step) => quantileOf(quantiles[step] ?? Number.NaN, new Float64Array(values))),
  group: () => ONE,
};

/** Interpolates between the closest ranks. NaN counts as the smallest value. Sorts `values` in place. */
export function quantileOf(quantile: number, values: Float64Array): number {
  if (values.length === 0 || Number.isNaN(quantile)) return Number.NaN;
  if (quantile < 0) return Number.NEGATIVE_INFINITY;
  if (quantile > 1) return Number.POSITIVE_INFINITY;
  values.sort();
  // Typed arrays sort NaN last.
  const numbers = values.findLastIndex((value) => !Number.isNaN(value)) + 1;
  const at = (index: number): number => values[index - (values.length - numbers)] ?? Number.NaN;
  const rank = quantile * (values.length - 1);
  const lower = Math.max(0, Math.floor(rank));
  const upper = Math.min(values.length - 1, lower + 1);
  const weight = rank - Math.floor(rank);
  // The formula would give NaN beside an infinite value, and lose digits between equal ones.
  if (weight === 0 || Object.is(at(lower), at(upper))) return at(lower);
  return at(lower) * (1 - weight) + at(upper) * weight;
}
