// Reads a Parquet file as a stream of series. The texts of a series are read once, and its numbers as whole columns.
import type { DuckDBConnection } from '@duckdb/node-api';
import { assert } from '../../../core/base/assert.ts';
import { definitionOf } from '../../../core/data/history/definitions.ts';
import type { RunDefinition } from '../../../core/data/history/series-runs.ts';
import type { HostId } from '../../../core/base/ids.ts';
import type { HistoryLevel } from '../../storage/history/history-store.ts';
import { ask, askInChunks, filesOf } from '../../storage/history/parquet/database.ts';
import { KEYS } from '../../storage/history/parquet/load.ts';
import { exactRows } from '../../storage/history/parquet/short-values.ts';
import { makeRoomForLabels } from '../../storage/history/parquet/write-files.ts';

export interface StoredSeries {
  readonly host: HostId;
  readonly definition: RunDefinition;
  /** Times and values, or `ROLLUP_COLUMNS`. The rows are in the order of the file. */
  readonly columns: readonly Float64Array[];
}

const COLUMNS = {
  raw: ['epoch_ms(time)', 'value'],
  minute: [
    'epoch_ms(first_time)',
    'epoch_ms(last_time)',
    ...'count last first min max sum increase squares'.split(' '),
  ],
} as const;

/**
 * A connection has only one stream at a time, so this needs two.
 * @throws if the rows that it has given are not as many as the file's metadata says.
 */
export async function* readSeries(
  ofTexts: DuckDBConnection,
  ofNumbers: DuckDBConnection,
  level: HistoryLevel,
  path: string,
): AsyncIterable<StoredSeries> {
  const file = filesOf([path]);
  const keys = KEYS.join(', ');
  await makeRoomForLabels(ofTexts, file);
  await ofTexts.run(
    `create temp table series as select ${keys}, count(*) as length, min(file_row_number) as start, max(file_row_number) as stop
     from ${file} group by all`,
  );
  const countOf = async (rows: string) => (await ask(ofTexts, `select count(*)::double from ${rows}`)).numbers(0)[0];
  // The rows of a series are together, unless `storable` has made two units equal. Only then they need a sort.
  const isInOrder = (await countOf('series where stop - start + 1 <> length')) === 0;
  let unread = (await countOf(file)) ?? 0;
  const numbers = COLUMNS[level].map((column) => `${column}::double`).join(', ');
  const order = isInOrder ? '' : `order by ${keys}, ${numbers}`;
  const take = rowTaker(
    ofNumbers,
    `select ${numbers} from ${exactRows(level, [path])} ${order}`,
    COLUMNS[level].length,
  );
  const list = `select ${keys}, length::double from series order by ${isInOrder ? 'start' : keys}`;
  for await (const some of askInChunks(ofTexts, list)) {
    const [metrics = [], labels = [], units = [], kinds = [], hosts = []] = KEYS.map((_, at) => some.texts(at));
    for (const [at, length] of some.numbers(KEYS.length).entries()) {
      const definition = definitionOf(metrics[at] ?? '', labels[at] ?? '', units[at] ?? '', kinds[at] ?? '');
      unread -= length;
      yield { host: hosts[at] as HostId, definition, columns: await take(length) };
    }
  }
  assert(unread === 0, `${unread} rows of ${path} were not read`);
}

/** Returns a function that gives the next rows of a query. */
function rowTaker(connection: DuckDBConnection, query: string, width: number) {
  const chunks = askInChunks(connection, query)[Symbol.asyncIterator]();
  let held: Float64Array[] = [];
  let from = 0;
  return async (count: number): Promise<Float64Array[]> => {
    const all = new Float64Array(width * count);
    for (let filled = 0; filled < count; ) {
      if (from === (held[0]?.length ?? 0)) {
        const next = await chunks.next();
        assert(next.done !== true, 'a Parquet file has fewer rows than its series');
        held = next.value.columns();
        from = 0;
      }
      const to = Math.min(held[0]?.length ?? 0, from + count - filled);
      for (const [number, column] of held.entries()) all.set(column.subarray(from, to), number * count + filled);
      filled += to - from;
      from = to;
    }
    return Array.from({ length: width }, (_, number) => all.subarray(number * count, (number + 1) * count));
  };
}
