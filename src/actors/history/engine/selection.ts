// SQL fragments that select the metrics, times and files of a query.
import type { Millis } from '../../../core/ids.ts';
import { pathAsGlob, quoted } from './database.ts';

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

/** Selects the times from `fromMs` to `beforeMs`, which is exclusive. */
export const timeCondition = (fromMs: Millis, beforeMs: Millis): string =>
  `time >= make_timestamp_ms(${Math.ceil(fromMs)}) and time < make_timestamp_ms(${Math.ceil(beforeMs)})`;

/** With `hive_partitioning`, a folder named `host=b1` would set the column `host`. */
export const filesOf = (paths: readonly string[], ...options: readonly string[]): string =>
  `read_parquet(${[`[${paths.map(pathAsGlob).map(quoted).join(', ')}]`, 'hive_partitioning = false', ...options].join(', ')})`;
