// Snapshots of a shard's state. They have everything that was applied before, and nothing that is applied while they are written.
import type { Arbitrary } from 'fast-check';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createHorizon } from '../../../../src/actors/cluster/raft/horizon.ts';
import { createHotWindow } from '../../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../../src/actors/cluster/shard/window/window-budget.ts';
import {
  createShardDecoder,
  encodeShard,
  type ShardParts,
} from '../../../../src/actors/cluster/shard/shard-snapshot.ts';
import { schemaOf } from '../../../../src/actors/cluster/shard/schemas.ts';
import type { HostRows, SeriesDefinition } from '../../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../../src/core/base/ids.ts';
import { hostRecord } from '../../../support/fake-shard.ts';
import { hostRows } from '../../../support/rows.ts';
import { fc } from '../../../support/fast-check.ts';

const test = suite('shard snapshot');
const HOSTS = ['h1', 'h2'] as HostId[];
const define = (metric: string): SeriesDefinition => ({
  metric,
  labels: { core: '0', zone: 'a' },
  unit: 'By',
  kind: metric === 'b' ? 'counter' : 'gauge',
});
const [AB, BC] = [schemaOf([define('a'), define('b')]), schemaOf([define('b'), define('c')])];
const PARTS: ShardParts = {
  totals: { lastStamp: 1_700_000_000_123, rowsApplied: 2 ** 40, samplesApplied: 2 ** 41 },
  stamps: [
    { index: 3, stampMs: 1_700_000_000_000 },
    { index: 19, stampMs: 1_700_000_000_100 },
  ],
  schemas: [
    { schema: AB, lastUsedIndex: 17 },
    { schema: BC, lastUsedIndex: 19 },
  ],
  hosts: [
    hostRecord('h1', 'online', 1_700_000_000_000, { labels: { zone: 'z1', rack: 'r' }, clockSkewMs: -5 }),
    hostRecord('h2', 'offline', 1_700_000_000_050),
  ],
};
/** Small slabs, so that freed memory is soon overwritten. */
const window = (limit = 1e9) => createHotWindow(createWindowBudget(() => limit, 4_096));

function read(from: ReturnType<typeof window>, host: HostId) {
  const { timestamps, columns, missingThroughMs } = from.read(host, -1e9, 1e15, () => true, 1e6);
  const byKey = columns.map(({ series, values }) => [series.metric, Array.from(values)] as const);
  return {
    times: Array.from(timestamps),
    columns: byKey.sort(([a], [b]) => (a < b ? -1 : 1)),
    missingThroughMs,
    newest: from.newest(host),
  };
}

const blocks = fc.array(
  fc.record({
    host: fc.constantFrom(...HOSTS),
    schema: fc.constantFrom(AB, BC),
    times: fc.uniqueArray(fc.integer({ min: 0, max: 2_000 }), { minLength: 1, maxLength: 8 }),
    values: fc.array(fc.oneof(fc.double({ noNaN: true }), fc.constant(Number.NaN)), { minLength: 16, maxLength: 16 }),
  }),
  { maxLength: 60 },
);
type Block = typeof blocks extends Arbitrary<(infer One)[]> ? One : never;

function rowsOf({ host, schema, times, values }: Block): HostRows {
  const timestamps = times.toSorted((a, b) => a - b);
  return hostRows(host, schema, timestamps, values.slice(0, 2 * times.length));
}

test('a restored snapshot has the same rows and hosts, for chunks of any size', () => {
  fc.assert(
    fc.property(blocks, blocks, fc.integer({ min: 1, max: 4_000 }), fc.boolean(), (rows, later, chunkBytes, tight) => {
      const original = window(tight ? 10_000 : 1e9);
      for (const block of rows) original.add(rowsOf(block));
      const before = HOSTS.map((host) => read(original, host));
      const chunks = encodeShard(PARTS, original.capture(), chunkBytes);
      const copy = window();
      const decoder = createShardDecoder(copy, schemaOf);
      const rest = [...later];
      for (const chunk of chunks) {
        decoder.take(chunk);
        // Rows that are added or evicted during the snapshot do not affect it.
        const block = rest.pop();
        if (block !== undefined) original.add(rowsOf(block));
      }
      assert.equal(
        HOSTS.map((host) => read(copy, host)),
        before,
      );
      assert.equal(decoder.parts(), PARTS);
      // The copy continues to work like the original.
      copy.add(hostRows('h1', AB, [3_000], [1, 2]));
      assert.is(copy.newest('h1' as HostId), 3_000);
    }),
    { numRuns: 60 },
  );
});

test('the schemas of similar hosts take little room, and come back as they were', () => {
  const common = Array.from({ length: 100 }, (_, n) => define(`m${n}`));
  const schemas = Array.from({ length: 50 }, (_, n) => ({
    schema: schemaOf(common.slice(n % 3).with(n, define(`own${n}`))),
    lastUsedIndex: n,
  }));
  const chunksOf = (some: typeof schemas) => [...encodeShard({ ...PARTS, schemas: some }, [], 1_000)];
  const bytesOf = (some: typeof schemas) => Buffer.concat(chunksOf(some)).length;
  assert.ok(bytesOf(schemas) < 4 * bytesOf(schemas.slice(0, 1)));
  const decoder = createShardDecoder(window(), schemaOf);
  for (const chunk of chunksOf(schemas)) decoder.take(chunk);
  const plain = (all: ShardParts['schemas']) =>
    all.map(({ schema, lastUsedIndex }) => [schema.hash, schema.series, lastUsedIndex]);
  assert.equal(plain(decoder.parts().schemas), plain(schemas));
});

test('a snapshot can leave out rows that are stored elsewhere, and then they are reported as missing', () => {
  const original = window();
  for (let at = 0; at < 1_000; at++) original.add(hostRows('h1', AB, [at], [at, at]));
  const copy = window();
  const decoder = createShardDecoder(copy, schemaOf);
  for (const chunk of encodeShard(PARTS, original.capture(700), 8_000)) decoder.take(chunk);
  const { times, missingThroughMs } = read(copy, 'h1' as HostId);
  assert.ok(missingThroughMs !== null && missingThroughMs < 700 && missingThroughMs > 400, `${missingThroughMs}`);
  assert.equal(
    times,
    Array.from({ length: 999 - missingThroughMs }, (_, at) => missingThroughMs + 1 + at),
  );
});

test('rows that are evicted during a snapshot are still in it', () => {
  const original = window(6_000);
  const times = Array.from({ length: 200 }, (_, at) => at);
  original.add(hostRows('h1', AB, times, [...times, ...times]));
  const before = read(original, 'h1' as HostId);
  const chunks = encodeShard(PARTS, original.capture(), 1_000);
  const later = Array.from({ length: 1_000 }, (_, at) => 1_000 + at);
  original.add(hostRows('h2', AB, later, [...later, ...later]));
  assert.equal(read(original, 'h1' as HostId).times, []);
  const copy = window();
  const decoder = createShardDecoder(copy, schemaOf);
  for (const chunk of chunks) decoder.take(chunk);
  assert.equal(read(copy, 'h1' as HostId), before);
});

test('chunks are close to their maximum size', () => {
  const original = window();
  for (let at = 0; at < 3_000; at++) original.add(hostRows(`h${(at % 2) + 1}`, at % 4 < 2 ? AB : BC, [at], [at, at]));
  const sizes = [...encodeShard(PARTS, original.capture(), 8_000)].map(({ length }) => length);
  assert.ok(sizes.length > 5 && sizes.every((size) => size < 16_000), sizes.join());
});

test('taking over the rows of another window frees the old ones, and empties the other window', () => {
  const budget = createWindowBudget(() => 1e9);
  const first = createHotWindow(budget);
  const second = createHotWindow(budget);
  const block = hostRows('h1', AB, [5], [1, 2]);
  first.add(block);
  const bytesPerHost = budget.used;
  assert.ok(bytesPerHost > 0);
  second.add(block);
  second.add(hostRows('h2', AB, [6], [1, 2]));
  assert.is(budget.used, 3 * bytesPerHost);
  first.takeOver(second);
  assert.equal([budget.used, first.bytes, second.bytes], [2 * bytesPerHost, 2 * bytesPerHost, 0]);
  assert.equal(read(first, 'h2' as HostId).times, [6]);
  assert.equal(read(second, 'h2' as HostId).times, []);
  first.takeOver(createHotWindow(budget));
  assert.equal([budget.used, first.bytes], [0, 0]);
});

test('a chunk with an unknown format is refused', () => {
  const [first] = encodeShard(PARTS, window().capture(), 1e6);
  assert.ok(first);
  const other = first.slice();
  other[0] = 9;
  assert.throws(() => createShardDecoder(window(), schemaOf).take(other), /format 9; this version supports 3 at most/);
});

test('a snapshot includes the schemas of its rows, even if they are no longer in the log', () => {
  const original = window();
  original.add(hostRows('h1', schemaOf([define('d')]), [5], [1]));
  const copy = window();
  const decoder = createShardDecoder(copy, schemaOf);
  for (const chunk of encodeShard(PARTS, original.capture(), 1)) decoder.take(chunk);
  assert.equal(read(copy, 'h1' as HostId).columns, [['d', [1]]]);
});

test('recent entries stay in the log, up to a maximum size, and a minimum always stays', () => {
  const options = { horizonMs: 64_000, tailBytesMax: 64_000, tailBytesMin: 5_000 };
  const entry = (index: number, bytes: number) => ({
    index,
    term: 1,
    kind: 'data' as const,
    payload: new Uint8Array(bytes - 32),
  });
  const slow = createHorizon(options, 0, 0);
  for (let index = 1; index <= 200; index++) slow.note([entry(index, 100)], index * 1_000);
  assert.ok(slow.removableThrough(200_000) <= 200 - 64, 'all of the last 64 s');
  assert.ok(slow.removableThrough(200_000) >= 200 - 68, 'and not much more');
  const idle = slow.removableThrough(10_000_000);
  assert.ok(idle <= 150 && idle >= 145, `5,000 bytes stay however old they are, all behind ${idle}`);
  const fast = createHorizon(options, 10, 0);
  assert.is(fast.removableThrough(0), 10);
  for (let index = 11; index <= 1_010; index++) fast.note([entry(index, 1_000)], 1);
  const left = fast.removableThrough(2);
  assert.ok(left >= 1_010 - 66 && left <= 1_010 - 64, `64,000 bytes stay, all behind ${left}`);
  assert.is(fast.bytes(), 1_000_000);
  fast.beginAfter(5_000, 3);
  assert.is(fast.removableThrough(4), 5_000);
});

test.run();
