// level: full
// The past of a stream comes from memory. It must be what the log would give, up to each cursor.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import type { HostState, SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import { unpack } from '../../../src/core/data/model/series-codec.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { allReady, commit } from '../../support/scenes.ts';

const { EVERY } = vedette.v1.Delivery;
const series = (metric: string): SeriesDefinition => ({ metric, labels: {}, unit: '1', kind: 'gauge' });
const count = (length: number) => Array.from({ length }, (_, n) => n);
const CPU = [series('cpu')];
const SCHEMAS = [CPU, [...CPU, series('java')], [series('disk')], [...CPU, ...count(300).map((n) => series(`m${n}`))]];

async function open(memoryBytes = 1e9) {
  const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, memoryBytes });
  world.start('broker-1' as BrokerId);
  await world.until('it is ready', allReady(world));
  return { world, shard: world.broker('broker-1' as BrokerId).shards.get(0) ?? assert.fail() };
}

interface Taken {
  readonly cursor: string;
  /** `HOST METRIC TIME VALUE` for each sample. */
  readonly samples: string[];
}

/** Reads a stream up to the present. */
async function read(world: World, request: vedette.v1.ISubscribeRequest): Promise<Taken[]> {
  const source = world.client(world.addresses[0] ?? '').subscribe({ delivery: EVERY, ...request });
  const schemas = new Map<number, vedette.v1.ISeries[]>();
  const taken: Taken[] = [];
  source.inbox.subscribe(({ cursor, frames, schemas: announced, gap }) => {
    assert.ok(!gap);
    for (const schema of announced) schemas.set(schema.schemaId ?? 0, schema.series ?? []);
    const samples = frames.flatMap(({ hostId, schemaId, timestampsMs, packed }) => {
      const times = timestampsMs ?? [];
      const nameOf = (at: number) => schemas.get(schemaId ?? 0)?.[Math.floor(at / times.length)]?.metric;
      const values = Array.from(unpack(packed ?? new Uint8Array()));
      return values.map((value, at) => `${hostId} ${nameOf(at)} ${times[at % times.length]} ${value}`);
    });
    taken.push({ cursor, samples });
  });
  await world.advance(300);
  source.close();
  return taken;
}

const samplesOf = (taken: readonly Taken[]) => taken.flatMap(({ samples }) => samples);
/** Of two values for one series and time, the later one must come later. */
const sorted = (taken: readonly Taken[]) =>
  samplesOf(taken)
    .map((text) => ({ text, key: text.slice(0, text.lastIndexOf(' ')) }))
    .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
    .map(({ text }) => text);

/** Reads as a broker does that has just restored a snapshot. */
async function readLog(world: World, shard: Shard, request: vedette.v1.ISubscribeRequest): Promise<Taken[]> {
  Object.defineProperty(shard.contents, 'first', { value: Number.POSITIVE_INFINITY, configurable: true });
  const taken = await read(world, request);
  Reflect.deleteProperty(shard.contents, 'first');
  return taken;
}

function setState(shard: Shard, host: HostId, state: HostState): void {
  const update = { host, labels: {}, state };
  shard.propose({ rows: [], hosts: [update] }, () => {});
}

function countReads(shard: Shard) {
  const reads = { entries: 0 };
  const { readEntries } = shard;
  shard.readEntries = (from, bytes, done) =>
    readEntries(from, bytes, (error, entries) => {
      reads.entries += entries.length;
      done(error, entries);
    });
  return reads;
}

test('the past of rows needs no log, and that of a target only the entries with its records', async () => {
  const { world, shard } = await open();
  for (const second of count(100)) {
    const [schema = CPU] = SCHEMAS.slice(second % 2);
    await commit(
      world,
      ...count(5).map((n) =>
        hostRows(
          `web-${n}`,
          schema,
          [second],
          schema.map(() => second),
        ),
      ),
    );
    if (second % 10 === 0) await commit(world, sampleRecord('web-1', [series('up')], [[0, second, 1]]));
  }
  const reads = countReads(shard);
  const rows = await read(world, { hostIds: ['web-1'], metrics: ['cpu'], backfillMs: 60_000 });
  assert.deepEqual(
    samplesOf(rows),
    count(100).map((second) => `web-1 cpu ${second} ${second}`),
  );
  assert.equal(reads.entries, 0);
  assert.equal(samplesOf(await read(world, { metrics: ['up'], backfillMs: 60_000 })).length, 10);
  assert.equal(reads.entries, 10);
});

for (const [seed, memoryBytes] of [1e9, 1e9, 600_000].entries())
  test(`with late rows, parts, records and deleted hosts, memory gives what the log gives (${seed})`, async () => {
    const random = createRandom(`past/${seed}`);
    const { world, shard } = await open(memoryBytes);
    const middles: string[] = [];
    for (const step of count(150)) {
      const host = `web-${random.integer(0, 3)}` as HostId;
      const what = random.next();
      const schema = SCHEMAS[random.integer(0, 3)] ?? CPU;
      const isLate = what < 0.1 && host < 'web-2';
      const times = count(random.integer(1, 3)).map((n) => 3 * (isLate ? step >> 1 : step) + n);
      const values = count(schema.length * times.length).map(() => (random.next() < 0.2 ? Number.NaN : step));
      // This row shares an entry with the other one.
      const steady = hostRows('steady', CPU, [step], [step]);
      if (what < 0.93) await commit(world, steady, hostRows(host, schema, times, values));
      else if (what < 0.99) await commit(world, steady, sampleRecord(host, CPU, [[0, 10_000 + step, step]]));
      else setState(shard, host, 'retired');
      if (step % 50 === 25) middles.push((await read(world, {}))[0]?.cursor ?? '');
    }
    const [cursor = '', , untilCursor = ''] = middles;
    const requests = [
      { backfillMs: 60_000 },
      { cursor, metrics: ['cpu'] },
      { cursor, untilCursor, hostIds: ['web-1'] },
    ];
    for (const request of requests) {
      const expected = sorted(await readLog(world, shard, request));
      const taken = await read(world, request);
      assert.ok(expected.length > 0);
      assert.deepEqual(sorted(taken), expected);
      const cut = Math.ceil(taken.length / 2);
      const rest = await readLog(world, shard, { ...request, cursor: taken[cut - 1]?.cursor ?? '' });
      assert.deepEqual(sorted([...taken.slice(0, cut), ...rest]), expected);
    }
  });

test('the past has the records and the rows of a host in the order of the log', async () => {
  const { world } = await open();
  for (const time of count(10)) await commit(world, hostRows('steady', CPU, [time], [time]));
  await commit(world, sampleRecord('web-1', CPU, [[0, 90, 0]]));
  await commit(world, sampleRecord('web-1', CPU, [[0, 100, 1]]));
  await commit(world, hostRows('web-1', CPU, [100], [2]));
  await commit(world, hostRows('web-1', CPU, [110], [3]));
  const samples = samplesOf(await read(world, { hostIds: ['web-1'], backfillMs: 60_000 }));
  assert.deepEqual(samples, ['web-1 cpu 90 0', 'web-1 cpu 100 1', 'web-1 cpu 100 2', 'web-1 cpu 110 3']);
});

test('the past has the changes of hosts, each once', async () => {
  const { world, shard } = await open();
  const host = 'web-1' as HostId;
  for (const state of ['online', 'online', 'retired'] as const) {
    setState(shard, host, state);
    await world.advance(50);
  }
  const states: string[] = [];
  const source = world.client(world.addresses[0] ?? '').subscribe({ events: true, backfillMs: 60_000 });
  source.inbox.subscribe(({ events }) => {
    for (const { subject, state } of events) if (subject === host) states.push(state ?? '');
  });
  await world.advance(100);
  assert.deepEqual(states, ['online', 'retired']);
});

test.run();
