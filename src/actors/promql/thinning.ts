// How a selection gets along with thinned samples, which the reader gives if the real ones on disk are too many, or have expired. There is one
// value for each interval: the newest sample; or for `max_over_time` the highest, and so on. Intervals are a minute or more, for which the
// history has summaries (core/history/rollup.ts). If a function's range, such as `[1m]`, is too short for these samples, it is made longer,
// and totals are then scaled back to the requested length.
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { isInstant, type Selection, spanOf } from '../../core/promql/select.ts';
import { MINUTE_MS } from '../../core/units.ts';
import type { Thinning, TimeRange } from '../reader/reader.ts';

/** The way to compute a selection from the samples that were read. */
export interface Computation {
  /** The function for these samples, and its range. */
  readonly fn: string;
  readonly rangeMs: Millis;
  /** The factor for the function's results. */
  readonly scale: number;
  /** True if samples were left out. */
  readonly isThinned: boolean;
}

const INTERVALS: readonly Millis[] = [1, 2, 5, 30, 120, 1440].map((minutes) => minutes * MINUTE_MS);

/** For each function, the way to reduce an interval, and the function for the results. Other functions need only the newest samples. */
const THINNED: Readonly<Record<string, readonly [keep: Thinning['keep'], fn: string]>> = {
  min_over_time: ['min', 'min_over_time'],
  max_over_time: ['max', 'max_over_time'],
  avg_over_time: ['avg', 'avg_over_time'],
  sum_over_time: ['sum', 'sum_over_time'],
  count_over_time: ['count', 'sum_over_time'],
};

/** SUMS add up whole intervals. TOTALS are all functions whose result grows with the length of the range. */
const SUMS: ReadonlySet<string> = new Set(['sum_over_time', 'count_over_time']);
const TOTALS: ReadonlySet<string> = new Set([...SUMS, 'increase', 'delta']);

/** The range that a function needs for samples at this interval. */
function rangeFor({ fn, rangeMs }: Selection, interval: Millis): Millis {
  if (SUMS.has(fn)) return Math.max(1, Math.round(rangeMs / interval)) * interval;
  const needsOneSample = isInstant(fn) || Object.hasOwn(THINNED, fn);
  return Math.max(rangeMs, needsOneSample ? interval : 2 * interval);
}

/** The intervals to try, in this order. The first one is the most exact. The later ones need fewer values. */
function intervalsFor({ fn, rangeMs, steps }: Selection, lengthMs: Millis): readonly Millis[] {
  const enough = isInstant(fn) ? Math.min(rangeMs, steps.stepMs) : rangeMs / (SUMS.has(fn) ? 100 : 4);
  const first = Math.max(
    0,
    INTERVALS.findLastIndex((interval) => interval <= enough),
  );
  return INTERVALS.slice(first).filter((interval) => lengthMs / interval < limits.compute.stepsMax - 1);
}

/** The times of the samples that a selection needs. */
export function rangeOf(selection: Selection): TimeRange {
  const { fromMs, toMs } = spanOf(selection);
  return { startMs: Math.floor(fromMs) + 1, endMs: Math.floor(toMs) };
}

export function thinningsFor(selection: Selection): readonly Thinning[] {
  const { startMs, endMs } = rangeOf(selection);
  return intervalsFor(selection, endMs - startMs).map((intervalMs) => ({
    intervalMs,
    keep: THINNED[selection.fn]?.[0] ?? 'last',
    leadMs: 2 * intervalMs,
  }));
}

/** @param thinning null if all samples were read. */
export function computationFor(selection: Selection, thinning: Thinning | null): Computation {
  const { fn } = selection;
  if (thinning === null) return { fn, rangeMs: selection.rangeMs, scale: 1, isThinned: false };
  const rangeMs = rangeFor(selection, thinning.intervalMs);
  const scale = TOTALS.has(fn) ? selection.rangeMs / rangeMs : 1;
  return { fn: THINNED[fn]?.[1] ?? fn, rangeMs, scale, isThinned: true };
}
