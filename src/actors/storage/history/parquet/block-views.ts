// SQL views of blocks. Tables have only what the directories of the blocks say, and functions read the rest (block-rows.ts):
//
//   each metric of each page ─▶ each host of the block ─▶ each chunk, with its labels ─▶ each row
//
// DuckDB applies a condition at the first of these steps that has its column, and calls no function whose column is not used. So a query
// reads only the pages of its metrics and hosts, and unpacks only the chunks of its labels.
import { DOUBLE, type DuckDBConnection, DuckDBScalarFunction, type DuckDBVector, VARCHAR } from '@duckdb/node-api';
import { COLUMN_MAX } from '../../../../core/data/blocks/column.ts';
import { ROLLUP_COLUMNS, type RollupField } from '../../../../core/data/blocks/rollup-chunk.ts';
import type { StoredMetric } from '../../../../core/data/blocks/stored-definitions.ts';
import { cached } from '../../../../core/base/cached.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { TimedBlock } from '../blocks/shard-blocks.ts';
import type { BlockPorts } from '../engine/write-block.ts';
import { openPages, type PagedBlock } from './block-pages.ts';
import { BlockRows, type Table } from './block-rows.ts';
import { loadTable, numbersOf, TableWriter } from './database.ts';

/** DuckDB makes the lists of 2,048 rows at once, so a list must be short. */
const STEP_ROWS = 512;

const asTime = (ms: string): string => `epoch_ms((${ms})::bigint)`;
const rollup = (field: RollupField): string => `minutes_at(item, ${ROLLUP_COLUMNS.indexOf(field)})`;

const COLUMNS: Readonly<Record<Table, Readonly<Record<string, string>>>> = {
  samples: { time: asTime('samples_at(item, 0)'), value: 'samples_at(item, 1)' },
  minutes: {
    time: asTime(`floor(${rollup('firstTimes')} / ${MINUTE_MS}) * ${MINUTE_MS}`),
    count: `${rollup('counts')}::bigint`,
    sum: rollup('sums'),
    squares: rollup('squares'),
    min: rollup('mins'),
    max: rollup('maxs'),
    first: rollup('firsts'),
    last: rollup('lasts'),
    first_time: asTime(rollup('firstTimes')),
    last_time: asTime(rollup('lastTimes')),
    increase: rollup('increases'),
  },
};

/** The rows of a table that are in the blocks. It needs `openBlocks`. */
export function blockRows(table: Table): string {
  const names = 'metric, unit, kind, host';
  const columns = Object.entries(COLUMNS[table]).map(([name, value]) => `${value} as "${name}"`);
  return `(with
    of_hosts as (select metric, unit, kind, page, metric_number, unnest(hosts, recursive := true)
      from blocks.pages join blocks.metrics using (id) join blocks.hosts using (block)
      ${table === 'minutes' ? 'where is_lasting = 1' : ''}),
    of_pages as (select *, unnest(range(${table}_chunks(page, metric_number, host_number)::bigint)) as place from of_hosts),
    chunks as (select ${names}, ${table}_chunk(page, metric_number, host_number, place) as chunk from of_pages),
    counted as (select *, chunk_labels(chunk) as labels, ${table}_count(chunk)::bigint as length from chunks),
    steps as (select ${names}, labels, chunk * ${COLUMN_MAX} as base, length, unnest(range(0, length, ${STEP_ROWS})) as step from counted),
    items as (select ${names}, labels, unnest(range(base::bigint + step, base::bigint + least(step + ${STEP_ROWS}, length))) as item from steps)
    select metric, labels, unit, kind, host, ${columns.join(', ')} from items)`;
}

/** @param onError gets what a function has thrown, because DuckDB keeps only its message. @throws VedetteError DATA_LOSS */
export async function openBlocks(
  ports: BlockPorts,
  connection: DuckDBConnection,
  blocks: readonly TimedBlock[],
  onError: (error: unknown) => void,
): Promise<void> {
  const pages = await openPages(ports, blocks);
  await loadDirectories(connection, pages.blocks);
  const rows = new BlockRows(pages);
  const register = (name: string, parameters: number, fill: Fill, returnType: Type = DOUBLE) =>
    connection.registerScalarFunction(functionOf(name, parameters, returnType, fill, onError));
  register(
    'chunk_labels',
    1,
    ([chunks], output) => chunks?.forEach((chunk, at) => output.setItem(at, pages.labelsOf(chunk) as never)),
    VARCHAR,
  );
  for (const table of ['samples', 'minutes'] as const) {
    register(
      `${table}_chunks`,
      3,
      forEachRow((page, metric, host) => rows.chunksOf(table, page, metric, host).length),
    );
    register(
      `${table}_chunk`,
      4,
      forEachRow((page, metric, host, place) => rows.chunksOf(table, page, metric, host)[place] ?? 0),
    );
    register(
      `${table}_count`,
      1,
      forEachRow((chunk) => rows.countOf(table, chunk)),
    );
    register(`${table}_at`, 2, ([items = NONE, fields = NONE], output) => {
      const into = numbersOf(output) as Float64Array;
      let base = Number.NEGATIVE_INFINITY;
      let column: Float64Array = NONE;
      for (let at = 0; at < items.length; at++) {
        const item = items[at] ?? 0;
        if (item < base || item >= base + COLUMN_MAX) {
          base = item - (item % COLUMN_MAX);
          column = rows.columnsOf(table, base / COLUMN_MAX)[fields[0] ?? 0] ?? NONE;
        }
        into[at] = column[item - base] ?? Number.NaN;
      }
    });
  }
}

type Type = typeof DOUBLE | typeof VARCHAR;
type Fill = (inputs: readonly Float64Array[], output: DuckDBVector) => void;
const NONE: Float64Array = new Float64Array(0);

const forEachRow =
  (compute: (a: number, b: number, c: number, d: number) => number): Fill =>
  ([a = NONE, b = a, c = a, d = a], output) => {
    const into = numbersOf(output) as Float64Array;
    for (let at = 0; at < a.length; at++) into[at] = compute(a[at] ?? 0, b[at] ?? 0, c[at] ?? 0, d[at] ?? 0);
  };

const functionOf = (
  name: string,
  parameters: number,
  returnType: Type,
  fill: Fill,
  onError: (error: unknown) => void,
) =>
  DuckDBScalarFunction.create({
    name,
    parameterTypes: Array.from({ length: parameters }, () => DOUBLE),
    returnType,
    mainFunction(info, input, output) {
      try {
        fill(
          Array.from({ length: parameters }, (_, at) => numbersOf(input.getColumnVector(at)) as Float64Array),
          output,
        );
        output.flush();
      } catch (error) {
        onError(error);
        info.setError(describeError(error));
      }
    },
  });

/** Fills the tables in the schema `blocks`, which `show tables` leaves out. */
async function loadDirectories(connection: DuckDBConnection, blocks: readonly PagedBlock[]): Promise<void> {
  const ids = new Map<string, number>();
  const metrics: StoredMetric[] = [];
  const hosts: string[] = [];
  const ofHosts = { block: [] as number[], host_number: [] as number[], is_lasting: [] as number[] };
  const pages = await TableWriter.create(connection, 'pages', {
    block: DOUBLE,
    page: DOUBLE,
    metric_number: DOUBLE,
    id: DOUBLE,
  });
  for (const [number, { block, directory, firstPage }] of blocks.entries()) {
    for (const [at, host] of directory.hosts.entries()) {
      hosts.push(host);
      ofHosts.block.push(number);
      ofHosts.host_number.push(at);
      ofHosts.is_lasting.push(Number(block.isLasting));
    }
    const own = directory.metrics.map((metric) => cached(ids, metric.key, () => metrics.push(metric) - 1));
    for (const [inBlock, place] of directory.pages.entries()) {
      const page = firstPage + inBlock;
      const some = own.slice(place.firstMetric, place.lastMetric + 1);
      pages.append([some.map(() => number), some.map(() => page), some.map((_, at) => place.firstMetric + at), some]);
    }
  }
  pages.close();
  const textsOf = (field: 'metric' | 'unit' | 'kind') => metrics.map((metric) => metric[field]);
  const texts = { metric: textsOf('metric'), unit: textsOf('unit'), kind: textsOf('kind') };
  await loadTable(connection, 'metrics', texts, { id: [...metrics.keys()] });
  await loadTable(connection, 'hosts', { host: hosts }, ofHosts);
  await connection.run(
    `create schema blocks;
     create table blocks.pages as from temp.pages;
     create table blocks.metrics as from temp.metrics;
     create table blocks.hosts as select block, is_lasting, list({ host: host, host_number: host_number } order by host_number) as hosts
       from temp.hosts group by all;
     drop table temp.pages; drop table temp.metrics; drop table temp.hosts`,
  );
}
