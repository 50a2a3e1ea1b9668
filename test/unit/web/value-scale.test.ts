// The value axis of charts. It has three labels, all round numbers: zero, the middle and the top.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import {
  byteRateScale,
  byteScale,
  markText,
  nextTop,
  numberScale,
  shareScale,
  type ValueScale,
} from '../../../web/src/charts/value-scale.ts';

const test = suite('value scale');

const marks = (scale: ValueScale, highest: number) => {
  const top = nextTop(scale, 0, highest);
  return [0, top / 2, top].map((value) => markText(scale, value));
};

test('axis labels are round in their units', () => {
  assert.equal(marks(byteScale, 30 * 1024 ** 3), ['0', '16 GiB', '32 GiB']);
  assert.equal(marks(byteRateScale, 700 * 1024), ['0', '384 KiB/s', '768 KiB/s']);
  assert.equal(marks(numberScale, 4.2), ['0', '3', '6']);
  assert.equal(marks(shareScale, 0.93), ['0', '50 %', '100 %']);
});

test('a little traffic is not magnified', () => {
  assert.equal(marks(byteRateScale, 0), ['0', '512 B/s', '1 KiB/s']);
});

test('every value is below the top, and the three labels differ', () => {
  for (const scale of [byteScale, byteRateScale, numberScale, shareScale]) {
    for (let highest = 0.001; highest < 2 ** 50; highest *= 1.7) {
      assert.ok(nextTop(scale, 0, highest) >= highest);
      const written = marks(scale, highest);
      assert.is(new Set(written).size, 3, `${highest}: ${written}`);
    }
  }
});

test('the axis grows immediately, and shrinks only when less than half of it is used', () => {
  const full = nextTop(numberScale, 0, 80);
  assert.is(full, 80);
  assert.is(nextTop(numberScale, full, 81), 100);
  assert.is(nextTop(numberScale, full, 41), 80);
  assert.is(nextTop(numberScale, full, 20), 20);
});

test.run();
