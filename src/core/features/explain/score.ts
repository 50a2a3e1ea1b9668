// Scores the change of one series, and finds the time at which it began.
//
//   score = distance of the mean during the range from the level before / spread before
//
// The level is the interval between the median and the mean of 30 slices of the time before. The mean of a series with bursts is always
// above its median, so another burst is no change.
import { firstAtLeast } from '../../data/history/series-runs.ts';
import type { Millis } from '../../base/ids.ts';
import { NOTABLE_SCORE, type Periods, type Trend } from './change.ts';
import { type Measured, meanOf, type Points, weightOf } from './points.ts';

const SLICES = 30;
const DURING_PARTS = 15;
/** Turns a median absolute deviation into the standard deviation of a normal distribution. */
const MAD_FACTOR = 1.48;
/** The spread is at least this share of the median. */
const MEDIAN_SHARE = 0.05;
/** A shorter past says too little about the spread, so its change is never notable. A past of a minute needs fewer points. */
const PAST_MIN = { points: 8, slowPoints: 3, slowMs: 60_000 };
/** An onset is at least this long before the last point. Otherwise it would often be a blip at the end. */
const ONSET_AGE_MS = 4_000;

export interface Comparison {
  readonly score: number;
  readonly notable: boolean;
  readonly before: number;
  readonly during: number;
}

interface Level {
  readonly mean: number;
  readonly median: number;
  readonly spread: number;
}

/** Null if a period has no points, or the values are too large to add up. */
export function compare(points: Measured, { beforeMs, startMs, endMs }: Periods): Comparison | null {
  const { times } = points;
  const [first, start, end] = [
    firstAtLeast(times, beforeMs),
    firstAtLeast(times, startMs),
    firstAtLeast(times, endMs + 1),
  ];
  if (first === start || start === end) return null;
  const { mean, median, spread } = levelOf(points, first, start, end);
  const during = meanOf(points, start, end);
  const distance = Math.max(0, during - Math.max(median, mean), Math.min(median, mean) - during);
  const score = Math.round((1000 * distance) / spread) / 1000;
  if (!Number.isFinite(score + mean + during)) return null;
  return { score, notable: score >= NOTABLE_SCORE && start >= endOfPast(times, first), before: mean, during };
}

/** The first position that has enough of a past. */
function endOfPast(times: Float64Array, first: number): number {
  const afterMinute = firstAtLeast(times, (times[first] ?? 0) + PAST_MIN.slowMs);
  return Math.min(first + PAST_MIN.points, Math.max(first + PAST_MIN.slowPoints, afterMinute));
}

function levelOf(points: Measured, first: number, start: number, end: number): Level {
  const { values, weights } = points;
  const total = weightOf(weights, first, start);
  const slices: number[] = [];
  let [sum, weight, done, all] = [0, 0, 0, 0];
  // Slices have equal weights rather than equal times, so gaps and a short past leave none of them empty.
  for (let at = first; at < start; at++) {
    const own = weights === null ? 1 : (weights[at] ?? 0);
    sum += own * (values[at] ?? 0);
    weight += own;
    if (at < start - 1 && (done + weight) * SLICES < total * (slices.length + 1)) continue;
    slices.push(sum / weight);
    all += sum;
    done += weight;
    sum = weight = 0;
  }
  const median = medianOf(Float64Array.from(slices));
  const noise = MAD_FACTOR * medianOf(Float64Array.from(slices, (slice) => Math.abs(slice - median)));
  const largest = () => values.subarray(first, end).reduce((most, value) => Math.max(most, Math.abs(value)), 0);
  const spread = Math.max(noise, MEDIAN_SHARE * Math.abs(median), points.least) || largest() / 10 || 1;
  return { mean: all / total, median, spread };
}

/** Sorts its argument. */
function medianOf(numbers: Float64Array): number {
  const middle = (numbers.sort().length - 1) / 2;
  return ((numbers[Math.floor(middle)] ?? 0) + (numbers[Math.ceil(middle)] ?? 0)) / 2;
}

/** The time in the range at which the series left its level; null if it is constant or has too few points. */
export function onsetOf(points: Measured, { startMs }: Periods): Millis | null {
  const { times, values, weights } = points;
  const { length } = times;
  const earliest = Math.max(endOfPast(times, 0), firstAtLeast(times, startMs));
  const latest = firstAtLeast(times, (times[length - 1] ?? 0) - ONSET_AGE_MS + 1) - 1;
  const [total, mean] = [weightOf(weights, 0, length), meanOf(points, 0, length)];
  // The best split has the greatest (difference of the means)² × n₁n₂/n.
  let [excess, weight, bestGain, best, direction] = [0, 0, 0, -1, 0];
  for (let at = 1; at <= latest; at++) {
    const own = weights === null ? 1 : (weights[at - 1] ?? 0);
    excess += own * ((values[at - 1] ?? 0) - mean);
    weight += own;
    const gain = (excess * excess) / (weight * (total - weight));
    if (at < earliest || !(gain > bestGain)) continue;
    bestGain = gain;
    best = at;
    direction = -Math.sign(excess);
  }
  if (best < 0) return null;
  // The best split of a ramp, such as a leak, is well after its beginning.
  const { median, spread } = levelOf(points, 0, best, length);
  while (best > earliest && direction * ((values[best - 1] ?? 0) - median) > 2 * spread) best--;
  return times[best] ?? null;
}

export function trendOf(points: Points, { beforeMs, startMs, endMs }: Periods): Trend {
  function parts(fromMs: Millis, untilMs: Millis, most: number): number[] {
    const count = Math.max(1, Math.min(most, Math.floor((untilMs - fromMs) / 1000)));
    const edge = (part: number) => firstAtLeast(points.times, fromMs + ((untilMs - fromMs) * part) / count);
    return Array.from({ length: count }, (_, part) =>
      Number(meanOf(points, edge(part), edge(part + 1)).toPrecision(4)),
    );
  }
  return { before: parts(beforeMs, startMs, SLICES), during: parts(startMs, endMs + 1, DURING_PARTS) };
}
