// `vedette sql`: read-only SQL over the history files of one broker, which may be running or not. The table `samples` has every sample, and
// `minutes` has a summary of each series for each minute.
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { type DuckDBConnection, StatementType } from '@duckdb/node-api';
import { openDatabase, pathAsGlob, quoted } from '../actors/history/parquet/database.ts';
import { loadRuns } from '../actors/history/parquet/load.ts';
import { exactRows } from '../actors/history/parquet/short-values.ts';
import type { Disk } from '../actors/stores/disk.ts';
import { createNodeDisk } from '../actors/stores/node-disk.ts';
import { describeError, invalidArgument, VedetteError } from '../core/errors.ts';
import { parseHistoryFile, sortFiles } from '../core/history/files.ts';
import { limits } from '../core/limits.ts';
import type { Command, Values } from './common/flags.ts';
import { jsonLine, printable, printableLines } from './common/printable.ts';
import { hint } from './common/process.ts';
import { STOP_SIGNALS } from './common/programs.ts';
import { installedBroker } from './install/installed.ts';
import { SUMMARIES } from './summaries.ts';

const UP_DATA = './.vedette';

export const sqlCommand: Command = {
  name: 'sql',
  summary: SUMMARIES.sql,
  words: '"SELECT …"',
  flags: {
    data: {
      value: 'DIR',
      help: `a broker's data directory, or that of vedette up (default: ${UP_DATA} if it has a broker, or else the installed broker's)`,
    },
    json: { help: 'one JSON object for each row' },
  },
  run: runSql,
};

const TABLES = 'there are two tables, samples and minutes: try "describe samples"';
const READ_ONLY = 'only queries are allowed, and only over the history: no file can be changed, and no other one read';
const ROWS_SHOWN = 1_000;

async function runSql(values: Values): Promise<number> {
  const sql = values.words.join(' ').trim();
  if (sql === '') throw invalidArgument('words', `vedette sql needs a query: vedette sql "select …"; ${TABLES}`);
  const disk = createNodeDisk();
  const history = findHistory(disk, values.optional('data'));
  const temporary = join(tmpdir(), `vedette-sql-${process.pid}`);
  removeAtEnd(temporary);
  const { sqlThreads, sqlMemoryBytes } = limits.history;
  const database = await openDatabase(sqlThreads, sqlMemoryBytes, temporary);
  const connection = await database.connect();
  const files = { raw: filesIn(disk, `${history}/raw`), minute: filesIn(disk, `${history}/minute`) };
  const paths = [...files.raw, ...files.minute];
  if (paths.length === 0) hint('there are no files yet: the first ones are written at the next full hour');
  else if (process.stderr.isTTY) hint(`rows after ${completeUntil(files.minute)} may not be in files yet`);
  // Even a SELECT can write files, by turning on DuckDB's log.
  const allowed = paths.flatMap((path) => [resolve(path), pathAsGlob(path)]);
  await connection.run(`set allowed_paths = [${allowed.map(quoted).join(', ')}]; set enable_external_access = false`);
  for (const [table, level] of [
    ['samples', 'raw'],
    ['minutes', 'minute'],
  ] as const) {
    if (files[level].length > 0) await connection.run(`create view ${table} as from ${exactRows(level, files[level])}`);
    else await createEmpty(connection, table);
  }
  const rows = await read().catch((error: unknown) => {
    if (error instanceof VedetteError) throw error;
    const message = describeError(error).replace(/^Failed to [a-z ]+: /, '');
    throw invalidArgument('words', message.startsWith('Permission Error') ? READ_ONLY : message);
  });
  process.stdout.write(values.switch('json') ? rows.map((row) => jsonLine(row)).join('') : tableOf(rows));
  return 0;

  async function read(): Promise<Row[]> {
    const { count } = await connection.extractStatements(sql);
    if (count !== 1) throw invalidArgument('words', `vedette sql takes one query, not ${count} statements`);
    // EXPLAIN ANALYZE runs the statement that it explains, so that one must be a query, too.
    const { statementType } = await connection.prepare(sql.replace(/^explain(\s+analy[sz]e)?\s/i, ''));
    if (statementType !== StatementType.SELECT) throw invalidArgument('words', READ_ONLY);
    return (await connection.runAndReadAll(sql)).getRowObjectsJS().map((row) => plain(row) as Row);
  }
}

function removeAtEnd(directory: string): void {
  const remove = () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  process.on('exit', remove);
  for (const signal of STOP_SIGNALS)
    process.once(signal, () => {
      remove();
      // `process.exit` would wait for the query.
      process.kill(process.pid, signal);
    });
}

type Row = Readonly<Record<string, unknown>>;

/** Creates a table with the columns of the files. */
async function createEmpty(connection: DuckDBConnection, table: 'samples' | 'minutes'): Promise<void> {
  await loadRuns(connection, { empty: table === 'samples' ? null : 60_000 }, []);
  await connection.run(
    `create temp table ${table} as select * exclude (decimals) from empty; drop view empty; drop table empty_runs; drop table empty_rows`,
  );
}

/** If there are several brokers, uses the first one. Each has all shards, unless there are more brokers than replicas. */
function findHistory(disk: Disk, given: string | undefined): string {
  // A new broker has an identity, but no history yet.
  const isBroker = (path: string) => ['history', 'identity.json'].some((name) => disk.exists(`${path}/${name}`));
  const brokerIn = (data: string) =>
    isBroker(data)
      ? data
      : disk
          .list(data)
          .map((name) => `${data}/${name}`)
          .find(isBroker);
  const data = given ?? (brokerIn(UP_DATA) === undefined ? installedBroker()?.data : undefined) ?? UP_DATA;
  const broker = brokerIn(data);
  if (broker === undefined)
    throw invalidArgument('data', `--data ${data} is not the data directory of a broker, or of vedette up`);
  if (broker !== data) hint(`reading ${broker}`);
  return `${broker}/history`;
}

function filesIn(disk: Disk, folder: string): string[] {
  return disk.list(folder).flatMap((shard) => {
    const names = disk.list(`${folder}/${shard}`);
    for (const name of names.filter((file) => file.endsWith('.damaged')))
      hint(`the rows of ${folder}/${shard}/${name} are missing`);
    return sortFiles(names.flatMap((name) => parseHistoryFile(name) ?? [])).current.map(
      ({ name }) => `${folder}/${shard}/${name}`,
    );
  });
}

/** The time of the newest row in the shard whose files end first. */
function completeUntil(paths: readonly string[]): string {
  const newest = new Map(paths.map((path) => [dirname(path), parseHistoryFile(basename(path))?.toMs ?? 0]));
  return new Date(Math.min(Date.now(), ...newest.values())).toISOString();
}

function tableOf(rows: readonly Row[]): string {
  const [first] = rows;
  if (first === undefined) return 'no rows\n';
  if (typeof first['explain_value'] === 'string') return printableLines(first['explain_value']);
  const shown = rows.slice(0, ROWS_SHOWN);
  const columns = Object.keys(first).map((name) => {
    const cells = shown.map((row) => printable(textOf(row[name])));
    const isNumber = shown.every((row) => row[name] === null || typeof row[name] === 'number');
    const width = Math.max(name.length, ...cells.map((cell) => cell.length));
    return [name, ...cells].map((cell) => (isNumber ? cell.padStart(width) : cell.padEnd(width)));
  });
  const lines = Array.from({ length: shown.length + 1 }, (_, at) =>
    columns
      .map((column) => column[at])
      .join('  ')
      .trimEnd(),
  );
  const rest = rows.length - shown.length;
  return `${lines.join('\n')}\n${rest > 0 ? `… and ${rest} more rows: use --json, or limit\n` : ''}`;
}

/** Converts bigints, such as counts, because JSON does not support them. It also looks inside lists and intervals. */
function plain(value: unknown): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null || value instanceof Date) return value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, plain(part)]));
}

function textOf(value: unknown): string {
  if (value === null || value === undefined) return '';
  if (value instanceof Date) return value.toISOString();
  return typeof value === 'string' ? value : JSON.stringify(value);
}
