// A part that ends within a minute leaves two rollups of that minute. A merge joins them. Their odd counts and sums would make all
// rollups of the series harder to pack.
import { ROLLUP_COLUMNS, type Rollups } from '../blocks/rollup-chunk.ts';
import { type Decimals, decimalsOf, roundTo } from '../../base/text/decimals.ts';
import { minuteOf } from './detail.ts';

/** A longer pause between two rollups, in usual steps, may have a sample that is elsewhere. An increase must pass through that sample. */
const STEPS_BETWEEN_MAX = 1.5;
/** A larger change by rounding means that the samples had more decimals than their rollups show. */
const ROUNDING_ERROR = 1e-10;

/** Overwrites the columns, and returns their beginnings. */
export function joinMinutes(rollups: Rollups): Rollups {
  const { length } = rollups.counts;
  const columns = ROLLUP_COLUMNS.map((field) => rollups[field]);
  let decimals: Decimals | null | undefined;
  let last = 0;
  for (let row = 1; row < length; row++) {
    if (continues(rollups, last, row)) {
      if (decimals === undefined) decimals = decimalsIn(rollups);
      join(rollups, last, row, decimals);
    } else if (++last < row) for (const column of columns) column[last] = column[row] ?? 0;
  }
  if (last + 1 >= length) return rollups;
  const joined = { ...rollups };
  for (const field of ROLLUP_COLUMNS) joined[field] = rollups[field].subarray(0, last + 1);
  return joined;
}

function continues({ firstTimes, lastTimes, counts, squares }: Rollups, one: number, next: number): boolean {
  const firstMs = firstTimes[one] ?? 0;
  const lastMs = lastTimes[next] ?? 0;
  if (minuteOf(firstMs) !== minuteOf(lastMs)) return false;
  const pauseMs = (firstTimes[next] ?? 0) - (lastTimes[one] ?? 0);
  const stepMs = (lastMs - firstMs - pauseMs) / ((counts[one] ?? 0) + (counts[next] ?? 0) - 2);
  const areFinite = Number.isFinite((squares[one] ?? 0) + (squares[next] ?? 0));
  return areFinite && pauseMs > 0 && pauseMs <= STEPS_BETWEEN_MAX * stepMs;
}

function decimalsIn({ firsts, lasts, sums, increases }: Rollups): Decimals | null {
  const all = [firsts, lasts, sums, increases].map(decimalsOf);
  return all.every((decimals) => decimals !== null) ? (Math.max(...all) as Decimals) : null;
}

/** Rounds as rollup.ts does. */
function join(rollups: Rollups, one: number, next: number, decimals: Decimals | null): void {
  const { lastTimes, counts, firsts, lasts, mins, maxs, sums, increases, squares } = rollups;
  const both = (column: Float64Array): number => (column[one] ?? 0) + (column[next] ?? 0);
  const averageOf = (row: number): number => (sums[row] ?? 0) / (counts[row] ?? 1);
  const count = both(counts);
  const before = lasts[one] ?? 0;
  const after = firsts[next] ?? 0;
  const increase = both(increases) + (after < before ? after : after - before);
  mins[one] = Math.min(mins[one] ?? 0, mins[next] ?? 0);
  maxs[one] = Math.max(maxs[one] ?? 0, maxs[next] ?? 0);
  const shift = mins[one] === maxs[one] ? 0 : averageOf(next) - averageOf(one);
  const square = both(squares) + (shift * shift * (counts[one] ?? 0) * (counts[next] ?? 0)) / count;
  const power = 10 ** (2 * (decimals ?? 0));
  const rounded = Math.round(square * count * power) / power / count;
  squares[one] = Math.abs(rounded - square) <= ROUNDING_ERROR * square ? rounded : square;
  sums[one] = decimals === null ? both(sums) : roundTo(both(sums), decimals);
  increases[one] = decimals === null ? increase : roundTo(increase, decimals);
  counts[one] = count;
  lasts[one] = lasts[next] ?? 0;
  lastTimes[one] = lastTimes[next] ?? 0;
}
