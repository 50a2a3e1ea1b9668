// The values that are compared: the samples of a gauge, or the rates of a counter.
import type { SeriesDefinition } from '../../data/model/frame.ts';
import type { Millis } from '../../base/ids.ts';
import { isCompared, isTimestamp, type Scale, scaleOf } from './scale.ts';

export interface Points {
  /** Ascending. */
  readonly times: Float64Array;
  readonly values: Float64Array;
  /** The weight of each value in a mean; null if all are equal. */
  readonly weights: Float64Array | null;
}

export interface Measured extends Points, Scale {
  readonly series: SeriesDefinition;
}

export interface RawSamples {
  readonly times: Float64Array;
  readonly values: Float64Array;
  /** If some values are sums, the number of samples in each value. */
  readonly counts?: Float64Array;
}

/** Null if the series is not compared. */
export function measure(series: SeriesDefinition, samples: RawSamples): Measured | null {
  const points = finitePoints(samples);
  if (points.times.length === 0 || !isCompared(series, points.values)) return null;
  const scale = scaleOf(series, points.values);
  const newest = Math.max(points.values[0] ?? 0, points.values.at(-1) ?? 0);
  if (isTimestamp(series, scale, newest, points.times.at(-1) ?? 0)) return null;
  const { times, values, weights } = scale.isCounter ? ratesOf(points) : points;
  return { series, times, values, weights, isCounter: scale.isCounter, unit: scale.unit, least: scale.least };
}

function finitePoints({ times, values: sums, counts }: RawSamples): Points {
  const values = counts === undefined ? sums : sums.map((sum, at) => sum / (counts[at] ?? 1));
  let finite = 0;
  while (finite < values.length && Number.isFinite(values[finite])) finite++;
  if (finite === values.length) return { times, values, weights: counts ?? null };
  const kept = (all: Float64Array) => all.filter((_, at) => Number.isFinite(values[at]));
  return { times: kept(times), values: kept(values), weights: counts === undefined ? null : kept(counts) };
}

/** A rate has the time of the later of its two samples, as in aggregates. A counter that falls was reset to zero. */
function ratesOf({ times, values }: Points): Points {
  const [rates, weights] = [new Float64Array(times.length - 1), new Float64Array(times.length - 1)];
  for (let at = 1; at < times.length; at++) {
    const earlier = values[at - 1] ?? 0;
    const value = values[at] ?? 0;
    const seconds = ((times[at] ?? 0) - (times[at - 1] ?? 0)) / 1000;
    rates[at - 1] = (value < earlier ? value : value - earlier) / seconds;
    weights[at - 1] = seconds;
  }
  return { times: times.subarray(1), values: rates, weights };
}

/** The mean of the points from `from` up to `to`, which is not included. NaN if there are none. */
export function meanOf({ values, weights }: Points, from: number, to: number): number {
  let sum = 0;
  if (weights === null) {
    for (let at = from; at < to; at++) sum += values[at] ?? 0;
    return sum / (to - from);
  }
  for (let at = from; at < to; at++) sum += (values[at] ?? 0) * (weights[at] ?? 0);
  return sum / weightOf(weights, from, to);
}

export function weightOf(weights: Points['weights'], from: number, to: number): number {
  if (weights === null) return to - from;
  let sum = 0;
  for (let at = from; at < to; at++) sum += weights[at] ?? 0;
  return sum;
}

/** The points of `grid` before the first of `points` are added with the value 0. */
export function withZerosBefore(points: Measured, grid: Float64Array): Measured {
  const firstMs: Millis = points.times[0] ?? 0;
  const earlier = grid.filter((time) => time < firstMs);
  const joined = (head: ArrayLike<number>, tail: Float64Array) => {
    const all = new Float64Array(earlier.length + tail.length);
    all.set(head);
    all.set(tail, earlier.length);
    return all;
  };
  const seconds = earlier.map((time, at) => ((grid[at + 1] ?? firstMs) - time) / 1000);
  const weights = points.weights && joined(seconds, points.weights);
  return { ...points, times: joined(earlier, points.times), values: joined([], points.values), weights };
}
