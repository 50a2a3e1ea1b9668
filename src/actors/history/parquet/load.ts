// Loads runs into temporary tables. The texts of a run (one series of one host) are loaded once, and a view repeats them for each of its rows.
//
//   NAME_runs   | metric, labels, unit, kind, host, decimals, rows |──▶ repeated `rows` times ──┐
//   NAME_rows   | time, value |, or | time, count, sum, … | ─────────────────────────────────────┴─▶ side by side: the view NAME
import { BIGINT, type DuckDBAppender, type DuckDBConnection, DOUBLE, TIMESTAMP_MS } from '@duckdb/node-api';
import { decimalsOf } from '../../../core/decimals.ts';
import { type Rollup, rollUp } from '../../../core/history/rollup.ts';
import type { SeriesRun } from '../../../core/history/series-runs.ts';
import type { Millis } from '../../../core/ids.ts';
import { storable, TableWriter } from './database.ts';
import { decimalsOfRollups } from './short-values.ts';

/** The columns that identify a series and its host. */
export const KEYS = ['metric', 'labels', 'unit', 'kind', 'host'] as const;

const SAMPLE_COLUMNS = { time: TIMESTAMP_MS, value: DOUBLE };
const ROLLUP_COLUMNS = {
  ...{ time: TIMESTAMP_MS, count: BIGINT, sum: DOUBLE, squares: DOUBLE, min: DOUBLE, max: DOUBLE },
  ...{ first: DOUBLE, last: DOUBLE, first_time: TIMESTAMP_MS, last_time: TIMESTAMP_MS, increase: DOUBLE },
};

/** The name of a view, and the interval of its rollups; null for a row for each sample. */
type Views = Readonly<Record<string, Millis | null>>;

/** A run may come as rollups if there is only a view of those. */
export type LoadedRun = SeriesRun | (Omit<SeriesRun, 'values'> & Rollup);

/** Creates views of the runs, which keep their order. The column `decimals` is explained in short-values.ts. */
export async function loadRuns(
  connection: DuckDBConnection,
  views: Views,
  batches: AsyncIterable<readonly LoadedRun[]> | Iterable<readonly LoadedRun[]>,
): Promise<void> {
  const names = Object.keys(views);
  const runsTable = `${names[0]}_runs`;
  const runColumns = [
    ...KEYS.map((key) => `${key} varchar`),
    'decimals utinyint',
    ...names.map((name) => `${name} integer`),
  ];
  await connection.run(`create or replace temp table ${runsTable} (${runColumns.join(', ')})`);
  const writers: { readonly writer: TableWriter; readonly every: Millis | null }[] = [];
  for (const [name, every] of Object.entries(views)) {
    const writer = await TableWriter.create(
      connection,
      `${name}_rows`,
      every === null ? SAMPLE_COLUMNS : ROLLUP_COLUMNS,
    );
    writers.push({ writer, every });
    await connection.run(
      `create or replace temp view ${name} as select * exclude (repeat) from
       (select ${KEYS.join(', ')}, decimals, unnest(range(${name})) as repeat from ${runsTable}) positional join ${name}_rows`,
    );
  }
  const appender = await connection.createAppender(runsTable, null, 'temp');
  for await (const runs of batches) {
    for (const run of runs) {
      appendKeys(appender, run);
      for (const { writer, every } of writers) appender.appendInteger(writer.append(columnsOf(run, every)));
      appender.endRow();
    }
    appender.flushSync();
  }
  appender.closeSync();
  for (const { writer } of writers) writer.close();
}

function appendKeys(appender: DuckDBAppender, run: LoadedRun): void {
  const { series, labels, host } = run;
  appender.appendVarchar(storable(series.metric));
  appender.appendVarchar(labels);
  appender.appendVarchar(storable(series.unit));
  appender.appendVarchar(series.kind);
  appender.appendVarchar(storable(host));
  const decimals = 'values' in run ? decimalsOf(run.values) : decimalsOfRollups(run);
  if (decimals === null) appender.appendNull();
  else appender.appendUTinyInt(decimals);
}

function columnsOf(run: LoadedRun, every: Millis | null): readonly Float64Array[] {
  if (every === null && 'values' in run) return [run.times, run.values];
  const { times, counts, sums, squares, mins, maxs, firsts, lasts, firstTimes, lastTimes, increases } =
    'values' in run ? rollUp(run, every ?? 1) : run;
  return [times, counts, sums, squares, mins, maxs, firsts, lasts, firstTimes, lastTimes, increases];
}
