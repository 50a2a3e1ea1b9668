// Samples that are older than the newest of their series cost the same each, however many there are. The work is counted in the numbers that
// are packed and unpacked.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { FigurePlan } from '../../../src/actors/cluster/shard/hosts/figure-plan.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { SampleFilter } from '../../../src/actors/cluster/shard/series/sample-filter.ts';
import { SeriesMemory } from '../../../src/actors/cluster/shard/series/series-memory.ts';
import { createSeriesDecoder, encodeSeries } from '../../../src/actors/cluster/shard/series/series-snapshot.ts';
import { SeriesStore, type StoredSeries } from '../../../src/actors/cluster/shard/series/series-store.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { ColumnCursor } from '../../../src/core/data/series/column-codec.ts';
import { createRandom } from '../../../src/streams/random.ts';

const test = suite('old samples');
const NOW = Date.UTC(2026, 11, 10);
const HOST = 'h' as HostId;
const ALWAYS = Number.POSITIVE_INFINITY;
const schema = schemaOf(
  ['node_load1', 'node_boot_time_seconds'].map((metric) => ({ metric, labels: {}, unit: '', kind: 'gauge' })),
);

let work = 0;
for (const name of ['read', 'write', 'readInteger'] as const) {
  const original = Reflect.get(ColumnCursor.prototype, name) as (...all: unknown[]) => unknown;
  Reflect.set(ColumnCursor.prototype, name, function (this: unknown, numbers: unknown, from?: number, to?: number) {
    work += (to ?? 1) - (from ?? 0);
    return original.call(this, numbers, from, to);
  });
}

function openLeader(limit = 1e9) {
  const memory = new SeriesMemory(() => limit);
  const store = new SeriesStore(memory);
  const filter = new SampleFilter<object>({
    ...{ self: 'b1' as BrokerId, series: () => store, intern: schemaOf, isLogged: () => true },
    seriesLimits: () => ({ perHost: ALWAYS, perBroker: ALWAYS, bytes: ALWAYS }),
  });
  /** Sends one sample of each series. Returns true if they were new. */
  function send(time: number, value = time / 1000): boolean {
    const [times, columns, values] = [Float64Array.of(time), Uint16Array.of(0, 1), Float64Array.of(value, value)];
    const { record } = filter.take({ host: HOST, schema, times, columns, values }, filter);
    if (record !== null) store.add(record);
    filter.remove(filter);
    return record !== null;
  }
  return { memory, store, send };
}

function samplesIn(store: SeriesStore, startMs = -ALWAYS, endMs = ALWAYS): number[][] {
  const { times, values } = store.samples(store.lookUp(HOST, schema)(0) as StoredSeries, startMs, endMs);
  return Array.from(times, (time, at) => [time, values[at] ?? 0]);
}

const past = (count: number) => Array.from({ length: count }, (_, at) => NOW - 1000 * (count - at));

function shuffled(times: readonly number[]): number[] {
  const random = createRandom(1);
  const keyed = times.map((time) => ({ time, key: random.next() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ time }) => time);
}

const ORDERS: Readonly<Record<string, (times: number[]) => number[]>> = {
  'oldest first': (times) => [NOW, ...times],
  'newest first': (times) => times.toReversed(),
  shuffled,
  'sent again': (times) => [...times, ...times],
  'old, and sent again': (times) => [NOW, ...times, ...times],
  'filling gaps': (times) => [...times.filter((_, at) => at % 2 === 0), ...times.filter((_, at) => at % 2 === 1)],
  'beside live samples': (times) => times.flatMap((time, at) => [NOW + 1000 * at, time]),
};

/** Eight times the samples would take 64 times the work if that were quadratic. It is above eight times because a short series has few chunks. */
function assertLinear(workFor: (count: number) => number): void {
  const [small, large] = [workFor(1_000), workFor(8_000)];
  assert.ok(small > 0 && large < 16 * small, `${small} for 1,000 samples, but ${large} for 8,000`);
}

for (const [name, order] of Object.entries(ORDERS))
  test(`${name}: storing, reading and saving them is linear, and each is stored once`, () =>
    assertLinear((count) => {
      const { store, send } = openLeader();
      const times = order(past(count));
      const expected = [...new Set(times)].sort((a, b) => a - b).map((time) => [time, time / 1000]);
      work = 0;
      assert.is(times.filter((time) => send(time)).length, expected.length);
      for (let at = 0; at < expected.length; at += 100) {
        const some = expected.slice(at, at + 100);
        assert.is(String(samplesIn(store, some[0]?.[0], some.at(-1)?.[0])), String(some));
      }
      const restored = new SeriesStore(new SeriesMemory(() => 1e9));
      [...encodeSeries(store, -ALWAYS, 10_000)].forEach(createSeriesDecoder(restored));
      assert.is(String(samplesIn(restored)), String(expected));
      return work;
    }));

test('the figures of a long past that has arrived at once are derived in linear time', () =>
  assertLinear((count) => {
    const { store, send } = openLeader();
    for (const time of past(2 * count)) send(time);
    const plan = new FigurePlan(store.hostOf(HOST), { store, intern: schemaOf, room: 100, afterMs: 0 });
    const derived = new Set<number>();
    work = 0;
    do for (const { times } of plan.advance(0).records) for (const time of times) derived.add(time);
    while (plan.isBehind);
    assert.is(derived.size, 2 * count);
    return work;
  }));

test('an import that is larger than the memory leaves it first, and the live samples stay', () => {
  const { memory, store, send } = openLeader(400_000);
  const live = Array.from({ length: 100 }, (_, at) => NOW + 1000 * at);
  for (const time of live) send(time);
  for (const time of past(30_000)) send(time, time / 7);
  store.sweep(0, -ALWAYS);
  assert.ok(memory.bytes <= 400_000, `${memory.bytes}`);
  const floor = store.hostOf(HOST).floor ?? NOW;
  assert.ok(floor < NOW);
  const kept = samplesIn(store, floor + 1).map(([time]) => time);
  assert.equal(kept, [...past(30_000).filter((time) => time > floor), ...live]);
});

test('a value that was replaced does not count again when its replacement has left memory', () => {
  const { send } = openLeader(300_000);
  for (let at = 0; at < 100; at++) send(NOW + 1000 * at, 1);
  assert.ok(send(NOW, 2));
  for (const time of past(10_000)) send(time, time / 7);
  assert.ok(send(NOW, 1), 'the files have 2, so this is news');
});

test.run();
