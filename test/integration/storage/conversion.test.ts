// level: slow
// watchdog: 180s
// retry: never
// The conversion of Parquet files to blocks loses nothing: not by a kill, a full disk, damage, retention, or a copy between brokers.
import { strict as assert } from 'node:assert';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { suite } from 'uvu';
import { HISTORY_LEVELS, type HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { copyDataFile, openDataFiles } from '../../../src/cli/manage/backup/data-files.ts';
import { damagedFiles } from '../../../src/cli/manage/backup/missing-history.ts';
import type { WrittenFile } from '../../../src/core/data/blocks/block-writer.ts';
import type { BlockFile } from '../../../src/core/data/blocks/format.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { finish } from '../../../src/core/base/work.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { storeEntries } from '../../support/filled-history.ts';
import { damage, damagedIn, mortalDisk, pair } from '../../support/history-faults.ts';
import { addSidecars, mergeParquet, writingParquet } from '../../support/old-parquet.ts';
import { engineHere, FOREVER, noPause, openStore, samplesIn, type StoreOptions } from '../../support/open-store.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('conversion');
const START = Date.UTC(2026, 11, 10, 6);
const hour = (hours: number) => START + hours * HOUR_MS;
const HOSTS = ['agent', 'exporter'].map((host) => ({ host: host as HostId, labels: {}, sinceMs: 0 }));
const gauge = (metric: string) => ({ metric, labels: {}, unit: '', kind: 'gauge' }) as const;
// The machine may be slow.
test.before.each(() => void Object.assign(limits.history, { conversionWaitMs: 120_000 }));

const real = engineHere();
const made = new Map<string, { readonly contents: Buffer; readonly written: WrittenFile }>();

/** Equal files give equal results. DuckDB takes a while to start, so each result is made only once. */
async function once(job: string, sources: readonly string[], path: string, make: () => Promise<WrittenFile>) {
  const key = [job, ...sources.map((source) => crc32c(readFileSync(source)) + basename(source))].join();
  const known = made.get(key);
  if (known !== undefined) writeFileSync(path, known.contents);
  const written = known?.written ?? (await make());
  made.set(key, { contents: readFileSync(path), written });
  return written;
}

const pathOf = ({ path }: BlockFile) => path;
const engine: typeof real = {
  ...real,
  convert: (level, source, path) => once('convert', [source], path, () => real.convert(level, source, path)),
  copy: (level, blocks, path) => once(level, blocks.map(pathOf), path, () => real.copy(level, blocks, path)),
};

const open = (data: string, options: Partial<StoreOptions> = {}): HistoryStore => {
  const store = openStore({ directory: `${data}/history`, engine, ...options });
  store.shards();
  return store;
};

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

async function catchUp(store: HistoryStore): Promise<HistoryStore> {
  for (let steps = 0; await store.catchUp(); steps++) assert.ok(steps < 100, 'the work ends');
  return store;
}

function copyOf(data: string): string {
  const copy = tempDirectory('conversion');
  cpSync(data, copy, { recursive: true });
  return copy;
}

const pathsIn = (data: string, pattern: RegExp): string[] =>
  readdirSync(data, { recursive: true, encoding: 'utf8' }).filter((path) => pattern.test(path));
const formatsOf = (store: HistoryStore): string =>
  [...new Set(HISTORY_LEVELS.flatMap((level) => store.files(0, level).map(({ format }) => format)))].join();

const templates = new Map<number, Promise<string>>();

/** The data directory of release 0.3.0. */
async function oldData(parts: number): Promise<string> {
  async function write(): Promise<string> {
    const data = tempDirectory('conversion');
    const store = writingParquet(open(data));
    for (let part = 1; part <= parts; part++) await storePart(store, part);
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

/** Kills a broker after each number of changes to its files, and gives each of these directories to `check`. */
async function killAtEachStep(
  template: string,
  options: Partial<StoreOptions>,
  work: (store: HistoryStore) => Promise<unknown>,
  check: (data: string) => Promise<void>,
): Promise<void> {
  for (let changes = 0, isAlive = true; isAlive; changes++) {
    const data = copyOf(template);
    const { disk, death, kill } = mortalDisk(changes);
    const hasEnded = work(open(data, { ...options, disk })).then(
      () => true,
      () => false,
    );
    isAlive = !(await Promise.race([hasEnded, death.then(() => false)]));
    // Work that has ended may still be removing a file.
    await kill();
    await check(data);
    assert.ok(changes < 100);
  }
}

for (const [name, options] of Object.entries({
  'without a copy': {},
  'with a copy': { keepsParquet: true },
}))
  test(`${name}, a kill at any step of the conversion and of the next part loses nothing`, async () => {
    const whole = await expected(2);
    const work = async (store: HistoryStore) => {
      await storePart(await catchUp(store), 2);
      await catchUp(store);
    };
    await killAtEachStep(await oldData(1), options, work, async (data) => {
      const store = open(data, options);
      await work(store);
      assert.deepEqual([await answersOf(store), damagedIn(store), store.unconverted()], [whole, 0, 0]);
      assert.deepEqual(pathsIn(data, /shard-0\/\d.*\.part$/), []);
    });
  });

test('an earlier release that was killed in a merge of Parquet files has lost nothing', async () => {
  const data = await oldData(8);
  await mergeParquet(`${data}/history`, 'raw', true);
  writeFileSync(`${data}/history/minute/shard-0/1-8.part`, 'a draft');
  const store = open(data);
  assert.deepEqual([await answersOf(store), damagedIn(store)], [await expected(8), 0]);
  assert.deepEqual(pathsIn(data, /shard-0\/\d.*\.part$/), []);
});

test('a query converts the files that it needs, or says that it is incomplete', async () => {
  const store = open(await oldData(3));
  assert.deepEqual(await answersOf(store, 2), await expected(3, 2));
  assert.equal(store.unconverted(), 5);

  Object.assign(limits.history, { conversionWaitMs: 1 });
  const slow = open(await oldData(3), { engine: { ...engine, convert: () => new Promise(() => {}) } });
  const range = { startMs: START, endMs: hour(3) };
  const rows = { shard: 0, host: 'agent' as HostId, ...range, metrics: [], maxRows: 10, recent: [] };
  assert.ok(!(await answersOf(slow)).missing.includes(null));
  assert.notEqual((await slow.read(rows, noPause)).missingThroughMs, null);
  assert.notEqual((await slow.hosts([0], START, hour(3))).missingThroughMs, null);
  assert.equal(slow.hasAll([0], START, hour(3)), false);
  assert.equal(damagedIn(slow), 0);
});

test('each step of the conversion leaves the answers as they are', async () => {
  const whole = await expected(3);
  for (let steps = 0; steps <= 6; steps++) {
    const store = open(await oldData(3));
    for (let step = 0; step < steps; step++) await store.catchUp();
    assert.equal(store.unconverted(), 6 - steps);
    assert.deepEqual(await answersOf(store), whole);
  }
});

test('on a full disk the conversion waits and says so, and goes on when there is room', async () => {
  let free = limits.log.reserveBytes;
  const log: string[] = [];
  const store = open(await oldData(2), {
    disk: { ...createNodeDisk(), free: () => free },
    warn: (line) => log.push(line),
  });
  await catchUp(await catchUp(store));
  assert.ok(!(await answersOf(store)).missing.includes(null));
  assert.match(log.join('\n'), /^the disk is too full to convert 4 history files[^\n]*$/);
  free *= 2;
  assert.deepEqual(await answersOf(await catchUp(store)), await expected(2));
});

test('a file that cannot be converted stays, and keeps no other file from being tried again', async () => {
  let isFull = true;
  const convert: typeof engine.convert = (level, source, path) =>
    isFull || source.includes('raw/shard-0/2-')
      ? Promise.reject(new Error('ENOSPC'))
      : engine.convert(level, source, path);
  const store = open(await oldData(2), { engine: { ...engine, convert } });
  for (let attempt = 0; attempt < 4; attempt++) await assert.rejects(store.catchUp(), /ENOSPC/);
  isFull = false;
  for (let attempt = 0; attempt < 4; attempt++) await store.catchUp().catch(() => {});
  assert.deepEqual([store.unconverted(), damagedIn(store)], [1, 0]);
  assert.ok(!(await answersOf(store)).missing.includes(null));
});

test('a file that cannot be converted does not stop the writes of its shard', async () => {
  const log: string[] = [];
  const convert = () => Promise.reject(new Error('it differs'));
  const store = open(await oldData(1), { engine: { ...engine, convert }, warn: (line) => log.push(line) });
  const late = [hostRows('agent', [gauge('load')], [START + 500], [1])];
  for (let attempt = 0; attempt < 5; attempt++) await assert.rejects(storeEntries(store, 2, late), /it differs/);
  await storeEntries(store, 2, late);
  assert.equal(store.storedThrough(0), 2);
  assert.match(log.join(), /cannot be converted/);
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

test('a damaged Parquet file is not converted; answers say so until a replica that has converted it sends its block', async () => {
  const data = await oldData(3);
  damage(`${data}/history/raw/shard-0`, '2-');
  const store = await catchUp(open(data));
  assert.deepEqual([damagedIn(store), store.unconverted()], [1, 0]);
  assert.notEqual((await answersOf(store)).missing[2], null);
  await pair(store, await catchUp(open(await oldData(3)))).first.copyMissing(0, 0);
  for (const one of [store, open(data)])
    assert.deepEqual([await answersOf(one), damagedIn(one)], [await expected(3), 0]);
});

test('the sidecars of a broker that has held its formats are removed, and a damaged one is no loss', async () => {
  const data = await oldData(2);
  await addSidecars(`${data}/history`);
  damage(`${data}/history/blocks/raw/shard-0`, '2-');
  const store = open(data);
  assert.deepEqual(pathsIn(data, /\.block$/), []);
  assert.deepEqual([await answersOf(store), damagedIn(store)], [await expected(2), 0]);
});

test('a damaged block is replaced by the Parquet file of a replica, or at the next start by its own copy', async () => {
  for (const keepsParquet of [false, true]) {
    const data = await oldData(2);
    let store = await catchUp(open(data, { keepsParquet }));
    damage(`${data}/history/blocks/raw/shard-0`, '2-');
    await store.tidy(hour(2));
    assert.equal(damagedIn(store), 1);
    if (keepsParquet) store = open(data, { keepsParquet });
    else await pair(store, open(await oldData(2))).first.copyMissing(0, 0);
    assert.deepEqual([await answersOf(await catchUp(store)), damagedIn(store)], [await expected(2), 0]);
  }
});

test('at the size limit, the conversion removes no sample', async () => {
  const data = tempDirectory('conversion');
  const before = writingParquet(open(data));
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
  const retention = { ...FOREVER, bytesMax: before.usage().bytes };
  const whole = await answersOf(open(copyOf(data)));
  for (const options of [{ keepsParquet: true }, {}]) {
    const store = open(data, { ...options, retention });
    do await store.tidy(hour(2));
    while (await store.catchUp());
    assert.deepEqual([await answersOf(store), store.usage().removedEarlyAtMs], [whole, 0]);
  }
  assert.ok(open(data).usage().bytes > retention.bytesMax);
});

test('rollups whose samples have expired keep their answers, and the later marks stay', async () => {
  const data = await oldData(4);
  const retention = { ...FOREVER, rawMs: 2 * HOUR_MS };
  await open(data, { retention }).tidy(hour(4));
  const before = await answersOf(open(copyOf(data), { retention }));
  const store = await catchUp(open(data, { retention }));
  assert.deepEqual([store.files(0, 'raw').length, formatsOf(store)], [2, 'converted.block']);
  assert.deepEqual(await answersOf(store), before);
  assert.deepEqual([before.aggregates[0], before.missing[0]], [(await expected(4)).aggregates[0], null]);
  assert.notEqual(before.missing[2], null);
  assert.deepEqual(await answersOf(open(data, { retention }), 2), await expected(4, 2));
});

test('a shard moves from a replica that has converted some files, and its new replica goes on', async () => {
  const source = open(await oldData(3));
  for (let step = 0; step < 3; step++) await source.catchUp();
  await storePart(source, 4);
  const data = tempDirectory('conversion');
  const heir = open(data);
  const { first, second } = pair(source, heir, ['b' as never]);
  assert.ok(await second.copyMissing(0, 4));
  assert.ok(await first.replicasHaveFiles(0));
  assert.equal(formatsOf(heir), 'parquet,converted.block,block');
  const restarted = await catchUp(open(data));
  assert.deepEqual([await answersOf(restarted), damagedIn(restarted)], [await expected(4), 0]);
});

test('replicas that convert at different speeds can still repair each other', async () => {
  const data = await oldData(11);
  const slow = open(data);
  const quick = await catchUp(open(await oldData(11)));
  await quick.tidy(hour(11));
  do await slow.tidy(hour(11));
  while (await slow.catchUp());
  damage(`${data}/history/blocks/raw/shard-0`, '4-');
  await slow.tidy(hour(11));
  assert.equal(damagedIn(slow), 1);
  await pair(slow, quick).first.copyMissing(0, 0);
  assert.deepEqual([await answersOf(slow), damagedIn(slow)], [await expected(11), 0]);
});

test('a merged Parquet file of a replica replaces the copies of its parts', async () => {
  const data = await oldData(8);
  const store = await catchUp(open(data, { keepsParquet: true }));
  const merged = await oldData(8);
  for (const level of HISTORY_LEVELS) await mergeParquet(`${merged}/history`, level);
  const other = open(merged);
  damage(`${data}/history/blocks/raw/shard-0`, '4-');
  await store.tidy(hour(8));
  await pair(store, other).first.copyMissing(0, 0);
  assert.deepEqual(await answersOf(await catchUp(store)), await expected(8));
  await until('the copy has each sample once', () => pathsIn(`${data}/history/raw`, /\.parquet$/).length === 1, 5_000);
});

test('a backup holds each sample once, and a damaged copy or sidecar does not fail it', async () => {
  const data = await oldData(2);
  const store = open(data, { keepsParquet: true });
  await storePart(store, 3);
  await catchUp(store);
  // The first file of samples is not converted yet, and has a sidecar.
  const held = await oldData(2);
  await addSidecars(`${held}/history`);
  rmSync(`${data}/${pathsIn(data, /blocks\/raw\/shard-0\/1-/)[0]}`);
  for (const path of pathsIn(held, /raw\/shard-0\/1-/)) cpSync(`${held}/${path}`, `${data}/${path}`);
  damage(`${data}/history/blocks/raw/shard-0`, '1-');
  for (const prefix of ['2-', '3-']) damage(`${data}/history/raw/shard-0`, prefix);

  const backup = tempDirectory('conversion');
  const files = openDataFiles(data);
  for (const file of files) await copyDataFile(file, `${backup}/${file.path}`);
  assert.deepEqual([await damagedFiles(backup, files), pathsIn(backup, /\.(block|parquet)$/).length], [[], 6]);
  assert.deepEqual(await answersOf(open(backup)), await expected(3));
});

test.run();
