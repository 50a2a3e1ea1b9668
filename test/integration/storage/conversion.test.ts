// level: slow
// watchdog: 180s
// retry: never
// The conversion of Parquet files to blocks loses nothing: not by a kill, a full disk, damage, retention, or a copy between brokers.
import { strict as assert } from 'node:assert';
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { suite } from 'uvu';
import type { Convert, HistoryMigrationPorts } from '../../../src/actors/broker/migrations/history.ts';
import { historyDirectories } from '../../../src/actors/storage/history/files/shard-files.ts';
import { waitingFiles } from '../../../src/actors/storage/history/parquet/old-files.ts';
import { HISTORY_LEVELS, type HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { copyDataFile, openDataFiles } from '../../../src/cli/manage/backup/data-files.ts';
import { damagedFiles } from '../../../src/cli/manage/backup/missing-history.ts';
import type { WrittenFile } from '../../../src/core/data/blocks/block-writer.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { finish } from '../../../src/core/base/work.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { HERE, THIS_CHECKOUT } from '../../compatibility/program.ts';
import * as stage from '../../compatibility/stored/stage.ts';
import { storeEntries } from '../../support/filled-history.ts';
import { damage, damagedIn, mortalDisk, pair } from '../../support/history-faults.ts';
import * as old from '../../support/old-parquet.ts';
import { engineHere, FOREVER, noPause, openStore, samplesIn, type StoreOptions } from '../../support/open-store.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('conversion');
const START = Date.UTC(2026, 11, 10, 6);
const hour = (hours: number) => START + hours * HOUR_MS;
const HOSTS = ['agent', 'exporter'].map((host) => ({ host: host as HostId, labels: {} }));
const gauge = (metric: string) => ({ metric, labels: {}, unit: '', kind: 'gauge' }) as const;

const engine = engineHere();
const made = new Map<string, { readonly contents: Buffer; readonly written: WrittenFile }>();

/** Equal files give equal results. DuckDB takes a while to start, so each result is made only once. */
const convert: Convert = async (level, source, path) => {
  const key = crc32c(readFileSync(source)) + basename(source);
  const known = made.get(key);
  if (known !== undefined) writeFileSync(path, known.contents);
  const written = known?.written ?? (await old.convert(level, source, path));
  made.set(key, { contents: readFileSync(path), written });
  return written;
};

const open = (data: string, options: Partial<StoreOptions> = {}): HistoryStore => {
  const store = openStore({ ...historyDirectories(data), engine, ...options });
  store.shards();
  return store;
};

/** Starts a broker. */
async function start(
  data: string,
  migration: Partial<HistoryMigrationPorts> = {},
  options: Partial<StoreOptions> = {},
) {
  await old.migrate(data, { convert, ...migration });
  return open(data, options);
}

/** Starts a broker that must find nothing to convert. */
const restart = (data: string, options: Partial<StoreOptions> = {}) =>
  start(data, { convert: () => Promise.reject(new Error('again')), warn: assert.fail }, options);

/** An hour of an agent, and of an exporter whose series gives NaN and then ends. */
function storePart(store: HistoryStore, part: number): Promise<void> {
  const times = Array.from({ length: 900 }, (_, row) => hour(part - 1) + row * 4_000);
  const values = [...Array.from({ length: 58 }, (_, at) => at * part), Number.NaN, STALE];
  const samples = values.map((value, at) => [0, hour(part - 1) + at * 60_000, value] as const);
  const rows = hostRows('agent', [gauge('load')], times, times.keys());
  const chunks = [[rows, sampleRecord('exporter', [gauge('queue')], samples)]];
  return store.store(0, { first: part, last: part }, async () => chunks.shift() ?? null);
}

/** Aggregates from rollups and from samples, and the samples with their marks. */
async function answersOf(store: HistoryStore, fromHour = 0) {
  const range = { startMs: hour(fromHour), endMs: hour(24) };
  const aggregates = [];
  const missing = [];
  for (const stepMs of [HOUR_MS, HOUR_MS + 1_000]) {
    const request = {
      fn: parseFunction('sum'),
      metrics: [],
      hosts: [],
      labels: {},
      by: [],
      top: null,
      stepMs,
      ...range,
    };
    const query = { shards: [0], beforeMs: range.endMs, recent: [], next: [], hosts: HOSTS, request };
    const { groups, missingThroughMs } = finish(merge(request, [await store.reduce(query, noPause)]));
    aggregates.push(groups.map(({ values, samples }) => [[...values], [...samples]]));
    missing.push(missingThroughMs);
  }
  const { series, missingThroughMs } = await samplesIn(store, { hosts: HOSTS, ...range });
  return { aggregates, series, missing: [...missing, missingThroughMs] };
}

function copyOf(data: string): string {
  const copy = tempDirectory('conversion');
  cpSync(data, copy, { recursive: true });
  return copy;
}

const pathsIn = (data: string, pattern: RegExp): string[] =>
  readdirSync(data, { recursive: true, encoding: 'utf8' }).filter((path) => pattern.test(path));
const parquetIn = (data: string): string[] => pathsIn(data, /\.parquet$/).sort();

const templates = new Map<number, Promise<string>>();

/** The data directory of release 0.3.0. */
async function oldData(parts: number): Promise<string> {
  async function write(): Promise<string> {
    const data = tempDirectory('conversion');
    const store = open(data);
    for (let part = 1; part <= parts; part++) await storePart(store, part);
    await old.turnIntoParquet(data);
    return data;
  }
  if (!templates.has(parts)) templates.set(parts, write());
  return copyOf(await (templates.get(parts) as Promise<string>));
}

/** The answers of a broker that has never had Parquet. */
async function expected(parts: number, fromHour = 0) {
  const store = open(tempDirectory('conversion'));
  for (let part = 1; part <= parts; part++) await storePart(store, part);
  const answers = await answersOf(store, fromHour);
  assert.deepEqual([answers.series.length, answers.missing], [2, [null, null, null]]);
  return answers;
}

test('a kill at any step loses nothing', async () => {
  const whole = await expected(2);
  const template = await oldData(2);
  for (let changes = 0, isKilled = true; isKilled; changes++) {
    const data = copyOf(template);
    const { disk, death, kill } = mortalDisk(changes);
    const hasEnded = old.migrate(data, { disk, convert }).then(
      () => true,
      () => false,
    );
    isKilled = !(await Promise.race([death.then(() => false), hasEnded]));
    await kill();
    const store = await start(data);
    assert.deepEqual([await answersOf(store), damagedIn(store)], [whole, 0]);
    assert.deepEqual(parquetIn(data), parquetIn(template));
    assert.deepEqual(pathsIn(data, /shard-0\/\d.*\.part$/), []);
    assert.ok(changes < 100);
  }
});

test('an earlier release that was killed in a merge, or between the two files of a part, has lost nothing', async () => {
  const data = await oldData(9);
  rmSync(`${data}/history-lists`, { recursive: true });
  const [raw = '', minute = ''] = HISTORY_LEVELS.map((level) => pathsIn(data, new RegExp(`${level}/shard-0/9-`))[0]);
  renameSync(`${data}/${minute}`, `${data}/history/minute/shard-0/9-9.part`);
  renameSync(`${data}/${raw}`, `${data}/aside`);
  await old.mergeParquet(`${data}/history`, 'raw', true);
  renameSync(`${data}/aside`, `${data}/${raw}`);
  for (const store of [await start(data), await restart(data)])
    assert.deepEqual([await answersOf(store), damagedIn(store), store.storedThrough(0)], [await expected(8), 0, 8]);
  assert.deepEqual(pathsIn(data, /shard-0\/\d.*\.part$/), []);
});

test('Parquet files outlast retention and the move of their shard, and their rows do not come back', async () => {
  const data = await oldData(3);
  const files = parquetIn(data);
  const said: string[] = [];
  const retention = { rawMs: HOUR_MS, minuteMs: HOUR_MS, bytesMax: 1 };
  await (await start(data, { say: (line) => said.push(line) }, { retention })).tidy(hour(100));
  assert.match(
    said.join('\n'),
    /^converting 6 history files.*converted 6 of 6.*Parquet files that the broker no longer reads/s,
  );
  await until('the blocks have expired', () => pathsIn(data, /\.block$/).length === 1);

  const store = await restart(data);
  assert.deepEqual([store.files(0, 'raw'), damagedIn(store)], [[], 0]);
  store.drop(0);
  await store.acceptLoss([0]);
  await until('the shard is gone', () => pathsIn(data, /\.block/).length === 0);
  assert.deepEqual([(await restart(data)).shards(), parquetIn(data)], [[], files]);
});

test('a copy in Parquet stays as it is, and stands in for no lost block', async () => {
  const data = tempDirectory('conversion');
  for (const part of [1, 2]) await storePart(open(data), part);
  await old.addParquet(data);
  const files = parquetIn(data);
  rmSync(`${data}/${pathsIn(data, /blocks\/raw\/shard-0\/1-/)[0]}`);
  const store = await restart(data);
  await storePart(store, 3);
  assert.deepEqual([damagedIn(store), parquetIn(data)], [1, files]);
  assert.deepEqual(await answersOf(store, 1), await expected(3, 1));
});

test('on a full disk the broker starts with the newest files, says what is missing, and gets the rest at its next start', async () => {
  const data = await oldData(3);
  const log: string[] = [];
  const free = () => limits.log.reserveBytes + (pathsIn(data, /\.block$/).length < 2 ? 1e6 : 0);
  const store = await start(data, { disk: { ...createNodeDisk(), free }, warn: (line) => log.push(line) });
  assert.match(log.join('\n'), /^the disk of .* is too full to convert 4 history files[^\n]*$/);
  assert.ok(!(await answersOf(store)).missing.includes(null));
  await storePart(store, 4);
  assert.deepEqual(await answersOf(store, 2), await expected(4, 2));
  const later = await start(data);
  assert.deepEqual([await answersOf(later), damagedIn(later)], [await expected(4), 0]);
});

test('the history does not open while not even a marker can be written', async () => {
  const real = createNodeDisk();
  const log: string[] = [];
  function makeDirectory(path: string): void {
    if (log.length === 0) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    real.makeDirectory(path);
  }
  const store = await start(await oldData(1), { disk: { ...real, makeDirectory }, warn: (line) => log.push(line) });
  assert.match(log.join(), /waits until .* can be written/);
  assert.deepEqual(await answersOf(store), await expected(1));
});

test('a damaged Parquet file costs only its rows, until a replica sends its block or an admin accepts the loss', async () => {
  const data = await oldData(3);
  damage(`${data}/history/raw/shard-0`, '2-');
  const log: string[] = [];
  const said: string[] = [];
  const store = await start(data, { say: (line) => said.push(line), warn: (line) => log.push(line) });
  assert.doesNotMatch(said.join(), /you can delete them/);
  assert.match(log.join('\n'), /^could not convert .*raw.shard-0.2-2.* has the wrong checksum$/);
  assert.deepEqual([damagedIn(store), parquetIn(data).length], [1, 6]);
  assert.notEqual((await answersOf(store)).missing[2], null);
  assert.deepEqual(await answersOf(store, 2), await expected(3, 2));

  const accepted = copyOf(data);
  await open(accepted).acceptLoss([0]);
  assert.equal(damagedIn(await restart(accepted)), 1);

  await pair(store, await start(await oldData(3))).first.copyMissing(0, 0);
  for (const one of [store, await restart(data)])
    assert.deepEqual([await answersOf(one), damagedIn(one)], [await expected(3), 0]);
});

test('the rows stay when the user deletes the Parquet files that are converted', async () => {
  const data = await oldData(2);
  await start(data);
  for (const path of parquetIn(data)) rmSync(`${data}/${path}`);
  const store = await restart(data);
  assert.deepEqual([await answersOf(store), damagedIn(store)], [await expected(2), 0]);
});

test('a Parquet file that was lost before the upgrade is missed', async () => {
  const data = await oldData(2);
  for (const path of pathsIn(data, /shard-0\/2-/)) rmSync(`${data}/${path}`);
  assert.equal(damagedIn(await start(data)), 2);
});

test('the sidecars of a broker that has held its formats are removed, and a damaged one is no loss', async () => {
  const data = await oldData(2);
  await old.addSidecars(`${data}/history`);
  damage(`${data}/history/blocks/raw/shard-0`, '2-');
  const store = await start(data);
  assert.deepEqual(pathsIn(data, /\.parquet\.block$/), []);
  assert.deepEqual([await answersOf(store), damagedIn(store)], [await expected(2), 0]);
});

test('the expired samples of an earlier release are no loss, even if its marker names too few, and their rollups stay', async () => {
  const data = await oldData(4);
  rmSync(`${data}/history-lists`, { recursive: true });
  await old.mergeParquet(`${data}/history`, 'minute');
  for (const path of pathsIn(data, /raw\/shard-0\/[12]-/)) {
    rmSync(`${data}/${path}`);
    if (path.includes('/2-')) writeFileSync(`${data}/${path.replace('/2-2.', '/1-1.')}.expired`, '');
  }
  for (const store of [await start(data), await restart(data)]) {
    const { aggregates, missing } = await answersOf(store);
    assert.deepEqual([aggregates[0], missing[0], damagedIn(store)], [(await expected(4)).aggregates[0], null, 0]);
    assert.notEqual(missing[2], null);
    assert.deepEqual(await answersOf(store, 2), await expected(4, 2));
  }
  assert.deepEqual(pathsIn(data, /\.parquet\./), []);
});

test('the size limit removes only a small share of the lasting samples at a time', async () => {
  const store = open(tempDirectory('limit'), { retention: { ...FOREVER, bytesMax: 200_000 }, warn() {} });
  for (let hour = 0; hour < 120; hour++) {
    const times = Array.from({ length: 240 }, (_, at) => START + hour * 3_600_000 + at * 15_000);
    await storeEntries(store, hour + 1, [hostRows('exporter', [gauge('load')], times, times.map(Math.sin))]);
    await store.tidy(START + hour * 3_600_000);
    if (store.usage().removedEarlyAtMs > 0) assert.ok(store.usage().bytes > 180_000, `hour ${hour}`);
  }
  assert.ok(store.usage().removedEarlyAtMs > 0);
});

test('at the size limit, the conversion removes no sample', async () => {
  const data = tempDirectory('conversion');
  const before = open(data);
  const random = createRandom(1);
  // Parquet keeps each of these values once, so it is smaller than a block.
  const known = Array.from({ length: 16 }, () => random.next());
  for (const part of [1, 2]) {
    const times = Array.from({ length: 3_600 }, (_, row) => hour(part - 1) + row * 1_000);
    const series = Array.from({ length: 20 }, (_, at) => gauge(`m${at}`));
    const values = series.flatMap(() => times.map(() => known[random.integer(0, 15)] ?? 0));
    const chunks = [[hostRows('agent', series, times, values)]];
    await before.store(0, { first: part, last: part }, async () => chunks.shift() ?? null);
  }
  const whole = await answersOf(before);
  await old.turnIntoParquet(data);
  const bytesMax = parquetIn(data).reduce((sum, path) => sum + readFileSync(`${data}/${path}`).length, 0);
  const store = await start(data, {}, { retention: { ...FOREVER, bytesMax } });
  await store.tidy(hour(2));
  assert.deepEqual([await answersOf(store), store.usage().removedEarlyAtMs], [whole, 0]);
  assert.ok(store.usage().bytes > bytesMax);
});

test('a backup has the Parquet files that wait, and none of the others', async () => {
  const data = await oldData(2);
  await start(data, {
    convert: (level, source, path) =>
      source.includes('raw/shard-0/1-') ? Promise.reject(new Error('killed')) : convert(level, source, path),
  });
  await storePart(open(data), 3);
  damage(`${data}/history/raw/shard-0`, '2-');
  assert.equal(waitingFiles(createNodeDisk(), data).length, 1);

  const backup = tempDirectory('conversion');
  const files = openDataFiles(data);
  for (const file of files) await copyDataFile(file, `${backup}/${file.path}`);
  assert.deepEqual([await damagedFiles(backup, files), pathsIn(backup, /\.(block|parquet)$/).length], [[], 6]);
  assert.deepEqual(await answersOf(await start(backup)), await expected(3));
});

test('a broker that still has --parquet off converts the directory of 0.3.0, keeps its files, and then runs without DuckDB', async () => {
  const data = stage.unpack(`${HERE}/0.3.0/broker.tar.gz`);
  const files = parquetIn(data);
  const broker = await stage.startBroker(stage.at(THIS_CHECKOUT, stage.NOW), data, '--parquet', 'off');
  try {
    await broker.until('it has told of both', async (output) =>
      /--parquet no longer exists.*converted 16 of 16 history files/s.test(output),
    );
    const counts = await stage.samplesOf(
      broker,
      'db-1',
      `start=${stage.NOW - 30 * stage.DAY}&end=${stage.NOW}&fn=count`,
    );
    assert.ok(Object.keys(counts).length > 0);
    assert.deepEqual(parquetIn(data), files);
    if (process.platform !== 'linux') return;
    const children = readFileSync(`/proc/${broker.pid}/task/${broker.pid}/children`, 'utf8').match(/\d+/g) ?? [];
    for (const pid of [broker.pid, ...children])
      assert.doesNotMatch(readFileSync(`/proc/${pid}/maps`, 'utf8'), /duckdb/);
  } finally {
    await broker.stop();
  }
});

test('neither the broker nor its history process can import DuckDB', () => {
  const seen = new Set(
    ['src/cli/run/broker/broker.ts', 'src/actors/storage/history/engine/main.ts'].map((path) => resolve(path)),
  );
  for (const path of seen)
    for (const [, name = ''] of readFileSync(path, 'utf8').matchAll(
      /(?:^(?:import|export) (?!type )[^;]*?from |import\()'([^']+)'/gm,
    )) {
      assert.doesNotMatch(name, /duckdb/, path);
      if (name.endsWith('.ts')) seen.add(resolve(dirname(path), name));
    }
  assert.ok(seen.has(resolve('src/actors/broker/migrations/history.ts')));
});

test.run();
