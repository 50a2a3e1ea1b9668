import { strict as assert } from 'node:assert';
import protobuf from 'protobufjs/minimal.js';
import { test } from 'uvu';
import { endOfVarint, unzigzag, varintAt, varintBytes, writeVarint, zigzag } from '../../../src/core/base/varint.ts';
import { fc } from '../../support/fast-check.ts';

test('a number is written as protobuf writes it, and read back, also with padding', () => {
  fc.assert(
    fc.property(fc.maxSafeNat(), fc.nat(53), (large, shift) => {
      const value = Math.floor(large / 2 ** shift);
      const bytes = new Uint8Array(9);
      const end = writeVarint(bytes, 1, value);
      assert.deepEqual([...bytes.subarray(1, end)], [...protobuf.Writer.create().uint64(value).finish()]);
      assert.equal(varintBytes(value), end - 1);
      assert.equal(varintAt(bytes, 1, endOfVarint(bytes, 1, 9)), value);
      assert.equal(writeVarint(bytes, 1, value, 8), 9);
      assert.equal(varintAt(bytes, 1, endOfVarint(bytes, 1, 9)), value);
    }),
  );
});

test('a varint that is cut off or too long has no end', () => {
  assert.equal(endOfVarint(Uint8Array.of(0x80, 1), 0, 1), -1);
  assert.equal(endOfVarint(Uint8Array.of(0x80), 0, 5), -1);
  assert.equal(endOfVarint(new Uint8Array(9).fill(0x80, 0, 8), 0, 9), -1);
});

test('the sign moves into the lowest bit and back', () => {
  assert.deepEqual([0, -1, 1, -2].map(zigzag), [0, 1, 2, 3]);
  for (const integer of [0, -1, 2 ** 52 - 1, -(2 ** 52)]) assert.equal(unzigzag(zigzag(integer)), integer);
});

test.run();
