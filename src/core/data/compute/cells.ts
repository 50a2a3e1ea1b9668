// Accumulators: one cell for each group and time step. Cells can be merged. native/cells.h is the same in C++.
//
//   position          0         1       2       3         4
//   avg, sum, count   samples   sum     error
//   min, max          samples   value
//   stddev            samples   sum     error   squares   error
//   first, last       samples   sum     error   values    time      of the values at the earliest or latest time
//   increase          samples   sum     error   series              of the series that have an increase
//   rate              samples   sum     error   series    time      of the series that have a rate, and the end of their runs (rate.ts)
//   quantile          samples   min     max                         and a separate sketch (sketch.ts)
//
// `samples`, `values` and `series` are counts, and `squares` is the sum of the squared samples.
// A sum is kept together with its rounding error (Knuth 1969, Dekker 1971) and rounded once, at the end. So in practice the result does not
// depend on the order in which samples are added: hosts with equal samples tie.
import type { ReduceFunction } from './functions.ts';
import { quantileOf, type Sketch } from './sketch.ts';

/** Size of a cell, in float64. */
export const CELL = 5;

/** Adds to the sum at `at` and to the error after it. */
export function addTo(cells: Float64Array, at: number, value: number, error = 0): void {
  const before = cells[at] ?? 0;
  const sum = before + value;
  const rounded = sum - before;
  cells[at] = sum;
  cells[at + 1] = (cells[at + 1] ?? 0) + (before - (sum - rounded) + (value - rounded)) + error;
}

/** The rounding error of `product`, which is a × b in floating point. */
function productError(a: number, b: number, product: number): number {
  const bigA = 134217729 * a;
  const highA = bigA - (bigA - a);
  const lowA = a - highA;
  const bigB = 134217729 * b;
  const highB = bigB - (bigB - b);
  const lowB = b - highB;
  return lowA * lowB - (product - highA * highB - lowA * highB - highA * lowB);
}

export function addSquare(cells: Float64Array, at: number, value: number): void {
  const square = value * value;
  addTo(cells, at, square, productError(value, value, square));
}

/** Keeps the samples of the earliest or latest time. Their average is the result. @param values the number of samples in `sum`. */
export function addMoment(
  cells: Float64Array,
  at: number,
  latest: boolean,
  time: number,
  sum: number,
  error: number,
  values: number,
): void {
  const keptTime = cells[at + 4] ?? 0;
  const isEmpty = (cells[at + 3] ?? 0) === 0;
  if (isEmpty || (latest ? time > keptTime : time < keptTime)) {
    cells[at + 1] = sum;
    cells[at + 2] = error;
    cells[at + 3] = values;
    cells[at + 4] = time;
  } else if (time === keptTime) {
    addTo(cells, at + 1, sum, error);
    cells[at + 3] = (cells[at + 3] ?? 0) + values;
  }
}

/** The number of series in a cell of `rate` or `increase`. For `rate`, each part of a series that pauses counts as one. */
export const seriesIn = (cells: Float64Array, at: number): number => cells[at + 3] ?? 0;

/** The time of the samples in a cell of `first` or `last`, and the time up to which the series in a cell of `rate` reported. */
export const momentOf = (cells: Float64Array, at: number): number => cells[at + 4] ?? 0;

/** Keeps the smallest or largest value. @param isEmpty true for the first value. */
export function addExtreme(cells: Float64Array, at: number, largest: boolean, isEmpty: boolean, value: number): void {
  const extreme = cells[at] ?? 0;
  if (isEmpty || (largest ? value > extreme : value < extreme)) cells[at] = value;
}

export function mergeCell(
  { kind }: ReduceFunction,
  into: Float64Array,
  at: number,
  from: Float64Array,
  fromAt: number,
): void {
  const samples = from[fromAt] ?? 0;
  if (samples === 0) return;
  const a = from[fromAt + 1] ?? 0;
  const b = from[fromAt + 2] ?? 0;
  const c = from[fromAt + 3] ?? 0;
  const d = from[fromAt + 4] ?? 0;
  const isEmpty = into[at] === 0;
  into[at] = (into[at] ?? 0) + samples;
  if (kind === 'min' || kind === 'max') return addExtreme(into, at + 1, kind === 'max', isEmpty, a);
  if (kind === 'first' || kind === 'last') return addMoment(into, at, kind === 'last', d, a, b, c);
  if (kind === 'quantile') {
    addExtreme(into, at + 1, false, isEmpty, a);
    return addExtreme(into, at + 2, true, isEmpty, b);
  }
  addTo(into, at + 1, a, b);
  if (kind === 'stddev') return addTo(into, at + 3, c, d);
  into[at + 3] = (into[at + 3] ?? 0) + c;
  into[at + 4] = Math.max(into[at + 4] ?? 0, d);
}

/** The result of the cell at `at`; NaN if it has none. For `rate`, this is the sum over all series, which rate.ts corrects. */
export function valueOf({ kind, quantile }: ReduceFunction, cells: Float64Array, at: number, sketch?: Sketch): number {
  const samples = cells[at] ?? 0;
  const a = cells[at + 1] ?? 0;
  const b = cells[at + 2] ?? 0;
  const c = cells[at + 3] ?? 0;
  const d = cells[at + 4] ?? 0;
  if (samples === 0) return Number.NaN;
  switch (kind) {
    case 'count':
      return samples;
    case 'min':
    case 'max':
      return a;
    case 'avg':
      return rounded(a, b) / samples;
    case 'sum':
      return rounded(a, b);
    case 'first':
    case 'last':
      return rounded(a, b) / c;
    case 'rate':
    case 'increase':
      return c === 0 ? Number.NaN : rounded(a, b);
    case 'stddev':
      return deviation(samples, a, b, c, d);
    case 'quantile':
      return sketch === undefined ? Number.NaN : Math.min(b, Math.max(a, quantileOf(sketch, samples, quantile)));
  }
}

/** An infinite sum has NaN as its error. */
const rounded = (sum: number, error: number): number => (Number.isFinite(sum) ? sum + error : sum);

/** The cell for a standard deviation. @param squares the sum of the squared differences from the average. */
export function momentsOf(samples: number, sum: number, squares: number): readonly number[] {
  const [part, error] = squareShare(samples, sum, 0);
  return [samples, sum, 0, part, error + squares];
}

/** A variance up to this share of the mean square comes from rounding, and counts as 0. */
const NOISE = 2 ** -98;

/** sum² / samples, and its rounding error. */
function squareShare(samples: number, sum: number, sumError: number): readonly [number, number] {
  const square = sum * sum;
  const squareError = productError(sum, sum, square) + 2 * sum * sumError;
  const part = square / samples;
  const product = part * samples;
  return [part, (square - product - productError(part, samples, product) + squareError) / samples];
}

/** √(mean square − squared mean), with the subtraction in double-double precision. */
function deviation(samples: number, sum: number, sumError: number, squares: number, squaresError: number): number {
  const [part, partError] = squareShare(samples, sum, sumError);
  const variance = (squares - part + (squaresError - partError)) / samples;
  return variance > (NOISE * squares) / samples ? Math.sqrt(variance) : variance <= squares ? 0 : Number.NaN;
}
