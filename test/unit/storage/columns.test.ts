import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { isNative } from '../../../src/actors/base/stores/native-functions.ts';
import { COLUMN_MAX, halvesOf } from '../../../src/core/data/blocks/column.ts';
import { CHECKSUM_BYTES } from '../../../src/core/data/blocks/format.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { bitsOf, columnOf, READERS, readColumn } from '../../support/blocks.ts';

const random = createRandom(`columns ${process.env['PROPERTY_SEED'] ?? ''}`);
const pick = <T>(items: readonly T[]): T => items[random.integer(0, items.length - 1)] as T;
const oneIn = (count: number): boolean => random.integer(1, count) === 1;
/** An integer of either sign, with up to this many bits. */
const signed = (bits: number): number =>
  Math.round((random.integer(-(2 ** 26), 2 ** 26) + random.integer(0, 2 ** 26) / 2 ** 26) * 2 ** (bits - 26));

const ODD = [Number.NaN, STALE, -0, 0, 1 / 0, -1 / 0, 1 / 3, 0.1 + 0.2, 5e-324, Number.MAX_VALUE, 1e-12, 1e-13];
const LARGE = [2 ** 49 - 1, 1 - 2 ** 49, 2 ** 49, -(2 ** 49), 2 ** 53, 2 ** 63, 2 ** 31, -(2 ** 31), 2 ** 30];

/** Constants, counters and gauges, with more or less noise, and sometimes with odd values among them. */
function drawValues(count: number): Float64Array {
  const power = 10 ** pick([0, 0, 2, random.integer(0, 13)]);
  const step = oneIn(2) ? 0 : signed(random.integer(0, 36));
  const factor = pick([1, 1, 3, 4096]);
  const noiseBits = pick([random.integer(0, 8), random.integer(0, 49)]);
  const calm = pick([1, 1, 2, 30, 1e9]);
  const carry = pick([0, 1]);
  let level = signed(random.integer(0, 49));
  const values = Float64Array.from({ length: count }, () => {
    const noise = oneIn(calm) ? factor * signed(oneIn(100) ? random.integer(0, 49) : noiseBits) : 0;
    level += carry * (step + noise);
    return (level + (1 - carry) * noise) / power;
  });
  const halves = halvesOf(values);
  const way = random.integer(0, 2);
  for (let left = pick([0, 0, 0, 1, 3, 3 * count]); left > 0; left--) {
    // Random bits are also NaNs with every payload.
    if (way === 0) halves[random.integer(0, halves.length - 1)] = oneIn(4) ? 0x7ff0_0001 : signed(31);
    else values[random.integer(0, count - 1)] = pick(way === 1 ? ODD : LARGE);
  }
  return values;
}

test('an addon that was built from these sources reads columns', () => assert.equal(READERS.length, isNative ? 2 : 1));

test('a column and each start of it come back bit for bit, and nothing around them changes', () => {
  for (let round = 0; round < 2_000; round++) {
    const count = round % 50 === 0 ? pick([COLUMN_MAX, random.integer(1, COLUMN_MAX)]) : 1 + (round % 131);
    const values = drawValues(count);
    const bytes = Buffer.concat([Buffer.alloc(3, 255), columnOf(values)]);
    const end = bytes.length - CHECKSUM_BYTES;
    for (const length of [count, random.integer(0, count)]) {
      const expected = new Float64Array(count + 4).fill(7);
      expected.set(values.subarray(0, length), 2);
      for (const unpack of READERS) {
        const into = new Float64Array(count + 4).fill(7);
        assert.equal(unpack(bytes, 3, end, into, 2, 2 + length), end, `round ${round}`);
        assert.ok(bitsOf(into) === bitsOf(expected), `round ${round}`);
      }
    }
  }
});

test('stored columns keep their meaning', () => {
  const stored: Record<string, readonly number[]> = {
    '01001e00': [1.5, 1.5, 1.5],
    '0000d00fb0ea01': [1000, 16_000, 31_000],
    '00031416010b000272bc': [10, 21, 30, 41, 55, 64],
    '0005804080408020010002e6ee': [4096, 0, 12_288, 4096, 0, 8192, 0],
    '0001000009030501c1': [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 9, 9, 9],
    '3203324201190004a016190a020000026900097b4e81ac147c123080030000017d000dbfffffffb0000da73ffca3d700': [
      0.25,
      -0,
      1 / 3,
      STALE,
      0.5,
      1,
    ],
  };
  for (const [hex, numbers] of Object.entries(stored))
    for (const unpack of READERS) {
      const found = readColumn(unpack, Buffer.from(`${hex}00000000`, 'hex'), numbers.length);
      assert.equal(found, `${hex.length / 2} ${bitsOf(Float64Array.from(numbers))}`);
    }
});

test('constants and regular steps take a few bytes, and noise little more than its bits', () => {
  const bytesOf = (valueAt: (at: number) => number) =>
    columnOf(Float64Array.from({ length: COLUMN_MAX }, (_, at) => valueAt(at))).length - CHECKSUM_BYTES;
  assert.ok(bytesOf(() => 0.25) <= 4);
  assert.ok(bytesOf((at) => 1.8e12 + 15_000 * at) <= 11);
  assert.ok(bytesOf((at) => (at % 1000 === 999 ? 1 : 0)) <= 24);
  assert.ok(bytesOf(() => 4096 * random.integer(0, 255)) <= 1.2 * COLUMN_MAX);
  assert.ok(bytesOf(() => random.integer(0, 255) / 100) <= 1.2 * COLUMN_MAX);
});

test('both readers refuse the same malformed columns, and agree on the others', () => {
  let refused = 0;
  for (let round = 0; round < 10_000; round++) {
    const count = 1 + (round % 40);
    const intact = columnOf(drawValues(count));
    const bytes = oneIn(5) ? intact.slice(0, random.integer(0, intact.length)) : intact;
    for (let left = random.integer(1, 3); left > 0; left--)
      bytes[random.integer(0, oneIn(2) ? 20 : bytes.length)] = pick([0, 255, random.integer(0, 255)]);
    const [portable, ...others] = READERS.map((unpack) => readColumn(unpack, bytes, count));
    for (const other of others) assert.equal(other, portable, `${count} of ${Buffer.from(bytes).toString('hex')}`);
    if (portable === null) refused++;
  }
  assert.ok(refused > 1_000 && refused < 9_000);
});

test('positions outside the arrays are refused', () => {
  const bytes = columnOf(Float64Array.of(1));
  const into = new Float64Array(COLUMN_MAX + 1);
  for (const unpack of READERS) {
    assert.equal(unpack(bytes, 0, 4, into, 1, into.length), 4);
    for (const at of [-1, 4, 2 ** 32]) assert.equal(unpack(bytes, at, 4, into, 0, 1), -1);
    for (const end of [-1, 0, 3, 5, 2 ** 32 + 4]) assert.equal(unpack(bytes, 0, end, into, 0, 1), -1);
    for (const from of [-1, 2]) assert.equal(unpack(bytes, 0, 4, into, from, 1), -1);
    for (const from of [0, 2]) assert.equal(unpack(bytes, 0, 4, into, from, from + into.length), -1);
  }
});

test.run();
