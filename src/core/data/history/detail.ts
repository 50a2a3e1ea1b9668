// Says which minutes of a range a query needs sample by sample, and for which ones the rollups (rollup.ts) will do.
//
//   cuts                     │                       │                 the edges of the query's windows
//   minutes        ├───┼───┼───┼───┼───┼───┼───┼───┼───┼───┤
//   `expired`        s   s   s   s   s   s   s   s   s   s             s: samples
//   `uncut`          r   r   s   r   r   r   r   r   s   r             r: rollups. Those between two cuts become one summary
//
// Minutes whose samples have expired are always read from rollups, and the result is then an estimate. A series without rollups is exact.
import type { Millis } from '../../base/ids.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import { firstAtLeast } from './series-runs.ts';

/** Ranges of whole minutes, ascending: the start of the first one, the time after its end, the start of the second one, and so on. */
export type Minutes = Float64Array;

export interface Detail {
  readonly rollups: 'expired' | 'uncut';
  /** The result may lack the samples of other minutes. */
  readonly needed: Minutes;
  /** The value of a summary. `counter` is like `last`, but earlier values are lowered by what resets have taken since. */
  readonly keep: 'min' | 'max' | 'sum' | 'last' | 'counter';
  /** Ascending. No summary has samples from both up to and after one of these times, or from two intervals. */
  readonly cuts: Float64Array;
  /** Whole minutes, or Infinity. */
  readonly intervalMs: Millis;
}

export const minuteOf = (time: Millis): Millis => Math.floor(time / MINUTE_MS) * MINUTE_MS;

/** The minutes that touch the ranges. @param starts ascending. @param lengthMs the time from a start to the end of its range. */
export function minutesAt(starts: ArrayLike<Millis>, lengthMs: Millis = 0): Minutes {
  const bounds: Millis[] = [];
  for (let at = 0, before = Number.NEGATIVE_INFINITY; at < starts.length; at++) {
    const start = starts[at] ?? 0;
    if (bounds.length === 0 || minuteOf(start) > before) bounds.push(minuteOf(start), 0);
    bounds[bounds.length - 1] = before = minuteOf(start + lengthMs) + MINUTE_MS;
  }
  return Float64Array.from(bounds);
}

/** True if a time from `fromMs` to `toMs` is in one of the minutes. */
export function touches(minutes: Minutes, fromMs: Millis, toMs: Millis = fromMs): boolean {
  const next = firstAtLeast(minutes, fromMs + 0.5);
  return fromMs <= toMs && (next % 2 === 1 || (minutes[next] ?? Number.POSITIVE_INFINITY) <= toMs);
}

/** Adds the minutes that touch some ranges, whose ends are inclusive. */
export function withRanges(minutes: Minutes, ranges: readonly (readonly [Millis, Millis])[]): Minutes {
  if (ranges.length === 0) return minutes;
  const all = ranges.map(([fromMs, toMs]): [Millis, Millis] => [minuteOf(fromMs), minuteOf(toMs) + MINUTE_MS]);
  for (let at = 0; at < minutes.length; at += 2) all.push([minutes[at] ?? 0, minutes[at + 1] ?? 0]);
  const bounds: Millis[] = [];
  for (const [fromMs, beforeMs] of all.sort((a, b) => a[0] - b[0])) {
    const end = bounds.at(-1);
    if (end === undefined || fromMs > end) bounds.push(fromMs, beforeMs);
    else bounds[bounds.length - 1] = Math.max(end, beforeMs);
  }
  return Float64Array.from(bounds);
}

/** The share that the minutes have of the time from the first to the last one. */
export function shareOf(minutes: Minutes): number {
  const lengthMs = minutes.reduce((sum, bound, at) => (at % 2 === 0 ? sum - bound : sum + bound), 0);
  return minutes.length <= 2 ? minutes.length / 2 : lengthMs / ((minutes.at(-1) ?? 0) - (minutes[0] ?? 0));
}
