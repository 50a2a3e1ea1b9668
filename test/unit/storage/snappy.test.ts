import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { compressSnappy, uncompressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { snappyLength } from '../../../src/core/data/protocols/snappy.ts';
import { MalformedMessage } from '../../../src/core/data/protocols/wire-reader.ts';

test('compressed data is read as it was, and names its length first', () => {
  for (const length of [0, 1, 61, 70_000]) {
    const bytes = Uint8Array.from({ length: length + 3 }, (_, at) => (at % 700) % 7).subarray(3);
    const compressed = compressSnappy(bytes);
    assert.equal(snappyLength(compressed), length);
    assert.deepEqual(uncompressSnappy(compressed), bytes);
  }
});

test('a few bytes that claim a large length are refused before any memory is taken', () => {
  assert.throws(() => snappyLength(Uint8Array.of(0xff, 0xff, 0xff, 0x07, 0)), /ends too early/);
});

test('damaged data is a malformed message', () => {
  const copyBeforeStart = Uint8Array.of(4, 1, 9);
  assert.throws(() => uncompressSnappy(copyBeforeStart), MalformedMessage);
  assert.throws(() => snappyLength(new Uint8Array(0)), MalformedMessage);
});

test.run();
