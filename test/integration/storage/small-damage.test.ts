// level: slow
// Damage of a block costs only its own bytes, and is repaired from whatever still has them.
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type HistoryLevel, type HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { finish } from '../../../src/core/base/work.ts';
import { filesBelow, LOAD, openHistory, PART, START, storeEntries, storeParts } from '../../support/filled-history.ts';
import { damagedIn, mortalDisk, pair } from '../../support/history-faults.ts';
import { FOREVER, noPause } from '../../support/open-store.ts';
import { hostRows } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('small damage');
const RANGE = { startMs: START, endMs: START + 2 * HOUR_MS };
const BOTH = ['agent', 'exporter'];
const hostsOf = (names: readonly string[]) => names.map((host) => ({ host: host as HostId, labels: {} }));

/** Counts in rollups, where a sample that is in two files counts twice. */
async function count(store: HistoryStore, hosts = BOTH): Promise<[number, 'complete' | 'incomplete']> {
  const request = {
    ...RANGE,
    fn: parseFunction('count'),
    metrics: ['load'],
    hosts: [],
    labels: {},
    by: [],
    top: null,
    stepMs: null,
  };
  const query = { shards: [0], beforeMs: RANGE.endMs, recent: [], next: [], hosts: hostsOf(hosts), request };
  const { groups, missingThroughMs } = finish(merge(request, [await store.reduce(query, noPause)]));
  return [groups[0]?.values[0] ?? 0, missingThroughMs === null ? 'complete' : 'incomplete'];
}

const blockIn = (data: string, level: HistoryLevel, prefix = '1-'): string =>
  filesBelow(`${data}/history/blocks/${level}`, '.block').find((path) => basename(path).startsWith(prefix)) ?? '';

/** By default, it hits the first chunk. */
function flipBit(path: string, placeIn = (_: Buffer) => 2): void {
  const bytes = readFileSync(path);
  const at = placeIn(bytes);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
}

/** One block with two samples of each series of the hosts a, b and c. */
async function threeHosts(seriesEach = 1) {
  const data = tempDirectory('damage');
  const series = Array.from({ length: seriesEach }, (_, cpu) => ({ ...LOAD, labels: { cpu: `${cpu}` } }));
  const values = series.flatMap(() => [1, 2]);
  const rows = ['a', 'b', 'c'].map((host) => hostRows(host, series, [START, START + 15_000], values));
  await storeEntries(openHistory(data), 1, rows);
  return { data, rows, block: blockIn(data, 'minute') };
}

test('a flipped bit costs one chunk, also after a restart and on a new replica', async () => {
  const { data, block } = await threeHosts();
  flipBit(block);
  const store = openHistory(data);
  assert.equal(await count(store, ['a', 'b', 'c']), [4, 'incomplete']);
  const replica = openHistory(tempDirectory('replica'));
  await pair(store, replica).second.copyMissing(0, 0);
  for (const one of [store, openHistory(data), replica]) {
    await one.tidy(START);
    assert.equal(await count(one, ['a', 'b', 'c']), [4, 'incomplete']);
    assert.equal(await count(one, ['b', 'c']), [4, 'complete']);
    assert.is(damagedIn(one), 1);
  }
});

test('a damaged page costs its own chunks, and a damaged directory says that it costs all', async () => {
  const { data, block } = await threeHosts(512);
  const directoryAt = (bytes: Buffer) => bytes.length - 8 - bytes.readUInt32LE(bytes.length - 8);
  flipBit(block, (bytes) => directoryAt(bytes) - 1);
  assert.equal(await count(openHistory(data), ['a', 'b', 'c']), [2 * 1024, 'incomplete']);
  flipBit(`${block}.damaged`, directoryAt);
  assert.equal(await count(openHistory(data), ['a', 'b', 'c']), [0, 'incomplete']);
});

test('samples that are sent again are stored only where they were lost', async () => {
  const { data, rows, block } = await threeHosts();
  flipBit(block);
  const store = openHistory(data);
  await store.tidy(START);
  await storeEntries(store, 2, rows);
  rmSync(`${block}.damaged`);
  assert.equal(await count(openHistory(data), ['a', 'b', 'c']), [2, 'incomplete']);
});

function failingDisk(fails: (position: number, length: number) => boolean): Disk {
  const disk = createNodeDisk();
  return {
    ...disk,
    open(path, mode) {
      const file = disk.open(path, mode);
      return {
        ...file,
        readCached: () => null,
        read: (position, length, done) =>
          fails(position, length) ? done(new Error('EIO'), new Uint8Array(0)) : file.read(position, length, done),
      };
    },
  };
}

test('a read that fails once costs nothing', async () => {
  const { data } = await threeHosts(1024);
  for (let failing = 0, reads = 1; failing < reads; failing++) {
    reads = 0;
    const store = openHistory(data, { disk: failingDisk(() => reads++ === failing) });
    assert.equal(await count(store, ['a']), [2 * 1024, 'complete']);
    await store.tidy(START);
    assert.is(damagedIn(store), 0);
  }
});

test('bytes that the disk cannot read cost their chunk, until it reads them again', async () => {
  const { data } = await threeHosts(512);
  let isBad = true;
  const store = openHistory(data, { disk: failingDisk((at, length) => isBad && at <= 1000 && at + length > 1000) });
  await store.tidy(START);
  assert.equal([await count(store, ['a', 'b', 'c']), damagedIn(store)], [[6 * 512 - 2, 'incomplete'], 1]);
  isBad = false;
  await store.tidy(START);
  assert.equal([await count(store, ['a', 'b', 'c']), damagedIn(store)], [[6 * 512, 'complete'], 0]);
});

const PARTS = 17;
const entriesIn = (store: HistoryStore): string =>
  store
    .files(0, 'minute')
    .map(({ first, last }) => `${first}-${last}`)
    .join(' ');

/** Each merged file of one broker begins in a merged file of the other. The first one of `here` is damaged. */
async function mergedDifferently() {
  const here = tempDirectory('here');
  const there = tempDirectory('there');
  const retention = { ...FOREVER, rawMs: 4 * 8 * PART.ms };
  const store = openHistory(here, { retention });
  await storeParts(store, 1, PARTS);
  cpSync(here, there, { recursive: true });
  const other = openHistory(there, { retention });
  rmSync(blockIn(there, 'raw'));
  await other.acceptLoss([0]);
  await other.tidy(START);
  await pair(store, other).second.copyMissing(0, 0);
  await store.tidy(START);
  assert.equal([store, other].map(entriesIn), ['1-8 9-16 17-17', '1-1 2-9 10-17']);
  await until('the merged files are gone', () =>
    [here, there].every((data) => filesBelow(data, '.block').length === 6),
  );
  flipBit(blockIn(here, 'minute'));
  await store.tidy(START);
  return { here, there, store, other };
}

test('a replica that has merged other neighbours repairs a block, and a kill at any step doubles nothing', async () => {
  const { here, other } = await mergedDifferently();
  for (let changes = 0, isAlive = false; !isAlive; changes++) {
    const data = tempDirectory('mortal');
    cpSync(here, data, { recursive: true });
    const { disk, death, kill } = mortalDisk(changes);
    const copying = pair(openHistory(data, { disk }), other).first.copyMissing(0, 0);
    isAlive = await Promise.race([copying, death.then(() => false)]);
    await kill();
    const store = openHistory(data);
    const [samples, state] = await count(store);
    assert.ok(samples === PARTS * PART.samples || (samples < PARTS * PART.samples && state === 'incomplete'));
    await pair(store, other).first.copyMissing(0, 0);
    assert.equal([await count(store), damagedIn(store)], [[PARTS * PART.samples, 'complete'], 0], `${changes} changes`);
  }
});

test('a replica that keeps less takes nothing away, and a block of it that is added by hand doubles nothing', async () => {
  const { here, there, store } = await mergedDifferently();
  const other = openHistory(there, { retention: { ...FOREVER, rawMs: PART.ms, minuteMs: PART.ms } });
  await other.tidy(START + 2 * PART.ms);
  await pair(store, other).first.copyMissing(0, 0);
  assert.equal(await count(store, ['exporter']), [PARTS * PART.lasting, 'complete']);
  await pair(store, other).second.copyMissing(0, 0);
  assert.is(entriesIn(other), '2-9 10-17');

  const foreign = blockIn(there, 'minute', '10-');
  cpSync(foreign, foreign.replace(there, here));
  assert.equal(await count(openHistory(here), ['agent']), [PARTS * PART.dense, 'incomplete']);
});

test.run();
