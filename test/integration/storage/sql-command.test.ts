// level: slow
// `vedette sql` reads the files of a broker that is not running.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { filesBelow, LOAD, openHistory, PART, START, storeEntries, storeParts } from '../../support/filled-history.ts';
import { addParquet, convert, migrate, turnIntoParquet } from '../../support/old-parquet.ts';
import { damage } from '../../support/history-faults.ts';
import { FOREVER } from '../../support/open-store.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('vedette sql');

async function sql(data: string, query: string, ...flags: string[]): Promise<string> {
  const { child, output } = startVedette('sql', '--data', data, ...flags, '--json', query);
  await new Promise((resolve) => child.once('close', resolve));
  return output();
}

test('shows samples, and summaries of minutes, but neither NaN nor stale markers', async () => {
  const data = tempDirectory('sql');
  const markers = sampleRecord(
    'a',
    [LOAD],
    [
      [0, START + 3000, Number.NaN],
      [0, START + 4000, STALE],
    ],
  );
  await storeEntries(openHistory(data), 1, [
    hostRows('a', [LOAD], [START, START + 1000, START + 2000], [0.1, 1 / 3, 12]),
    markers,
  ]);

  const samples = await sql(data, "select host, labels->>'cpu' as cpu, value from samples order by time");
  assert.equal(
    samples,
    ['0.1', '0.3333333333333333', '12'].map((value) => `{"host":"a","cpu":"1","value":${value}}\n`).join(''),
  );
  assert.is(await sql(data, 'select [count] as counts, max, last from minutes'), '{"counts":[3],"max":12,"last":12}\n');
});

test('gives the same rows and types from Parquet, from a half converted history and from blocks with copies', async () => {
  const query = `select (select list(samples order by host, time) from samples) as samples, (select typeof(samples) from samples limit 1) as a,
    (select list(minutes order by host, first_time) from minutes) as minutes, (select typeof(minutes) from minutes limit 1) as b`;
  const old = tempDirectory('sql-old');
  await storeParts(openHistory(old), 1, 3);
  await turnIntoParquet(old);
  const expected = await sql(old, query);
  assert.is((JSON.parse(expected) as { samples: unknown[] }).samples.length, 3 * PART.samples);

  let left = 3;
  await migrate(old, { convert: (...call) => (left-- > 0 ? convert(...call) : Promise.reject(new Error('not yet'))) });
  assert.is(await sql(old, query), expected);

  const fresh = tempDirectory('sql-blocks');
  await storeParts(openHistory(fresh), 1, 3);
  await addParquet(fresh);
  assert.is(await sql(fresh, query), expected);
});

test('reads the newer of two copies of a shard, in whichever order they are named', async () => {
  const older = tempDirectory('sql-older');
  const newer = tempDirectory('sql-newer');
  await storeParts(openHistory(older), 1, 1);
  await storeParts(openHistory(newer), 1, 3);
  const count = 'select count(*) as n from samples';
  for (const answer of [await sql(older, count, '--data', newer), await sql(newer, count, '--data', older)])
    assert.match(answer, `{"n":${3 * PART.samples}}`);
});

test('leaves out a damaged Parquet file, and says so', async () => {
  const data = tempDirectory('sql-old');
  await storeParts(openHistory(data), 1, 2);
  await turnIntoParquet(data);
  damage(`${data}/history/raw/shard-0`, '2-');
  const answer = await sql(data, 'select count(*) as n from samples');
  assert.match(answer, /the rows of .*2-2\..*\.parquet are missing/);
  assert.match(answer, `{"n":${PART.samples}}`);
});

test('has the samples that outlast --retention, and one row for each of their minutes', async () => {
  const data = tempDirectory('sql-lasting');
  const store = openHistory(data, { retention: { ...FOREVER, rawMs: HOUR_MS } });
  // These are three chunks, which end in the middle of a minute.
  const times = Array.from({ length: 20_000 }, (_, at) => START + 15_000 * at);
  await storeEntries(store, 1, [hostRows('a', [LOAD], times, times.keys())]);
  await store.tidy(START + 200 * HOUR_MS);
  assert.is(
    await sql(
      data,
      'select count(*) as n, min(count) as least, sum(increase) as up, (select sum(value) from samples) = sum(sum) as same from minutes',
    ),
    '{"n":5000,"least":4,"up":15000,"same":true}\n',
  );
});

test('reads only the chunks of the host or metric that a query names, and names a damaged block', async () => {
  const data = tempDirectory('sql-damaged');
  await storeEntries(openHistory(data), 1, [
    hostRows('a', [LOAD], [START], [1]),
    hostRows('b', [{ ...LOAD, metric: 'up' }], [START], [2]),
  ]);
  const [path = ''] = filesBelow(`${data}/history/blocks/minute`);
  writeFileSync(path, readFileSync(path).fill(255, 0, 2));
  assert.is(await sql(data, "select value from samples where host = 'b'"), '{"value":2}\n');
  assert.is(await sql(data, "select max from minutes where metric = 'up'"), '{"max":2}\n');
  assert.match(await sql(data, 'select value from samples'), `${path} is damaged`);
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
