// Makes values shorter in files, without losing anything. 0.9126 has infinitely many binary digits, so it fills a double and compresses badly.
// Rounded to 14 binary places it is 0.91259765625, which compresses well. Rounding that to 4 decimals gives 0.9126 again.
// This makes files smaller than deltas of whole numbers, Parquet's encodings of floats, or a higher level of Zstandard would, in less time.
//
// The column `decimals` has the number of decimals, here 4. It is null if the values are stored as they are. Files of earlier versions do
// not have this column.
import type { Rollups } from '../../../../core/data/blocks/rollup-chunk.ts';
import { type Decimals, decimalsOf } from '../../../../core/base/text/decimals.ts';
import { joined } from '../../../../core/data/history/series-runs.ts';
import { filesOf } from './database.ts';

/** The columns that have as many decimals as the samples. */
const VALUES = { raw: ['value'], minute: ['sum', 'min', 'max', 'first', 'last', 'increase'] } as const;

/**
 * Returns the body of a REPLACE clause that changes each shortened column. `column × factor` has that many `decimals`: the factor is 1 for
 * most columns, and `squares × count` has twice as many decimals as the samples.
 */
function replaceClause(
  table: keyof typeof VALUES,
  change: (column: string, decimals: string, factor: string) => string,
) {
  const changes = VALUES[table].map((column): [string, string] => [column, change(column, 'decimals', '1')]);
  if (table === 'minute') changes.push(['squares', change('squares', '2 * decimals', 'count')]);
  return changes.map(([column, changed]) => `coalesce(${changed}, ${column}) as ${column}`).join(', ');
}

/** A query that shortens the samples or rollups in a view of load.ts. */
export function shortened(table: keyof typeof VALUES): string {
  const values = replaceClause(table, (column, decimals, factor) => {
    // The error is at most 0.5 / scale, which is less than half of the last decimal.
    const scale = `power(2, ceil(${decimals} * log2(10) + log2(${factor})))`;
    return `round(${column} * ${scale}) / ${scale}`;
  });
  return `select * exclude (decimals) replace (${values}), decimals from ${table}`;
}

/** The `decimals` for rollups whose samples are not at hand. Returns null unless `exactRows` would give every value back. */
export function decimalsOfRollups({
  sums,
  mins,
  maxs,
  firsts,
  lasts,
  increases,
  squares,
  counts,
}: Rollups): Decimals | null {
  const decimals = decimalsOf(joined([sums, mins, maxs, firsts, lasts, increases]));
  if (decimals === null) return null;
  const power = 10 ** (2 * decimals);
  const comesBack = (square: number, at: number) => {
    const count = counts[at] ?? 1;
    const scale = 2 ** Math.ceil(2 * decimals * Math.log2(10) + Math.log2(count));
    return Math.round((Math.round(square * scale) / scale) * count * power) / power / count === square;
  };
  return squares.every(comesBack) ? decimals : null;
}

/** The rows of files, with the column `decimals` even if they lack it. @param more further columns, such as DuckDB's `file_index`. */
export const storedRows = (paths: readonly string[], ...more: readonly string[]): string =>
  `(select ${['*', ...more].join(', ')} from ${filesOf(paths, 'union_by_name = true')}
    union all by name select null::utinyint as decimals where false)`;

/** The rows of files, with the values that were measured. */
export function exactRows(table: keyof typeof VALUES, paths: readonly string[], ...more: readonly string[]): string {
  const values = replaceClause(
    table,
    (column, decimals, factor) => `round(${column} * ${factor}, ${decimals}) / ${factor}`,
  );
  return `(select * exclude (decimals) replace (${values}) from ${storedRows(paths, ...more)})`;
}
