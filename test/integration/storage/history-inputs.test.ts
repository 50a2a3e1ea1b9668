// level: slow
// Whatever a broker's log holds is written to files and read back, in any data directory.
import { cpSync, mkdirSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import type { HostRows, SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { finish } from '../../../src/core/base/work.ts';
import { writingConverted } from '../../support/old-parquet.ts';
import { hostRows } from '../../support/rows.ts';
import { engineHere, noPause, openStore } from '../../support/open-store.ts';
import { tempDirectory } from '../../support/temp.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('odd inputs of the history');
const HOUR = 3_600_000;
const START = Date.UTC(2026, 11, 10, 6);
const END = START + 48 * HOUR;
const host = 'a' as HostId;
const engine = engineHere();

const gauge = (labels: Record<string, string> = {}, unit = '', metric = 'm'): SeriesDefinition => ({
  metric,
  labels,
  unit,
  kind: 'gauge',
});

/** Each test runs on blocks, and on the Parquet files of an earlier release. */
function testBoth(name: string, run: (open: (data: string) => HistoryStore) => Promise<void>): void {
  const open = (data: string) => openStore({ directory: `${data}/history`, engine, warn: assert.unreachable });
  test(`blocks: ${name}`, () => run(open));
  test(`Parquet: ${name}`, () => run((data) => writingConverted(open(data))));
}

function write(store: HistoryStore, part: number, rows: HostRows): Promise<void> {
  const chunks = [[rows]];
  return store.store(0, { first: part, last: part }, async () => chunks.shift() ?? null);
}

const read = (store: HistoryStore, metrics: string[] = []) =>
  store.read({ shard: 0, host, startMs: START, endMs: END, metrics, maxRows: 100, recent: [] }, noPause);

async function reduce(store: HistoryStore, fn: string, by: string[], metrics = ['m'], stepMs: number | null = null) {
  const request = {
    ...{ fn: parseFunction(fn), metrics, hosts: [], labels: {}, by, top: null },
    ...{ startMs: START, endMs: START + 3 * HOUR, stepMs },
  };
  const hosts = [{ host, labels: {} }];
  return finish(
    merge(request, [await store.reduce({ shards: [0], beforeMs: END, recent: [], next: [], hosts, request }, noPause)]),
  ).groups;
}

testBoth('units that SQL cannot hold are written, merged and read', async (open) => {
  const store = open(tempDirectory('units'));
  const units = ['s\0', 's\0x', '\ud800', '\udc00', "it's", '\ufffd'];
  const inParquet = ['s\ufffd', 's\ufffdx', '\ufffd', '\ufffd', "it's", '\ufffd'];
  const series = units.map((unit, at) => gauge({ n: `${at}` }, unit));
  for (const part of [1, 2])
    await write(store, part, hostRows(host, series, [START + (part - 1) * HOUR], units.keys()));
  await store.tidy(END);
  const { columns } = await read(store);
  assert.equal(
    columns.map(({ series: { unit }, values }) => [unit, ...values]),
    (store.files(0, 'minute')[0]?.format === 'block' ? units : inParquet).map((unit, at) => [unit, at, at]),
  );
});

testBoth('series that differ only in where their labels end stay apart', async (open) => {
  const store = open(tempDirectory('labels'));
  const series = [
    gauge({ a: '1,b=2' }),
    gauge({ a: '1', b: '2' }),
    gauge({ a: '"1', b: '2"' }),
    gauge({ a: 'x\0', b: 'y' }),
    gauge({ a: 'x', b: '\0y' }),
    gauge({ a: "'); drop table series; --", b: '\\' }),
    gauge({ a: '😀', b: '\uffff' }),
  ];
  await write(store, 1, hostRows(host, series, [START], series.keys()));
  const { columns } = await read(store);
  assert.equal(
    columns.toSorted((a, b) => (a.values[0] ?? 0) - (b.values[0] ?? 0)).map((column) => column.series),
    series,
  );
  assert.is((await reduce(store, 'max', ['a', 'b'])).length, series.length);
});

testBoth('a query for a name that SQL cannot hold finds nothing', async (open) => {
  const store = open(tempDirectory('names'));
  await write(store, 1, hostRows(host, [gauge()], [START], [1]));
  for (const name of ['m\0', 'm\0*', '\ud800', "m'"]) {
    assert.equal((await read(store, [name])).columns, []);
    assert.equal(await reduce(store, 'max', [], [name]), []);
  }
});

testBoth('extreme values come back unchanged, and every function has an answer', async (open) => {
  const store = open(tempDirectory('values'));
  const { MAX_VALUE, MIN_VALUE, POSITIVE_INFINITY, NEGATIVE_INFINITY } = Number;
  const values = [
    [MAX_VALUE, MAX_VALUE, -MAX_VALUE],
    [POSITIVE_INFINITY, NEGATIVE_INFINITY, 0],
    [MIN_VALUE, -MIN_VALUE, 2 ** -1022],
    [2 ** 63, -(2 ** 63), 2 ** 53],
    [1e149, -1e149, 1e151],
    [0.000001, 1099511.627775, -1099511.627775],
  ];
  const series = values.map((_, at) => gauge({ n: `${at}` }));
  await write(store, 1, hostRows(host, series, [START, START + 1, START + 2], values.flat()));
  assert.equal(
    (await read(store)).columns.map((column) => [...column.values]),
    values,
  );
  for (const fn of ['avg', 'sum', 'min', 'max', 'stddev', 'first', 'last', 'rate', 'increase', 'p99'])
    for (const stepMs of [null, HOUR + 1_000])
      assert.is((await reduce(store, fn, [], ['m'], stepMs))[0]?.samples[0], values.flat().length, fn);
});

testBoth('the path of the data directory is never interpreted', async (open) => {
  const root = tempDirectory('paths');
  // The globs below match this directory, too.
  await write(open(`${root}/disk1`), 1, hostRows(host, [gauge()], [START], [1]));
  for (const name of ['host=b1', 'disk[1]', 'disk?', 'd*', "o'brien {a,b} 100%", 'a\\b[1]']) {
    mkdirSync(`${root}/${name}`);
    cpSync(`${root}/disk1`, `${root}/${name}`, { recursive: true });
    const store = open(`${root}/${name}`);
    await write(store, 2, hostRows(host, [gauge()], [START, START + HOUR], [1, 2]));
    assert.equal([...((await reduce(store, 'sum', []))[0]?.values ?? [])], [3], name);
    if (name === 'disk[1]') assert.match(await sql(`${root}/${name}`), '{"host":"a","sum":3}');
    await store.tidy(END);
    assert.equal([...((await read(store)).columns[0]?.values ?? [])], [1, 2], name);
  }
});

testBoth('a relative path is not taken for a home directory or a URL', async (open) => {
  const { cwd, home } = { cwd: process.cwd(), home: process.env['HOME'] };
  process.chdir(tempDirectory('relative'));
  process.env['HOME'] = tempDirectory('home');
  try {
    for (const data of ['~/vedette', 'file:/vedette']) {
      const store = open(data);
      await write(store, 1, hostRows(host, [gauge()], [START], [1]));
      assert.equal([...((await read(store)).columns[0]?.values ?? [])], [1], data);
    }
  } finally {
    process.chdir(cwd);
    process.env['HOME'] = home;
  }
});

testBoth('a read of a host with many series gives only the values that fit into a page', async (open) => {
  const store = open(tempDirectory('wide'));
  const series = Array.from({ length: 2_500 }, (_, at) => gauge({ n: `${at}` }));
  const times = Array.from({ length: 420 }, (_, row) => START + 15_000 * row);
  await write(store, 1, hostRows(host, series, times, new Float64Array(series.length * times.length)));
  const query = { shard: 0, host, startMs: START, endMs: END, metrics: [], maxRows: 10_000, recent: [] };
  const { timestamps, columns, more } = await store.read(query, noPause);
  assert.equal([[...timestamps], columns.length, more], [times.slice(0, 100), 2_500, true]);

  const half = await store.read({ ...query, startMs: times[270] ?? 0, group: { index: 0, count: 2 } }, noPause);
  assert.equal([[...half.timestamps], half.more], [times.slice(270), false]);
});

async function sql(data: string): Promise<string> {
  const query = 'select host, sum(value) as sum from samples group by host';
  const { child, output } = startVedette('sql', '--data', data, '--json', query);
  await new Promise((resolve) => child.once('close', resolve));
  return output();
}

test.run();
