// Finds gaps, that is, times at which rows are missing.
import type { Points } from './points.ts';

export type Gap = readonly [from: number, to: number];

/** Two rows have a gap between them if their distance is more than this many times the usual one. */
const GAP_STEPS = 2.5;

/** The limit of the usual distance, in seconds, unless rows were loaded in longer steps. Without it, a few distant rows would have no gaps. */
const LONGEST_STEP = 5 * 60;

/** The request that loaded the rows. */
export interface Loaded {
  /** The start of its range. If the first row is later, rows are missing before it. */
  readonly start: number;
  /** The step to which the brokers reduced the rows; 0 for rows as they were reported. */
  readonly step: number;
}

/** The median distance between the last rows, but at least the step in which they were loaded, and 0.1 s. */
export function usualStep(times: readonly number[], loadedStep = 0): number {
  const recent = times.slice(-61);
  const steps = recent.slice(1).map((time, at) => time - (recent[at] ?? time));
  steps.sort((a, b) => a - b);
  return Math.max(0.1, loadedStep, Math.min(LONGEST_STEP, steps[steps.length >> 1] ?? 1));
}

/** The index of the element of `times` that is nearest to `time`. */
export function nearest(times: readonly number[], time: number): number {
  const after = times.findIndex((candidate) => candidate >= time);
  const next = after < 0 ? times.length - 1 : after;
  return next > 0 && time - (times[next - 1] ?? 0) < (times[next] ?? 0) - time ? next - 1 : next;
}

/** The index of the row that stands for `time`; -1 in a gap. @param step the usual distance between rows. */
export function rowAt(times: readonly number[], time: number, step: number): number {
  const found = nearest(times, time);
  return Math.abs((times[found] ?? Number.NaN) - time) <= GAP_STEPS * step ? found : -1;
}

/** Returns the gaps between rows, from the last row to `end`, and before the first row if it is known what was loaded. */
export function gapsIn(times: readonly number[], end: number, loaded?: Loaded): Gap[] {
  const width = GAP_STEPS * usualStep(times, loaded?.step);
  const gaps: Gap[] = [];
  const [first] = times;
  if (loaded !== undefined && first !== undefined && first - loaded.start > width) gaps.push([loaded.start, first]);
  times.forEach((time, at) => {
    const next = times[at + 1] ?? end;
    if (next - time > width) gaps.push([time, next]);
  });
  return gaps;
}

/** As for the state `stale`: a host is silent after this many seconds, and this many of its intervals. */
const SILENT = { seconds: 15, intervals: 3 };

/** The seconds for which a host had been silent at `end`; 0 if it was reporting. @param times the steps in which it had values. */
export function silenceAt(times: readonly number[], step: number, end: number): number {
  const age = end - (times.at(-1) ?? 0) - step;
  // A single sample does not tell the interval, which may be a minute.
  const interval = times.length > 1 ? usualStep(times, step) : 60;
  return age > Math.max(SILENT.seconds, SILENT.intervals * interval) ? age : 0;
}

/** Adds an empty row in each gap, so that lines are interrupted there. */
export function breakAtGaps(
  times: readonly number[],
  lines: readonly Points[],
  gaps: readonly Gap[],
): { times: readonly number[]; lines: readonly Points[] } {
  if (gaps.length === 0) return { times, lines };
  const starts = new Set(gaps.map(([from]) => from));
  const order = times.flatMap((time, at) => (starts.has(time) ? [at, null] : [at]));
  return {
    times: order.map((at, n) => (at === null ? (times[order[n - 1] ?? 0] ?? 0) + 0.001 : (times[at] ?? 0))),
    lines: lines.map((line) => order.map((at) => (at === null ? null : (line[at] ?? null)))),
  };
}
