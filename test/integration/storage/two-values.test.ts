// level: slow
// Of two values for one time, every reader gives the later one: as if the first had never been sent.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { minutesAt } from '../../../src/core/data/history/detail.ts';
import type { HostEntry } from '../../../src/core/data/history/host-entries.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { HOUR_MS, MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { finish } from '../../../src/core/base/work.ts';
import { askParquet, LOAD, openHistory, START, storeEntries } from '../../support/filled-history.ts';
import { FOREVER, noPause, samplesIn } from '../../support/open-store.ts';
import { sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';
import { startVedette } from '../../support/vedette-process.ts';

type Sent = readonly (readonly [host: string, second: number, value: number])[];

const HOSTS = ['dense', 'sparse'].map((host) => ({ host: host as HostId, labels: {} }));
const RANGE = { startMs: START, endMs: START + HOUR_MS - 1 };
const retention = { ...FOREVER, rawMs: 4 * HOUR_MS };

const seconds = (from: number, before: number, step: number) =>
  Array.from({ length: (before - from) / step }, (_, at) => from + at * step);
const sentIn = (from: number, before: number): Sent => [
  ...seconds(from, before, 2).map((second) => ['dense', second, second % 7] as const),
  ...seconds(from, before, 15).map((second) => ['sparse', second, second % 7] as const),
];

/** The second minute is in two parts, and has a late sample without a rollup. The fifth goes on after its correction. */
const FIRST: readonly Sent[] = [sentIn(0, 90), sentIn(90, 270), [['dense', 71, 3]]];
const LATER: readonly Sent[] = [
  HOSTS.flatMap(
    ({ host }): Sent => [
      [host, 0, 100],
      [host, 30, Number.NaN],
      [host, 90, -5],
      [host, 150, STALE],
      [host, 240, 8],
    ],
  ),
  sentIn(270, 360),
  [
    ['dense', 71, 50],
    ['dense', 0, 200],
    ['sparse', 0, 200],
  ],
  [['dense', 30, 9]],
  [['sparse', 30, 9]],
];

const entriesOf = (sent: Sent): HostEntry[] =>
  HOSTS.flatMap(({ host }) => {
    const own = sent.filter(([name]) => name === host).sort((a, b) => a[1] - b[1]);
    return own.length === 0
      ? []
      : sampleRecord(
          host,
          [LOAD],
          own.map(([, second, value]) => [0, START + 1_000 * second, value]),
        );
  });

async function storeAll(store: HistoryStore, parts: readonly Sent[]): Promise<HistoryStore> {
  for (const sent of parts) await storeEntries(store, store.storedThrough(0) + 1, entriesOf(sent));
  return store;
}

/** A broker that has only got the last value for each time. */
async function reference(parts: readonly Sent[]) {
  const data = tempDirectory('two-values');
  const last = new Map(parts.flat().map((sample) => [`${sample[0]} ${sample[1]}`, sample]));
  return { data, store: await storeAll(openHistory(data, { retention }), [[...last.values()]]) };
}

async function aggregates(store: HistoryStore, stepMs: number, recent: readonly HostEntry[] = []) {
  const answers = [];
  for (const fn of ['count', 'sum', 'min', 'max', 'first', 'last']) {
    const request = {
      fn: parseFunction(fn),
      metrics: [],
      hosts: [],
      labels: {},
      by: ['host'],
      top: null,
      stepMs,
      ...RANGE,
    };
    const query = { shards: [0], beforeMs: RANGE.endMs + 1, recent, next: [], hosts: HOSTS, request };
    const { groups } = finish(merge(request, [await store.reduce(query, noPause)]));
    answers.push(
      `${fn} ${groups
        .map(({ values }) => values.slice(0, 7).join())
        .sort()
        .join(' ')}`,
    );
  }
  return answers;
}

async function queries(store: HistoryStore, recent: readonly HostEntry[] = []) {
  const rows = [];
  for (const { host } of HOSTS) {
    const { timestamps, columns } = await store.read(
      { shard: 0, host, ...RANGE, metrics: [], maxRows: 999, recent },
      noPause,
    );
    rows.push([timestamps.join(), columns[0]?.values.join()]);
  }
  return {
    promql: (await samplesIn(store, { hosts: HOSTS, ...RANGE, recent })).series,
    rows,
    fromRollups: await aggregates(store, MINUTE_MS, recent),
    fromSamples: await aggregates(store, MINUTE_MS + 1_000, recent),
  };
}

async function vedette(...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args);
  assert.equal(await closed, 0, output());
  return output();
}

const SAMPLES = 'select host, time, value from rows order by all';
const MINUTES =
  'select host, time, sum(count) as n, sum(sum) as sum, min(min) as min, max(max) as max from rows group by all order by all';

const sql = (data: string) =>
  vedette(
    'sql',
    '--data',
    data,
    '--json',
    `select (select list(a) from (${SAMPLES.replace('rows', 'samples')}) a) as samples, (select list(b) from (${MINUTES.replace('rows', 'minutes')}) b) as minutes`,
  );

async function exported(data: string, target = tempDirectory('export')) {
  await vedette('export', target, '--data', data);
  return [await askParquet(target, 'raw', SAMPLES), await askParquet(target, 'minute', MINUTES)];
}

test('queries give the later value while it is in the log, in a file of its own, and after a merge', async () => {
  const store = await storeAll(openHistory(tempDirectory('two-values')), FIRST);
  let expected: unknown;
  for (const [at, sent] of LATER.entries()) {
    expected = await queries((await reference([...FIRST, ...LATER.slice(0, at + 1)])).store);
    assert.deepEqual(await queries(store, entriesOf(sent)), expected);
    assert.deepEqual(await queries(await storeAll(store, [sent])), expected);
  }
  await store.tidy(START + HOUR_MS);
  assert.equal(store.files(0, 'minute').length, 1);
  assert.deepEqual(await queries(store), expected);
});

test('rollups have the later value when their samples have expired, and take a third one', async () => {
  const data = tempDirectory('two-values');
  const store = await storeAll(openHistory(data, { retention }), [...FIRST, ...LATER]);
  const third: Sent = [['dense', 2, 300]];
  const expected = await reference([...FIRST, ...LATER, third]);
  for (const one of [store, expected.store]) await one.tidy(START + 9 * HOUR_MS);
  assert.deepEqual(store.files(0, 'raw'), []);
  await storeAll(store, [third]);
  assert.deepEqual(await aggregates(store, MINUTE_MS), await aggregates(expected.store, MINUTE_MS));
  for (const keep of ['min', 'max', 'sum'] as const) {
    const detail = {
      rollups: 'expired',
      keep,
      cuts: new Float64Array(0),
      needed: minutesAt([START], HOUR_MS),
      intervalMs: MINUTE_MS,
    } as const;
    const summaries = async (one: HistoryStore) =>
      (await samplesIn(one, { hosts: HOSTS, ...RANGE, detail })).series[0]?.values;
    assert.deepEqual(await summaries(store), await summaries(expected.store));
  }
  const minutesIn = async (directory: string) => (JSON.parse(await sql(directory)) as { minutes: unknown }).minutes;
  assert.deepEqual(await minutesIn(data), await minutesIn(expected.data));
});

test('SQL has the later value, and an export writes the files with the earlier one again', async () => {
  const data = tempDirectory('two-values');
  const target = tempDirectory('export');
  const store = await storeAll(openHistory(data), FIRST);
  await exported(data, target);
  await storeAll(store, LATER);
  const expected = await reference([...FIRST, ...LATER]);
  assert.equal(await sql(data), await sql(expected.data));
  assert.deepEqual(await exported(data, target), await exported(expected.data));
  assert.match(await vedette('export', target, '--data', data), /^wrote 0 files/m);
});

test.run();
