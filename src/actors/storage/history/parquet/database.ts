// A thin layer over DuckDB. It reads and writes whole columns as typed arrays, because converting single values is slow.
import { resolve } from 'node:path';
import {
  type DuckDBConnection,
  DuckDBDataChunk,
  DuckDBInstance,
  DuckDBListVector,
  type DuckDBType,
  type DuckDBVector,
  ResultReturnType,
} from '@duckdb/node-api';
import { assert } from '../../../../core/base/assert.ts';

/** Rows in one chunk: DuckDB's vector size. */
export const CHUNK_ROWS = 2048;

type Numbers = Float64Array | BigInt64Array | Int32Array;

/**
 * @param threads the number of threads. Use 1 if equal rows must result in equal files.
 * @param temporary a directory for data that does not fit into memory. It is created when it is needed.
 */
export async function openDatabase(threads: number, memoryBytes: number, temporary: string): Promise<DuckDBInstance> {
  return DuckDBInstance.create(':memory:', {
    temp_directory: resolve(temporary),
    threads: String(threads),
    memory_limit: `${Math.floor(memoryBytes / 1e6)}MB`,
    // Otherwise DuckDB tries to download extensions.
    autoinstall_known_extensions: 'false',
    autoload_known_extensions: 'false',
  });
}

/**
 * Replaces what SQL cannot hold: DuckDB ends a statement at a NUL, and takes only valid Unicode. Labels are JSON, which escapes both. But
 * a query may have them, and so may the units in a log of release 0.1.0.
 */
export const storable = (text: string): string => text.replace(/[\0\p{Surrogate}]/gu, '\ufffd');

export const quoted = (text: string): string => `'${storable(text).replaceAll("'", "''")}'`;

/**
 * The form in which DuckDB reads exactly this file. It takes every path for a glob, and a relative one may look like `~` or a URL. In a glob,
 * a backslash separates folders and cannot be escaped, so it becomes `?`. The name of a file has its checksum, so that finds no other rows.
 */
export function pathAsGlob(path: string): string {
  const absolute = resolve(path);
  return /[*?[]/.test(absolute) ? absolute.replace(/[*?[]/g, '[$&]').replaceAll('\\', '?') : absolute;
}

/** With `hive_partitioning`, a folder named `host=b1` would set the column `host`. */
export const filesOf = (paths: readonly string[], ...options: readonly string[]): string =>
  `read_parquet(${[`[${paths.map(pathAsGlob).map(quoted).join(', ')}]`, 'hive_partitioning = false', ...options].join(', ')})`;

/** Changes to the array reach DuckDB when the vector is flushed. */
export function numbersOf(vector: DuckDBVector): Numbers {
  const items: unknown = Reflect.get(vector, 'items');
  assert(ArrayBuffer.isView(items), 'this version of DuckDB keeps numbers elsewhere');
  return items as Numbers;
}

/** The result of a statement. */
export class Result {
  readonly #chunks: readonly DuckDBDataChunk[];
  readonly length: number;

  constructor(chunks: readonly DuckDBDataChunk[]) {
    this.#chunks = chunks;
    this.length = chunks.reduce((sum, { rowCount }) => sum + rowCount, 0);
  }

  /** Returns all columns. They must be of type double. */
  columns(): Float64Array[] {
    return Array.from({ length: this.#chunks[0]?.columnCount ?? 0 }, (_, column) => this.numbers(column));
  }

  /** A column of type double. */
  numbers(column: number): Float64Array {
    const all = new Float64Array(this.length);
    let at = 0;
    for (const chunk of this.#chunks) {
      all.set(numbersOf(chunk.getColumnVector(column)) as Float64Array, at);
      at += chunk.rowCount;
    }
    return all;
  }

  texts(column: number): string[] {
    return this.#chunks.flatMap((chunk) => chunk.getColumnValues(column).map(String));
  }

  /** A column of lists of doubles. */
  lists(column: number): Float64Array[] {
    return this.#chunks.flatMap((chunk) => {
      const vector = chunk.getColumnVector(column);
      assert(vector instanceof DuckDBListVector, `column ${column} has no lists`);
      const all = numbersOf(vector.childVector) as Float64Array;
      return Array.from({ length: chunk.rowCount }, (_, row) => {
        const from = vector.getEntryOffset(row);
        return all.slice(from, from + vector.getEntryLength(row));
      });
    });
  }
}

export async function ask(connection: DuckDBConnection, sql: string): Promise<Result> {
  const result = await connection.run(sql);
  return new Result(await result.fetchAllChunks());
}

/** Gives a large result in pieces, so that it is never in memory as a whole. */
export async function* askInChunks(connection: DuckDBConnection, sql: string): AsyncIterable<Result> {
  const result = await connection.stream(sql);
  for (let chunk = await result.fetchChunk(); chunk !== null && chunk.rowCount > 0; chunk = await result.fetchChunk())
    yield new Result([chunk]);
  // A stream that fails or is interrupted just ends, but the type of its result tells.
  assert(result.returnType !== ResultReturnType.INVALID, 'DuckDB has failed in the middle of a result');
}

/** Creates a temporary table from columns of texts and of doubles. Unlike SQL text, it takes long labels in any number. */
export async function loadTable(
  connection: DuckDBConnection,
  table: string,
  texts: Readonly<Record<string, readonly string[]>>,
  numbers: Readonly<Record<string, readonly number[]>>,
): Promise<void> {
  const columns = [
    ...Object.keys(texts).map((name) => `${name} varchar`),
    ...Object.keys(numbers).map((name) => `${name} double`),
  ];
  await connection.run(`create or replace temp table ${table} (${columns.join(', ')})`);
  const appender = await connection.createAppender(table, null, 'temp');
  const [textColumns, numberColumns] = [Object.values(texts), Object.values(numbers)];
  for (let row = 0; row < ((textColumns[0] ?? numberColumns[0])?.length ?? 0); row++) {
    for (const column of textColumns) appender.appendVarchar(storable(column[row] ?? ''));
    for (const column of numberColumns) appender.appendDouble(column[row] ?? 0);
    appender.endRow();
  }
  appender.closeSync();
}

/** Fills a table chunk by chunk. */
export class TableWriter {
  readonly #chunk: DuckDBDataChunk;
  readonly #columns: readonly DuckDBVector[];
  readonly #items: readonly Numbers[];
  readonly #send: (chunk: DuckDBDataChunk) => void;
  readonly close: () => void;
  #filled = 0;

  private constructor(
    types: readonly DuckDBType[],
    { appendDataChunk, closeSync }: { appendDataChunk(chunk: DuckDBDataChunk): void; closeSync(): void },
  ) {
    this.#chunk = DuckDBDataChunk.create(types, CHUNK_ROWS);
    this.#columns = types.map((_, at) => this.#chunk.getColumnVector(at));
    this.#items = this.#columns.map(numbersOf).map(withoutBigInts);
    this.#send = appendDataChunk;
    this.close = () => {
      this.#flush();
      closeSync();
    };
  }

  /** Creates a temporary table. Its columns must have 64 bits. */
  static async create(
    connection: DuckDBConnection,
    table: string,
    types: Readonly<Record<string, DuckDBType>>,
  ): Promise<TableWriter> {
    const columns = Object.entries(types).map(([name, type]) => `${name} ${type.toString()}`);
    await connection.run(`create or replace temp table ${table} (${columns.join(', ')})`);
    const appender = await connection.createAppender(table, null, 'temp');
    return new TableWriter(Object.values(types), {
      appendDataChunk: (chunk) => appender.appendDataChunk(chunk),
      closeSync: () => appender.closeSync(),
    });
  }

  /** @returns the number of rows. */
  append(columns: readonly ArrayLike<number>[]): number {
    const rows = columns[0]?.length ?? 0;
    for (let from = 0; from < rows; ) {
      const to = Math.min(rows, from + CHUNK_ROWS - this.#filled);
      const end = this.#filled + to - from;
      columns.forEach((column, at) => {
        const items = this.#items[at] as Float64Array | Int32Array;
        if (items instanceof Float64Array) copyDoubles(column, from, to, items, this.#filled);
        else copyIntegers(column, from, to, items, this.#filled);
      });
      this.#filled = end;
      from = to;
      if (end === CHUNK_ROWS) this.#flush();
    }
    return rows;
  }

  #flush(): void {
    if (this.#filled === 0) return;
    for (const column of this.#columns) column.flush();
    if (this.#filled < CHUNK_ROWS) this.#chunk.rowCount = this.#filled;
    this.#send(this.#chunk);
    this.#filled = 0;
  }
}

/** A view of 64-bit integers as pairs of 32-bit ones, because making a BigInt of each value is slow. */
const withoutBigInts = (items: Numbers): Numbers =>
  items instanceof BigInt64Array ? new Int32Array(items.buffer, items.byteOffset, 2 * items.length) : items;

function copyDoubles(source: ArrayLike<number>, from: number, to: number, target: Float64Array, start: number): void {
  for (let row = from, at = start; row < to; row++) target[at++] = source[row] ?? 0;
}

/** Writes the low half of each integer, then the high half. */
function copyIntegers(source: ArrayLike<number>, from: number, to: number, target: Int32Array, start: number): void {
  for (let row = from, at = 2 * start; row < to; row++) {
    const value = source[row] ?? 0;
    target[at++] = value;
    target[at++] = Math.floor(value / 2 ** 32);
  }
}
