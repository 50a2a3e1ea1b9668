// Loads runs into temporary tables. The texts of a run (one series of one host) are loaded once, and a view repeats them for each of its rows.
//
//   NAME_runs   | metric, labels, unit, kind, host, decimals, rows |──▶ repeated `rows` times ──┐
//   NAME_rows   | time, value |, or | time, count, sum, … | ─────────────────────────────────────┴─▶ side by side: the view NAME
import { BIGINT, type DuckDBAppender, type DuckDBConnection, DOUBLE, TIMESTAMP_MS } from '@duckdb/node-api';
import { decimalsOf } from '../../../../core/base/text/decimals.ts';
import type { Rollup } from '../../../../core/data/history/rollup.ts';
import type { SeriesRun } from '../../../../core/data/history/series-runs.ts';
import type { HistoryLevel } from '../history-store.ts';
import { storable, TableWriter } from './database.ts';
import { decimalsOfRollups } from './short-values.ts';

/** The columns that identify a series and its host. */
export const KEYS = ['metric', 'labels', 'unit', 'kind', 'host'] as const;

const SAMPLE_COLUMNS = { time: TIMESTAMP_MS, value: DOUBLE };
const ROLLUP_COLUMNS = {
  ...{ time: TIMESTAMP_MS, count: BIGINT, sum: DOUBLE, squares: DOUBLE, min: DOUBLE, max: DOUBLE },
  ...{ first: DOUBLE, last: DOUBLE, first_time: TIMESTAMP_MS, last_time: TIMESTAMP_MS, increase: DOUBLE },
};

/** Samples for the level `raw`, and rollups for `minute`. */
export type LoadedRun = SeriesRun | (Omit<SeriesRun, 'values'> & Rollup);

/** Creates a view of the runs, which has the name of the level, and keeps their order. The column `decimals` is explained in short-values.ts. */
export async function loadRuns(
  connection: DuckDBConnection,
  level: HistoryLevel,
  batches: AsyncIterable<readonly LoadedRun[]> | Iterable<readonly LoadedRun[]>,
): Promise<void> {
  const runsTable = `${level}_runs`;
  const runColumns = [...KEYS.map((key) => `${key} varchar`), 'decimals utinyint', `${level} integer`];
  await connection.run(`create or replace temp table ${runsTable} (${runColumns.join(', ')})`);
  const writer = await TableWriter.create(
    connection,
    `${level}_rows`,
    level === 'raw' ? SAMPLE_COLUMNS : ROLLUP_COLUMNS,
  );
  await connection.run(
    `create or replace temp view ${level} as select * exclude (repeat) from
     (select ${KEYS.join(', ')}, decimals, unnest(range(${level})) as repeat from ${runsTable}) positional join ${level}_rows`,
  );
  const appender = await connection.createAppender(runsTable, null, 'temp');
  for await (const runs of batches) {
    for (const run of runs) {
      appendKeys(appender, run);
      appender.appendInteger(writer.append(columnsOf(run)));
      appender.endRow();
    }
    appender.flushSync();
  }
  appender.closeSync();
  writer.close();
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

function columnsOf(run: LoadedRun): readonly Float64Array[] {
  if ('values' in run) return [run.times, run.values];
  const { times, counts, sums, squares, mins, maxs, firsts, lasts, firstTimes, lastTimes, increases } = run;
  return [times, counts, sums, squares, mins, maxs, firsts, lasts, firstTimes, lastTimes, increases];
}
