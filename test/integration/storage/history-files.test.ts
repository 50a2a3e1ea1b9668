// level: slow
// History files on a real disk: crashes at any moment, retention, SQL.
// watchdog: 180s
import { cpSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { constants, getPriority } from 'node:os';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { openDatabase } from '../../../src/actors/storage/history/parquet/database.ts';
import { exactRows } from '../../../src/actors/storage/history/parquet/short-values.ts';
import type { EngineProcess, EngineProcesses } from '../../../src/actors/storage/history/engine/engine-client.ts';
import {
  type CopiedFile,
  HISTORY_LEVELS,
  type HistoryReduce,
  type HistoryStore,
  type PartCopy,
} from '../../../src/actors/storage/history/history-store.ts';
import { engineProcesses } from '../../../src/actors/transports/host/engine-processes.ts';
import { copyDataFile, openDataFiles } from '../../../src/cli/manage/backup/data-files.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { historyFile, parseHistoryFile } from '../../../src/core/data/history/files.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { finish } from '../../../src/core/base/work.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { damage, damagedIn, mortalDisk, pair } from '../../support/history-faults.ts';
import { migrate, turnIntoParquet } from '../../support/old-parquet.ts';
import {
  engineHere,
  FOREVER,
  noPause,
  openStore,
  samplesIn,
  shared,
  startEngine,
  type StoreOptions,
} from '../../support/open-store.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('history files');
const HOUR = 3_600_000;
const START = Date.UTC(2026, 11, 10, 6);
const LOAD = { metric: 'load', labels: {}, unit: '1', kind: 'gauge' } as const;

const sharedEngine = engineHere();
// The machine may be slow.
Object.assign(limits.history, { conversionWaitMs: 120_000 });

const open = (directory: string, options: Partial<StoreOptions> = {}): HistoryStore =>
  openStore({ directory, engine: sharedEngine, ...options });

/** Every part is an hour of one host: a row every four seconds, which is often enough for rollups. */
const ROWS = 900;
function storePart(store: HistoryStore, part: number, copy?: PartCopy): Promise<void> {
  const times = Array.from({ length: ROWS }, (_, row) => START + (part - 1) * HOUR + row * 4_000);
  const rows = [
    [
      hostRows(
        'a',
        [LOAD],
        times,
        times.map((_, row) => row / 10),
      ),
    ],
    null,
  ];
  return store.store(0, { first: part, last: part }, async () => rows.shift() ?? null, copy);
}

const queryFor = (fn: string, stepMs: number | null = null): HistoryReduce => ({
  shards: [0],
  beforeMs: START + 100 * HOUR,
  recent: [],
  next: [],
  hosts: [{ host: 'a' as HostId, labels: {} }],
  request: {
    fn: parseFunction(fn),
    metrics: ['load'],
    hosts: [],
    labels: {},
    by: [],
    top: null,
    startMs: START,
    endMs: START + 100 * HOUR,
    stepMs,
  },
});

/** Counts in rollups; with a step that is no whole minute, in samples. */
async function count(store: HistoryStore, stepMs: number | null = null): Promise<number> {
  const query = queryFor('count', stepMs);
  const [group] = finish(merge(query.request, [await store.reduce(query, noPause)])).groups;
  return group?.samples.reduce((sum, samples) => sum + samples, 0) ?? 0;
}
const ODD_STEP = HOUR + 1_000;

test('all threads that write files give way to the broker', async () => {
  const store = open(tempDirectory('history-priority'), { engine: startEngine() });
  await storePart(store, 1);
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').trim().split(' ');
  const child = children.find((pid) => !readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('esbuild'));
  const priorities = readdirSync(`/proc/${child}/task`).map((thread) => getPriority(Number(thread)));
  store.stop();
  assert.equal([...new Set(priorities)], [constants.priority.PRIORITY_BELOW_NORMAL]);
});

test('a query is answered while the process that writes gets no processor time', async () => {
  let isStarved = false;
  const processes: EngineProcesses = {
    spawn(on) {
      const child = engineProcesses.spawn(on);
      return { ...child, send: (call) => isStarved || child.send(call) };
    },
  };
  const store = open(tempDirectory('history-starved'), { engine: startEngine(processes) });
  await storePart(store, 1);
  isStarved = true;
  const writing = storePart(store, 2).catch(describeError);
  assert.is(await count(store), ROWS);
  store.stop();
  assert.match(String(await writing), /this broker is stopping/);
});

test('calls to a stopped history fail at once', async () => {
  const engine = startEngine();
  engine.stop();
  assert.match(await engine.forget('part').then(String, describeError), /this broker is stopping/);
});

/**
 * Processes that are killed at the calls in `fatal`, in that order: a few milliseconds into the call, or when it is done.
 * Its answer never arrives, so each kill breaks a call, however fast the machine is.
 */
function killedAt(fatal: string[]): EngineProcesses {
  const random = createRandom(7);
  return {
    spawn(on) {
      let isDoomed = false;
      const child = engineProcesses.spawn({
        ...on,
        answer: (answer) => (isDoomed ? child.kill() : on.answer(answer)),
      });
      const send: EngineProcess['send'] = (call) => {
        child.send(call);
        if (isDoomed || call.method !== fatal[0]) return;
        fatal.shift();
        isDoomed = true;
        setTimeout(child.kill, random.integer(0, 40));
      };
      return { ...child, send };
    },
  };
}

test('a process that is killed at any moment of writing or merging loses and doubles nothing', async () => {
  const directory = tempDirectory('history-killed');
  const fatal = ['add', 'write', 'write', 'merge', 'merge', 'add', 'write', 'merge'];
  const processes = killedAt(fatal);
  let store = open(directory, { engine: startEngine(processes) });
  const attempt = async (part: number): Promise<boolean> => {
    try {
      await storePart(store, part);
      await store.tidy(START + 100 * HOUR);
      return true;
    } catch (error) {
      assert.match(describeError(error), /the history process has ended/, describeError(error));
      return false;
    }
  };
  for (let part = 1; part <= 16; part++) {
    await until(`part ${part} is stored`, () => attempt(part), 60_000);
    if (part % 5 !== 0) continue;
    // The broker itself was killed, too.
    store.stop();
    store = open(directory, { engine: startEngine(processes) });
    assert.is(store.storedThrough(0), part);
  }
  await until('everything is counted once', async () => (await count(store).catch(() => 0)) === 16 * ROWS);
  assert.equal(fatal, []);
  store.stop();
  const names = readdirSync(`${directory}/blocks/raw/shard-0`);
  assert.ok(names.length < 16, 'files were merged');
});

test('a broker that is killed between any two changes of its files loses and doubles nothing', async () => {
  const engine = sharedEngine;
  const template = tempDirectory('history-template');
  const before = open(template, { engine });
  const parts = 8;
  for (let part = 1; part < parts; part++) await storePart(before, part);

  let isAlive = false;
  for (let changes = 0; !isAlive; changes++) {
    const directory = tempDirectory('history-mortal');
    cpSync(template, directory, { recursive: true });
    const { disk, death } = mortalDisk(changes);
    const store = open(directory, { engine, disk });
    // The last part is stored, and all are merged.
    const work = storePart(store, parts).then(() => store.tidy(START + 100 * HOUR));
    isAlive = await Promise.race([
      work.then(
        () => true,
        () => false,
      ),
      death.then(() => false),
    ]);

    const again = open(directory, { engine });
    assert.ok(again.storedThrough(0) >= parts - 1);
    await storePart(again, parts);
    await again.tidy(START + 100 * HOUR);
    assert.is(await count(again), parts * ROWS, `killed after ${changes} changes`);
    assert.is(await count(again, ODD_STEP), parts * ROWS, `samples, killed after ${changes} changes`);
    assert.is(damagedIn(again), 0);
    assert.ok(changes < 100);
  }
});

test('old samples go before their rollups, and answers say what is missing', async () => {
  const directory = tempDirectory('history-retention');
  const store = open(directory, { retention: { rawMs: 2 * HOUR, minuteMs: 4 * HOUR, bytesMax: 1e15 } });
  for (let part = 1; part <= 6; part++) await storePart(store, part);
  const before = store.usage();
  await store.tidy(START + 6 * HOUR);
  assert.equal([before.removedBeforeMs, store.usage().removedBeforeMs], [0, START + 4 * HOUR]);
  assert.ok(store.usage().bytes > 0 && store.usage().bytes < before.bytes);
  // Hours five and six are left as samples, and hours three to six as rollups.
  const byHour = queryFor('count', HOUR);
  const result = finish(merge(byHour.request, [await store.reduce(byHour, noPause)]));
  assert.equal([...(result.groups[0]?.values ?? [])].map((value) => value || 0).slice(0, 7), [
    0,
    0,
    ROWS,
    ROWS,
    ROWS,
    ROWS,
    0,
  ]);
  assert.is(result.missingThroughMs, START + 2 * HOUR - 1);
  // Within a minute that is left only as a rollup, the whole minute counts.
  const seconds = queryFor('count');
  const [startMs, endMs] = [START + 2 * HOUR + 10_000, START + 2 * HOUR + 50_000];
  const minute = await store.reduce({ ...seconds, request: { ...seconds.request, startMs, endMs } }, noPause);
  assert.is(finish(merge(seconds.request, [minute])).groups[0]?.values[0], 15);
  assert.equal([minute.isWidened, result.isWidened], [true, undefined]);
  const refused = await store.reduce(queryFor('p95'), noPause).then(() => '', describeError);
  assert.match(refused, /p95 needs all samples, and they are complete only since 2026-12-10T10:00:00/);
  store.stop();
});

test('the log says once a day that the size limit removes files early', async () => {
  const log: string[] = [];
  const retention = { ...FOREVER, rawMs: 3 * HOUR };
  const store = open(tempDirectory('history-size'), { retention, warn: (line) => log.push(line) });
  for (let part = 1; part <= 4; part++) await storePart(store, part);
  await store.tidy(START + 4 * HOUR);
  assert.equal([store.files(0, 'raw').length, log], [3, []], 'old files go without a warning');

  Object.assign(retention, { rawMs: 1e15, bytesMax: 10 });
  await store.tidy(START + 4 * HOUR);
  await storePart(store, 5);
  await store.tidy(START + 5 * HOUR);
  assert.equal(log, [
    'the history exceeds 10 bytes (--retention-bytes), so files are removed early: samples are complete only since 2026-12-10T10:00:00.000Z',
  ]);
  await storePart(store, 6);
  await store.tidy(START + 28 * HOUR);
  assert.is(log.length, 2);
  store.stop();
});

test('a file with rows from the future keeps no later file, and does not make answers incomplete', async () => {
  const store = open(tempDirectory('history-future'), { retention: { ...FOREVER, rawMs: 3 * HOUR } });
  await storePart(store, 1);
  const future = [[hostRows('a', [LOAD], [START + 10_000 * HOUR], [1])], null];
  await store.store(0, { first: 2, last: 2 }, async () => future.shift() ?? null);
  for (let part = 3; part <= 7; part++) await storePart(store, part);
  await store.tidy(START + 7 * HOUR);
  assert.equal(
    store.files(0, 'raw').map(({ first }) => first),
    [5, 6, 7],
  );
  const range = { startMs: START + 5 * HOUR, endMs: START + 7 * HOUR };
  const read = await store.read(
    { shard: 0, host: 'a' as HostId, ...range, metrics: [], maxRows: 2_000, recent: [] },
    noPause,
  );
  assert.equal([read.timestamps.length, read.missingThroughMs], [2 * ROWS, null]);
  store.stop();
});

test('a new replica copies the files; a flipped bit is found, said, and repaired from the other broker', async () => {
  const [here, there] = [tempDirectory('history-here'), tempDirectory('history-there')];
  const [store, other] = [open(here), open(there)];
  const parts = 8;
  for (let part = 1; part <= parts; part++) await storePart(store, part);
  const { second } = pair(store, other);
  assert.ok(await second.copyMissing(0, 0));
  assert.is(other.storedThrough(0), parts);
  assert.is(await count(other), parts * ROWS);
  store.stop();

  damage(`${here}/blocks/minute/shard-0`, '1-');
  const log: string[] = [];
  const damaged = open(here, { warn: (line) => log.push(line) });
  const query = queryFor('count');
  const partial = await damaged.reduce(query, noPause);
  assert.is(finish(merge(query.request, [partial])).groups[0]?.values[0], (parts - 1) * ROWS);
  assert.is(partial.missingThroughMs, START + HOUR - 4_000);
  assert.is(damagedIn(damaged), 1);

  // Meanwhile the other broker has merged its files.
  const now = START + parts * HOUR;
  await Promise.all([damaged.tidy(now), other.tidy(now)]);
  assert.is(other.files(0, 'minute').length, 1);
  assert.ok(await pair(damaged, other).first.copyMissing(0, 0));
  assert.is(damagedIn(damaged), 0);
  assert.is(log.length, 2);
  assert.match(log[1] ?? '', /minute\/shard-0\/1-1\..* was replaced by another broker's copy/);
  assert.is(await count(damaged), parts * ROWS);
  damaged.stop();
  other.stop();
});

test('the copy of a part is stored only if it is intact; otherwise the part is written', async () => {
  const leader = open(tempDirectory('history-leader'));
  const directory = tempDirectory('history-follower');
  const written: number[] = [];
  for (const part of [1, 2, 3]) {
    await storePart(leader, part);
    const [raw, minute] = (await Promise.all(
      HISTORY_LEVELS.map(async (level) => {
        const file = leader.files(0, level)[part - 1];
        return { file, contents: await leader.readFile(0, level, file?.name ?? '', 0) };
      }),
    )) as [CopiedFile, CopiedFile];
    if (part === 2) minute.contents[10] = (minute.contents[10] ?? 0) ^ 1;
    const engine = shared(sharedEngine);
    engine.write = (...all) => (written.push(part), sharedEngine.write(...all));
    await storePart(open(directory, { engine }), part, { raw, minute });
  }
  const follower = open(directory);
  assert.equal([written, await count(follower), damagedIn(follower)], [[2], 3 * ROWS, 0]);
  const names = (store: HistoryStore) =>
    HISTORY_LEVELS.flatMap((level) => store.files(0, level).map(({ name }) => name));
  assert.equal(names(follower), names(leader));
});

test('stale markers go with their file to another broker and into a backup, and stay as long as its samples', async () => {
  const [here, there, restored] = [tempDirectory('marks'), tempDirectory('marks-copy'), tempDirectory('marks-backup')];
  const [store, other] = [open(here), open(there)];
  // The second file has no rows at all.
  const parts = [[1, STALE], [STALE], [Number.NaN, 3, STALE]];
  for (const [hour, values] of parts.entries()) {
    const samples = values.map((value, at) => [0, START + hour * HOUR + at, value] as const);
    const chunks = [[sampleRecord('a', [LOAD], samples)]];
    await store.store(0, { first: hour + 1, last: hour + 1 }, async () => chunks.shift() ?? null);
  }
  async function valuesIn(one: HistoryStore) {
    const query = { hosts: [{ host: 'a' as HostId }], startMs: START, endMs: START + 3 * HOUR };
    const { series, missingThroughMs } = await samplesIn(one, query);
    return [series[0]?.values, series[0]?.ends.map((time) => time - START), missingThroughMs];
  }
  assert.ok(await pair(store, other).second.copyMissing(0, 0));
  for (const file of openDataFiles(here)) await copyDataFile(file, `${restored}/${file.path}`);
  const fromBackup = open(restored, { retention: { ...FOREVER, rawMs: HOUR, minuteMs: 1.5 * HOUR } });
  for (const one of [other, fromBackup])
    assert.equal(await valuesIn(one), [[1, Number.NaN, 3], [1, HOUR, 2 * HOUR + 2], null]);
  await fromBackup.tidy(START + 3 * HOUR);
  assert.equal(await valuesIn(fromBackup), [[Number.NaN, 3], [2 * HOUR + 2], START + HOUR + 59_999]);
});

test('files of earlier versions are read together with later ones', async () => {
  const data = tempDirectory('history-earlier');
  const directory = `${data}/history`;
  const store = open(directory);
  const parts = 8;
  for (let part = 1; part <= parts; part++) await storePart(store, part);
  store.stop();
  await turnIntoParquet(data);
  const connection = await (await openDatabase(1, 1e8, tempDirectory('history-earlier-sql'))).connect();
  for (const level of ['raw', 'minute'] as const) {
    const folder = `${directory}/${level}/shard-0`;
    for (const name of readdirSync(folder).filter((one) => /^[1-4]-/.test(one))) {
      // Earlier versions stored the values as they are, without the number of their decimals.
      await connection.run(
        `copy (from ${exactRows(level, [`${folder}/${name}`])}) to '${folder}/earlier' (format parquet)`,
      );
      const file = parseHistoryFile(name);
      assert.ok(file);
      const checksum = crc32c(readFileSync(`${folder}/earlier`));
      renameSync(`${folder}/earlier`, `${folder}/${historyFile({ ...file, checksum }).name}`);
      rmSync(`${folder}/${name}`);
    }
  }
  await migrate(data);
  const mixed = open(directory);
  const read = {
    shard: 0,
    host: 'a' as HostId,
    startMs: START,
    endMs: START + parts * HOUR,
    metrics: [],
    recent: [],
  };
  const { columns } = await mixed.read({ ...read, maxRows: parts * ROWS }, noPause);
  const expected = Array.from({ length: parts * ROWS }, (_, row) => (row % ROWS) / 10);
  assert.equal([...(columns[0]?.values ?? [])], expected);
  const query = queryFor('max', HOUR);
  const [group] = finish(merge(query.request, [await mixed.reduce(query, noPause)])).groups;
  assert.equal(
    [...(group?.values ?? [])].slice(0, parts),
    Array.from({ length: parts }, () => (ROWS - 1) / 10),
  );
  mixed.stop();
});

test('damage of a file that is in use, or that nobody reads, is found in the background', async () => {
  const directory = tempDirectory('history-scrubbed');
  const store = open(directory);
  for (let part = 1; part <= 2; part++) await storePart(store, part);
  assert.is(await count(store), 2 * ROWS);
  await store.tidy(START);
  assert.is(damagedIn(store), 0);
  damage(`${directory}/blocks/raw/shard-0`, '2-');
  await store.tidy(START);
  assert.is(damagedIn(store), 1);
  store.stop();
});

test('a file that has gone is found in the background', async () => {
  const directory = tempDirectory('history-lost');
  const store = open(directory);
  await storePart(store, 1);
  const folder = `${directory}/blocks/raw/shard-0`;
  for (const name of readdirSync(folder)) rmSync(`${folder}/${name}`);
  await store.tidy(START);
  assert.is(damagedIn(store), 1);
  assert.is(damagedIn(open(directory)), 1, 'also after a restart');
  store.stop();
});

test('the files of a shard that has moved away are needed until the new replica has copied them', async () => {
  const [store, heir] = [open(tempDirectory('history-leaver')), open(tempDirectory('history-heir'))];
  await storePart(store, 1);
  const { first, second } = pair(store, heir, ['b'] as BrokerId[]);
  assert.not(await first.replicasHaveFiles(0));
  assert.ok(await second.copyMissing(0, 0));
  assert.ok(await first.replicasHaveFiles(0));
  assert.is(await count(heir), ROWS);
});

for (const isKnown of [true, false])
  test(`a copy from a broker with a damaged file says what is missing (${isKnown ? 'found before' : 'found by the copy'})`, async () => {
    const [from, to] = [tempDirectory('a'), tempDirectory('b')];
    const [source, intact] = [open(from), open(tempDirectory('c'))];
    for (const store of [source, intact]) for (let part = 1; part <= 3; part++) await storePart(store, part);
    damage(`${from}/blocks/minute/shard-0`, '2-');
    if (isKnown) await source.tidy(START);
    assert.ok(await pair(source, open(to)).second.copyMissing(0, 3));

    const restarted = open(to);
    assert.is(await count(restarted), 3 * ROWS, 'the samples stand in for their rollups');
    assert.is((await restarted.reduce(queryFor('count'), noPause)).missingThroughMs, START + 2 * HOUR - 4_000);
    await pair(intact, restarted).second.copyMissing(0, 3);
    assert.is(await count(restarted), 3 * ROWS);
    assert.is((await restarted.reduce(queryFor('count'), noPause)).missingThroughMs, null);
  });

test('files that were lost while the broker was stopped are reported, not merged over, and repaired', async () => {
  const [directory, intact] = [tempDirectory('a'), tempDirectory('b')];
  for (let part = 1; part <= 10; part++) await storePart(open(directory), part);
  cpSync(directory, intact, { recursive: true });
  for (const folder of HISTORY_LEVELS.map((level) => `${directory}/blocks/${level}/shard-0`))
    for (const name of readdirSync(folder).filter((one) => one.startsWith('2-'))) rmSync(`${folder}/${name}`);
  const store = open(directory);
  assert.is(damagedIn(store), 2);
  await store.tidy(START);
  assert.equal(
    store.files(0, 'minute').map(({ first, last }) => `${first}-${last}`),
    ['1-1', '3-10'],
  );
  assert.is((await store.reduce(queryFor('count'), noPause)).missingThroughMs, START + 2 * HOUR - 4_000);
  await pair(store, open(intact)).first.copyMissing(0, 0);
  assert.equal([await count(store), damagedIn(store)], [10 * ROWS, 0]);

  rmSync(`${intact}/blocks/minute`, { recursive: true });
  assert.is(await count(open(intact), ODD_STEP), 10 * ROWS, 'samples stay without their rollups');
});

test('a late row does not hide that retention has removed samples, not even on a new replica', async () => {
  const directory = tempDirectory('a');
  const store = open(directory, { retention: { ...FOREVER, rawMs: HOUR } });
  for (let part = 1; part <= 2; part++) await storePart(store, part);
  const chunks = [[hostRows('a', [LOAD], [START + 5, START + 3 * HOUR], [1, 2])], null];
  await store.store(0, { first: 3, last: 3 }, async () => chunks.shift() ?? null);
  await store.tidy(START + 3 * HOUR);
  const replica = open(tempDirectory('b'));
  await pair(store, replica).second.copyMissing(0, 3);

  for (const one of [store, open(directory), replica]) {
    const query = queryFor('p95');
    const refusal = one.reduce({ ...query, request: { ...query.request, startMs: START + HOUR } }, noPause);
    assert.match(await refusal.then(() => '', describeError), 'complete only since 2026-12-10T08:00:00');
  }
});

test('a part is not stored with half of its rows if the process has ended between them', async () => {
  const engine = engineHere();
  const store = open(tempDirectory('a'), { engine });
  // The first rows fill a message to the process.
  const times = Array.from({ length: limits.history.chunkBytes / 8 }, (_, at) => START + at);
  const attempt = (between: () => void) => {
    const chunks = [times, [START + HOUR]].map((own) => [hostRows('a', [LOAD], own, own)]);
    const rows = async () => {
      if (chunks.length === 1) between();
      return chunks.shift() ?? null;
    };
    return store.store(0, { first: 1, last: 1 }, rows);
  };
  assert.match(await attempt(() => Object.assign(engine, engineHere())).then(() => '', describeError), 'has ended');
  assert.is(store.storedThrough(0), 0);
  await attempt(() => {});
  assert.is(await count(store), times.length + 1);
});

test('a merge that fails is reported, and the other files are still checked', async () => {
  const directory = tempDirectory('a');
  const engine = { ...sharedEngine, merge: () => Promise.reject(new Error('no space')), stop() {} };
  const store = open(directory, { engine });
  for (let part = 1; part <= 8; part++) await storePart(store, part);
  damage(`${directory}/blocks/raw/shard-0`, '2-');
  assert.match(await store.tidy(START).then(() => '', describeError), 'no space');
  assert.is(damagedIn(store), 1);
});

test('a broker that was away while the others merged their files gets the rows that it missed', async () => {
  const [present, away] = [open(tempDirectory('a')), open(tempDirectory('b'))];
  for (let part = 1; part <= 9; part++) await storePart(present, part);
  for (let part = 1; part <= 3; part++) await storePart(away, part);
  await present.tidy(START);
  assert.ok(await pair(present, away).second.copyMissing(0, 9));
  assert.equal(await count(away), await count(present));
});

test('samples survive a restart while their rollup is damaged', async () => {
  const directory = tempDirectory('a');
  const store = open(directory);
  await storePart(store, 1);
  damage(`${directory}/blocks/minute/shard-0`, '1-1');
  await store.tidy(START);
  assert.is(damagedIn(store), 1);
  assert.equal(open(directory).files(0, 'raw').length, 1);
});

test.run();
