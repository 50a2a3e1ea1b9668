// The rate of a group: its growth, divided by the time in which any of its series reported. native/reduce.cc finds the same runs.
//
//   step       ├───────────────────────────┤
//   series a     ·   ·   ·   ·   ·   ·   ·        fills the step
//   series b       ·   ·   ·                      a run
//   series c                   ·   ·   ·          a run
//
// Each series has its own rate in a step, from its last sample before the step, or else its first one, to its last one. A cell has the sum of
// these rates, which is the result if all series fill the step. The others are also listed as runs, and count only for their share of the time.
//
// Series are sampled at different moments. So one that begins or ends within an interval of those beside it counts for the same time as they do.
//
// A pause splits a series, and its parts count like two series. The time and the growth between them do not count.
// An idle time is no pause: the series is known not to have grown (growth.ts).
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import { CELL, momentOf, seriesIn } from './cells.ts';
import { type Range, stepsOf } from './request.ts';

/** A series that has a rate for only a part of a step. */
export interface Run {
  readonly step: number;
  readonly fromMs: Millis;
  readonly toMs: Millis;
  /** The mean time between its samples. */
  readonly intervalMs: Millis;
  readonly rate: number;
}

/** Samples do not come exactly on time. */
const SLACK_INTERVALS = 1.1;
/** A range usually ends now, and the newest samples of some series are still on their way. */
const LATE_MS = 5_000;
/** One missed sample makes a gap of two intervals, which is no pause. */
const PAUSE_INTERVALS = 2.5;
/** A run continues to the end of its step if the next sample comes within this time, and the gap is no pause. */
export const BRIDGED_MAX_MS = 300_000;

/**
 * Tells whether a gap between two samples is a pause. Rollups do not show the gaps within a minute, so a pause must be longer than that.
 * @param intervalMs the interval of the series after the gap. Memory can find that without the files, unlike the one before the gap.
 */
export const isPause = (gapMs: Millis, intervalMs: Millis): boolean =>
  gapMs > MINUTE_MS && gapMs > PAUSE_INTERVALS * intervalMs;

/** Tells whether a counter of deltas was idle before its first sample in a range. Otherwise that sample ends a delta that began earlier. */
export const wasIdle = (gapMs: Millis, intervalMs: Millis): boolean => gapMs > SLACK_INTERVALS * intervalMs;

/** Tells whether a counter of OTLP has been idle since its last sample. Otherwise its next one may be on its way. */
export const hasFallenIdle = (gapMs: Millis, intervalMs: Millis, isOfDeltas = true): boolean =>
  // The time between two deltas may have been idle, too.
  gapMs > 2 * (isOfDeltas ? Math.min(intervalMs, limits.deltas.spanMaxMs) : intervalMs) + LATE_MS;

export const startOf = ({ startMs, stepMs }: Range, step: number): Millis =>
  step === 0 || stepMs === null ? startMs : (Math.floor(startMs / stepMs) + step) * stepMs;

const isLast = (range: Range, step: number): boolean => step === stepsOf(range) - 1;

export function fillsStep(range: Range, { step, fromMs, toMs, intervalMs }: Run): boolean {
  const slackMs = SLACK_INTERVALS * intervalMs;
  const endMs = isLast(range, step) ? range.endMs - LATE_MS : startOf(range, step + 1) - 1;
  return fromMs - startOf(range, step) <= slackMs && endMs - toMs <= slackMs;
}

/** Runs that overlap, and the time from the first to the last of them. */
interface Period {
  readonly runs: Run[];
  readonly fromMs: Millis;
  toMs: Millis;
}

function periodsOf(runs: readonly Run[]): Period[] {
  const periods: Period[] = [];
  for (const run of runs.toSorted((a, b) => a.fromMs - b.fromMs || a.toMs - b.toMs || a.rate - b.rate)) {
    const period = periods.at(-1);
    if (period === undefined || run.fromMs >= period.toMs) periods.push({ ...run, runs: [run] });
    else {
      period.runs.push(run);
      period.toMs = Math.max(period.toMs, run.toMs);
    }
  }
  return periods;
}

/** @param sum the value of the step's cell. @param runs those of the step. */
export function rateOf(range: Range, step: number, cells: Float64Array, sum: number, runs: readonly Run[]): number {
  if (!Number.isFinite(sum)) return sum;
  // A run may end at the very start of the step, and must still have a length.
  const beforeMs = startOf(range, step) - 1;
  const all = runs.map((run) => ({ ...run, fromMs: Math.max(run.fromMs, beforeMs) }));
  if (seriesIn(cells, step * CELL) > runs.length) {
    const rate = runs.reduce((rest, run) => rest - run.rate, sum);
    all.push({ step, fromMs: beforeMs, toMs: momentOf(cells, step * CELL), intervalMs: 0, rate });
  }
  const lateMs = isLast(range, step) ? LATE_MS : 0;
  const periods = periodsOf(all);
  let isEven = periods.length === 1;
  let growth = 0;
  let reportedMs = 0;
  for (const period of periods) {
    reportedMs += period.toMs - period.fromMs;
    for (const { fromMs, toMs, intervalMs, rate } of period.runs) {
      const slackMs = SLACK_INTERVALS * intervalMs;
      const from = fromMs - period.fromMs <= slackMs ? period.fromMs : fromMs;
      const to = period.toMs - toMs <= slackMs + lateMs ? period.toMs : toMs;
      growth += rate * (to - from);
      isEven &&= from === period.fromMs && to === period.toMs;
    }
  }
  return isEven || reportedMs <= 0 ? sum : growth / reportedMs;
}

/** The size of a run in a list of numbers. */
export const RUN = 5;

export const runNumbers = ({ step, fromMs, toMs, intervalMs, rate }: Run): number[] => [
  step,
  fromMs,
  toMs,
  intervalMs,
  rate,
];

export function runAt(numbers: Float64Array, at: number): Run {
  const [step = 0, fromMs = 0, toMs = 0, intervalMs = 0, rate = 0] = numbers.subarray(at, at + RUN);
  return { step, fromMs, toMs, intervalMs, rate };
}
