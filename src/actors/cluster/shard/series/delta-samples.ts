// The cumulative samples that deltas of OTLP become. One pass adds many deltas, and writes each total once:
//
//   at the start of each   the total so far, if the series is new or has paused. So `increase` counts all of the delta
//   at its time            the total with the delta
//   after it               each stored total again, with the deltas before it, up to the next restart
//
// A restart is a zero between two totals. The later ones count from there, so their growth stays the same, and no late delta raises them.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import { isCountStart } from '../../../../core/data/series/sample-record.ts';
import type { RecentSamples } from './recent-samples.ts';
import type { Line, NewSample, StoredTotals } from './stored-totals.ts';

/** A delta with the times that it gets. */
export interface Placed {
  readonly delta: Delta;
  readonly startMs: Millis;
  readonly timeMs: Millis;
}

const { pauseMs, recordSamplesMax, restartEvery } = limits.deltas;

/** The zero with which a series begins is no restart. A delta before it raises it. */
export const isRestart = (main: RecentSamples, position: number): boolean =>
  position > 0 && isCountStart(main.valueIn(position));

/** A bucket has missed the restart if the histogram had other bounds then. */
const endOf = ({ recent }: Line<unknown>, restartMs: Millis): Millis =>
  Number.isFinite(restartMs) && recent.valueAt(restartMs) === 0 ? restartMs : Number.POSITIVE_INFINITY;

/**
 * @param placed in order of time, and all before `restartMs`, which is infinite if no restart follows.
 * @returns null if they are too many for a record, or a total around a late delta is not whole.
 */
export function samplesOfDeltas(
  totals: StoredTotals,
  placed: readonly Placed[],
  restartMs: Millis,
): NewSample[] | null {
  const samples: NewSample[] = [];
  return totals.lines().every((line) => addDeltas(line, placed, endOf(line, restartMs), samples)) ? samples : null;
}

function addDeltas<Total>(line: Line<Total>, placed: readonly Placed[], endMs: Millis, samples: NewSample[]): boolean {
  const { recent } = line;
  const first = placed[0] as Placed;
  let position = recent.positionOf(first.timeMs);
  let lastMs = recent.timeOf(position - 1);
  const before = line.totalIn(position - 1);
  // Without the total before it, a late delta would look like a reset.
  if (before === null && position > 0 && Number.isFinite(recent.timeOf(position))) return false;
  const zero = line.zero(line.growthOf(first.delta));
  // This is a plain 0, so that no sum with it looks like a restart.
  let added = line.add(zero, zero, -1);
  let stored = before ?? zero;
  // Another order of the terms could round a total below the one before it, which is a reset.
  const total = () => line.add(stored, added, 1);

  function raiseBefore(beforeMs: Millis): boolean {
    for (; recent.timeOf(position) < beforeMs && samples.length <= recordSamplesMax; position++) {
      const later = line.totalIn(position);
      if (later === null) return false;
      stored = later;
      lastMs = recent.timeOf(position);
      line.write(samples, lastMs, total());
    }
    return samples.length <= recordSamplesMax;
  }

  for (const { delta, startMs, timeMs } of placed) {
    if (!raiseBefore(timeMs)) return false;
    if (startMs - lastMs > pauseMs) line.write(samples, startMs, Number.isFinite(lastMs) ? total() : zero);
    added = line.add(added, line.growthOf(delta), 1);
    lastMs = timeMs;
    line.write(samples, timeMs, total());
    if (recent.timeOf(position) === timeMs) position++;
  }
  return raiseBefore(endMs);
}

/** The times for restarts among the totals at these positions, so that at most `most` of the last ones change. Each needs a free millisecond. */
export function restartTimes(main: RecentSamples, from: number, to: number, most: number): Millis[] {
  const times: Millis[] = [];
  for (let at = Math.max(from + Math.min(restartEvery, most), to - most); at < to; at++) {
    const timeMs = main.timeOf(at - 1) + 1;
    if (timeMs === main.timeOf(at)) continue;
    times.push(timeMs);
    at += restartEvery - 1;
  }
  return times;
}

/** @param restartMs the next restart that is stored. @returns null like `samplesOfDeltas`. */
export function samplesOfRestarts(
  totals: StoredTotals,
  times: readonly Millis[],
  restartMs: Millis,
): NewSample[] | null {
  const samples: NewSample[] = [];
  for (const line of totals.lines())
    for (const [at, timeMs] of line.recent.stored === undefined ? [] : times.entries())
      if (!restart(line, timeMs, times[at + 1] ?? endOf(line, restartMs), samples)) return null;
  return samples;
}

function restart<Total>(line: Line<Total>, timeMs: Millis, endMs: Millis, samples: NewSample[]): boolean {
  const { recent } = line;
  const from = recent.positionOf(timeMs);
  if (from === 0) return true;
  const base = line.totalIn(from - 1);
  if (base === null) return false;
  line.write(samples, timeMs, line.zero(base));
  for (let at = from; recent.timeOf(at) < endMs; at++) {
    const total = line.totalIn(at);
    if (total === null || samples.length > recordSamplesMax) return false;
    line.write(samples, recent.timeOf(at), line.add(total, base, -1));
  }
  return true;
}
