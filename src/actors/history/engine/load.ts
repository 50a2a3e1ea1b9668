// Loads samples into temporary tables: one row for each sample, or one for each interval.
import { BIGINT, type DuckDBConnection, DOUBLE, ENUM, TIMESTAMP_MS, UTINYINT } from '@duckdb/node-api';
import { decimalsOf } from '../../../core/decimals.ts';
import { rollUp } from '../../../core/history/rollup.ts';
import type { SeriesRun } from '../../../core/history/series-runs.ts';
import type { Millis } from '../../../core/ids.ts';
import { quoted, storable, TableWriter } from './database.ts';

/** The columns that identify a series and its host. */
export const KEYS = ['metric', 'labels', 'unit', 'kind', 'host'] as const;

const ROLLUP_COLUMNS = [
  ...['time timestamp_ms', 'count bigint', 'sum double', 'squares double', 'min double', 'max double'],
  ...['first double', 'last double', 'first_time timestamp_ms', 'last_time timestamp_ms', 'increase double'],
];
const ROLLUP_TYPES = [
  ...[TIMESTAMP_MS, BIGINT, DOUBLE, DOUBLE, DOUBLE, DOUBLE],
  ...[DOUBLE, DOUBLE, TIMESTAMP_MS, TIMESTAMP_MS, DOUBLE],
];

/** Stands for null in the column `decimals` (see short-values.ts), because `TableWriter` cannot write nulls. */
export const NO_DECIMALS = 255;

/**
 * The columns in which all rows of a run (one series of one host) are equal: the keys, as numbers with a dictionary, and the decimals of
 * the values.
 */
function constantsOf(runs: readonly SeriesRun[]) {
  const words = runs.map(({ series, labels, host }) => [
    series.metric,
    labels,
    storable(series.unit),
    series.kind,
    host,
  ]);
  // A dictionary must not be empty.
  const lists = KEYS.map((_, key) => [...new Set(['', ...words.map((word) => word[key] ?? '')])].sort());
  const codes = lists.map((list) => new Map(list.map((word, code) => [word, code])));
  return {
    codes: runs.map(({ values }, run) => {
      const keys = (words[run] ?? []).map((text, key) => codes[key]?.get(text) ?? 0);
      return [...keys, decimalsOf(values) ?? NO_DECIMALS];
    }),
    columns: [
      ...KEYS.map((key, at) => `${key} enum (${(lists[at] ?? []).map(quoted).join(', ')})`),
      'decimals utinyint',
    ],
    types: [...lists.map((list) => ENUM(list)), UTINYINT],
  };
}

export async function loadSamples(
  connection: DuckDBConnection,
  table: string,
  runs: readonly SeriesRun[],
): Promise<void> {
  const { codes, columns, types } = constantsOf(runs);
  await connection.run(
    `create or replace temp table ${table} (${columns.join(', ')}, time timestamp_ms, value double)`,
  );
  const writer = await TableWriter.open(connection, table, [...types, TIMESTAMP_MS, DOUBLE]);
  runs.forEach(({ times, values }, at) => writer.append(codes[at] ?? [], [times, values]));
  writer.close();
}

export async function loadRollups(
  connection: DuckDBConnection,
  table: string,
  runs: readonly SeriesRun[],
  intervalMs: Millis,
): Promise<void> {
  const { codes, columns, types } = constantsOf(runs);
  await connection.run(`create or replace temp table ${table} (${[...columns, ...ROLLUP_COLUMNS].join(', ')})`);
  const writer = await TableWriter.open(connection, table, [...types, ...ROLLUP_TYPES]);
  runs.forEach((run, at) => {
    const rollup = rollUp(run, intervalMs);
    const { times, counts, sums, squares, mins, maxs, firsts, lasts, firstTimes, lastTimes, increases } = rollup;
    const measures = [counts, sums, squares, mins, maxs, firsts, lasts, firstTimes, lastTimes, increases];
    writer.append(codes[at] ?? [], [times, ...measures]);
  });
  writer.close();
}
