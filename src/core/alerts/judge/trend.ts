// Predicts a value with a straight line through the points (least squares).
import type { Millis } from '../../base/ids.ts';

/** The number of points in the window. */
export const TREND_STEPS = 12;
/** The points must cover this share of the window: with twelve steps, all of them. A few busy minutes say little about a day. */
const COVERED = 0.92;

/** Returns the expected value `aheadMs` after the last point; null if there are too few points. */
export function valueAhead(
  times: readonly Millis[],
  values: readonly number[],
  windowMs: Millis,
  aheadMs: Millis,
): number | null {
  const last = times.at(-1) ?? 0;
  const gaps = times.slice(1).map((time, at) => time - (times[at] ?? time));
  const step = Math.min(...gaps);
  // Each point stands for one step. One missing point is no gap.
  const coveredMs = gaps.reduce((sum, gap) => sum + Math.min(gap, 2 * step), step);
  if (times.length < 3 || coveredMs < COVERED * windowMs) return null;
  const mean = (numbers: readonly number[]) => numbers.reduce((sum, number) => sum + number, 0) / numbers.length;
  const [meanTime, meanValue] = [mean(times), mean(values)];
  let [covariance, variance] = [0, 0];
  times.forEach((time, at) => {
    covariance += (time - meanTime) * ((values[at] ?? 0) - meanValue);
    variance += (time - meanTime) ** 2;
  });
  return meanValue + (covariance / variance) * (last + aheadMs - meanTime);
}
