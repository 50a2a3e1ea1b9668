// Queries read the rows that are in no history file yet from the shard's log (history/shard-history.ts).
import { setImmediate as nextTurn } from 'node:timers/promises';
import { from, Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { predicateOf } from '../../../src/core/data/series/predicate.ts';
import type { Directory } from '../../../src/actors/cluster/shard/directory.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { copyPartOf } from '../../../src/actors/storage/history/part-copy.ts';
import { createShardHistory, type ShardHistoryPorts } from '../../../src/actors/storage/history/shard-history.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { createShardReaders } from '../../../src/actors/cluster/shard/shard-readers.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { rowsSinceStored } from '../../../src/actors/storage/history/rows-in-memory.ts';
import { SeriesMemory } from '../../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../../src/actors/cluster/shard/series/series-store.ts';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import type { SampleRecord } from '../../../src/core/data/model/frame.ts';
import { type SeriesTest, timesOf } from '../../../src/core/data/history/host-entries.ts';
import { eachRun } from '../../../src/core/data/history/series-runs.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { finish } from '../../../src/core/base/work.ts';
import type { BrokerId, HostId, Millis } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { LogContents } from '../../../src/actors/cluster/shard/log-contents.ts';
import { emptyStore, hostRows, sampleRecord } from '../../support/rows.ts';

const test = suite('rows that are not stored');
const START = Date.UTC(2026, 11, 10, 6);
const ENTRIES = 3_000;
const ENTRIES_PER_READ = 300;
const SERIES = schemaOf(
  Array.from({ length: 100 }, (_, at) => ({ metric: `m${at}`, labels: {}, unit: '1', kind: 'gauge' as const })),
);
const VALUES = SERIES.series.map(() => 1);
const TIMES = Array.from({ length: ENTRIES }, (_, at) => START + at);

/** Starts the history of a shard whose log has one entry for each of these times. Each read of the log takes a turn of the event loop. */
function startHistory(
  times: readonly Millis[],
  ports: Partial<ShardHistoryPorts> = {},
  samples: readonly SampleRecord[] = [],
) {
  const log = times.map((time, at) => ({
    index: at + 1,
    stampMs: START + at,
    hosts: [],
    samples,
    rows: (at % 1_000 === 0 ? ['a', 'rare'] : ['a']).map((host) => hostRows(host, SERIES, [time], VALUES)),
  }));
  let entriesRead = 0;
  const applied = new Subject<never>();
  const contents = new LogContents(from(log as never[]), applied, () => 1);
  const shard = {
    ...{ id: 0, firstReadable: 1, appliedIndex: log.length, applied, restored: new Subject() },
    contents,
    series: emptyStore(),
    raft: { status: { leader: null, commit: log.length } },
    release() {},
    hideDeleted: (entry: unknown) => entry,
    readEntries(first: number, bytesMax: number, done: (error: null, entries: typeof log) => void) {
      const entries = log.slice(first - 1, first - 1 + (bytesMax === 1 ? 1 : ENTRIES_PER_READ));
      entriesRead += entries.length;
      setImmediate(() => done(null, entries));
    },
  } as unknown as Shard;
  const clock = createVirtualClock();
  const history = createShardHistory({
    ...{ id: 'b1/history/shard-0', shard, clock, random: createRandom(1), inspector: createInspector({ clock }) },
    readers: createShardReaders({ shards: new Map([[0, shard]]) } as unknown as Directory, clock),
    store: { storedThrough: () => 0, progress: () => ({ noteDeletions() {}, settle() {} }) } as unknown as HistoryStore,
    partValuesMax: Number.POSITIVE_INFINITY,
    copyPart: async () => null,
    queueWrite: (write) => write(),
    warn() {},
    ...ports,
  });
  history.follow();
  return {
    clock,
    async catchUp(reads = ENTRIES / ENTRIES_PER_READ + 1) {
      for (let read = 0; read < reads; read++) await nextTurn();
    },
    select: (isWanted: SeriesTest) =>
      history.recent(
        {
          hosts: new Set(['a' as HostId]),
          startMs: 0,
          endMs: Number.POSITIVE_INFINITY,
          wanted: { ...predicateOf([]), hasSeries: isWanted },
        },
        () => null,
      ),
    async query(beforeMs: Millis, host = 'a') {
      entriesRead = 0;
      const selection = { hosts: new Set([host as HostId]), startMs: 0, endMs: beforeMs - 1, wanted: predicateOf([]) };
      const rows = await history.recent(selection, () => null);
      return { times: rows.map((block) => timesOf(block)[0]), entriesRead };
    },
  };
}

test('a query gets each row once, even while the history is still reading the log', async () => {
  for (const reads of [0, 1, 2, 3, 20]) {
    const history = startHistory(TIMES);
    await history.catchUp(reads);
    const { times } = await history.query(START + ENTRIES);
    assert.is(times.length, ENTRIES, `after ${reads} reads`);
    assert.equal(times, TIMES);
  }
});

test('a query reads each entry once', async () => {
  const history = startHistory(TIMES);
  await history.catchUp();
  assert.is((await history.query(START + ENTRIES)).entriesRead, ENTRIES);
});

test('queries after a restart wait for the history, and do not each read the log', async () => {
  const history = startHistory(TIMES);
  const answers = await Promise.all([history.query(START), history.query(START), history.query(START)]);
  for (const { entriesRead } of answers) assert.ok(entriesRead <= ENTRIES, `${entriesRead} entries were read`);
});

test('a late row among newer ones is found without reading the whole log', async () => {
  const late = START - 60_000;
  const history = startHistory(TIMES.with(1_500, late));
  await history.catchUp();
  const { times, entriesRead } = await history.query(START);
  assert.equal(times, [late]);
  assert.ok(entriesRead <= 2 * ENTRIES_PER_READ, `${entriesRead} entries were read`);
});

test('a shard that has just moved here gives the samples of its series store, unless some have left it', () => {
  const series = new SeriesStore(new SeriesMemory(() => 1e9));
  const shard = { series, window: createHotWindow(createWindowBudget(() => 1e9)) };
  series.add(
    sampleRecord('a', SERIES, [
      [0, START, 1],
      [1, START, 2],
      [1, START + 1, STALE],
      [1, START + 9, 3],
    ]),
  );
  const selection = { hosts: new Set(['a' as HostId]), startMs: 0, endMs: START + 1, wanted: predicateOf(['m1']) };
  const runs = [...eachRun(finish(rowsSinceStored(shard, selection, 0)) ?? [])];
  assert.equal(
    runs.map(({ series: { metric }, values }) => [metric, ...values]),
    [['m1', 2, STALE]],
  );
  series.hostOf('a' as HostId).floor = START - 1;
  assert.is(finish(rowsSinceStored(shard, selection, START - 2)), null);
});

test('a query gets only its series from the log', async () => {
  const record = sampleRecord('a', SERIES, [
    [0, START, 1],
    [7, START, Number.NaN],
    [7, START + 1, 2],
    [8, START + 2, 3],
  ]);
  const history = startHistory([START + 5], {}, [record]);
  const runs = [...eachRun(await history.select(({ metric }) => metric === 'm7'))];
  assert.equal(
    runs.map(({ series: { metric }, values }) => `${metric} ${values.join()}`),
    ['m7 NaN,2,1'],
  );
});

test('the log says when files can be written again', async () => {
  const log: string[] = [];
  let writes = 0;
  const store = async () => {
    if (++writes <= 2) throw new Error('EIO');
  };
  const history = startHistory(TIMES.slice(0, 10), {
    store: {
      storedThrough: () => 0,
      progress: () => ({ noteDeletions() {}, settle() {} }),
      store,
    } as unknown as HistoryStore,
    partValuesMax: 2 * VALUES.length,
    warn: (line) => log.push(line),
  });
  for (let attempt = 0; attempt < 3; attempt++) {
    await history.catchUp();
    history.clock.advance(60_000);
  }
  assert.ok(writes > 3);
  assert.equal(log, [
    'could not write a history file of shard 0; its rows stay in the log: EIO',
    'history files of shard 0 can be written again',
  ]);
});

test('a follower waits a minute for the file that its leader is writing, and not at all for a leader that is behind', async () => {
  const clock = createVirtualClock();
  const shard = { id: 0, raft: { status: { leader: 'b2' } } } as unknown as Shard;
  async function waitedMs(storedHere: number): Promise<number> {
    const ask = async () => vedette.v1.HistoryResponse.create({ names: [], next: 1 });
    const copyPart = copyPartOf(shard, {
      self: 'b1' as BrokerId,
      ask,
      store: { storedThrough: () => storedHere },
      clock,
    });
    const began = clock.monotonic();
    let copy: unknown;
    void copyPart({ first: storedHere + 1, last: 20, oldestMs: 0 }).then((answer) => (copy = answer));
    for (; (await new Promise((resolve) => setImmediate(() => resolve(copy)))) === undefined; ) clock.advance(250);
    assert.is(copy, null);
    return clock.monotonic() - began;
  }
  assert.equal([Math.floor((await waitedMs(0)) / 10_000), await waitedMs(10)], [6, 0]);
});

test('a query for a host that seldom reports reads only its entries', async () => {
  const history = startHistory(TIMES);
  await history.catchUp();
  assert.equal(await history.query(START + 1_500, 'rare'), { times: [START, START + 1_000], entriesRead: 2 });
});

test.run();
