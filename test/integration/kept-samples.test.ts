// level: slow
// The history process keeps the samples that queries have read (history/engine/pieces.ts). These tests count its statements.
import { strict as assert } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { DuckDBConnection } from '@duckdb/node-api';
import { suite } from 'uvu';
import { createEngine } from '../../src/actors/history/engine/engine.ts';
import type { HistorySamples, HistoryStore } from '../../src/actors/history/history-store.ts';
import { createParquetStore } from '../../src/actors/history/parquet-store.ts';
import { createNodeDisk } from '../../src/actors/stores/node-disk.ts';
import { crc32c } from '../../src/core/crc32c.ts';
import type { FoundSamples } from '../../src/core/history/found-series.ts';
import { PackedReader } from '../../src/core/history/packed-samples.ts';
import type { HostId } from '../../src/core/ids.ts';
import { limits } from '../../src/core/limits.ts';
import { overlaid } from '../../src/core/series/sorted-samples.ts';
import { HOUR_MS } from '../../src/core/units.ts';
import { hostRows, sampleRecord } from '../support/rows.ts';
import { tempDirectory } from '../support/temp.ts';

const test = suite('kept samples');
const START = Date.UTC(2026, 11, 10, 6);
const EVERY_MS = 10_000;
const ROWS = HOUR_MS / EVERY_MS;
const HOSTS = ['a', 'b', 'c', 'd'];
const METRICS = Array.from({ length: 12 }, (_, at) => ({
  metric: `m${at}`,
  labels: {},
  unit: '',
  kind: 'gauge' as const,
}));
const LIMITS = { ...limits.history };
const engine = { ...createEngine(tempDirectory('kept-engine')), stop() {} };
test.after.each(() => void Object.assign(limits.history, LIMITS));

let reads = 0;
for (const method of ['run', 'stream'] as const) {
  const original = Reflect.get(DuckDBConnection.prototype, method) as (sql: string) => unknown;
  Reflect.set(DuckDBConnection.prototype, method, function (this: unknown, sql: string) {
    if (sql.includes('read_parquet')) reads++;
    return original.call(this, sql);
  });
}

/** The metrics have decimals, thirds, and large numbers. */
const valueAt = (metric: number, host: string, time: number): number =>
  ((((time - START) / EVERY_MS) * (metric + 1) + host.charCodeAt(0)) % 977) / ([100, 3, 1e-13][metric % 3] ?? 1);

async function storeHour(store: HistoryStore, hour: number): Promise<void> {
  const times = Array.from({ length: ROWS }, (_, row) => START + hour * HOUR_MS + row * EVERY_MS);
  const valuesOf = (host: string) => METRICS.flatMap((_, metric) => times.map((time) => valueAt(metric, host, time)));
  const rows = [HOSTS.map((host) => hostRows(host, METRICS, times, valuesOf(host)))];
  await store.store(0, { first: hour + 1, last: hour + 1 }, async () => rows.shift() ?? null);
}

async function open(hours: number) {
  const directory = tempDirectory('kept');
  const retention = { rawMs: 1e15, minuteMs: 1e15, bytesMax: 1e15 };
  const store = createParquetStore({ disk: createNodeDisk(), directory, engine, retention, crc32c, warn() {} });
  for (let hour = 0; hour < hours; hour++) await storeHour(store, hour);
  return { store, directory };
}

const queryFor = (metric: number, hosts: readonly string[], startMs: number, endMs: number, sinceMs = 0) =>
  ({
    ...{ shards: [0], recent: [], startMs, endMs, seriesMax: 100, samplesMax: 1e6 },
    hosts: hosts.map((host) => ({ host: host as HostId, sinceMs })),
    matchers: [{ label: '__name__', op: '=', value: `m${metric}` }],
  }) satisfies HistorySamples;

/** Checks every sample of the answer. Returns the number of statements that have read files. */
async function readsFor(store: HistoryStore, ...asked: Parameters<typeof queryFor>): Promise<number> {
  const [metric, hosts, startMs, endMs, sinceMs = 0] = asked;
  reads = 0;
  const found = await store.samples(queryFor(...asked));
  assert.ok(found.kind === 'found' && found.missingThroughMs === null);
  assert.deepEqual(found.series.map(({ host }) => host).sort(), hosts);
  const first = Math.ceil(Math.max(startMs, sinceMs) / EVERY_MS) * EVERY_MS;
  const times = Float64Array.from(
    { length: Math.floor((endMs - first) / EVERY_MS) + 1 },
    (_, at) => first + at * EVERY_MS,
  );
  for (const [at, { host }] of found.series.entries()) {
    assert.deepEqual(found.times.slice(found.ends[at - 1], found.ends[at]), times);
    assert.deepEqual(
      found.values.slice(found.ends[at - 1], found.ends[at]),
      times.map((time) => valueAt(metric, host, time)),
    );
  }
  return reads;
}

const hour = (hours: number) => START + hours * HOUR_MS;

test('a query that is repeated, has moved on, or asks for fewer hosts reads no file again', async () => {
  const { store } = await open(2);
  for (const metric of [0, 1, 2]) {
    assert.ok((await readsFor(store, metric, HOSTS, hour(0.1) + 1, hour(1.5))) > 0);
    assert.equal(await readsFor(store, metric, HOSTS, hour(0.1) + 1, hour(1.5)), 0);
    assert.equal(await readsFor(store, metric, HOSTS, hour(0.8), hour(1.9) - 1), 0);
    assert.equal(await readsFor(store, metric, ['b'], hour(0), hour(0.2)), 0);
  }
  // A host that was deleted and has come back.
  assert.equal(await readsFor(store, 0, ['b'], hour(0), hour(1.9), hour(1.2) + 1), 0);
});

test('a dashboard of one host reads its files a few times, and not once for each panel', async () => {
  const { store } = await open(2);
  let all = 0;
  for (const metric of METRICS.keys()) all += await readsFor(store, metric, ['c'], hour(0), hour(2) - 1);
  assert.ok(all <= 4, `${all} reads`);
});

test('answers follow new, merged and damaged files', async () => {
  const { store, directory } = await open(7);
  await readsFor(store, 0, HOSTS, hour(0), hour(7) - 1);
  await storeHour(store, 7);
  assert.equal(await readsFor(store, 0, HOSTS, hour(0), hour(8) - 1), 1);
  await store.tidy(hour(9));
  const [merged, ...others] = store.files(0, 'raw');
  assert.deepEqual(others, []);
  await readsFor(store, 0, HOSTS, hour(0), hour(8) - 1);
  const path = `${directory}/raw/shard-0/${merged?.name}`;
  writeFileSync(path, readFileSync(path).fill(7, 100, 110));
  const found = await store.samples(queryFor(0, HOSTS, hour(0), hour(8) - 1));
  assert.ok(found.kind === 'found' && found.missingThroughMs !== null && found.series.length === 0);
});

test('a file with too many rows for one statement is read in parts, and kept', async () => {
  const { store } = await open(2);
  Object.assign(limits.history, { pieceBatchRows: 1_300 });
  await readsFor(store, 5, HOSTS, hour(0.5), hour(1.5));
  assert.equal(await readsFor(store, 5, HOSTS, hour(0), hour(2) - 1), 0);
});

test('a long range that is too large to keep does not stop a short one from being kept', async () => {
  const { store } = await open(3);
  Object.assign(limits.history, { pieceBatchRows: 1_300, pieceSamplesMax: 2_000 });
  await readsFor(store, 4, HOSTS, hour(0), hour(3) - 1);
  await readsFor(store, 4, HOSTS, hour(0), hour(0.5));
  assert.equal(await readsFor(store, 4, HOSTS, hour(0), hour(0.5)), 0);
});

test('answers are the same if the samples are too many to keep', async () => {
  const { store } = await open(2);
  Object.assign(limits.history, { pieceBytes: 1_000 });
  for (let round = 0; round < 2; round++) assert.ok((await readsFor(store, 1, HOSTS, hour(0.5), hour(1.5))) > 0);
  Object.assign(limits.history, LIMITS, { catalogBytes: 3_000 });
  for (const metric of METRICS.keys()) await readsFor(store, metric, ['d'], hour(0.5), hour(1.5));
  Object.assign(limits.history, LIMITS, { pieceSamplesMax: 2_000 });
  await readsFor(store, 2, HOSTS, hour(0), hour(0.5));
  for (let round = 0; round < 2; round++) assert.ok((await readsFor(store, 2, HOSTS, hour(0.5), hour(1.5))) > 0);
});

test('kept samples stay packed, unless their files overlap in time or they take too much room', async () => {
  const { store } = await open(2);
  const [m0] = METRICS;
  assert.ok(m0 !== undefined);
  const late = [[sampleRecord('b', [m0], [[0, hour(0.5) + 1, 7]]), sampleRecord('c', [m0], [[0, hour(1), 8]])]];
  await store.store(0, { first: 3, last: 3 }, async () => late.shift() ?? null);
  const query = { ...queryFor(0, HOSTS, hour(0.3) + 1, hour(1.7), hour(0.4)), mayPack: true };
  const [flat, found] = [await store.samples({ ...query, mayPack: false }), await store.samples(query)];
  assert.ok(flat.kind === 'found' && found.kind === 'found' && found.packed !== undefined);
  const flatOf = ({ series, ends, times, values }: FoundSamples, host: string) => {
    const at = series.findIndex((one) => one.host === host);
    const own = (all: Float64Array) => all.slice(ends[at - 1] ?? 0, ends[at] ?? 0);
    return { times: own(times), values: own(values) };
  };
  assert.deepEqual(flatOf(found, 'b'), flatOf(flat, 'b'));
  const packed = new PackedReader(found.packed);
  const series = [...packed.series()];
  assert.deepEqual(series.map(({ host }) => host).sort(), ['a', 'c', 'd']);
  for (const [at, { host, definition }] of series.entries()) {
    assert.deepEqual(definition, m0);
    assert.deepEqual(overlaid(packed.read(at), flatOf(found, host)), flatOf(flat, host));
  }
  const inOrder = { ...query, hosts: query.hosts.filter(({ host }) => host !== 'b'), samplesMax: 2 * ROWS };
  assert.equal((await store.samples(inOrder)).kind, 'found');
  const thirds = queryFor(1, HOSTS, hour(0), hour(2));
  assert.equal((await store.samples({ ...thirds, mayPack: true, samplesMax: 2 * ROWS })).kind, 'tooMany');
});

/** Each hour, hosts a and b have a pod for ten minutes, and b has one more that gives only NaN. */
async function openPods() {
  const { store } = await open(0);
  const pod = (host: string, name: string, fromMs: number, value: number) =>
    sampleRecord(
      host,
      [{ metric: `${name[0]}_up`, labels: { [`${host}_pod`]: name }, unit: '', kind: 'gauge' }],
      [0, 10].map((minutes) => [0, fromMs + minutes * 60_000, value]),
    );
  for (const at of [0, 1]) {
    const rows = [[pod('a', `x${at}`, hour(at), 1), pod('b', `y${at}`, hour(at + 0.5), 1)]];
    rows.push([pod('b', `z${at}`, hour(at + 0.75), Number.NaN)]);
    await store.store(0, { first: at + 1, last: at + 1 }, async () => rows.shift() ?? null);
  }
  return async (label: string | null, from: number, to: number, query: Partial<HistorySamples> = {}) => {
    const matchers = label === null ? [] : [{ label, op: '!=', value: '' } as const];
    const found = await store.series({ ...queryFor(0, HOSTS, hour(from), hour(to)), matchers, label, ...query });
    return found.kind === 'found' ? found.texts?.toSorted().join(' ') : found.kind;
  };
}

async function checkLists(list: Awaited<ReturnType<typeof openPods>>): Promise<void> {
  assert.equal(await list('__name__', 0, 2), 'x_up y_up z_up');
  assert.equal(await list('instance', 0.2, 0.9), 'b');
  assert.equal(await list('instance', 0.2, 0.4), '');
  assert.equal(await list('b_pod', 0.7, 1.6), 'y1 z0');
  assert.equal(await list(null, 0, 0.3), '__name__ a_pod instance');
  assert.equal(await list('b_pod', 0, 2, { hosts: [{ host: 'b' as HostId, sinceMs: hour(1) }] }), 'y1 z1');
  assert.equal(await list('b_pod', 0, 2, { seriesMax: 3 }), 'tooMany');
}

test('one read of the files gives the names and the values of all labels, for any range', async () => {
  const list = await openPods();
  assert.equal(await list('a_pod', 0, 2), 'x0 x1');
  reads = 0;
  await checkLists(list);
  assert.equal(reads, 0);
  assert.equal(await list('b_pod', 0, 2, { matchers: [{ label: '__name__', op: '=~', value: '[xz].*' }] }), 'z0 z1');
});

test('the labels of one host do not answer for the others', async () => {
  const list = await openPods();
  assert.equal(await list('__name__', 0, 2, { hosts: [{ host: 'a' as HostId, sinceMs: 0 }] }), 'x_up');
  await checkLists(list);
});

test('lists of labels are the same if they are too long to keep', async () => {
  Object.assign(limits.history, { labelBytes: 100 });
  await checkLists(await openPods());
});

test.run();
