// level: full
// `vedette sql` reads the files of a broker that is not running.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { DuckDBInstance } from '@duckdb/node-api';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createEngine } from '../../src/actors/history/engine/engine.ts';
import { createParquetStore } from '../../src/actors/history/parquet-store.ts';
import { createNodeDisk } from '../../src/actors/stores/node-disk.ts';
import { crc32c } from '../../src/core/crc32c.ts';
import { STALE } from '../../src/core/series/sample-record.ts';
import { hostRows, sampleRecord } from '../support/rows.ts';
import { tempDirectory } from '../support/temp.ts';
import { startVedette } from '../support/vedette-process.ts';

const test = suite('vedette sql');
const START = Date.UTC(2026, 11, 10, 6);
const LOAD = { metric: 'load', labels: { cpu: '1' }, unit: '1', kind: 'gauge' } as const;

async function sql(data: string, query: string): Promise<string> {
  const { child, output } = startVedette('sql', '--data', data, '--json', query);
  await new Promise((resolve) => child.once('close', resolve));
  return output();
}

test('shows samples, and summaries of minutes, but neither NaN nor stale markers', async () => {
  const data = tempDirectory('sql');
  const store = createParquetStore({
    ...{ disk: createNodeDisk(), directory: `${data}/history`, crc32c, warn: assert.unreachable },
    engine: { ...createEngine(tempDirectory('sql-engine')), stop() {} },
    retention: { rawMs: 1e15, minuteMs: 1e15, bytesMax: 1e15 },
  });
  const markers = sampleRecord(
    'a',
    [LOAD],
    [
      [0, START + 3000, Number.NaN],
      [0, START + 4000, STALE],
    ],
  );
  const chunks = [[hostRows('a', [LOAD], [START, START + 1000, START + 2000], [0.1, 1 / 3, 12]), markers], null];
  await store.store(0, { first: 1, last: 1 }, async () => chunks.shift() ?? null);

  const samples = await sql(data, "select host, labels->>'cpu' as cpu, value from samples order by time");
  assert.equal(
    samples,
    ['0.1', '0.3333333333333333', '12'].map((value) => `{"host":"a","cpu":"1","value":${value}}\n`).join(''),
  );
  assert.is(await sql(data, 'select [count] as counts, max, last from minutes'), '{"counts":[3],"max":12,"last":12}\n');
  const own = await (await DuckDBInstance.create()).connect();
  const plain = await own.runAndReadAll(`select count(*)::integer, max(value) from '${data}/history/raw/*/*.parquet'`);
  assert.equal(plain.getRows(), [[3, 12]]);
  own.closeSync();
});

test('a new broker has empty tables with all columns', async () => {
  const data = tempDirectory('sql-new');
  mkdirSync(`${data}/broker-1`);
  writeFileSync(`${data}/broker-1/identity.json`, '{}');
  const answer = await sql(data, "select count(*) as n from samples where metric = 'load' and value > 0");
  assert.match(answer, /there are no files yet: the first ones are written at the next full hour/);
  assert.match(answer, '{"n":0}\n');
  assert.match(await sql(data, 'select first_time, increase from minutes'), /no files yet/);
});

test('statements that write files are refused', async () => {
  const data = tempDirectory('sql-write');
  mkdirSync(`${data}/history`);
  const answer = await sql(data, `explain analyze copy (select 1) to '${data}/history/one.csv'`);
  assert.match(answer, 'only queries are allowed');
  assert.equal(readdirSync(`${data}/history`), []);
});

test('a directory without a broker is refused', async () => {
  assert.match(await sql(tempDirectory('sql-none'), 'select 1'), /is not the data directory of a broker/);
});

test.run();
