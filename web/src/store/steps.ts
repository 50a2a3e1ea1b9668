// Puts hosts that report at different intervals on the same steps.
import { usualStep } from './gaps.ts';
import type { Points } from './points.ts';

/** A line is interrupted where its host is silent for more than this many of its intervals. */
const GAP_INTERVALS = 2.5;

/**
 * Returns a point for each of `count` steps. An exporter has no sample in most short steps, so its line is drawn across them, and its last
 * value holds until the next one is overdue.
 * @param steps the numbers of the steps that have a value, ascending.
 * @param between `held` repeats a value until the next one, and `joined` moves toward that.
 */
export function onSteps(
  steps: readonly number[],
  values: readonly (number | null)[],
  count: number,
  between: 'held' | 'joined' = 'joined',
): Points {
  const points = new Array<number | null>(count).fill(null);
  // Two samples do not tell an interval from a gap.
  const interval = steps.length < 3 ? 1 : usualStep(steps);
  const widest = interval === 1 ? 1 : GAP_INTERVALS * interval;
  steps.forEach((step, at) => {
    const [value = null, next, nextValue] = [values[at], steps[at + 1], between === 'held' ? null : values[at + 1]];
    if (value === null) return;
    const end = next ?? count;
    const isJoined = end - step <= widest + (next === undefined ? 1 : 0);
    for (let n = step; n < Math.min(count, isJoined ? end : step + 1); n++)
      points[n] = value + (((nextValue ?? value) - value) * (n - step)) / (end - step);
  });
  return points;
}
