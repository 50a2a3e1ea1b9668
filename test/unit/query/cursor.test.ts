import { strict as assert } from 'node:assert';
import type { Arbitrary } from 'fast-check';
import { test } from 'uvu';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { type Cursor, decodeCursor, encodeCursor, NOT_BEGUN } from '../../../src/core/data/cluster/cursor.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { ClusterId } from '../../../src/core/base/ids.ts';
import { fc } from '../../support/fast-check.ts';

const CLUSTER = 'a-cluster' as ClusterId;
const OTHER = 'another-cluster' as ClusterId;

const index = fc.oneof(
  fc.constant(NOT_BEGUN),
  fc.nat(),
  fc.integer({ min: 0, max: 2 ** 53 - 2 }),
  fc.constantFrom(0, 126, 127, 128, 16383, 16384, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 2),
);
const cursors: Arbitrary<Cursor> = fc.record(
  {
    control: fc.nat(),
    coveredMs: fc.integer({ min: 0, max: 2 ** 42 }),
    shards: fc.array(index, { minLength: 1, maxLength: 64 }),
  },
  { noNullPrototype: true },
);

/** Checks the error and returns its message. */
function refusal(text: string, shards = 2): string {
  try {
    decodeCursor(text, CLUSTER, shards);
  } catch (error) {
    assert.ok(error instanceof VedetteError, String(error));
    assert.equal(error.code, 'INVALID_ARGUMENT');
    assert.equal(error.field, 'cursor');
    return error.message;
  }
  throw new assert.AssertionError({ message: `${JSON.stringify(text)} was accepted as a cursor` });
}

const SOME: Cursor = { control: 7, coveredMs: 1_700_000_000_000, shards: [300, NOT_BEGUN] };
const bytesOf = (text: string) => new Uint8Array(Buffer.from(text, 'base64url'));
/** A cursor with a correct checksum and any body. */
function forged(body: readonly number[]): string {
  const crc = crc32c(Uint8Array.from(body));
  return Buffer.from([...body, crc & 255, (crc >>> 8) & 255, (crc >>> 16) & 255, crc >>> 24]).toString('base64url');
}

test('decoding returns the cursor that was encoded', () => {
  fc.assert(
    fc.property(cursors, (cursor) => {
      const text = encodeCursor(CLUSTER, cursor);
      assert.match(text, /^[A-Za-z0-9_-]+$/);
      assert.deepEqual(decodeCursor(text, CLUSTER, cursor.shards.length), cursor);
    }),
  );
});

test('a cursor for 32 shards of a busy cluster has less than 200 characters', () => {
  const cursor = { control: 1000, coveredMs: 1_700_000_000_000, shards: Array.from({ length: 32 }, () => 1_000_000) };
  assert.ok(encodeCursor(CLUSTER, cursor).length < 200);
});

test('changing, removing or adding any single character is detected', () => {
  const text = encodeCursor(CLUSTER, SOME);
  for (let at = 0; at < text.length; at++) {
    for (const other of 'AZaz09-_') {
      if (other !== text[at]) refusal(text.slice(0, at) + other + text.slice(at + 1));
      refusal(text.slice(0, at) + other + text.slice(at));
    }
    refusal(text.slice(0, at) + text.slice(at + 1));
    refusal(text.slice(0, at));
  }
});

test('any other text is malformed', () => {
  const longest = 'A'.repeat(100_000);
  for (const text of [
    'x',
    'AAAA',
    '====',
    'not a cursor',
    '\u{1F600}',
    '0',
    '{}',
    ' ',
    `${encodeCursor(CLUSTER, SOME)}=`,
    longest,
  ]) {
    assert.match(refusal(text), /malformed/);
  }
  fc.assert(fc.property(fc.string(), (text) => text === encodeCursor(CLUSTER, SOME) || refusal(text) !== ''));
});

test('the error says if a cursor is from another cluster, version or number of shards', () => {
  assert.match(refusal(encodeCursor(OTHER, SOME)), /another cluster/);
  assert.match(refusal(encodeCursor(CLUSTER, SOME), 3), /2 shards; this one has 3/);
  const later = [...bytesOf(encodeCursor(CLUSTER, SOME)).subarray(0, -4)];
  later[0] = 9;
  assert.match(refusal(forged(later)), /version 9/);
});

test('a body with a correct checksum is still checked', () => {
  const body = [...bytesOf(encodeCursor(CLUSTER, SOME)).subarray(0, -4)];
  assert.equal(forged(body), encodeCursor(CLUSTER, SOME));
  assert.match(refusal(forged([...body, 0])), /malformed/, 'bytes left over');
  assert.match(refusal(forged(body.slice(0, -1))), /malformed/, 'too few indexes');
  assert.match(
    refusal(forged([...body.slice(0, 5), ...Array.from({ length: 12 }, () => 255)])),
    /malformed/,
    'endless varint',
  );
});

test.run();
