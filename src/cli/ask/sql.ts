// `vedette sql`: read-only SQL over the history files of brokers, which may be running or not. The table `samples` has every sample, and
// `minutes` has a summary of each series for each minute.
import { resolve } from 'node:path';
import { type DuckDBConnection, StatementType } from '@duckdb/node-api';
import { blockTools } from '../../actors/storage/history/blocks/node-tools.ts';
import { type ListedFile, type ListedShard, withSize } from '../../actors/storage/history/files/listed-files.ts';
import { blockRows, openBlocks } from '../../actors/storage/history/parquet/block-views.ts';
import { checkFile } from '../../actors/storage/history/parquet/check-files.ts';
import { openDatabase, pathAsGlob, quoted } from '../../actors/storage/history/parquet/database.ts';
import { exactRows } from '../../actors/storage/history/parquet/short-values.ts';
import type { Disk } from '../../actors/base/stores/disk/disk.ts';
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { describeError, invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import type { Command, Values } from '../common/flags.ts';
import { findHistory, historyFlags, NO_FILES, temporaryDirectory } from '../common/local-history.ts';
import { jsonLine, printable, printableLines } from '../common/print/printable.ts';
import { hint } from '../common/process/process.ts';
import { SUMMARIES } from '../summaries.ts';

export const sqlCommand: Command = {
  name: 'sql',
  summary: SUMMARIES.sql,
  words: '"SELECT …"',
  flags: {
    ...historyFlags,
    json: { help: 'one JSON object for each row' },
  },
  run: runSql,
};

const TABLES = 'there are two tables, samples and minutes: try "describe samples"';
const READ_ONLY = 'only queries are allowed, and only over the history: no file can be changed, and no other one read';
const ROWS_SHOWN = 1_000;
/** A query begins again if the broker has merged, converted or removed one of its files meanwhile. */
const ATTEMPTS = 5;

async function runSql(values: Values): Promise<number> {
  const sql = values.words.join(' ').trim();
  if (sql === '') throw invalidArgument('words', `vedette sql needs a query: vedette sql "select …"; ${TABLES}`);
  const disk = createNodeDisk();
  const history = findHistory(disk, values);
  const temporary = temporaryDirectory('sql');
  let shards = await checkedFiles(history.list());
  describeFiles(shards);
  for (let attempt = 1; ; attempt++) {
    const { sqlThreads, sqlMemoryBytes } = limits.history;
    const database = await openDatabase(sqlThreads, sqlMemoryBytes, temporary);
    const connection = await database.connect();
    try {
      const rows = await query(disk, connection, shards, sql);
      process.stdout.write(values.switch('json') ? rows.map((row) => jsonLine(row)).join('') : tableOf(rows));
      return missingIn(shards).every(({ isAccepted }) => isAccepted) || values.switch('partial') ? 0 : 1;
    } catch (error) {
      if (attempt === ATTEMPTS || filesOf(shards).every(({ path }) => disk.exists(path))) throw error;
    }
    connection.closeSync();
    database.closeSync();
    shards = await checkedFiles(history.list());
  }
}

/** Counts a damaged Parquet file as missing. DuckDB would not notice the damage. */
async function checkedFiles(shards: readonly ListedShard[]): Promise<ListedShard[]> {
  const damaged = new Set<ListedFile>();
  for (const file of filesOf(shards))
    if (file.format === 'parquet') await checkFile(file.path).catch(() => damaged.add(file));
  const checked = ({ files, missing }: ListedShard['raw']) => ({
    files: files.filter((file) => !damaged.has(file)),
    missing: [...missing, ...files.filter((file) => damaged.has(file))],
  });
  return shards.map((shard) => ({ ...shard, raw: checked(shard.raw), minute: checked(shard.minute) }));
}

const filesOf = (shards: readonly ListedShard[]): ListedFile[] =>
  shards.flatMap(({ raw, minute }) => [...raw.files, ...minute.files]);

const missingIn = (shards: readonly ListedShard[]): ListedFile[] =>
  shards.flatMap(({ raw, minute }) => [...raw.missing, ...minute.missing]);

function describeFiles(shards: readonly ListedShard[]): void {
  for (const { path } of missingIn(shards)) hint(`the rows of ${path} are missing`);
  const completeMs = Math.min(Date.now(), ...shards.flatMap(({ minute }) => minute.files.at(-1)?.toMs ?? []));
  if (filesOf(shards).length === 0) hint(NO_FILES);
  else if (process.stderr.isTTY) hint(`rows after ${new Date(completeMs).toISOString()} may not be in files yet`);
}

async function query(
  disk: Disk,
  connection: DuckDBConnection,
  shards: readonly ListedShard[],
  sql: string,
): Promise<Row[]> {
  const files = filesOf(shards);
  const parquet = files.filter(({ format }) => format === 'parquet');
  const blocks = files.flatMap((file) => (file.format === 'parquet' ? [] : withSize(disk, file)));
  // Even a SELECT can write files, by turning on DuckDB's log.
  const allowed = parquet.flatMap(({ path }) => [resolve(path), pathAsGlob(path)]);
  await connection.run(`set allowed_paths = [${allowed.map(quoted).join(', ')}]; set enable_external_access = false`);
  let failure: unknown;
  await openBlocks({ disk, tools: blockTools }, connection, blocks, (error) => (failure ??= error));
  for (const [table, level] of [
    ['samples', 'raw'],
    ['minutes', 'minute'],
  ] as const) {
    const paths = parquet.flatMap(({ path, isLasting }) => (isLasting === (level === 'minute') ? path : []));
    const sources = [blockRows(table), ...(paths.length === 0 ? [] : [exactRows(level, paths)])];
    await connection.run(`create view ${table} as ${sources.join(' union all by name ')}`);
  }
  return read(connection, sql).catch((error: unknown) => {
    if (failure instanceof VedetteError) throw failure;
    if (error instanceof VedetteError) throw error;
    const message = describeError(error).replace(/^Failed to [a-z ]+: /, '');
    throw invalidArgument('words', message.startsWith('Permission Error') ? READ_ONLY : message);
  });
}

async function read(connection: DuckDBConnection, sql: string): Promise<Row[]> {
  const { count } = await connection.extractStatements(sql);
  if (count !== 1) throw invalidArgument('words', `vedette sql takes one query, not ${count} statements`);
  // EXPLAIN ANALYZE runs the statement that it explains, so that one must be a query, too.
  const { statementType } = await connection.prepare(sql.replace(/^explain(\s+analy[sz]e)?\s/i, ''));
  if (statementType !== StatementType.SELECT) throw invalidArgument('words', READ_ONLY);
  return (await connection.runAndReadAll(sql)).getRowObjectsJS().map((row) => plain(row) as Row);
}

type Row = Readonly<Record<string, unknown>>;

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
