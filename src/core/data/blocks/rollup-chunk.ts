// The rollups (history/rollup.ts) in a chunk. Their times and counts are in the timeline, because all series of a host have the same ones.
//
// Each column of values begins with a byte that says where it is. A counter's minimum is its first value, and a constant has only one value,
// so a column often repeats an earlier one.
import type { Rollup } from '../history/rollup.ts';
import { type ByteWriter, Malformed } from './bytes.ts';
import { halvesOf } from './column.ts';
import type { PieceReader } from './format.ts';
import { packColumn } from './pack-column.ts';

export const TIMELINE_FIELDS = ['firstTimes', 'lastTimes', 'counts'] as const;
const VALUE_FIELDS = ['lasts', 'firsts', 'mins', 'maxs', 'sums', 'increases', 'squares'] as const;
export const ROLLUP_COLUMNS = [...TIMELINE_FIELDS, ...VALUE_FIELDS] as const;
export type RollupField = (typeof ROLLUP_COLUMNS)[number];
/** Ascending by their first times. The columns that a reader has not asked for are empty. */
export type Rollups = Pick<Rollup, RollupField>;

const PLAIN = 0;
/** Each value is multiplied by its count. That makes `squares` a number with twice as many decimals as the samples. */
const TIMES_COUNT = 1;
/** Plus the number of an earlier plain column. */
const REPEATED = 2;

const SQUARE_POWERS = [1, 1e2, 1e4, 1e6, 1e8, 1e10, 1e12];

/** Compares bits. */
function areEqual(one: Float64Array, other: Float64Array, from: number, to: number): boolean {
  const a = halvesOf(one);
  const b = halvesOf(other);
  for (let at = 2 * from; at < 2 * to; at++) if (a[at] !== b[at]) return false;
  return true;
}

/** Returns null unless dividing by the counts gives exactly the squares again. */
function timesCount({ squares, counts }: Rollups, from: number, to: number): Float64Array | null {
  const products = new Float64Array(to - from);
  for (const power of SQUARE_POWERS) {
    let at = from;
    for (; at < to; at++) {
      const count = counts[at] ?? 1;
      const product = Math.round((squares[at] ?? 0) * count * power) / power;
      if (product / count !== squares[at]) break;
      products[at - from] = product;
    }
    if (at === to) return products;
  }
  return null;
}

export function packRollups(out: ByteWriter, rollups: Rollups, from: number, to: number): void {
  for (const [number, field] of VALUE_FIELDS.entries()) {
    const column = rollups[field];
    const equal = VALUE_FIELDS.findIndex((other, at) => at === number || areEqual(rollups[other], column, from, to));
    const products = equal === number && field === 'squares' ? timesCount(rollups, from, to) : null;
    if (equal < number) out.byte(REPEATED + equal);
    else if (products === null) {
      out.byte(PLAIN);
      packColumn(out, column, from, to);
    } else {
      out.byte(TIMES_COUNT);
      packColumn(out, products);
    }
  }
}

/** Fills the rows `from` to before `to` of the columns that are not empty. `squares` needs `counts`. @throws Malformed */
export function unpackRollups(times: PieceReader, values: PieceReader, into: Rollups, from: number, to: number): void {
  const read = (input: PieceReader, column: Float64Array) =>
    column.length === 0 ? input.column(column, 0, 0) : input.column(column, from, to);
  for (const field of TIMELINE_FIELDS) read(times, into[field]);
  const starts: number[] = [];
  for (const [number, field] of VALUE_FIELDS.entries()) {
    const column = into[field];
    const form = values.byte();
    const next = values.at;
    if (form === PLAIN) starts[number] = next;
    if (form >= REPEATED) {
      const start = starts[form - REPEATED];
      if (start === undefined) throw new Malformed('a column of rollups repeats one that is not there');
      if (column.length === 0) continue;
      values.at = start;
    }
    read(values, column);
    if (form >= REPEATED) values.at = next;
    if (form !== TIMES_COUNT || column.length === 0) continue;
    for (let at = from; at < to; at++) column[at] = (column[at] ?? 0) / (into.counts[at] ?? 1);
  }
}
