// SQL fragments that select the metrics, times and files of a query.
import type { Millis } from '../../../core/ids.ts';
import { pathAsGlob, quoted, storable } from './database.ts';

/** The condition may match more than the selectors do, because it ignores labels. */
export function metricCondition(selectors: readonly string[]): string {
  const names = selectors.map((selector) => selector.split('{')[0] ?? '');
  if (names.length === 0 || names.includes('*')) return 'true';
  const plain = names.filter((name) => !/[*?]/.test(name));
  const globs = names.filter((name) => /[*?]/.test(name));
  const tests = globs.map((glob) => {
    const pattern = glob
      .replace(/[\\%_]/g, '\\$&')
      .replaceAll('*', '%')
      .replaceAll('?', '_');
    return `metric like ${quoted(pattern)} escape '\\'`;
  });
  if (plain.length > 0) tests.push(`metric in (${plain.map(quoted).join(', ')})`);
  return `(${tests.join(' or ')})`;
}

/** Of more values than this, a condition names only the first and the last. */
const NAMED_MAX = 100;

/** Lets DuckDB skip rows early. The condition may match other values, too. */
export function inCondition(column: string, values: readonly string[]): string {
  const distinct = [...new Set(values)];
  if (distinct.length === 0) return 'false';
  if (distinct.length <= NAMED_MAX) return `${column} in (${distinct.map(quoted).join(', ')})`;
  // DuckDB compares bytes.
  const sorted = distinct.map((value) => Buffer.from(storable(value))).sort((a, b) => a.compare(b));
  return `${column} between ${quoted(String(sorted[0]))} and ${quoted(String(sorted.at(-1)))}`;
}

/** DuckDB refuses times beyond the year 294,000, and a query may have no start or end. */
const timestamp = (ms: Millis): string => `make_timestamp_ms(${Math.max(-1e15, Math.min(1e15, Math.ceil(ms)))})`;

/** Selects the rows with times from `fromMs` to `beforeMs`, which is exclusive. */
export const timeCondition = (fromMs: Millis, beforeMs: Millis): string =>
  `time >= ${timestamp(fromMs)} and time < ${timestamp(beforeMs)}`;

/** With `hive_partitioning`, a folder named `host=b1` would set the column `host`. */
export const filesOf = (paths: readonly string[], ...options: readonly string[]): string =>
  `read_parquet(${[`[${paths.map(pathAsGlob).map(quoted).join(', ')}]`, 'hive_partitioning = false', ...options].join(', ')})`;
