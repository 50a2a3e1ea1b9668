import { strict as assert } from 'node:assert';
import SnappyJS from 'snappyjs';
import { test } from 'uvu';
import {
  expandSnappy as nativeExpandSnappy,
  nativeCompressSnappy,
} from '../../../src/actors/base/stores/native-functions.ts';
import { expandSnappy, uncompressSnappy } from '../../../src/core/data/protocols/snappy.ts';
import { createRandom } from '../../../src/streams/random.ts';

const random = createRandom('snappy');

test('data that Snappy has compressed is read as it was, in C++ and in TypeScript', () => {
  for (const length of [0, 1, 15, 16, 17, 59, 60, 61, 70_000]) {
    const varied = Uint8Array.from({ length }, () => random.integer(0, 255));
    const repeated = Uint8Array.from({ length }, (_, at) => (at % 700) % 7);
    const far = Uint8Array.from({ length }, (_, at) => varied[at % 19] ?? 0);
    for (const bytes of [varied, repeated, far])
      for (const expand of [nativeExpandSnappy, expandSnappy])
        assert.deepEqual(uncompressSnappy(new Uint8Array(SnappyJS.compress(bytes)), expand), bytes);
  }
});

test('the package snappyjs reads what C++ has compressed, which is about as small as its own', () => {
  if (nativeCompressSnappy === null) return;
  for (const length of [0, 1, 3, 4, 5, 60, 61, 256, 257, 65_536, 65_537, 300_000])
    for (const period of [1, 3, 11, 2_047, 2_048, 65_535, 65_536, length]) {
      const varied = Uint8Array.from({ length: Math.min(period, length) }, () => random.integer(0, 255));
      const bytes = Uint8Array.from({ length }, (_, at) => varied[at % period] ?? 0);
      const compressed = new Uint8Array(nativeCompressSnappy(bytes));
      assert.ok(
        Buffer.from(SnappyJS.uncompress(compressed)).equals(bytes),
        `${length} bytes, repeated after ${period}`,
      );
      if (period < 3_000) assert.ok(compressed.length <= 1.1 * SnappyJS.compress(bytes).length);
    }
});

test('both find the same problem in damaged data', () => {
  const text = new TextEncoder().encode('node_cpu_seconds_total{cpu="0",mode="idle"} 1111111111\n'.repeat(3));
  const intact = new Uint8Array(SnappyJS.compress(text)).subarray(2);
  const problems = new Set<number>();
  for (let round = 0; round < 5_000; round++) {
    const tags = intact.slice(0, round % 3 === 0 ? random.integer(0, intact.length) : intact.length);
    tags[random.integer(0, tags.length)] = random.integer(0, 255);
    const [native, portable] = [new Uint8Array(text.length), new Uint8Array(text.length)];
    const problem = expandSnappy(tags, portable);
    assert.equal(nativeExpandSnappy(tags, native), problem);
    if (problem === 0) assert.deepEqual(native, portable);
    problems.add(problem);
  }
  assert.equal(problems.size, 4);
});

test.run();
