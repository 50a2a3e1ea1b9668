// A broker knows which history files it has lost, and when its files will fill the disk. The files are empty blocks on a real disk.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { sep } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { blockTools } from '../../../src/actors/storage/history/blocks/node-tools.ts';
import { createFileExchange } from '../../../src/actors/storage/history/files/file-exchange.ts';
import type { HistoryEngine } from '../../../src/actors/storage/history/engine/history-engine.ts';
import { HISTORY_LEVELS, type HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { historyDirectories, ShardFiles } from '../../../src/actors/storage/history/files/shard-files.ts';
import type { Identity } from '../../../src/actors/base/stores/identity.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { missingHistory } from '../../../src/cli/manage/backup/missing-history.ts';
import type { OpenCopy } from '../../../src/cli/manage/backup/open-copy.ts';
import { BlockWriter } from '../../../src/core/data/blocks/block-writer.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { historyFile } from '../../../src/core/data/history/files.ts';
import { timeUntilFull } from '../../../src/core/data/history/growth.ts';
import type { Retention } from '../../../src/core/data/history/retention.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { DAY_MS, HOUR_MS } from '../../../src/core/base/text/units.ts';
import { noPause, openStore, shared, type StoreOptions } from '../../support/open-store.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('missing history');
const START = Date.UTC(2026, 11, 10);
const FOREVER = { rawMs: 1e15, minuteMs: 1e15, bytesMax: Number.POSITIVE_INFINITY };
const pieces: Uint8Array[] = [];
new BlockWriter(blockTools, (bytes) => void pieces.push(bytes.slice())).finish();
const ROWS = Buffer.concat(pieces);
const WRITTEN = { checksum: crc32c(ROWS), bytes: ROWS.length };

function createBroker(retention: Retention = FOREVER, options: Partial<StoreOptions> = {}) {
  const data = tempDirectory('missing');
  let hour = 0;
  const engine: Partial<HistoryEngine> = {
    async write(_part, paths) {
      for (const path of [paths.raw, paths.minute]) writeFileSync(path, ROWS);
      return {
        raw: WRITTEN,
        minute: WRITTEN,
        fromMs: START + (hour - 1) * HOUR_MS,
        toMs: START + hour * HOUR_MS - 1_000,
      };
    },
    async merge(_files, draft) {
      writeFileSync(draft, ROWS);
      return WRITTEN;
    },
  };
  const open = () =>
    openStore({ ...options, ...historyDirectories(data), retention, engine: shared(engine as HistoryEngine) });
  const broker = {
    data,
    store: open(),
    /** Stores a part of ten entries for each hour. */
    async write(...hours: number[]) {
      for (hour of hours) {
        const after = broker.store.storedThrough(0);
        await broker.store.store(0, { first: after + 1, last: after + 10 }, async () => null);
      }
      return broker;
    },
    restart: () => (broker.store = open()),
    /** @param paths folders, or the beginning of a file's path, such as `history/blocks/raw/shard-0/11-`. */
    remove(...paths: string[]) {
      const all = readdirSync(data, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll(sep, '/'));
      for (const path of all.filter((each) =>
        paths.some((one) => each === one || (one.endsWith('-') && each.startsWith(one))),
      ))
        rmSync(`${data}/${path}`, { recursive: true, force: true });
    },
  };
  return broker;
}

const markedIn = (store: HistoryStore, kind: 'damaged' | 'accepted' = 'damaged') =>
  HISTORY_LEVELS.flatMap((level) => store.missing(0, level)[kind].map(({ first, last }) => `${level} ${first}-${last}`))
    .sort()
    .join(', ');

async function isComplete(store: HistoryStore, hour: number): Promise<boolean> {
  const range = { startMs: START + (hour - 0.75) * HOUR_MS, endMs: START + (hour - 0.25) * HOUR_MS };
  const read = await store.read(
    { shard: 0, host: 'a' as HostId, ...range, metrics: [], maxRows: 1, recent: [] },
    noPause,
  );
  assert.is(store.hasAll([0], range.startMs, range.endMs), read.missingThroughMs === null);
  return read.missingThroughMs === null;
}

const [RAW, MINUTE] = ['history/blocks/raw/shard-0', 'history/blocks/minute/shard-0'];
const [ALL_RAW, ALL_MINUTE] = ['raw 1-10, raw 11-20, raw 21-30', 'minute 1-10, minute 11-20, minute 21-30'];

/** What is removed, an hour that it has, and what is missing: with the list, and in the directory of an older release. */
const LOSSES: readonly (readonly [string[], number, string, string?])[] = [
  [[`${RAW}/1-`], 1, 'raw 1-10'],
  [[`${RAW}/11-`], 2, 'raw 11-20'],
  [[`${RAW}/21-`], 3, 'raw 21-30'],
  [[`${MINUTE}/1-`], 1, 'minute 1-10'],
  [[`${MINUTE}/21-`], 3, 'minute 21-30'],
  [[`${RAW}/1-`, `${MINUTE}/1-`], 1, 'minute 1-10, raw 1-10'],
  [[`${RAW}/11-`, `${MINUTE}/11-`], 2, 'minute 11-20, raw 11-20'],
  [[`${RAW}/21-`, `${MINUTE}/21-`], 3, 'minute 21-30, raw 21-30', ''],
  [[RAW], 3, ALL_RAW],
  [['history/blocks/minute'], 3, ALL_MINUTE],
  [['history'], 3, `${ALL_MINUTE}, ${ALL_RAW}`, ''],
];

for (const [paths, hour, missing, withoutList = missing] of LOSSES)
  test(`a broker notices the loss of ${paths.join(' and ')}`, async () => {
    for (const when of ['running', 'stopped', 'older']) {
      const broker = await createBroker().write(1, 2, 3);
      broker.remove(...paths, ...(when === 'older' ? ['history-lists'] : []));
      if (when === 'running') await broker.store.tidy(START);
      else broker.restart();
      const expected = when === 'older' ? withoutList : missing;
      assert.is(markedIn(broker.store), expected, when);
      assert.is(await isComplete(broker.store, hour), expected === '', when);
      assert.is(markedIn(broker.restart()), expected, `${when}, after a restart`);
    }
  });

test('the newest converted samples are missed even if their rollups were merged', async () => {
  const broker = createBroker({ ...FOREVER, rawMs: 24 * HOUR_MS });
  function writeConverted(level: string, fromHour: number, toHour: number): void {
    const entries = { first: 10 * fromHour + 1, last: 10 * toHour };
    const times = { fromMs: START + fromHour * HOUR_MS, toMs: START + toHour * HOUR_MS - 1_000 };
    const { name } = historyFile({ ...entries, ...times, checksum: WRITTEN.checksum, format: 'converted.block' });
    const folder = `${broker.data}/history/blocks/${level}/shard-0`;
    mkdirSync(folder, { recursive: true });
    writeFileSync(`${folder}/${name}`, ROWS);
  }
  for (let hour = 0; hour < 7; hour++) writeConverted('raw', hour, hour + 1);
  writeConverted('minute', 0, 8);
  assert.is(markedIn(broker.restart()), 'raw 71-80');
  assert.equal([await isComplete(broker.store, 7), await isComplete(broker.store, 8)], [true, false]);
});

for (const [name, retention] of Object.entries({
  age: { ...FOREVER, rawMs: 2 * HOUR_MS, minuteMs: 4 * HOUR_MS },
  size: { ...FOREVER, bytesMax: 3 * ROWS.length },
}))
  test(`what retention removes by ${name} is no loss, also with late rows`, async () => {
    const broker = createBroker(retention);
    for (const [now, hour] of [1, 2, 1, 4, 5, 2, 7, 8, 9, 10, 3, 0, 0, 0, 0, 0].entries()) {
      if (hour > 0) await broker.write(hour);
      await broker.store.tidy(START + (now + 1) * HOUR_MS);
      assert.is(markedIn(broker.restart()), '', `hour ${now}`);
      broker.remove('history-lists');
      assert.is(markedIn(broker.restart()), '', `hour ${now}, without the list`);
    }
  });

test('the oldest file that retention has kept is missed, until it would have expired', async () => {
  const broker = await createBroker({ ...FOREVER, rawMs: 2 * HOUR_MS }).write(1, 2, 3, 4);
  await broker.store.tidy(START + 4 * HOUR_MS);
  broker.remove(RAW);
  assert.is(markedIn(broker.restart()), 'raw 21-30, raw 31-40');
  await broker.store.tidy(START + 5 * HOUR_MS);
  assert.is(markedIn(broker.restart()), 'raw 31-40');
});

test('lost files at the end are written again if the log has all their entries', async () => {
  const broker = await createBroker().write(1, 2, 3);
  broker.remove('history');
  broker.restart().progress(0).rewind({ first: 15, last: 30 });
  assert.equal([broker.store.storedThrough(0), broker.store.progress(0).settledThrough], [20, 20]);
  await broker.write(3);
  assert.is(markedIn(broker.store), 'minute 1-10, minute 11-20, raw 1-10, raw 11-20');
});

test('a backup between the two files of a part lacks nothing, because the log has the rows', async () => {
  const broker = await createBroker().write(1);
  const list = `${broker.data}/history-lists/shard-0/files.json`;
  const before = readFileSync(list);
  await broker.write(2);
  broker.remove(`${MINUTE}/11-`);
  writeFileSync(list, before);
  const ports = { disk: createNodeDisk(), ...historyDirectories(broker.data), afterReads() {}, warn() {} };
  const { minute, storedThrough } = new ShardFiles(0, { ...ports, hasSizeLimit: true, logStart: 11 });
  assert.equal([minute.missing.damaged, storedThrough], [[], 10]);
});

test('a backup fails while its broker has not copied a shard, or the history from before its log', async () => {
  const identity = { broker: 'b1', founding: { replicas: 3 }, memberList: { members: { b1: '' } } };
  for (const [risk, firstIndex, problem] of [
    [null, 11, /^$/],
    ['nothing', 1, /b1 has not copied all of shard-0 yet/],
    ['learner', 11, /b1 has not copied all of shard-0 yet/],
    [null, 31, /b1 has not copied all of shard-0 yet/],
  ] as const) {
    const { data, store } = await createBroker().write(1);
    const log = { recovered: () => ({ firstIndex }) };
    const opened = { plan: { groups: [{ group: 'shard-0', risk }] }, recovery: { log } };
    await store.tidy(START);
    const { problems } = missingHistory(data, opened as unknown as OpenCopy, identity as unknown as Identity);
    assert.match(problems.join(), problem);
  }
});

function copy(from: HistoryStore, to: HistoryStore): Promise<boolean> {
  const ids = ['a', 'b'] as BrokerId[];
  const exchangeOf = (self: string, store: HistoryStore): ReturnType<typeof createFileExchange> =>
    createFileExchange(
      {
        ...{ self: self as BrokerId, brokers: () => ids.map((id) => ({ id })), replicasOf: () => ids, nextOf: () => 0 },
        client: () => ({ readHistory: exchangeOf('a', from).answer }),
      },
      store,
      () => {},
    );
  return exchangeOf('b', to).copyMissing(0, 0);
}

test('an accepted loss stays in answers, goes to new replicas, and covers no later loss', async () => {
  const [broker, intact] = [await createBroker().write(1, 2, 3), await createBroker().write(1, 2, 3)];
  broker.remove(`${RAW}/21-`);
  assert.equal([await broker.store.acceptLoss([0]), await broker.store.acceptLoss([0])], [1, 0]);
  const replica = createBroker();
  await copy(broker.restart(), replica.store);
  for (const { store } of [broker, replica])
    assert.equal([markedIn(store, 'accepted'), await isComplete(store, 3)], ['raw 21-30', false]);

  broker.remove(RAW);
  assert.equal([markedIn(broker.restart()), markedIn(broker.store, 'accepted')], [ALL_RAW, 'raw 21-30']);
  await copy(intact.store, broker.store);
  assert.equal([markedIn(broker.store), markedIn(broker.store, 'accepted')], ['', '']);
});

test('a copy that can never finish leaves a gap', async () => {
  const broker = await createBroker().write(1);
  broker.store.progress(0).abandonCopy(30, START + 3 * HOUR_MS);
  assert.is(markedIn(broker.store), '', 'without a copy, the entries had no rows');
  broker.store.progress(0).beginCopy();
  await broker.store.tidy(START);
  broker
    .restart()
    .progress(0)
    .abandonCopy(30, START + 3 * HOUR_MS);
  assert.equal([markedIn(broker.store), await isComplete(broker.store, 3)], ['minute 11-30, raw 11-30', false]);
});

test('the disk is predicted to fill only if retention does not stop the growth in time', () => {
  /** Samples take 24 GB a day, and rollups a tenth of that. */
  function daysLeft(ageDays: number, freeGb: number, changed: Partial<Retention> = {}): number {
    const retention = { rawMs: 7 * DAY_MS, minuteMs: 400 * DAY_MS, bytesMax: Number.POSITIVE_INFINITY, ...changed };
    const filesOf = (bytes: number, keptMs: number) =>
      Array.from({ length: Math.min(ageDays * 24, keptMs / HOUR_MS) }, (_, age) => ({
        ...{ name: '', first: 1, last: 1, checksum: 0, bytes, format: 'block' as const },
        ...{ fromMs: START - (age + 1) * HOUR_MS, toMs: START - age * HOUR_MS },
      }));
    const kept = { raw: filesOf(1e9, retention.rawMs), minute: filesOf(1e8, retention.minuteMs) };
    return Math.round(timeUntilFull(kept, retention, freeGb * 1e9, START) / DAY_MS);
  }
  assert.is(daysLeft(0, 0), 30, 'no files');
  assert.is(daysLeft(1, 80), 3);
  assert.is(daysLeft(1, 80, { bytesMax: 100e9 }), 30);
  assert.is(daysLeft(1, 80, { bytesMax: 120e9 }), 3, 'the limit is above the room');
  assert.is(daysLeft(1, 80, { rawMs: 2 * DAY_MS, minuteMs: 7 * DAY_MS }), 30);
  assert.is(daysLeft(10, 14), 5, 'only the rollups still grow');
});

test('the disk counts as full when the log refuses writes', async () => {
  const disk = { ...createNodeDisk(), free: () => limits.log.reserveBytes + 48 * 2 * ROWS.length };
  const { store } = await createBroker(FOREVER, { disk }).write(1, 2, 3);
  assert.is(Math.round(store.timeUntilFull(START + 3 * HOUR_MS) / DAY_MS), 2);
});

test('a broker remembers that the size limit has removed files early, until the limit is raised', async () => {
  const retention = { ...FOREVER, rawMs: 2 * HOUR_MS, bytesMax: 6 * ROWS.length };
  const broker = await createBroker(retention).write(1, 2, 3, 4);
  await broker.store.tidy(START + 4 * HOUR_MS);
  assert.is(broker.store.files(0, 'raw').length, 2);
  assert.is(broker.store.usage().removedEarlyAtMs, 0, 'these files have expired');
  await broker.write(5);
  await broker.store.tidy(START + 5 * HOUR_MS - 60_000);
  assert.is(broker.store.usage().removedEarlyAtMs, START + 5 * HOUR_MS - 60_000);
  assert.is(broker.restart().usage().removedEarlyAtMs, START + 5 * HOUR_MS - 60_000);
  retention.bytesMax *= 2;
  assert.is(broker.restart().usage().removedEarlyAtMs, 0);
});

test('a shard that moves away takes no room from those that stay', async () => {
  const { store } = await createBroker({ ...FOREVER, bytesMax: 4 * ROWS.length }).write(1, 2);
  await store.store(1, { first: 1, last: 10 }, async () => null);
  await store.tidy(START + 2 * HOUR_MS, START + 2 * HOUR_MS, (shard) => shard === 0);
  assert.equal([store.files(0, 'raw').length, store.files(1, 'raw').length], [2, 1]);
});

test.run();
