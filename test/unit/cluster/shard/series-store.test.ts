// level: slow
// runs: in spare time
// The series store against a plain model of everything that was added.
import { deepStrictEqual } from 'node:assert';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { decodeEntry, EntryDraft } from '../../../../src/actors/cluster/shard/shard-entry.ts';
import type { HostUpdate } from '../../../../src/actors/cluster/shard/hosts/host-records.ts';
import { createJobWatcher } from '../../../../src/actors/cluster/shard/hosts/watch-jobs.ts';
import { createSchemaTable } from '../../../../src/actors/cluster/shard/schema-table.ts';
import { createSchemaCache, schemaOf } from '../../../../src/actors/cluster/shard/schemas.ts';
import { SeriesMemory } from '../../../../src/actors/cluster/shard/series/series-memory.ts';
import { encodeSeries } from '../../../../src/actors/cluster/shard/series/series-snapshot.ts';
import { SeriesStore } from '../../../../src/actors/cluster/shard/series/series-store.ts';
import type { HostRecord, SampleRecord, Schema, SeriesDefinition } from '../../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../../src/core/base/ids.ts';
import { ColumnCursor, columnBytesMax } from '../../../../src/core/data/series/column-codec.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { definitionHash } from '../../../../src/core/data/series/definition-map.ts';
import { STALE } from '../../../../src/core/data/series/sample-record.ts';
import { finish } from '../../../../src/core/base/work.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { fc } from '../../../support/fast-check.ts';

const test = suite('series store');
const START = Date.UTC(2026, 11, 10);
const MINUTE = 60_000;
const NEVER = Number.NEGATIVE_INFINITY;
const ALWAYS = Number.POSITIVE_INFINITY;

const schemaWith = (...pods: string[]): Schema =>
  schemaOf(pods.map((pod) => ({ metric: 'm', labels: { pod }, unit: '', kind: 'gauge' })));

function open(limit = 1e9) {
  const memory = new SeriesMemory(() => limit);
  const store = new SeriesStore(memory);
  const add = (host: string, schema: Schema, time: number, values: readonly number[], columns = [...values.keys()]) =>
    store.add({
      ...{ host: host as HostId, schema, times: Float64Array.of(time) },
      ...{ columns: Uint16Array.from(columns), values: Float64Array.from(values) },
    });
  function read(host: string, pod: string, startMs = NEVER, endMs = ALWAYS): number[][] {
    const series = store.lookUp(host as HostId, schemaWith(pod))(0);
    const { times = [], values = [] } = series === undefined ? {} : store.samples(series, startMs, endMs);
    return Array.from(times, (time, at) => [time, values[at] ?? 0]);
  }
  const pods = () => [...(store.index.postings.get('pod')?.keys() ?? [])];
  return { memory, store, add, read, pods, host: (id: string) => store.hostOf(id as HostId) };
}

test('every column comes back unchanged', () => {
  const decimal = fc
    .tuple(fc.maxSafeInteger(), fc.nat(52), fc.nat(10))
    .map(([n, bits, e]) => (n % 2 ** bits) / 10 ** e);
  const integer = fc.integer({ min: 1 - 2 ** 48, max: 2 ** 48 - 1 });
  const column = fc.oneof(
    ...[decimal, integer, fc.integer(), fc.double()].map((number) => fc.array(number, { minLength: 1, maxLength: 40 })),
  );
  fc.assert(
    fc.property(column, (numbers) => {
      const cursor = new ColumnCursor(new Uint8Array(columnBytesMax(numbers.length)));
      cursor.write(Float64Array.from(numbers), 0, numbers.length);
      const [end, back] = [cursor.at, new Float64Array(numbers.length)];
      cursor.at = 0;
      cursor.read(back, 0, numbers.length);
      return cursor.at === end && numbers.every((number, at) => Object.is(number, back[at]));
    }),
    { numRuns: 3_000 },
  );
});

test('late, repeated and changed samples give what a plain model gives, above the floor', () => {
  const { store, add, read, host } = open(600_000);
  const random = createRandom(1);
  const schemas = [schemaWith('a', 'b', 'c'), schemaWith('c', 'a')];
  const model = new Map(['a', 'b', 'c'].map((pod) => [pod, new Map<number, number>()]));
  for (let step = 0; step < 150_000; step++) {
    const schema = schemas[random.integer(0, 1)] as Schema;
    const column = random.integer(0, schema.series.length - 1);
    const pod = schema.series[column]?.labels['pod'] ?? '';
    const time = START + 1_000 * (step - (random.next() < 0.05 ? random.integer(0, 300) : 0));
    const value = random.next() < 0.01 ? STALE : random.next() * 100;
    add('h', schema, time, [value], [column]);
    model.get(pod)?.set(time, value);
    if (step % 5_000 !== 0) continue;
    store.sweep(step, NEVER);
    const startMs = Math.max((host('h').floor ?? 0) + 1, time - 1_000 * random.integer(0, 60_000));
    const endMs = time - 1_000 * random.integer(0, 500);
    const expected = [...(model.get(pod) ?? [])]
      .filter(([at]) => at >= startMs && at <= endMs)
      .sort(([a], [b]) => a - b);
    assert.is(JSON.stringify(read('h', pod, startMs, endMs)), JSON.stringify(expected));
  }
  assert.ok((host('h').floor ?? 0) > START, 'chunks were evicted');
});

test('old samples leave by their age, also late ones, and all newer ones stay', () => {
  const { memory, add, read, host } = open();
  const random = createRandom(2);
  const schema = schemaWith('a');
  const timeOf = (step: number) => START + 1_000 * step;
  const steps = Array.from({ length: 200_000 }, (_, step) => step);
  for (const step of steps.filter((one) => one % 100 !== 0)) add('h', schema, timeOf(step), [random.next()]);
  for (const step of steps.filter((one) => one % 100 === 0)) add('h', schema, timeOf(step), [random.next()]);
  const beforeMs = timeOf(160_000);
  const kept = read('h', 'a', beforeMs);
  const { bytes } = memory;

  finish(memory.evictBefore(beforeMs));
  assert.ok(memory.bytes < bytes / 2, `${memory.bytes} of ${bytes} bytes`);
  const floor = host('h').floor ?? NEVER;
  assert.ok(floor > timeOf(100_000) && floor < beforeMs);
  assert.is(read('h', 'a', floor + 1).length, steps.filter((step) => timeOf(step) > floor).length);
  assert.is(String(read('h', 'a', beforeMs)), String(kept));
});

test('samples in any order give what a plain model gives, above the floor, also while late ones are evicted', () => {
  for (const limit of [1e9, 300_000]) {
    const { store, add, read, host } = open(limit);
    const [random, schema, model] = [createRandom(3), schemaWith('a'), new Map<number, number>()];
    for (let step = 1; step <= 20_000; step++) {
      const time = START + step - (random.next() < 0.8 ? random.integer(0, step % 2_000) : 0);
      model.set(time, random.next());
      add('h', schema, time, [model.get(time) ?? 0]);
      if (step % 1_000 !== 0) continue;
      store.sweep(0, NEVER);
      const startMs = Math.max((host('h').floor ?? 0) + 1, START + random.integer(0, step));
      const expected = [...model].filter(([at]) => at >= startMs).sort(([a], [b]) => a - b);
      assert.is(String(read('h', 'a', startMs)), String(expected));
      assert.ok(
        read('h', 'a').every(([at = 0, value]) => model.get(at) === value),
        'no replaced value comes back',
      );
    }
    assert.is(host('h').floor !== null, limit < 1e9);
  }
});

test('heads give their samples back, however steady they were, and only unsteady ones take memory', () => {
  const run = fc.record({
    count: fc.integer({ min: 1, max: 70 }),
    stepMs: fc.constantFrom(1, 15_000, 15_001, 2 ** 31),
    value: fc.constantFrom(0, -0, 1, 0.1, Number.NaN, STALE),
  });
  const schema = schemaWith('a', 'b');
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(1), run), { maxLength: 12 }), (runs) => {
      const { memory, store, add, read } = open();
      const model: number[][][] = [[], []];
      let time = START;
      for (const [column, { count, stepMs, value }] of runs)
        for (let at = 0; at < count; at++) {
          add('h', schema, (time += stepMs), [value], [column]);
          model[column]?.push([time, value]);
        }
      deepStrictEqual([read('h', 'a'), read('h', 'b')], model);
      store.clear();
      assert.equal([memory.fixedBytes, memory.slots.numbers.bytes], [0, 0]);
    }),
    { seed: 1, numRuns: 100 },
  );

  const { memory, add } = open();
  for (let step = 0; step < 20; step++) add('h', schema, START + step * 15_000, [1, step]);
  assert.is(memory.slots.headBytes, 32 * 8, 'only the values that change');
  for (let step = 20; step < 70; step++) add('h', schema, START + step * 15_000, [1, 20]);
  assert.is(memory.slots.headBytes, 0);
});

test('a query that has paused does not see the series that took the place of a dropped one', () => {
  const { store, add } = open();
  add('stays', schemaWith('a'), START, [1]);
  add('goes', schemaWith('a'), START + 1, [2]);
  const found = store.lookUp('goes' as HostId, schemaWith('a'))(0);
  store.forget('goes' as HostId);
  add('comes', schemaWith('a'), START + 2, [3]);
  assert.ok(found);
  assert.equal([found.newest, store.samples(found, NEVER, ALWAYS).times.length], [START + 1, 0]);
});

function podsWithOneHash(): [string, string] {
  const byHash = new Map<number, string>();
  let twins: string[] = [];
  for (let pod = 0; twins.length === 0; pod++) {
    const hash = definitionHash({ ...(schemaWith('').series[0] as SeriesDefinition), labels: { pod: `${pod}` } });
    if (byHash.has(hash)) twins = [byHash.get(hash) ?? '', `${pod}`];
    byHash.set(hash, `${pod}`);
  }
  return [twins[0] ?? '', twins[1] ?? ''];
}

test('series whose definitions have the same hash stay apart', () => {
  const [a, b] = podsWithOneHash();
  const { store, add, read } = open();
  add('one', schemaWith(a), START, [1]);
  assert.equal(read('one', b), []);
  add('two', schemaWith(a, b), START, [2, 3]);
  assert.equal([read('two', a), read('two', b)], [[[START, 2]], [[START, 3]]]);
  store.forget('two' as HostId);
  assert.equal([read('one', a), store.index.size], [[[START, 1]], 1]);
  store.forget('one' as HostId);
  assert.equal([store.index.size, store.index.bytes], [0, 0]);
});

test('metrics with equal labels share them, and labels that only have the same hash stay apart', () => {
  const { intern } = createSchemaCache();
  const of = (metric: string, pod: string): SeriesDefinition => ({ metric, labels: { pod }, unit: '', kind: 'gauge' });
  const [a, b] = podsWithOneHash();
  const given = [of('ready', a), of('restarts', a), of('phase', b)];
  const { series } = intern(given);
  assert.equal(series, given);
  assert.is(series[1]?.labels, series[0]?.labels);
});

test('a broker that has the schema of an entry does not decode it, and any other does', () => {
  const leader = createSchemaCache();
  const follower = createSchemaCache();
  const schema = leader.intern(schemaWith('a', 'b').series);
  const draft = new EntryDraft();
  const samples = { times: Float64Array.of(START), columns: Uint16Array.of(1), values: Float64Array.of(5) };
  draft.addSamples({ host: 'one' as HostId, schema, ...samples }, false);
  const entry = draft.finish(START);
  const refuse = () => assert.unreachable('the series were decoded') as never;
  assert.is(decodeEntry(1, entry, createSchemaTable(leader), refuse).samples[0]?.schema, schema);
  assert.equal(decodeEntry(1, entry, createSchemaTable(follower), follower.intern).samples[0]?.schema, schema);
});

test('a large host whose series grow is not sorted into jobs every second, but its new job is found', () => {
  const { store, add } = open();
  const clock = createVirtualClock();
  const host = 'one' as HostId;
  const announced: HostUpdate[] = [];
  const hosts = new Map([[host, { host, state: 'online', labels: {} } as HostRecord]]);
  const watcher = createJobWatcher({
    series: () => store,
    hosts,
    announce: (update) => announced.push(update),
    clock,
  });
  function report(job: string, count: number): void {
    const labelsOf = (pod: number) => ({ job, pod: `${pod}` });
    const schema = schemaOf(
      Array.from({ length: count }, (_, pod) => ({ metric: 'ready', labels: labelsOf(pod), unit: '', kind: 'gauge' })),
    );
    add(
      host,
      schema,
      clock.now(),
      schema.series.map(() => 1),
    );
    watcher.stored([{ host } as SampleRecord]);
    clock.advance(1_000);
  }
  const jobs = () => announced.at(-1)?.jobs?.map(({ labels }) => labels['job']);
  watcher.begin();
  report('large', limits.jobs.replanSeriesPerSecond);
  report('new', 1);
  assert.equal(jobs(), ['large']);
  report('new', 1);
  assert.equal(jobs(), ['large', 'new']);
});

test('a counter that is scraped regularly takes less than three bytes a sample', () => {
  const { memory, add } = open();
  const schema = schemaWith(...Array.from({ length: 200 }, (_, pod) => `${pod}`));
  const random = createRandom(2);
  const hundredths = schema.series.map(() => 0);
  for (let step = 0; step < 2_000; step++)
    add(
      'h',
      schema,
      START + step * 15_000,
      hundredths.map((_, at) => (hundredths[at] = (hundredths[at] ?? 0) + random.integer(0, 1_500)) / 100),
    );
  assert.ok((memory.bytes - memory.otherBytes) / (200 * 2_000) < 3, `${memory.bytes}`);
});

test('a series ends at a marker or in silence, and leaves memory and the index once it is old and in a file', () => {
  const { memory, store, add, read, pods, host } = open();
  const schema = schemaWith('stays', 'marked', 'silent');
  add('h', schema, START, [1, 2, 3]);
  add('h', schema, START + MINUTE, [1, STALE]);
  assert.is(host('h').activeSeries, 2);

  add('h', schema, START + 80 * MINUTE, [1]);
  store.sweep(0, START);
  assert.equal([host('h').activeSeries, memory.heads, host('h').floor], [1, 1, null]);
  assert.equal(read('h', 'silent'), [[START, 3]]);

  store.sweep(0, START + 60 * MINUTE);
  assert.equal([pods(), host('h').floor], [['stays'], START + MINUTE]);

  add('h', schema, START + 81 * MINUTE, [4], [2]);
  assert.equal(read('h', 'silent'), [[START + 81 * MINUTE, 4]]);

  store.sweep(MINUTE, ALWAYS);
  store.sweep(80 * MINUTE, ALWAYS);
  assert.equal([pods(), memory.heads, memory.otherBytes], [[], 0, 0]);
});

test('hosts share definitions, and a deleted host takes only its own series along', () => {
  const { memory, store, add, read, pods } = open();
  add('one', schemaWith('a', 'b'), START, [1, 2]);
  add('two', schemaWith('b'), START, [3]);
  const [shared, ...others] = store.index.postings.get('pod')?.get('b') ?? [];
  assert.equal([shared?.series.map(({ host }) => host.id), others], [['one', 'two'], []]);

  store.forget('one' as HostId);
  assert.equal([pods(), read('one', 'b'), read('two', 'b')], [['b'], [], [[START, 3]]]);
  store.clear();
  assert.equal([memory.heads, memory.otherBytes], [0, 0]);
});

test('the series of a large host that is deleted leave in several turns, and the host may come back meanwhile', () => {
  const { memory, store, add, read, pods } = open();
  const names = Array.from({ length: limits.series.sweepSeriesMax + 1 }, (_, pod) => `${pod}`);
  add('h', schemaWith(...names), START, names.map(Number));
  assert.ok(store.forget('h' as HostId));
  assert.equal(read('h', '7'), []);
  add('h', schemaWith('7'), START + 1, [1]);
  assert.equal([store.sweep(0, NEVER), store.sweep(0, NEVER)], [true, false]);
  assert.equal([pods(), read('h', '7'), memory.heads, memory.series], [['7'], [[START + 1, 1]], 1, 1]);
});

test('a sample that a wrong clock has put a year ahead stays, but does not end the other series of its host', () => {
  const { store, add, read, host } = open();
  const schema = schemaWith('wrong', 'right');
  const future = START + 365 * 24 * 60 * MINUTE;
  add('h', schema, START, [1, 1]);
  add('h', schema, future, [2]);
  store.forgetFuture(START + MINUTE);
  for (let step = 1; step <= 70; step++) add('h', schema, START + step * 1_000, [3]);
  store.sweep(0, NEVER);
  assert.equal([host('h').newest, host('h').activeSeries], [START + 70_000, 2]);
  assert.equal(read('h', 'wrong', START + 2 * MINUTE), [[future, 2]]);
});

test('many series end in several sweeps, and constant ones are saved in several chunks, so neither holds the event loop', () => {
  const { memory, store, add } = open();
  const schema = schemaWith(...Array.from({ length: 1_000 }, (_, pod) => `${pod}`));
  const zeros = schema.series.map(() => 0);
  for (let host = 0; host < 11; host++) add(`${host}`, schema, START, zeros);
  assert.ok([...encodeSeries(store, NEVER, 1e7)].length > 1);
  store.sweep(0, NEVER);
  assert.equal([store.sweep(11 * MINUTE, NEVER), memory.heads], [true, 1_000]);
  assert.equal([store.sweep(11 * MINUTE, NEVER), memory.heads], [false, 0]);
});

test('schemas share equal definitions, and only those, while they are in the cache', () => {
  const cache = createSchemaCache(200);
  const [one, two] = [cache.intern(schemaWith('a', 'b').series), cache.intern(schemaWith('b', 'c').series)];
  assert.is(two.series[0], one.series[1]);
  const lookalike = { metric: 'm{pod=b}', labels: {}, unit: '', kind: 'gauge' } as const;
  assert.equal(cache.intern([lookalike]).series, [lookalike]);
  for (let pod = 0; pod < 20; pod++) cache.intern(schemaWith(`${pod}`).series);
  assert.is.not(cache.intern(schemaWith('a').series).series[0], one.series[0]);
});

test('a schema that is no longer used gives up its objects, can still be read, and leaves with its entries', () => {
  const table = createSchemaTable();
  const [ended, used] = [schemaWith('ended'), schemaWith('used')];
  table.noteUse(ended, 1);
  table.noteUse(used, 1);
  table.packIdle(0);
  table.noteUse(used, 20_000);
  table.packIdle(10 * MINUTE);
  assert.is(table.find(used.hash), used);
  assert.is.not(table.find(ended.hash), ended);
  assert.equal([table.find(ended.hash), table.all()[0]?.schema], [ended, ended]);
  table.forgetUnused(20_000, 2);
  assert.is(table.find(ended.hash), undefined);
});

test.run();
