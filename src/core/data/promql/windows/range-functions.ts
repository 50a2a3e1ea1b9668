// Functions over a window of samples, such as `rate(x[5m])`. A window excludes its left edge, as in Prometheus 3.
import type { Millis } from '../../../base/ids.ts';
import type { Stretch } from '../../compute/growth.ts';
import { ACCUMULATORS, quantileOf } from '../accumulators.ts';
import type { Samples } from '../samples.ts';
import { exactFrom } from './otlp-windows.ts';

/** The samples `from` to `to` (exclusive) of a series. */
export interface Window {
  readonly times: Float64Array;
  readonly values: Float64Array;
  readonly ends?: Samples['ends'] | undefined;
  readonly otlp?: Samples['otlp'];
  from: number;
  to: number;
  startMs: Millis;
  endMs: Millis;
  /** The time of the step. It differs from the window's end if the selector has an offset. */
  evalTimeMs: Millis;
  /** Indexes of all samples that are lower than the one before. Null if each window is searched for them. */
  readonly drops: readonly number[] | null;
  /** The index of the extreme of the window before, and the end of that window. Windows never move back. */
  extremeAt: number;
  searchedTo: number;
}

/** `parameter` and `second` are the scalar arguments, if there are any. @returns undefined if the window has too few samples. */
export type WindowFunction = (window: Window, parameter: number, second: number) => number | undefined;

const seconds = (ms: Millis): number => ms / 1000;
const at = (numbers: Float64Array, index: number): number => numbers[index] as number;

/** Extends the growth from the first to the last sample to each edge of the window if a sample is close to it, or else by half an interval. */
export function extrapolate(
  { count, firstMs, first, lastMs, growth }: Stretch,
  { startMs, endMs }: Pick<Window, 'startMs' | 'endMs'>,
  isCounter: boolean,
  isRate: boolean,
): number | undefined {
  if (count < 2) return undefined;
  const span = (lastMs - firstMs) / 1000;
  const between = span / (count - 1);
  let before = (firstMs - startMs) / 1000;
  let after = (endMs - lastMs) / 1000;
  if (before >= between * 1.1) before = between / 2;
  // A counter cannot have been below zero.
  if (isCounter && growth > 0 && first >= 0) before = Math.min(before, span * (first / growth));
  if (after >= between * 1.1) after = between / 2;
  const factor = (span + before + after) / span;
  return growth * (isRate ? factor / ((endMs - startMs) / 1000) : factor);
}

/** One for all windows, because a new one for each would cost more than the formula. */
export const stretch = { count: 0.5, firstMs: 0.5, first: 0.5, lastMs: 0.5, growth: 0.5 };

function extrapolated(window: Window, isCounter: boolean, isRate: boolean): number | undefined {
  const exact = isCounter && window.otlp !== undefined ? exactFrom(window) : null;
  if (exact !== null) return reported({ ...window, from: exact }, isRate);
  const { times, values, from, to } = window;
  const first = values[from] as number;
  const growth = (values[to - 1] as number) - first;
  stretch.count = to - from;
  stretch.firstMs = times[from] as number;
  stretch.first = first;
  stretch.lastMs = times[to - 1] as number;
  stretch.growth = isCounter && window.drops?.length !== 0 ? withResets(window, growth) : growth;
  return extrapolate(stretch, window, isCounter, isRate);
}

/** The growth of a counter from the first sample to the last one. */
function reported(window: Window, isRate: boolean): number | undefined {
  const { values, from, to, startMs, endMs } = window;
  if (to - from < 2) return undefined;
  const growth = withResets(window, at(values, to - 1) - at(values, from));
  return isRate ? growth / seconds(endMs - startMs) : growth;
}

/** Adds what a counter has lost by its resets between samples of the window. */
function withResets({ values, drops, from, to }: Window, growth: number): number {
  let sum = growth;
  if (drops === null) {
    for (let i = from + 1; i < to; i++) if (at(values, i) < at(values, i - 1)) sum += at(values, i - 1);
    return sum;
  }
  let low = 0;
  let high = drops.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((drops[middle] ?? 0) <= from) low = middle + 1;
    else high = middle;
  }
  for (; low < drops.length && (drops[low] ?? 0) < to; low++) sum += at(values, (drops[low] ?? 0) - 1);
  return sum;
}

/** The sum with its rounding error, as in accumulators.ts. */
function total({ values, from, to }: Window): number {
  let sum = 0;
  let error = 0;
  for (let i = from; i < to; i++) {
    const value = at(values, i);
    const next = sum + value;
    error += Math.abs(sum) >= Math.abs(value) ? sum - next + value : value - next + sum;
    sum = next;
  }
  return Number.isFinite(sum) ? sum + error : sum;
}

/** Computes `irate` or `idelta` from the last two samples. */
function instant({ times, values, from, to }: Window, isRate: boolean): number | undefined {
  if (to - from < 2) return undefined;
  const [value, before] = [at(values, to - 1), at(values, to - 2)];
  const change = isRate && value < before ? value : value - before;
  const span = seconds(at(times, to - 1) - at(times, to - 2));
  return isRate ? change / span : change;
}

/** Least squares. @returns the slope per second, and the value at `zeroMs`. */
function regression({ times, values, from, to }: Window, zeroMs: Millis): readonly [slope: number, intercept: number] {
  const first = at(values, from);
  let isConstant = true;
  const sums = [0, 1, 2, 3].map(() => ACCUMULATORS['sum']?.(1, NO_QUANTILES));
  const [sumX, sumY, sumXY, sumXX] = sums;
  for (let i = from; i < to; i++) {
    const [x, y] = [seconds(at(times, i) - zeroMs), at(values, i)];
    if (y !== first) isConstant = false;
    sumX?.add(0, x);
    sumY?.add(0, y);
    sumXY?.add(0, x * y);
    sumXX?.add(0, x * x);
  }
  if (isConstant) return Number.isFinite(first) ? [0, first] : [Number.NaN, Number.NaN];
  const [x = 0, y = 0, xy = 0, xx = 0] = sums.map((sum) => sum?.result(0) ?? 0);
  const n = to - from;
  const slope = (xy - (x * y) / n) / (xx - (x * x) / n);
  return [slope, y / n - (slope * x) / n];
}

const NO_QUANTILES = new Float64Array(1);

/** Double exponential smoothing (Holt, Winters). */
function smoothed({ values, from, to }: Window, smoothing: number, trendFactor: number): number | undefined {
  if (to - from < 2) return undefined;
  let [before, level] = [0, at(values, from)];
  let trend = at(values, from + 1) - level;
  for (let i = from + 1; i < to; i++) {
    if (i > from + 1) trend = trendFactor * (level - before) + (1 - trendFactor) * trend;
    [before, level] = [level, smoothing * at(values, i) + (1 - smoothing) * (level + trend)];
  }
  return level;
}

function countWhere({ values, from, to }: Window, differs: (value: number, before: number) => boolean): number {
  let count = 0;
  for (let i = from + 1; i < to; i++) if (differs(at(values, i), at(values, i - 1))) count++;
  return count;
}

export const isChange = (value: number, before: number): boolean =>
  value !== before && !(Number.isNaN(value) && Number.isNaN(before));

/** The index of the highest sample, or of the lowest if `sign` is -1. In a tie, the last one wins. */
function extremeOf({ values, from, to }: Window, sign: number): number {
  let best = from;
  for (let i = from + 1; i < to; i++)
    if (sign * at(values, i) >= sign * at(values, best) || Number.isNaN(at(values, best))) best = i;
  return best;
}

/** The highest value, or the lowest if `sign` is -1. It is NaN only if all values are. Of 0 and -0, the first one wins. */
function extreme(window: Window, sign: number): number {
  const { values, from, to, extremeAt } = window;
  // While the last extreme is in the window, only new samples can beat it.
  let found = Math.max(from, extremeAt);
  while (found < to - 1 && Number.isNaN(values[found])) found++;
  let best = sign * (values[found] as number);
  for (let i = found === extremeAt ? window.searchedTo : found + 1; i < to; i++) {
    const value = sign * (values[i] as number);
    if (!(value > best)) continue;
    best = value;
    found = i;
  }
  window.extremeAt = found;
  window.searchedTo = to;
  return values[found] as number;
}

function reduceWindow(name: string): WindowFunction {
  return ({ values, from, to }, parameter) => {
    const accumulator = ACCUMULATORS[name]?.(1, Float64Array.of(parameter));
    for (let i = from; i < to; i++) accumulator?.add(0, at(values, i));
    return accumulator?.result(0);
  };
}

/** All functions of ranges, except for `absent_over_time`. */
export const RANGE_FUNCTIONS: Readonly<Record<string, WindowFunction>> = {
  rate: (window) => extrapolated(window, true, true),
  increase: (window) => extrapolated(window, true, false),
  delta: (window) => extrapolated(window, false, false),
  irate: (window) => instant(window, true),
  idelta: (window) => instant(window, false),
  deriv: (window) => (window.to - window.from < 2 ? undefined : regression(window, at(window.times, window.from))[0]),
  predict_linear(window, ahead) {
    if (window.to - window.from < 2) return undefined;
    const [slope, intercept] = regression(window, window.evalTimeMs);
    return slope * ahead + intercept;
  },
  double_exponential_smoothing: smoothed,
  changes: (window) => countWhere(window, isChange),
  resets: (window) => countWhere(window, (value, before) => value < before),
  sum_over_time: total,
  avg_over_time(window, parameter) {
    const mean = total(window) / (window.to - window.from);
    // If the sum overflows, use a running mean.
    return Number.isFinite(mean) ? mean : reduceWindow('avg')(window, parameter, parameter);
  },
  min_over_time: (window) => extreme(window, -1),
  max_over_time: (window) => extreme(window, 1),
  stddev_over_time: reduceWindow('stddev'),
  stdvar_over_time: reduceWindow('stdvar'),
  quantile_over_time: ({ values, from, to }, quantile) => quantileOf(quantile, values.slice(from, to)),
  mad_over_time({ values, from, to }) {
    const all = values.slice(from, to);
    if (all.some(Number.isNaN)) return Number.NaN;
    const median = quantileOf(0.5, all);
    return quantileOf(
      0.5,
      all.map((value) => Math.abs(value - median)),
    );
  },
  count_over_time: ({ from, to }) => to - from,
  present_over_time: () => 1,
  first_over_time: ({ values, from }) => at(values, from),
  last_over_time: ({ values, to }) => at(values, to - 1),
  ts_of_first_over_time: ({ times, from }) => seconds(at(times, from)),
  ts_of_last_over_time: ({ times, to }) => seconds(at(times, to - 1)),
  ts_of_max_over_time: (window) => seconds(at(window.times, extremeOf(window, 1))),
  ts_of_min_over_time: (window) => seconds(at(window.times, extremeOf(window, -1))),
};

/** The units of work (core/base/work.ts) for each sample of a window, where they are not those of a plain pass over it. */
const UNITS: Readonly<Record<string, number>> = {
  ...{ rate: 0, increase: 0, delta: 0, irate: 0, idelta: 0, count_over_time: 0, present_over_time: 0 },
  ...{ first_over_time: 0, last_over_time: 0, ts_of_first_over_time: 0, ts_of_last_over_time: 0 },
  ...{ deriv: 3, predict_linear: 3, stddev_over_time: 2, stdvar_over_time: 2 },
  ...{ quantile_over_time: 10, mad_over_time: 20 },
};

/** A name with a space has a modifier (edges.ts). */
export const unitsPerSample = (fn: string): number =>
  Object.hasOwn(RANGE_FUNCTIONS, fn) ? (UNITS[fn] ?? 1) : Number(fn.includes(' '));

/** These return samples as they are, so the series keep their names. */
export const KEEPS_NAME: ReadonlySet<string> = new Set(['first_over_time', 'last_over_time']);
