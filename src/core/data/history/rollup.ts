// A rollup summarises the samples of a series in one minute, or any other interval. Rollups can be combined without the samples.
import { decimalsOf, roundTo } from '../../base/text/decimals.ts';
import type { Millis } from '../../base/ids.ts';
import type { SeriesRun } from './series-runs.ts';

/** Columns of equal length, one row for each interval that has samples. */
export interface Rollup {
  /** The time at which the interval begins. */
  readonly times: Float64Array;
  readonly counts: Float64Array;
  readonly sums: Float64Array;
  /** Sum of the squared differences from the interval's average. */
  readonly squares: Float64Array;
  readonly mins: Float64Array;
  readonly maxs: Float64Array;
  readonly firsts: Float64Array;
  readonly lasts: Float64Array;
  readonly firstTimes: Float64Array;
  readonly lastTimes: Float64Array;
  /** Growth from the first to the last sample. If a value falls, the counter is taken to have restarted from zero. */
  readonly increases: Float64Array;
}

/** Returns the rollups of a run, one for each interval of `every` ms. */
export function rollUp({ times, values }: Pick<SeriesRun, 'times' | 'values'>, every: Millis): Rollup {
  const starts: number[] = [];
  for (let at = 0, endMs = Number.NEGATIVE_INFINITY; at < times.length; at++) {
    const time = times[at] ?? 0;
    if (time < endMs) continue;
    starts.push(at);
    endMs = (Math.floor(time / every) + 1) * every;
  }
  const into = emptyRollup(starts.length);
  for (let row = 0; row < starts.length; row++) {
    const from = starts[row] ?? 0;
    setRollup(times, values, from, starts[row + 1] ?? times.length, into, row);
    into.times[row] = Math.floor((times[from] ?? 0) / every) * every;
  }
  roundSums(into, decimalsOf(values));
  return into;
}

/** Sums have as many decimals as their samples. More digits are rounding errors, and would take most of the room in a file. */
function roundSums({ counts, sums, squares, increases }: Rollup, decimals: ReturnType<typeof decimalsOf>): void {
  if (decimals === null) return;
  const power = 10 ** (2 * decimals);
  for (let row = 0; row < counts.length; row++) {
    const count = counts[row] ?? 1;
    sums[row] = roundTo(sums[row] ?? 0, decimals);
    increases[row] = roundTo(increases[row] ?? 0, decimals);
    squares[row] = Math.round((squares[row] ?? 0) * count * power) / power / count;
  }
}

/** The columns share one buffer, because allocating one takes longer than filling it. */
function emptyRollup(rows: number): Rollup {
  const buffer = new ArrayBuffer(11 * 8 * rows);
  let columns = 0;
  const next = () => new Float64Array(buffer, 8 * rows * columns++, rows);
  return {
    times: next(),
    counts: next(),
    sums: next(),
    squares: next(),
    mins: next(),
    maxs: next(),
    firsts: next(),
    lasts: next(),
    firstTimes: next(),
    lastTimes: next(),
    increases: next(),
  };
}

function setRollup(
  times: Float64Array,
  values: Float64Array,
  from: number,
  to: number,
  into: Rollup,
  row: number,
): void {
  const first = values[from] ?? 0;
  const last = values[to - 1] ?? 0;
  // Destructuring an array here would take as long as the samples of a minute do.
  let sum = 0;
  let error = 0;
  let min = first;
  let max = first;
  let lost = 0;
  let before = first;
  for (let at = from; at < to; at++) {
    const value = values[at] ?? 0;
    // Kahan's summation.
    const corrected = value - error;
    const next = sum + corrected;
    error = Number.isFinite(next) ? next - sum - corrected : 0;
    sum = next;
    if (value < min) min = value;
    if (value > max) max = value;
    if (value < before) lost += before;
    before = value;
  }
  const average = sum / (to - from);
  let squares = 0;
  for (let at = from; at < to; at++) squares += ((values[at] ?? 0) - average) ** 2;
  into.counts[row] = to - from;
  into.sums[row] = sum;
  into.squares[row] = squares;
  into.mins[row] = min;
  into.maxs[row] = max;
  into.firsts[row] = first;
  into.lasts[row] = last;
  into.firstTimes[row] = times[from] ?? 0;
  into.lastTimes[row] = times[to - 1] ?? 0;
  into.increases[row] = last - first + lost;
}
